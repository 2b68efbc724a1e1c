using System.Management.Automation;
using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// HashiCorp's own chart with its control plane, and applications in a second namespace. It owns the CRDs, so only one
/// can exist.
/// </summary>
internal sealed partial class ChartMesh : IDisposable
{
    private static readonly string? Image = Environment.GetEnvironmentVariable("CONSULPETS_TEST_MESH_IMAGE");

    private readonly TestNamespace ns;
    private readonly ITestOutputHelper output;
    private readonly Kubectl kubectl;
    private readonly Helm helm;
    private int changes;

    public ChartMesh(TestNamespace ns, ITestOutputHelper output)
    {
        (this.ns, this.output, kubectl, helm) = (ns, output, new(ns), new(ns, Helm.Programs[0]));
        Shell = ns.NewShell(ns.Cluster.AdminKubeConfig);
        Shell.Set("chart", Chart);
        TestRelease.UseHelm(Shell, Helm.Programs[0]);
        Shell.Set("file", Path.Combine(ns.Folder, "saved.snap"));
        Shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary
            {
                ["*-Consul*:KubeConfig"] = ns.Cluster.AdminKubeConfig,
                ["*-Consul*:Namespace"] = ns.Name,
                ["Restore-ConsulSnapshot:PreviousPath"] = ns.Folder,
            }
        );
    }

    public static string? Chart { get; } = Environment.GetEnvironmentVariable("CONSULPETS_TEST_CHART");

    public static string? SkipReason =>
        string.IsNullOrEmpty(Chart) || string.IsNullOrEmpty(Image)
            ? "needs consul-k8s: see CONSULPETS_TEST_CHART in tests/README.md"
            : Helm.SkipReason;

    public Shell Shell { get; }

    /// <summary>The namespace of the applications.</summary>
    public string Apps => $"{ns.Name}-app";

    /// <summary>Installs the chart with its default values, except that it stays in the test's namespaces.</summary>
    public void InstallRelease(params string[] options)
    {
        StartRelease(options);
        kubectl.Run("rollout status deployment");
    }

    /// <summary>Installs the chart like <see cref="InstallRelease"/>, and does not wait.</summary>
    public void StartRelease(params string[] options) => StartRelease(Chart!, options);

    /// <summary>Installs a copy of the chart that lacks a template, and does not wait.</summary>
    public void StartReleaseWithout(string template, params string[] options)
    {
        string copy = Path.Combine(ns.Folder, "chart");
        AdminProgram.Start("cp", ["--recursive", "--dereference", Chart!, copy]);
        File.Delete(Path.Combine(copy, "templates", template));
        StartRelease(copy, options);
    }

    public void Upgrade(params string[] options) =>
        helm.Run(["upgrade", "consul", Chart!, "--reuse-values", .. options]);

    /// <summary>Starts the injected services web and api, after other objects in their namespace.</summary>
    public void StartApplications(string? manifests = null)
    {
        kubectl.Run($"create namespace {Apps}");
        kubectl.Run($"--namespace {Apps} apply -f -", manifests + "\n" + File.ReadAllText(GetFixturePath("apps.yaml")));
    }

    /// <summary>Installs three secured servers, gateways, and applications.</summary>
    public void Install(params string[] options)
    {
        InstallRelease(["--values", GetFixturePath("values.yaml"), .. options]);
        kubectl.Run($"create namespace {Apps}");
        KubectlInApps($"apply -f {GetFixturePath("resources.yaml")} -f {GetFixturePath("apps.yaml")}");
        Wait.Until(
            () => KubectlInApps("get deployment edge --ignore-not-found").Length > 0,
            "the API gateway gets no Deployment"
        );
        KubectlInApps("rollout status deployment");
        Shell.Ok("Wait-ConsulPetSet consul-server -For Stable");
    }

    public string KubectlInApps(string command) => kubectl.Run($"--namespace {Apps} {command}");

    /// <summary>Runs a line that must succeed, and returns what the module has printed.</summary>
    public string[] Run(string line)
    {
        // The PowerShell of the tests cannot pipe text to a program.
        if (line.Split("' | ") is [['\'', .. var input], var command])
        {
            string file = Path.Combine(ns.Folder, "input.json");
            File.WriteAllText(file, input);
            line = command.Replace("--filename=-", $"--filename '{file}'", StringComparison.Ordinal);
        }

        string clusterOptions = $"--kubeconfig '{ns.Cluster.AdminKubeConfig}' --namespace {ns.Name}";
        string script = line.Replace("kubectl ", $"kubectl {clusterOptions} ", StringComparison.Ordinal);
        output.WriteLine($"{DateTime.UtcNow:T} > {line}");
        ShellResult result = Shell.Ok(
            script == line ? $"& {{ {line} }} 6>&1" : $"$text = {script} 2>&1; if ($LASTEXITCODE) {{ throw \"$text\" }}"
        );
        string[] lines =
        [
            .. result
                .Output.Where(static item => item.BaseObject is InformationRecord)
                .SelectMany(static item => $"{item}".Split('\n')),
        ];
        output.WriteLine(string.Join('\n', lines));
        return lines;
    }

    /// <summary>Runs the printed commands that change something.</summary>
    public void RunPrintedCommands(IEnumerable<string> printedLines)
    {
        string[] commands = [.. printedLines.Where(static line => CommandPattern().IsMatch(line)).Distinct()];
        Assert.NotEmpty(commands);
        Array.ForEach(commands, command => Run(command));
    }

    public void ReplaceWeb()
    {
        KubectlInApps("rollout restart deployment web");
        KubectlInApps("rollout status deployment web");
    }

    public void SetIntentionAction(string action)
    {
        KubectlInApps(
            $$"""patch serviceintentions api --type=json -p [{"op":"add","path":"/spec/sources/0/action","value":"{{action}}"}]"""
        );
        Wait.Until(() => ReadIntentionAction() == action, "the intention does not sync");
    }

    public string ReadIntentionAction() =>
        $"{Shell.One("(Invoke-ConsulApi config/service-intentions/api consul-server).Sources[0].Action")}";

    /// <summary>Checks that a new Pod registers, that a changed resource syncs, and that -Deep passes.</summary>
    public void AssertWorks()
    {
        ReplaceWeb();
        KubectlInApps(
            $$$"""patch servicedefaults db --type=merge -p {"spec":{"maxInboundConnections":{{{++changes}}}}}"""
        );
        Wait.Until(
            () =>
                Shell
                    .One(
                        "(Invoke-ConsulApi config/service-defaults/db consul-server).MaxInboundConnections -eq "
                            + $"{changes}"
                    )
                    .BaseObject
                    is true,
            "the resource does not sync"
        );
        IReadOnlyList<PSObject> checks = Shell.Ok("Test-ConsulPetSet consul-server -Deep").Output;
        Assert.All(checks, static check =>
            Assert.False(check.Text("Result") is "Failed" or "Unknown", check.Text("Detail"))
        );
        Assert.Matches(
            @"^Found no fault .* custom resources\.$",
            checks.Single(static check => check.Text("Name") == "Mesh").Text("Detail")
        );
    }

    /// <summary>Deletes the release with its data, its Secrets, and the applications.</summary>
    public void Remove()
    {
        // A broken injector neither removes its finalizers, nor admits their removal.
        kubectl.Run(
            "delete deployment,mutatingwebhookconfiguration,validatingwebhookconfiguration "
                + "consul-connect-injector --ignore-not-found"
        );
        kubectl.Run($"delete namespace {Apps} --ignore-not-found --wait=false");
        kubectl.Run("delete pod -l component=connect-injector");
        string kinds = kubectl.Run("get crd -l component=crd -o jsonpath={.items[*].metadata.name}").Replace(' ', ',');
        foreach (string namespaceName in kinds.Length == 0 ? [] : (string[])[Apps, ns.Name])
        {
            if (kubectl.Run($"--namespace {namespaceName} get {kinds} -o name") is [_, ..] names)
            {
                kubectl.Run(
                    $$$"""--namespace {{{namespaceName}}} patch {{{names.Replace('\n', ' ')}}} --type=merge -p {"metadata":{"finalizers":null}}"""
                );
            }
        }

        helm.Run("uninstall consul --no-hooks --ignore-not-found --wait");
        kubectl.Run("delete persistentvolumeclaim,lease,job --all");
        kubectl.Run("delete secret --field-selector type!=kubernetes.io/service-account-token");
        kubectl.Run($"delete namespace {Apps} --ignore-not-found");
    }

    public void Dispose()
    {
        Shell.Dispose();
        Remove();
    }

    private void StartRelease(string chart, string[] options)
    {
        string requirement = $"{{ key: kubernetes.io/metadata.name, operator: In, values: [{ns.Name}, {Apps}] }}";
        helm.Run([
            .. $"install consul {chart} --set=global.name=consul".Split(' '),
            $"--set=global.image={ns.Cluster.ConsulImage},global.imageK8S={Image},global.imageConsulDataplane={Image}",
            $"--set=connectInject.k8sAllowNamespaces={{{ns.Name},{Apps}}}",
            $"--set-literal=connectInject.namespaceSelector=matchExpressions: [{requirement}]",
            """--set-literal=server.extraConfig={"disable_update_check":true}""",
            .. options,
        ]);
    }

    private static string GetFixturePath(string name) =>
        Repository.PathOf("tests", "ConsulPets.Cluster.Tests", "Mesh", name);

    [GeneratedRegex(
        @"^(kubectl |Update-ConsulRelease |Restart-ConsulPetSet |Find-StalePet |'\{)",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex CommandPattern();
}
