using Xunit.Abstractions;
using Xunit.Sdk;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// A scenario with real Consul servers. It runs where it proves more: on a real cluster if it is about Kubernetes, on
/// the sandbox if it is about Consul and the planner. In the weekly matrix, it runs on both. It is only in the tier
/// "all", unless a trait names another one.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
[XunitTestCaseDiscoverer("ConsulPets.Cluster.Tests.ScenarioDiscoverer", "ConsulPets.Cluster.Tests")]
public sealed class ScenarioAttribute : FactAttribute
{
    public ScenarioAttribute(ClusterKind home) => Home = home;

    /// <summary>Where it runs by default.</summary>
    public ClusterKind Home { get; }

    /// <summary>Whether it creates a mount namespace, which not every account can.</summary>
    public bool NeedsMountNamespace { get; set; }

    public bool NeedsKubectl { get; set; }

    public bool NeedsHelm { get; set; }

    /// <summary>Whether it needs HashiCorp's own chart and the programs of consul-k8s.</summary>
    public bool NeedsChart { get; set; }

    public bool NeedsOldChart { get; set; }

    public bool NeedsArgoCD { get; set; }

    public bool NeedsS3 { get; set; }

    public bool NeedsNginx { get; set; }

    /// <summary>Whether it runs the program <c>consul</c> on this machine.</summary>
    public bool NeedsConsulCommand { get; set; }

    public bool NeedsChromium { get; set; }

    public bool NeedsPrometheus { get; set; }

    public bool NeedsVault { get; set; }

    public bool NeedsPatroni { get; set; }

    public bool NeedsCoreDns { get; set; }

    /// <summary>The oldest version of Consul that it works with, for example <c>1.12</c>.</summary>
    public string? NeedsConsul { get; set; }

    public bool NeedsOldImages { get; set; }

    public bool NeedsModernImages { get; set; }

    /// <summary>Whether it needs Jobs or another StorageClass, which the sandbox does not have.</summary>
    public bool NeedsRealCluster { get; set; }
}

/// <summary>
/// Creates a test case for each cluster that a scenario runs on. The test's only parameter is the cluster.
/// </summary>
public sealed class ScenarioDiscoverer(IMessageSink messages) : IXunitTestCaseDiscoverer
{
    public IEnumerable<IXunitTestCase> Discover(
        ITestFrameworkDiscoveryOptions discoveryOptions,
        ITestMethod testMethod,
        IAttributeInfo factAttribute
    )
    {
        TestMethodDisplay display = discoveryOptions.MethodDisplayOrDefault();
        TestMethodDisplayOptions options = discoveryOptions.MethodDisplayOptionsOrDefault();
        foreach (ClusterKind kind in SelectClusters(factAttribute))
        {
            object[] arguments = [kind];
            string? reason = TestCluster.SkipReason(kind) ?? CheckRequirements(kind, factAttribute);
            yield return reason is null
                ? new XunitTestCase(messages, display, options, testMethod, arguments)
                : new XunitSkippedDataRowTestCase(messages, display, options, testMethod, reason, arguments);
        }
    }

    // Returns the reason to skip the scenario, or null if it can run.
    private static string? CheckRequirements(ClusterKind kind, IAttributeInfo attribute)
    {
        // Some checks start a program, so each runs only if the scenario needs it.
        (string Property, Func<string?> Check)[] requirements =
        [
            (nameof(ScenarioAttribute.NeedsMountNamespace), static () => MountNamespace.SkipReason),
            (nameof(ScenarioAttribute.NeedsKubectl), static () => Kubectl.SkipReason),
            (nameof(ScenarioAttribute.NeedsHelm), static () => Helm.SkipReason),
            (nameof(ScenarioAttribute.NeedsArgoCD), static () => ArgoCD.SkipReason),
            (nameof(ScenarioAttribute.NeedsS3), static () => ObjectStore.SkipReason),
            (nameof(ScenarioAttribute.NeedsNginx), static () => Nginx.SkipReason),
            (nameof(ScenarioAttribute.NeedsConsulCommand), static () => UserScript.SkipReason),
            (nameof(ScenarioAttribute.NeedsChromium), static () => Chromium.SkipReason),
            (nameof(ScenarioAttribute.NeedsPrometheus), static () => Prometheus.SkipReason),
            (nameof(ScenarioAttribute.NeedsVault), static () => Vault.SkipReason),
            (nameof(ScenarioAttribute.NeedsPatroni), static () => Patroni.SkipReason),
            (nameof(ScenarioAttribute.NeedsCoreDns), static () => CoreDns.SkipReason),
            (nameof(ScenarioAttribute.NeedsChart), static () => ChartMesh.SkipReason),
            (nameof(ScenarioAttribute.NeedsOldChart), static () => ChartUpgradeScenario.SkipReason),
        ];
        foreach ((string property, Func<string?> check) in requirements)
        {
            if (attribute.GetNamedArgument<bool>(property) && check() is { } reason)
            {
                return reason;
            }
        }

        string? minimumVersion = attribute.GetNamedArgument<string?>(nameof(ScenarioAttribute.NeedsConsul));
        return CheckConsulVersion(kind, minimumVersion) ?? CheckImages(attribute);
    }

    private static string? CheckImages(IAttributeInfo attribute)
    {
        bool needsOldImages = attribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsOldImages));
        if (needsOldImages && TestCluster.OldImages is null)
        {
            return "needs two older versions of Consul: "
                + "export CONSULPETS_TEST_OLD_IMAGES=\"$(tests/cluster/old-consul.sh)\"";
        }

        bool needsModernImages = attribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsModernImages));
        if (needsModernImages && TestCluster.ModernImages is null)
        {
            return "needs two modern versions of Consul: see CONSULPETS_TEST_MODERN_IMAGES in tests/README.md";
        }

        return null;
    }

    private static string? CheckConsulVersion(ClusterKind kind, string? minimumVersion) =>
        Version.TryParse(minimumVersion, out Version? version)
        && !TestCluster.Get(kind).HasConsul(version.Major, version.Minor)
            ? $"needs Consul {minimumVersion} or later: see CONSULPETS_CONSUL_VERSION in tests/cluster/README.md"
            : null;

    private static ClusterKind[] SelectClusters(IAttributeInfo attribute)
    {
        return Tier.IsMatrix && !attribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsRealCluster))
            ? Enum.GetValues<ClusterKind>()
            : [attribute.GetNamedArgument<ClusterKind>(nameof(ScenarioAttribute.Home))];
    }
}
