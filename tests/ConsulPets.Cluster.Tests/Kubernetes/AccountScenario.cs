using System.Diagnostics;
using System.Globalization;
using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Credentials that a real API server accepts, besides the tokens and the client certificate of other scenarios.
/// </summary>
public sealed class AccountScenario
{
    [Scenario(ClusterKind.Real)]
    public void Exec_plugin_and_several_kubeconfig_files_are_accepted(ClusterKind cluster)
    {
        using TestNamespace ns = NamespaceWithServer(cluster);
        UseExecPlugin(ns);
        UseSeveralFiles(ns);
    }

    [Scenario(ClusterKind.Real, NeedsMountNamespace = true)]
    public void Service_account_of_a_Pod_is_accepted(ClusterKind cluster)
    {
        using TestNamespace ns = NamespaceWithServer(cluster);

        // Kubernetes puts the account into files at a fixed path. Only this process sees them in its mount namespace.
        string files = Directory.CreateDirectory(Path.Combine(ns.Folder, "serviceaccount")).FullName;
        File.WriteAllText(Path.Combine(files, "token"), ns.BearerToken);
        File.WriteAllText(Path.Combine(files, "ca.crt"), ns.Cluster.CaCertificate);
        File.WriteAllText(Path.Combine(files, "namespace"), ns.Name);
        const string AsInPod =
            "mount -t tmpfs tmpfs /run && mkdir -p /run/secrets/kubernetes.io && cp -r \"$0\" "
            + "/run/secrets/kubernetes.io/serviceaccount && exec dotnet \"$@\"";
        const string InPod =
            "(Get-ConsulPetSet).Name; (Get-ConsulMember).Name; "
            + "try { Get-ConsulPetSet -Context staging } catch { $_.FullyQualifiedErrorId }";
        string output = Run(
            "unshare",
            ["--mount", "--map-root-user", "sh", "-ec", AsInPod, files, FreshProcess, Script(InPod)],
            ("KUBERNETES_SERVICE_HOST", ns.Cluster.Server.Host),
            ("KUBERNETES_SERVICE_PORT", ns.Cluster.Server.Port.ToString(CultureInfo.InvariantCulture)),
            ("KUBECONFIG", null),
            ("HOME", ns.Folder)
        );
        Assert.StartsWith("consul\nconsul-0\nContextNotFound", output, StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real)]
    public void Token_file_can_change_during_a_wait(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "token");
        string file = Path.Combine(ns.Folder, "token");
        File.WriteAllText(file, ns.BearerToken);
        string config = ns.WriteKubeConfig("file.kubeconfig", "{ tokenFile: token }");
        using Shell shell = ns.NewShell(config);
        using Shell waiting = ns.NewShell(config);
        shell.Ok($"New-ConsulPetSet consul @kube -Image {TestCluster.MissingImage} -Replicas 1 -Ephemeral");
        using PowerShell wait = waiting.Create("Wait-ConsulPetSet consul @kube -For Stable -TimeoutSeconds 300 -Debug");
        using var output = new PSDataCollection<PSObject>();
        IAsyncResult running = wait.BeginInvoke<PSObject, PSObject>(null, output);

        // As with real tokens, both are valid for a time. A request with the old one can be on its way.
        WaitForTwoObservations();
        File.WriteAllText(file, ns.Api.CreateToken(TestNamespace.Account, "operator-token-2"));
        WaitForTwoObservations();
        ns.Api.Delete("secrets", "operator-token");
        using Shell old = ns.OperatorShell();
        Wait.Until(
            () => old.Run("Get-ConsulPetSet consul @kube").ErrorId == "KubernetesUnauthorized",
            "the old token is still valid"
        );
        Assert.False(running.IsCompleted, $"{wait.InvocationStateInfo.Reason}");

        shell.Ok("New-ConsulPetSet consul @kube -Image $image -Replicas 1 -Ephemeral");
        Assert.True(running.AsyncWaitHandle.WaitOne(Wait.Timeout), "the wait does not end");
        Assert.Empty(wait.Streams.Error);
        Assert.Equal("Healthy", Assert.Single(output).Text("Status"));

        void WaitForTwoObservations()
        {
            wait.Streams.Debug.Clear();
            int observations = 0;
            Wait.Until(
                () =>
                    (
                        observations += wait
                            .Streams.Debug.ReadAll()
                            .Count(static request =>
                                request.Message.Contains("/statefulsets/consul", StringComparison.Ordinal)
                            )
                    ) >= 2,
                "the command does not observe the set"
            );
        }
    }

    private static string FreshProcess => Path.Combine(AppContext.BaseDirectory, "ConsulPets.FreshProcess.dll");

    private static TestNamespace NamespaceWithServer(ClusterKind cluster)
    {
        var ns = new TestNamespace(cluster, "account");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", "-Replicas 1 -Ephemeral");
        return ns;
    }

    // The path of the plugin is relative to the kubeconfig, and its argument contains a blank.
    private static void UseExecPlugin(TestNamespace ns)
    {
        string script = Path.Combine(ns.Folder, "plugin");
        File.WriteAllText(
            script,
            $$$"""
            #!/bin/sh
            [ "$1" = "two words" ] || exit 1
            echo '{"apiVersion":"client.authentication.k8s.io/v1beta1","kind":"ExecCredential","status":{"token":"{{{ns.BearerToken}}}"}}'
            """
        );
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(script, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        string config = ns.WriteKubeConfig(
            "exec.kubeconfig",
            "{ exec: { apiVersion: client.authentication.k8s.io/v1beta1, command: ./plugin, args: [two words] } }"
        );
        using var shell = new Shell(kubeConfig: config);
        Assert.Equal("consul", shell.One("Get-ConsulPetSet @kube").Text("Name"));
    }

    // The first file has a context, and the last one its cluster and user. A missing file is skipped.
    private static void UseSeveralFiles(TestNamespace ns)
    {
        string first = Path.Combine(ns.Folder, "first");
        File.WriteAllText(
            first,
            "current-context: mine\ncontexts: [{ name: mine, context: { cluster: test, user: account, "
                + $"namespace: {ns.Name} }} }}]\n"
        );
        string files = string.Join(Path.PathSeparator, first, Path.Combine(ns.Folder, "missing"), ns.KubeConfig);
        string output = Run(
            "dotnet",
            [FreshProcess, Script("(Get-ConsulPetSet).Name; (Get-ConsulPetSet).Context")],
            ("KUBECONFIG", files)
        );
        Assert.StartsWith("consul\nmine\n", output, StringComparison.Ordinal);
    }

    private static string Script(string script) => $"Import-Module '{Repository.Manifest}'; {script}";

    private static string Run(string program, string[] arguments, params (string Name, string? Value)[] environment)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach ((string name, string? value) in environment)
        {
            start.Environment[name] = value;
        }

        using Process process = Process.Start(start)!;
        Task<string> errors = process.StandardError.ReadToEndAsync();
        string output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, $"{output}\n{errors.GetAwaiter().GetResult()}");
        return output;
    }
}
