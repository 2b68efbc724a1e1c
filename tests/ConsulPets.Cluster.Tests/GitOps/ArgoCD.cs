using System.Diagnostics;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// The real application controller and repository server of Argo CD, as local processes. They apply a Git repository to
/// the namespace of a test, with self-heal and pruning.
/// </summary>
internal sealed class ArgoCD : IDisposable
{
    private static readonly string[] Programs = (
        Environment.GetEnvironmentVariable("CONSULPETS_TEST_ARGOCD") ?? string.Empty
    ).Split(Path.PathSeparator);

    private readonly TestNamespace ns;
    private readonly Kubectl kubectl;
    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-argocd-").FullName;
    private readonly List<Process> processes = [];

    public ArgoCD(TestNamespace ns)
    {
        this.ns = ns;
        kubectl = new Kubectl(ns);
        Namespace = $"{ns.Name}-cd";
    }

    public static string? SkipReason { get; } =
        Programs.Length == 2 && Programs.All(File.Exists)
            ? Kubectl.SkipReason
            : "needs Argo CD: export CONSULPETS_TEST_ARGOCD=\"$(tests/cluster/argocd.sh)\"";

    /// <summary>The namespace of the Application.</summary>
    public string Namespace { get; }

    private string Logs =>
        string.Join(
            '\n',
            Directory.GetFiles(folder, "*.log").SelectMany(static log => File.ReadLines(log).TakeLast(10).Prepend(log))
        );

    /// <summary>Starts the programs, which do nothing until <see cref="CreateApplication"/>.</summary>
    public void Start()
    {
        CustomResources.Define(kubectl, "argoproj.io", "v1alpha1", "Application");
        CustomResources.Define(kubectl, "argoproj.io", "v1alpha1", "AppProject");

        // The controller watches only the kinds of a set, because other scenarios run at the same time.
        Apply(
            $$"""
            apiVersion: v1
            kind: Namespace
            metadata: { name: {{Namespace}} }
            ---
            apiVersion: v1
            kind: ConfigMap
            metadata: { name: argocd-cm, labels: { app.kubernetes.io/part-of: argocd } }
            data:
              resource.inclusions: |
                - apiGroups: ['', apps, policy, rbac.authorization.k8s.io, networking.k8s.io]
                  kinds: [ConfigMap, Secret, Service, ServiceAccount, StatefulSet, PodDisruptionBudget, Role, RoleBinding, NetworkPolicy]
            ---
            apiVersion: v1
            kind: Secret
            metadata: { name: argocd-secret, labels: { app.kubernetes.io/part-of: argocd } }
            stringData: { server.secretkey: unused }
            ---
            apiVersion: argoproj.io/v1alpha1
            kind: AppProject
            metadata: { name: default }
            spec: { sourceRepos: ['*'], destinations: [{ server: '*', namespace: {{ns.Name}} }] }
            """
        );

        int redisPort = StartServer("redis", port =>
            [Programs[1], "--bind", "127.0.0.1", "--port", $"{port}", "--save", string.Empty]
        );
        string[] CreateArgoCommand(string options) =>
            [Programs[0], "--redis", $"127.0.0.1:{redisPort}", .. options.Split(' ')];
        int repositoryPort = StartServer("argocd-repo-server", port =>
            CreateArgoCommand(
                $"--address 127.0.0.1 --port {port} --metrics-address 127.0.0.1 --metrics-port 0 --disable-tls "
                    + "--revision-cache-expiration 1s"
            )
        );

        // The controller has no option for the address of its metrics.
        Run(
            "argocd-application-controller",
            CreateArgoCommand(
                $"--namespace {Namespace} --repo-server 127.0.0.1:{repositoryPort} --repo-server-plaintext "
                    + "--metrics-port 0 --app-resync 3 --app-resync-jitter 0"
            )
        );
    }

    /// <summary>Creates the Application, and waits until it is Synced.</summary>
    public void CreateApplication(GitOpsRunbook runbook, bool onServer = false)
    {
        Apply(
            $$"""
            apiVersion: argoproj.io/v1alpha1
            kind: Application
            metadata: { name: {{runbook.App}} }
            spec:
              project: default
              source: { repoURL: 'file://{{runbook.Origin}}', path: ., targetRevision: main }
              destination: { server: 'https://kubernetes.default.svc', namespace: {{ns.Name}} }
              syncPolicy: { automated: { selfHeal: true, prune: true }, syncOptions: [ServerSideApply={{(
                onServer ? "true" : "false"
            )}}] }
            """
        );
        WaitUntilSynced(runbook);
    }

    /// <summary>Waits until the Application is Synced with the last commit.</summary>
    public void WaitUntilSynced(GitOpsRunbook runbook)
    {
        Assert.DoesNotContain("\"level\":\"fatal\"", Logs, StringComparison.Ordinal);
        string commit = runbook.Git("rev-parse", "HEAD");
        JsonElement application = default;
        Wait.Until(
            () =>
            {
                application = ns.Api.Get(
                    $"/apis/argoproj.io/v1alpha1/namespaces/{Namespace}/applications/{runbook.App}"
                );
                return application.TryGetProperty("status", out JsonElement status)
                    && status.TryGetProperty("sync", out JsonElement sync)
                    && sync.TryGetProperty("revision", out JsonElement revision)
                    && (revision.GetString(), sync.At("status").GetString()) == (commit, "Synced");
            },
            () => $"the Application is not Synced with {commit}: {application}\n{Logs}"
        );
    }

    public void Dispose()
    {
        processes.ForEach(static process => process.StandardInput.Close());
        foreach (Process process in processes)
        {
            process.WaitForExit();
            process.Dispose();
        }

        Directory.Delete(folder, recursive: true);
        kubectl.Run($"delete namespace {Namespace} --ignore-not-found --wait=false");
    }

    private void Apply(string manifest) => kubectl.Run($"apply --namespace {Namespace} -f -", manifest);

    private int StartServer(string name, Func<int, string[]> command)
    {
        int port = Background.FreePort();
        Run(name, command(port));
        Wait.Until(() => Background.IsListening(port), () => $"{name} does not listen\n{Logs}");
        return port;
    }

    private void Run(string name, string[] command)
    {
        ProcessStartInfo start = Background.CreateStartInfo(name, folder, command);
        start.Environment["ARGOCD_BINARY_NAME"] = name;
        start.Environment["ARGOCD_GPG_ENABLED"] = "false";
        start.Environment["ARGOCD_ASK_PASS_SOCK"] = Path.Combine(folder, "ask.sock");

        // The destination kubernetes.default.svc then means the cluster of this file.
        start.Environment["ARGOCD_FAKE_IN_CLUSTER"] = "true";
        start.Environment["KUBECONFIG"] = Path.GetFullPath(ns.Cluster.AdminKubeConfig);
        foreach (
            string variable in (string[])
                ["TMPDIR", "ARGOCD_TLS_DATA_PATH", "ARGOCD_SSH_DATA_PATH", "ARGOCD_PLUGINSOCKFILEPATH"]
        )
        {
            start.Environment[variable] = Directory.CreateDirectory(Path.Combine(folder, variable)).FullName;
        }

        processes.Add(Process.Start(start)!);
    }
}
