namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Two accounts with the ClusterRoles of module/rights. The roles have other names here, so that those of an
/// administrator stay.
/// </summary>
public sealed class AppliedRoles : IDisposable
{
    private readonly TestNamespace ns;
    private readonly Dictionary<string, string> tokens = [];

    public AppliedRoles(TestNamespace ns)
    {
        this.ns = ns;
        Apply("operator", ClusterRoleFile.Operator);
        Apply("reader", ClusterRoleFile.Reader);
    }

    /// <summary>Whether the test writes the roles from the requests of the commands.</summary>
    public static bool IsWriting { get; } =
        Environment.GetEnvironmentVariable("CONSULPETS_WRITE_RIGHTS") is { Length: > 0 };

    public string TokenOf(string role) => tokens[role];

    public Shell Shell(string role) => Shell(role, ns, null);

    /// <summary>Opens a session in any namespace, through a proxy in front of the API server.</summary>
    public Shell Shell(string role, TestNamespace target, (Uri Server, string CA)? relay) =>
        target.NewShell(target.WriteKubeConfig($"cluster-{role}.kubeconfig", $"{{ token: {tokens[role]} }}", relay));

    public void Dispose()
    {
        foreach (string role in tokens.Keys)
        {
            ns.Api.Delete("clusterrolebindings", NameOf(role));
            ns.Api.Delete("clusterroles", NameOf(role));
        }
    }

    private string NameOf(string role) => $"{ns.Name}-{role}";

    private void Apply(string role, ClusterRoleFile file)
    {
        tokens[role] = ns.Api.CreateAccount($"cluster-{role}");

        // If the roles are written, they cannot limit the commands.
        string text = IsWriting
            ? $"{file.Head}  - apiGroups: ['*']\n    resources: ['*']\n    verbs: ['*']\n"
            : file.Text;
        ns.Api.Create(text.Replace($"name: consulpets-{role}", $"name: {NameOf(role)}", StringComparison.Ordinal));
        ns.Api.Create(
            $$"""
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRoleBinding
            metadata: { name: {{NameOf(role)}} }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{NameOf(role)}} }
            subjects: [{ kind: ServiceAccount, name: cluster-{{role}}, namespace: {{ns.Name}} }]
            """
        );
    }
}
