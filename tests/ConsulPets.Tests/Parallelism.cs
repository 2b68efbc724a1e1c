using ConsulPets.Tests.Hazards;
using Xunit.Abstractions;

// Some tests wait for another process or for the real time. Meanwhile, others can use the processor.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
[assembly: TestCollectionOrderer("ConsulPets.Tests.LongestFirst", "ConsulPets.Tests")]

namespace ConsulPets.Tests;

/// <summary>Starts the longest classes first, so that none runs alone at the end.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] LongestClasses = [nameof(HazardTests)];

    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderBy(GetRank);

    private static int GetRank(ITestCollection collection)
    {
        string className = collection.DisplayName.Split('.')[^1];
        return LongestClasses.Contains(className) ? 0 : 1;
    }
}
