using Xunit.Abstractions;

[assembly: TestCollectionOrderer("ConsulPets.Cluster.Tests.LongestFirst", "ConsulPets.Cluster.Tests")]

namespace ConsulPets.Cluster.Tests;

/// <summary>Starts the longest scenarios first, so that none runs alone at the end.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] Longest =
    [
        nameof(HelmUpgradeScenario),
        nameof(EveryCmdletScenario),
        nameof(KilledOperationScenario),
        nameof(TestConsulPetSetScenario),
        nameof(ProtectScenario),
        nameof(ResizeScenario),
        nameof(DaemonSetScenario),
        nameof(ApiFaultScenario),
        nameof(RestartFaultScenario),
        nameof(SecureScenario),
        nameof(ImportScenario),
        nameof(ReleasedOperationScenario),
        nameof(ReleasedOpenSetScenario),
        nameof(ReleasedSecureSetScenario),
    ];

    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderByDescending(static collection => Longest.Any(name => collection.DisplayName.EndsWith(name, StringComparison.Ordinal)));
}
