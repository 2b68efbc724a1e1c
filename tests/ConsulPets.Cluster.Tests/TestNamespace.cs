using System.Text;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// A namespace for one test, with two accounts that have only the rights of module/rights. When the test ends, it
/// searches everything that was stored, logged, and shown for the secrets of the sets, and deletes the namespace.
/// </summary>
public sealed class TestNamespace : IDisposable
{
    /// <summary>The account with the operator's rights.</summary>
    public const string Account = "operator";

    private readonly SecretSearch search;
    private readonly string readerKubeConfig;

    public TestNamespace(ClusterKind kind, string purpose)
        : this(TestCluster.Get(kind), purpose) { }

    public TestNamespace(TestCluster cluster, string purpose)
    {
        Cluster = cluster;
        Name = $"{purpose}-{Guid.NewGuid().ToString("n")[..6]}";
        Api = cluster.ApiFor(Name);
        if (Kind == ClusterKind.Real)
        {
            ResultFiles.AddNamespace(Name);
        }

        Api.Create($"apiVersion: v1\nkind: Namespace\nmetadata: {{ name: {Name} }}");
        cluster.OnNamespaceCreated();
        search = new SecretSearch(Api);
        BearerToken = AddAccount(Account, ClusterRoleFile.Operator);
        KubeConfig = WriteKubeConfig("operator.kubeconfig", $"{{ token: {BearerToken} }}");
        readerKubeConfig = WriteKubeConfig(
            "reader.kubeconfig",
            $"{{ token: {AddAccount("reader", ClusterRoleFile.Reader)} }}"
        );
    }

    public TestCluster Cluster { get; }

    public ClusterKind Kind => Cluster.Kind;

    public ClusterApi Api { get; }

    public string Name { get; }

    /// <summary>The kubeconfig of the operator. The namespace of its context is this one.</summary>
    public string KubeConfig { get; }

    /// <summary>The operator's token.</summary>
    public string BearerToken { get; }

    /// <summary>A folder for the test's files, deleted with the namespace.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("consulpets-").FullName;

    /// <summary>
    /// Opens a session as operator. On the sandbox, commands that change nothing run as reader. On the real cluster,
    /// EveryCmdletScenario tests the reader.
    /// </summary>
    public Shell Shell() =>
        NewShell(KubeConfig, SetMode.Via is null && Kind == ClusterKind.Sandbox ? readerKubeConfig : null);

    /// <summary>
    /// Opens a session as operator for all commands: a reader cannot read the Secrets of secured sets.
    /// </summary>
    public Shell OperatorShell() => NewShell(KubeConfig);

    public Shell ReaderShell() => NewShell(readerKubeConfig);

    /// <summary>Opens a session that asks no questions. The variables $image and $other hold Consul images.</summary>
    public Shell NewShell(string kubeConfig, string? readingKubeConfig = null)
    {
        var shell = new Shell(kubeConfig: kubeConfig)
        {
            ReadingKubeConfig = readingKubeConfig,
            OnShown = search.AddOutput,
        };
        shell.Set("image", Cluster.ConsulImage);
        shell.Set("other", Cluster.OtherConsulImage);
        shell.Set("ConfirmPreference", "None");
        SetMode.Apply(shell);
        return shell;
    }

    /// <summary>Creates a service account without rights, and returns its kubeconfig.</summary>
    public string KubeConfigOf(string account) =>
        WriteKubeConfig($"{account}.kubeconfig", $"{{ token: {Api.CreateAccount(account)} }}");

    /// <summary>Creates a service account with a role, and returns its kubeconfig.</summary>
    public string KubeConfigOf(string account, ClusterRoleFile role) =>
        WriteKubeConfig($"{account}.kubeconfig", $"{{ token: {AddAccount(account, role)} }}");

    /// <summary>Writes a kubeconfig for the cluster.</summary>
    /// <param name="file">The name of the file.</param>
    /// <param name="user">The content of <c>user</c>.</param>
    /// <param name="relay">Another address of the API server, with its CA.</param>
    public string WriteKubeConfig(string file, string user, (Uri Server, string CA)? relay = null)
    {
        (Uri server, string ca) = relay ?? (Cluster.Server, Cluster.CaCertificate);
        string path = Path.Combine(Folder, file);
        File.WriteAllText(
            path,
            $$"""
            apiVersion: v1
            kind: Config
            current-context: {{Name}}
            clusters:
            - name: test
              cluster:
                server: {{server}}
                certificate-authority-data: {{Convert.ToBase64String(Encoding.UTF8.GetBytes(ca))}}
            contexts:
            - name: {{Name}}
              context: { cluster: test, user: account, namespace: {{Name}} }
            users:
            - name: account
              user: {{user}}
            """
        );
        return path;
    }

    public void AssertNoSecretLeaked() => search.AssertNoSecretLeaked(Folder);

    /// <summary>Searches a text too.</summary>
    public void AssertNoSecretLeaked(string text)
    {
        search.AddOutput(text);
        AssertNoSecretLeaked();
    }

    public void Dispose()
    {
        try
        {
            AssertNoSecretLeaked();
        }
        finally
        {
            Api.Delete("namespaces", Name);
            Directory.Delete(Folder, recursive: true);
            Cluster.OnNamespaceDeleted();
        }
    }

    // The rights apply only in this namespace, as with a RoleBinding to the ClusterRole.
    private string AddAccount(string account, ClusterRoleFile role)
    {
        string token = Api.CreateAccount(account);
        search.AddCredential(token);
        Api.Create(
            $$"""
            apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: {{account}} }
            rules: {{role.Rules}}
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: {{account}} }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{account}} }
            subjects: [{ kind: ServiceAccount, name: {{account}}, namespace: {{Name}} }]
            """
        );

        // A real API server reads the access rules from a cache.
        Wait.Until(() => Kind == ClusterKind.Sandbox || Api.CanListPods(account), "the role has no effect");
        return token;
    }
}
