using ConsulPets.Creation;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Creation;

public sealed class ExistingSetRulesTests
{
    [Theory]
    [InlineData(true, "Remove-ConsulPetSet consul -PurgeVolumes")]
    [InlineData(false, "^Delete the StatefulSet and its empty claims")]
    public void Set_without_volumes_is_removed_by_the_tool_that_has_created_it(bool isCreatedByModule, string expected)
    {
        ObservedWorkload set = Given.Healthy().Workload with { IsCreatedByModule = isCreatedByModule };

        PlanRefusal? refusal = ExistingSetRules.CheckDifferences(set, [new("StorageClass")], hasNoVolume: true);

        Assert.Matches(expected, refusal?.RecommendedAction);
    }
}
