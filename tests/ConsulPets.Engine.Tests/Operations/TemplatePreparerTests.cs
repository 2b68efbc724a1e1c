using ConsulPets.Engine.Operations;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Tests.Operations;

public class TemplatePreparerTests : FakeClusterTest
{
    [Fact]
    public async Task A_downgrade_is_refused_without_force()
    {
        ObservedWorkload workload = await Lab.WorkloadAsync();
        var change = new TemplateChange { Image = "hashicorp/consul:1.8.7" };
        await FailsAsync(ErrorId.ConsulDowngrade, () => new TemplatePreparer(Lab.Cluster).ForUpdateAsync(workload, change, Token));
        await new TemplatePreparer(Lab.Cluster) { AllowDowngrade = true }.ForUpdateAsync(workload, change, Token);
    }
}
