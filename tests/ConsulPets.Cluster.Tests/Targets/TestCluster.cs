using System.Text.RegularExpressions;
using k8s;

namespace ConsulPets.Cluster.Tests;

/// <summary>A cluster that the tests run on.</summary>
public sealed partial class TestCluster
{
    private static readonly string? RealKubeConfig = Environment.GetEnvironmentVariable("CONSULPETS_TEST_KUBECONFIG")
        is { Length: > 0 } path
        ? path
        : null;
    private static readonly Lazy<TestCluster> Real = new(static () =>
        new TestCluster(ClusterKind.Real, RealKubeConfig!)
    );
    private static readonly Lazy<TestCluster> Sandbox = new(static () =>
        new TestCluster(ClusterKind.Sandbox, SandboxProcess.Start().KubeConfig)
    );
    private readonly Lazy<string> image;
    private Action? stopSandbox;
    private int namespaceCount;

    private TestCluster(ClusterKind kind, string kubeConfig)
    {
        Kind = kind;
        AdminKubeConfig = kubeConfig;
        KubernetesClientConfiguration configuration = KubernetesClientConfiguration.BuildConfigFromConfigFile(
            kubeConfig
        );
        Server = new Uri(configuration.Host);
        CaCertificate = string.Concat(
            configuration.SslCaCerts.Select(static certificate => certificate.ExportCertificatePem() + "\n")
        );
        var client = new k8s.Kubernetes(configuration);
        ApiFor = name => new ClusterApi(client, name);
        image = new Lazy<string>(FindImage);
    }

    public ClusterKind Kind { get; }

    public string AdminKubeConfig { get; }

    /// <summary>A Consul image that the cluster can run.</summary>
    public string ConsulImage => image.Value;

    public string ConsulVersion => ConsulImage[(ConsulImage.LastIndexOf(':') + 1)..];

    /// <summary>
    /// Whether a leader can hand over to another server, so that a rollout keeps the order of the StatefulSet.
    /// </summary>
    public bool TransfersLeadership => HasConsul(1, 15);

    /// <summary>Whether its Consul has this version or a later one.</summary>
    public bool HasConsul(int major, int minor) =>
        Version.Parse(ConsulVersion.Split('-')[0]) >= new Version(major, minor);

    /// <summary>An image with another name and the same Consul.</summary>
    public string OtherConsulImage => $"{ConsulImage}-b";

    /// <summary>
    /// The images of an upgrade from Consul 1.7 to 1.8, whose data the first cannot read. Null if there are none.
    /// </summary>
    public static (string From, string To)? OldImages { get; } = ReadImagePair("CONSULPETS_TEST_OLD_IMAGES");

    /// <summary>The images of an upgrade from Consul 1.22 or later. Null if there are none.</summary>
    public static (string From, string To)? ModernImages { get; } = ReadImagePair("CONSULPETS_TEST_MODERN_IMAGES");

    /// <summary>An image that does not exist.</summary>
    public const string MissingImage = "hashicorp/consul:none-such";

    /// <summary>The API server's address.</summary>
    public Uri Server { get; }

    /// <summary>The certificate of the cluster's CA, as PEM.</summary>
    public string CaCertificate { get; }

    /// <summary>Creates the API for a namespace.</summary>
    public Func<string, ClusterApi> ApiFor { get; }

    public static TestCluster Get(ClusterKind kind) => kind == ClusterKind.Real ? Real.Value : Sandbox.Value;

    /// <summary>
    /// Starts a sandbox for one scenario, whose faults would disturb others. It ends with its last namespace.
    /// </summary>
    public static TestCluster NewSandbox()
    {
        (string kubeConfig, Action stopSandbox) = SandboxProcess.Start();
        return new(ClusterKind.Sandbox, kubeConfig) { stopSandbox = stopSandbox };
    }

    public void OnNamespaceCreated() => Interlocked.Increment(ref namespaceCount);

    public void OnNamespaceDeleted()
    {
        if (Interlocked.Decrement(ref namespaceCount) == 0)
        {
            stopSandbox?.Invoke();
        }
    }

    /// <summary>Why there is no cluster of a kind, or null if there is one.</summary>
    public static string? SkipReason(ClusterKind kind) =>
        kind switch
        {
            _ when LinuxFactAttribute.SkipReason is { } reason => reason,
            ClusterKind.Real when RealKubeConfig is null =>
                "needs a real cluster: export CONSULPETS_TEST_KUBECONFIG=\"$(tests/cluster/up.sh)\"",
            _ => null,
        };

    private static (string From, string To)? ReadImagePair(string variable) =>
        Environment.GetEnvironmentVariable(variable)?.Split(',') is [var from, var to] ? (from, to) : null;

    // An image that the nodes have needs no registry.
    // A recorded result names a version of Consul, so no other version may run.
    private string FindImage()
    {
        string? name = Environment.GetEnvironmentVariable("CONSULPETS_TEST_CONSUL_IMAGE");
        IEnumerable<string> images = string.IsNullOrEmpty(name) ? ListImages() : [name];
        string? version = ResultFiles.ConsulVersion;
        return images.FirstOrDefault(image => version is null || image.Split(':')[^1].Split('-')[0] == version)
            ?? throw new InvalidOperationException(
                $"the nodes have no image hashicorp/consul:{version ?? "*"}: restart the cluster, or set "
                    + "CONSULPETS_TEST_CONSUL_IMAGE and CONSULPETS_CONSUL_VERSION to the same version"
            );
    }

    private IEnumerable<string> ListImages()
    {
        string nodes = ApiFor("default").Get("/api/v1/nodes").GetRawText();
        return ConsulWithVersion().Matches(nodes).Select(static match => match.Groups[1].Value);
    }

    [GeneratedRegex("docker\\.io/(hashicorp/consul:[0-9]+\\.[0-9]+\\.[0-9]+)\"", RegexOptions.CultureInvariant)]
    private static partial Regex ConsulWithVersion();
}
