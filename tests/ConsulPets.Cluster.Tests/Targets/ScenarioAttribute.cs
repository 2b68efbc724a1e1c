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

    public bool NeedsArgoCD { get; set; }

    public bool NeedsS3 { get; set; }

    public bool NeedsNginx { get; set; }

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
        foreach (ClusterKind kind in Clusters(factAttribute))
        {
            object[] arguments = [kind];
            string? reason = TestCluster.SkipReason(kind)
                ?? (
                    factAttribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsMountNamespace))
                        ? MountNamespace.SkipReason
                        : null
                )
                ?? (
                    factAttribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsKubectl))
                        ? Kubectl.SkipReason
                        : null
                )
                ?? (factAttribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsHelm)) ? Helm.SkipReason : null)
                ?? (
                    factAttribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsArgoCD))
                        ? ArgoCD.SkipReason
                        : null
                )
                ?? (
                    factAttribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsS3))
                        ? ObjectStore.SkipReason
                        : null
                )
                ?? (
                    factAttribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsNginx)) ? Nginx.SkipReason : null
                )
                ?? (
                    factAttribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsPrometheus))
                        ? Prometheus.SkipReason
                        : null
                )
                ?? (
                    factAttribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsVault)) ? Vault.SkipReason : null
                )
                ?? (
                    factAttribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsPatroni))
                        ? Patroni.SkipReason
                        : null
                )
                ?? (
                    factAttribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsCoreDns))
                        ? CoreDns.SkipReason
                        : null
                )
                ?? (
                    factAttribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsChart))
                        ? ChartMesh.SkipReason
                        : null
                )
                ?? ConsulSkipReason(
                    kind,
                    factAttribute.GetNamedArgument<string?>(nameof(ScenarioAttribute.NeedsConsul))
                )
                ?? (
                    factAttribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsOldImages))
                    && TestCluster.OldImages is null
                        ? "needs two older versions of Consul: "
                            + "export CONSULPETS_TEST_OLD_IMAGES=\"$(tests/cluster/old-consul.sh)\""
                        : null
                )
                ?? (
                    factAttribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsModernImages))
                    && TestCluster.ModernImages is null
                        ? "needs two modern versions of Consul: see CONSULPETS_TEST_MODERN_IMAGES in tests/README.md"
                        : null
                );
            yield return reason is null
                ? new XunitTestCase(messages, display, options, testMethod, arguments)
                : new XunitSkippedDataRowTestCase(messages, display, options, testMethod, reason, arguments);
        }
    }

    private static string? ConsulSkipReason(ClusterKind kind, string? oldest) =>
        Version.TryParse(oldest, out Version? version) && !TestCluster.Of(kind).HasConsul(version.Major, version.Minor)
            ? $"needs Consul {oldest} or later: see CONSULPETS_CONSUL_VERSION in tests/cluster/README.md"
            : null;

    private static ClusterKind[] Clusters(IAttributeInfo attribute)
    {
        return Tier.IsMatrix && !attribute.GetNamedArgument<bool>(nameof(ScenarioAttribute.NeedsRealCluster))
            ? Enum.GetValues<ClusterKind>()
            : [attribute.GetNamedArgument<ClusterKind>(nameof(ScenarioAttribute.Home))];
    }
}
