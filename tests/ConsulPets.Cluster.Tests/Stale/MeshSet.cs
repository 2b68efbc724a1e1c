using System.Net;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// One server with ACLs, the entries that consul-k8s would write to it, and an operator with the role and the policy
/// for a cleanup.
/// </summary>
public sealed class MeshSet : IDisposable
{
    private const string Server = "consul-0";

    private readonly List<string> clusterRoles = [];
    private string? reviewerToken;

    public MeshSet(TestCluster cluster, string purpose)
    {
        Namespace = new TestNamespace(cluster, purpose);
        Shell = Namespace.OperatorShell();
        SetMode.AllowUnsecuredSets(Shell);
        Shell.Ok(
            "New-ConsulPetSet consul @kube -Image $image -StorageSize 1Gi -Replicas 1 -Acl -Wait "
                + $"-TimeoutSeconds 300 {ShortTimers}"
        );
        Node = Api.Get("pods", Server).At("spec.nodeName").ToString();

        // TestNamespace searches these streams for secrets too.
        Shell.Set("VerbosePreference", "Continue");
        Shell.Set("DebugPreference", "Continue");
    }

    /// <summary>The policy for the removal, from the documentation.</summary>
    public static string Policy { get; } = ScenarioSteps.DocumentedPolicy("cleaner");

    public TestNamespace Namespace { get; }

    public Shell Shell { get; }

    public ClusterApi Api => Namespace.Api;

    /// <summary>A node of this cluster.</summary>
    public string Node { get; }

    /// <summary>Gives the operator the role in cleaner.yaml, under a name of its own.</summary>
    public void AllowCleaning()
    {
        string role = $"{Namespace.Name}-cleaner";
        Api.Create(
            new ClusterRoleFile("module", "rights", "cleaner.yaml").Text.Replace(
                "name: consulpets-cleaner",
                $"name: {role}",
                StringComparison.Ordinal
            )
        );
        Bind(role, TestNamespace.Account);
    }

    /// <summary>Runs Find-StalePet, by default with the management token from the set's Secret.</summary>
    public ShellResult Find(string parameters, string? token = null) =>
        Run($"Find-StalePet consul @kube @acl -IntervalSeconds 2 {parameters}", token);

    /// <summary>Finds and removes, and returns what was removed.</summary>
    public ShellResult Clean(string parameters, string? token = null) =>
        Run($"Remove-StalePet consul @kube @acl -IntervalSeconds 2 {parameters} -PassThru", token);

    public ShellResult Run(string script, string? token, params (string Name, object? Value)[] variables)
    {
        var acl = new System.Collections.Hashtable();
        if (token is not null)
        {
            acl["Token"] = new NetworkCredential(string.Empty, token).SecurePassword;
        }

        return Shell.Run(script, [("acl", acl), .. variables]);
    }

    public string CreateToken(string rules)
    {
        string name = Guid.NewGuid().ToString("n");
        Put("acl/policy", new { Name = name, Rules = rules });
        return StoreTokenInSecret(Put("acl/token", new { Policies = (object[])[new { Name = name }] }));
    }

    /// <summary>
    /// Registers an instance and its sidecar, and returns their IDs. Without a UID, they are those of consul-k8s 1.0.
    /// </summary>
    public string[] Register(
        string pod,
        string? uid,
        string? node = null,
        string service = "web",
        string address = "10.1.0.1"
    )
    {
        foreach (bool isSidecar in (bool[])[false, true])
        {
            Put(
                "catalog/register",
                ConsulK8s.Registration(node ?? Node, Namespace.Name, pod, uid, address, service, isSidecar)
            );
        }

        return [$"{pod}-{service}", $"{pod}-{service}-sidecar-proxy"];
    }

    public string[] Nodes() =>
        [.. Api.GetConsul(Server, "catalog/nodes").EnumerateArray().Select(static node => node.At("Node").ToString())];

    /// <summary>The IDs of all instances, in order, without Consul's own.</summary>
    public string[] Instances() =>
        [
            .. Nodes()
                .Where(static node => node != Server)
                .Select(node => Api.GetConsul(Server, $"catalog/node/{node}"))
                .Where(static node => node.ValueKind == JsonValueKind.Object)
                .SelectMany(static node => node.At("Services").EnumerateObject().Select(static service => service.Name))
                .Order(),
        ];

    public string[] Accessors() =>
        [
            .. Api.GetConsul(Server, "acl/tokens")
                .EnumerateArray()
                .Select(static token => token.At("AccessorID").ToString()),
        ];

    /// <summary>The status of a member in gossip: 1 for alive, 4 for failed, and null if it is not listed.</summary>
    public int? FindMemberStatus(string member) =>
        Api.GetConsul(Server, "agent/members")
            .EnumerateArray()
            .Where(entry => entry.At("Name").ToString() == member)
            .Select(static entry => (int?)entry.At("Status").GetInt32())
            .SingleOrDefault();

    public void CreatePod(string name, string metadata = "") =>
        Api.Create(
            $$"""
            apiVersion: v1
            kind: Pod
            metadata: { name: {{name}}, {{metadata}} }
            spec:
              nodeName: {{Node}}
              terminationGracePeriodSeconds: 1
              containers: [{ name: web, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, "3600"] }]
            """
        );

    /// <summary>
    /// Starts a client agent that does not leave. Its service names a dead Pod, as after a registration by consul-k8s
    /// before 1.0.
    /// </summary>
    public void CreateClient(string name) =>
        Api.Create(
            $$"""
            apiVersion: v1
            kind: Pod
            metadata: { name: {{name}} }
            spec:
              nodeName: {{Node}}
              containers:
                - name: consul
                  image: {{Namespace.Cluster.ConsulImage}}
                  imagePullPolicy: IfNotPresent
                  env: [{ name: TOKEN, valueFrom: { secretKeyRef: { name: consul-token, key: token } } }]
                  args:
                    - agent
                    - -retry-join={{Api.Get("pods", Server).At("status.podIP")}}
                    - -hcl=leave_on_terminate=false
                    - -hcl=acl { enabled=true tokens { default="$(TOKEN)" } }
                    - >-
                      -hcl=services { name="{{name}}"
                      meta { pod-name="gone" k8s-namespace="{{Namespace.Name}}" managed-by="consul-k8s-endpoints-controller" } }
            """
        );

    /// <summary>
    /// Creates or changes an auth method. By default, it is for this cluster, as HashiCorp's chart creates it.
    /// </summary>
    public void PutAuthMethod(string name, string host = "https://kubernetes.default.svc", string? ca = null)
    {
        reviewerToken ??= CreateReviewer();
        bool isNew = !Api.GetConsul(Server, "acl/auth-methods")
            .EnumerateArray()
            .Any(method => method.At("Name").ToString() == name);
        var config = new
        {
            Host = host,
            CACert = ca ?? Namespace.Cluster.CaCertificate,
            ServiceAccountJWT = reviewerToken,
        };
        Put(
            isNew ? "acl/auth-method" : $"acl/auth-method/{name}",
            new
            {
                Name = name,
                Type = "kubernetes",
                Config = config,
            }
        );
        if (isNew)
        {
            Put(
                "acl/binding-rule",
                new
                {
                    AuthMethod = name,
                    BindType = "service",
                    BindName = "web",
                }
            );
        }
    }

    /// <summary>Logs in for a Pod, and returns the accessor ID of the token.</summary>
    public string LogIn(string method, string pod, string? uid = null)
    {
        var meta = new Dictionary<string, string> { ["pod"] = $"{Namespace.Name}/{pod}" };
        if (uid is not null)
        {
            meta["pod-uid"] = uid;
        }

        string body = JsonSerializer.Serialize(
            new
            {
                AuthMethod = method,
                BearerToken = reviewerToken,
                Meta = meta,
            }
        );
        JsonElement token = JsonSerializer.Deserialize<JsonElement>(Api.PostConsul(Server, "acl/login", body));
        StoreTokenInSecret(token);
        return token.At("AccessorID").ToString();
    }

    public JsonElement Put(string path, object body) =>
        JsonSerializer.Deserialize<JsonElement>(Api.PutConsul(Server, path, JsonSerializer.Serialize(body)));

    public void Dispose()
    {
        Shell.Dispose();
        clusterRoles.ForEach(role => Api.Delete("clusterrolebindings", role));
        clusterRoles.ForEach(role => Api.Delete("clusterroles", role));
        Namespace.Dispose();
    }

    private void Bind(string role, string account)
    {
        Api.Create(
            $$"""
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRoleBinding
            metadata: { name: {{role}} }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{role}} }
            subjects: [{ kind: ServiceAccount, name: {{account}}, namespace: {{Namespace.Name}} }]
            """
        );
        clusterRoles.Add(role);
    }

    private string CreateReviewer()
    {
        string role = $"{Namespace.Name}-reviewer";
        Api.Create(
            $$"""
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata: { name: {{role}} }
            rules:
              - { apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create] }
              - { apiGroups: [""], resources: [serviceaccounts], verbs: [get] }
            """
        );
        Bind(role, "reviewer");
        return Api.CreateAccount("reviewer");
    }

    // TestNamespace searches all output for the values of Secrets.
    private string StoreTokenInSecret(JsonElement token)
    {
        string secret = token.At("SecretID").ToString();
        Api.Create(
            $"apiVersion: v1\nkind: Secret\nmetadata: {{ name: t-{token.At("AccessorID")} }}\ntype: Opaque\n"
                + $"stringData: {{ token: '{secret}' }}"
        );
        return secret;
    }
}
