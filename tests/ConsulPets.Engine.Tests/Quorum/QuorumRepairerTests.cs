using ConsulPets.Engine.Quorum;

namespace ConsulPets.Engine.Tests.Quorum;

public sealed class QuorumRepairerTests() : FakeClusterTest(TestClock.Skipping())
{
    /// <summary>With Consul's default timers, each round of an election takes up to 10 seconds.</summary>
    [Fact]
    public async Task The_plan_waits_for_a_slow_election()
    {
        DateTimeOffset end = Lab.Cluster.Clock.GetUtcNow().AddSeconds(25);
        Lab.Set.Consul.Leader = null;
        Lab.Server.On("GET", ".*/v1/status/leader", call =>
        {
            Lab.Set.Consul.Leader = Lab.Cluster.Clock.GetUtcNow() < end ? null : FakePetSet.IdOf("consul-0");
            return Lab.Set.Consul.AnswerAsync("consul-0", "status/leader", call);
        });
        Assert.True((await new QuorumRepairer(Lab.Cluster, await Lab.WorkloadAsync(), ".").PlanAsync(TimeSpan.FromMinutes(10), Token)).First.IsDone);
    }
}
