using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public class NetworkChecksTests
{
    [Theory]
    [InlineData("dc1", "Alive Left", "Connected", CheckResult.Passed)]
    [InlineData("dc1", "Alive Failed", "Degraded", CheckResult.Warning)]
    [InlineData("dc1", "Alive Leaving", "Connected", CheckResult.Passed)]
    [InlineData("dc1", "Alive None", "Degraded", CheckResult.Warning)]
    [InlineData("dc1", "Failed Left", "Disconnected", CheckResult.Failed)]
    [InlineData("dc1", "Left", "Left", CheckResult.Warning)]
    [InlineData("dc2", "Left", "Left", CheckResult.Failed)]
    [InlineData("dc1", "", "NotJoined", CheckResult.Warning)]
    [InlineData("dc2", "", "NotJoined", CheckResult.Failed)]
    public void Servers_of_the_other_datacenter_decide_the_Wan_check(
        string primary,
        string servers,
        string status,
        CheckResult result
    )
    {
        IEnumerable<ObservedMember> others = servers
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(static statusName =>
                Given.Member("west.dc2", Enum.Parse<ConsulMemberStatus>(statusName)) with
                {
                    Tags = new Dictionary<string, string> { ["dc"] = "dc2" },
                }
            );
        var wan = new ObservedWan("dc1", primary, ["west"], [Given.Member("consul-0.dc1"), .. others]);
        Assert.Equal(status, wan.ToDatacenter("dc2", null).Wan);
        Assert.Equal(
            result,
            CheckInput.Healthy().WithEvidence(around => around.WithResult(SetEvidence.Wan, new(wan)))["Wan"].Result
        );
    }

    [Theory]
    [InlineData(11, 60, true)]
    [InlineData(30, 60, false)]
    [InlineData(30, 1, true)]
    [InlineData(null, 60, true)]
    public void Replication_that_has_worked_needs_a_recent_success(int? successAge, int leaderAge, bool isHealthy)
    {
        PetSetObservation set = Given.Healthy();
        set = set with { ObservedAt = set.LastServerChange!.Value.AddMinutes(leaderAge) };
        DateTimeOffset? lastSuccess = successAge is { } age ? set.ObservedAt.AddMinutes(-age) : null;

        Assert.Equal(isHealthy, new ObservedReplication("dc2", null) { LastSuccess = lastSuccess }.IsHealthy(set));
    }

    [Fact]
    public void Datacenter_that_responds_without_a_leader_is_a_warning()
    {
        ObservedMember west = Given.Member("west.dc2") with
        {
            Tags = new Dictionary<string, string> { ["dc"] = "dc2" },
        };
        var wan = new ObservedWan("dc1", "dc1", ["west"], [Given.Member("consul-0.dc1"), west])
        {
            Leaderless = ["dc2"],
        };

        ConsulPetSetCheck check = CheckInput
            .Healthy()
            .WithEvidence(around => around.WithResult(SetEvidence.Wan, new(wan)))["Wan"];

        Assert.Matches("Warning: Gossip reaches dc2, but its servers have no leader", $"{check}");
    }

    [Fact]
    public void Lost_datacenter_has_no_guessed_cause()
    {
        var wan = new ObservedWan("dc1", "dc2", ["west"], [Given.Member("consul-0.dc1")]);

        ConsulPetSetCheck check = CheckInput.Healthy().WithEvidence(read => read.With(SetEvidence.Wan, wan))["Wan"];

        Assert.Equal("No server of dc2 is alive in the WAN pool. The cause is not known.", check.Detail);
        Assert.Equal("Get-ConsulDiagnostic consul", check.Fix);
    }

    [Fact]
    public void Leader_on_the_host_network_has_the_name_of_its_Pod()
    {
        PetSetObservation set = Given
            .Healthy()
            .Member("consul-0", static member => member with { Name = "worker-1" })
            .Peer("consul-0", static peer => peer with { Name = "worker-1" });
        Assert.Equal("consul-0", set.ToPetSet().Leader);
    }

    [Fact]
    public void Servers_with_one_name_are_the_first_result_and_nothing_suggests_to_wait()
    {
        ObservedServer server = GivenServers.Empty("worker-1");
        IReadOnlyList<ConsulPetSetCheck> checks = CheckInput
            .Of(GivenServers.Leaderless(3, server with { Pod = "consul-0" }, server with { Pod = "consul-1" }))
            .Diagnosed()
            .Run();
        Assert.StartsWith(
            "consul-0, consul-1 have the same node name 'worker-1'",
            checks[0].Detail,
            StringComparison.Ordinal
        );
        Assert.DoesNotContain(checks, static check => check.Fix?.StartsWith("Wait-", StringComparison.Ordinal) == true);
    }
}
