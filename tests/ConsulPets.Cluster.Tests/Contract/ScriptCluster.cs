using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// A sandbox with the set, the export, and the roles of a release, and with the documented ACL policies.
/// </summary>
internal sealed class ScriptCluster : IDisposable
{
    private const string Applications = "applications.argoproj.io";
    private const string FreeNode = "node-without-servers";

    private readonly string version;
    private readonly Dictionary<string, string> kubeConfigs = [];
    private string readerToken = string.Empty;
    private string operatorToken = string.Empty;

    public ScriptCluster(string version)
    {
        this.version = version;

        // Argo CD and -AllNamespaces concern the whole cluster, so no other scenario uses this one.
        Namespace = new TestNamespace(TestCluster.NewSandbox(), "scripts");
        Shell = Namespace.OperatorShell();
    }

    public TestNamespace Namespace { get; }

    public Shell Shell { get; }

    public void Load()
    {
        Namespace.Api.Create(
            $"apiVersion: v1\nkind: Node\nmetadata: {{ name: {FreeNode} }}\nspec: {{ unschedulable: true }}"
        );
        new StoredSituation(version, "scripts").Load(Namespace);
        File.Copy(Releases.PathOf(version, "scripts.yaml"), Path.Combine(Namespace.Folder, "consul.yaml"));
        Shell.WaitUntilStable();
        readerToken = Namespace.CreateAclToken("reader", ScenarioSteps.DocumentedPolicy(0));
        operatorToken = Namespace.CreateAclToken("operator", ScenarioSteps.DocumentedPolicy(1));
    }

    /// <summary>Runs a script with a module, and returns its facts and its log.</summary>
    public async Task<(string Facts, string Log)> RunAsync(ReleasedScript script, string module)
    {
        string result = Path.Combine(Namespace.Folder, $"{script.Name}.txt");
        (string, string)[] environment = await PrepareEnvironmentAsync(script);
        if (script.HasArgoCD)
        {
            Namespace.Api.Create(CustomResources.CreateDefinition("argoproj.io", "v1alpha1", "Application"));
        }

        try
        {
            string command = $"& '{Releases.PathOf("observe.ps1")}' '{script.Location}' '{result}'";
            JobStep step = await JobStep.RunAsync(module, script.Runner, Namespace.Folder, command, environment);
            return ($"{await File.ReadAllTextAsync(result)}exits {step.ExitCode}", step.Output + step.Errors);
        }
        finally
        {
            if (script.HasArgoCD)
            {
                Namespace.Api.Delete("customresourcedefinitions", Applications);
            }
        }
    }

    public void Dispose()
    {
        Shell.Dispose();
        Namespace.Dispose();
    }

    private async Task<(string, string)[]> PrepareEnvironmentAsync(ReleasedScript script)
    {
        if (!kubeConfigs.TryGetValue(script.Account, out string? kubeConfig))
        {
            kubeConfig = kubeConfigs[script.Account] = await File.ReadAllTextAsync(AddAccount(script.Account));
        }

        string file = Path.Combine(Namespace.Folder, "job.kubeconfig");
        await File.WriteAllTextAsync(file, kubeConfig);

        // A script must not see an election that the load of the machine caused.
        PSObject set = Shell.WaitUntilStable();
        return
        [
            ("KUBECONFIG", file),
            ("KUBECONFIG_TEXT", kubeConfig),
            ("CONSUL_HTTP_TOKEN", script.Account is "reader" or "auditor" ? readerToken : string.Empty),
            ("OPERATOR_TOKEN", operatorToken),
            ("IMAGE", $"{set.Text("Image").Split('-')[0]}-b"),
            ("SNAPSHOTS", Namespace.Folder),
            ("FIRST_SERVER", set.Text("Leader") == "consul-2" ? "consul-1" : "consul-2"),
            ("FREE_NODE", FreeNode),
            ("DOTNET_TC_CallCounting", "0"), // A short process gains nothing from compiling methods again.
        ];
    }

    // The reader and the operator have only a RoleBinding. The auditor reads all namespaces, and its context selects
    // another one.
    private string AddAccount(string account)
    {
        string name = $"{Namespace.Name}-{account}";
        string file = Namespace.KubeConfigOf(
            name,
            GetRoleFile(account is "reader" or "auditor" ? "reader" : "operator")
        );
        if (account is "auditor" or "cleaner")
        {
            Namespace.Api.Create(
                $$"""
                apiVersion: rbac.authorization.k8s.io/v1
                kind: ClusterRole
                metadata: { name: {{name}} }
                rules: {{GetRoleFile(account == "auditor" ? "reader" : "cleaner").Rules}}
                ---
                apiVersion: rbac.authorization.k8s.io/v1
                kind: ClusterRoleBinding
                metadata: { name: {{name}} }
                roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{name}} }
                subjects: [{ kind: ServiceAccount, name: {{name}}, namespace: {{Namespace.Name}} }]
                """
            );
        }

        if (account == "auditor")
        {
            File.WriteAllText(
                file,
                File.ReadAllText(file)
                    .Replace($"namespace: {Namespace.Name}", "namespace: default", StringComparison.Ordinal)
            );
        }

        return file;
    }

    private ClusterRoleFile GetRoleFile(string name) => new("tests", "released", version, $"{name}.yaml");
}
