using ConsulPets.Engine.Raft;
using ConsulPets.Raft;

namespace ConsulPets.Engine.Tests.Raft;

public class LeaderMoverTests() : FakeClusterTest(TestClock.Skipping())
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private LeaderMover Mover() => new(Lab.Cluster);

    private async Task<PetSetObservation> MoveAsync(string? to) =>
        await Mover().MoveAsync(await Lab.WorkloadAsync(), to, Timeout, Token);

    private void Transfer(Func<FakeCall, Task> answer) =>
        Lab.Server.On("POST", ".*/operator/raft/transfer-leader", answer);

    [Theory]
    [InlineData("consul-2", "consul-2")]
    [InlineData(null, "consul-1")]
    public async Task Leadership_is_transferred_to_the_requested_or_best_server(string? to, string expected)
    {
        PetSetObservation observation = await MoveAsync(to);
        Assert.Equal(expected, observation.Consul?.Leader?.Name);
        FakeRequest write = Assert.Single(Lab.Server.Writes);
        Assert.Equal($"?id={FakePetSet.IdOf(expected)}", write.Query);
        Assert.Contains("/pods/http:consul-0:8500/proxy/", write.Path, StringComparison.Ordinal); // The leader itself is asked.
    }

    [Fact]
    public async Task Server_that_lacks_an_intention_does_not_become_the_leader()
    {
        Lab.Server.On("GET", ".*/http:consul-[02]:.*/config/service-intentions", static call =>
            call.AnswerAsync(200, """[{"Kind":"service-intentions","Name":"db","ModifyIndex":20}]""")
        );
        await FailsAsync(ErrorId.ServerDataDiffers, () => MoveAsync("consul-1"));
        Assert.Equal("consul-2", (await MoveAsync(null)).Consul?.Leader?.Name);
    }

    [Fact]
    public async Task Failed_comparison_is_repeated_before_a_server_becomes_the_leader()
    {
        int readings = 0;
        Lab.Server.On("GET", ".*/http:consul-[02]:.*/config/service-intentions", call =>
            Interlocked.Increment(ref readings) == 1
                ? call.TextAsync(500, "busy")
                : call.AnswerAsync(200, """[{"Kind":"service-intentions","Name":"db","ModifyIndex":20}]""")
        );
        await FailsAsync(ErrorId.ServerDataDiffers, () => MoveAsync("consul-1"));
    }

    [Theory]
    [InlineData(403)]
    [InlineData(500)]
    public async Task Transfer_does_not_depend_on_the_comparison_of_the_data(int status)
    {
        Lab.Server.On("GET", ".*/config/service-intentions", call => call.TextAsync(status, "no"));
        Assert.Equal("consul-1", (await MoveAsync("consul-1")).Consul?.Leader?.Name);
        Assert.Empty(Lab.Warnings);
    }

    [Fact]
    public async Task Nothing_is_sent_if_the_server_leads_already()
    {
        Assert.Equal("consul-0", (await MoveAsync("consul-0")).Consul?.Leader?.Name);
        Assert.Empty(Lab.Server.Writes);
    }

    [Fact]
    public async Task Change_since_the_plan_is_detected_before_the_transfer()
    {
        (_, LeaderTransfer move) = await Mover().PlanAsync(await Lab.WorkloadAsync(), "consul-2", Token);
        Assert.Single(move.Plan.Steps);
        Lab.Set.Consul.Fail(2);
        await FailsAsync(ErrorId.PetCannotBeLeader, () => MoveAsync("consul-2"));
        Assert.Empty(Lab.Server.Writes);
    }

    [Fact]
    public async Task Another_leader_is_an_error_only_if_a_server_was_specified()
    {
        Lab.Set.Consul.LeaderAfterTransfer = FakePetSet.IdOf("consul-1");
        ConsulPetsException exception = await FailsAsync(ErrorId.LeaderNotInPetSet, () => MoveAsync("consul-2"));
        Assert.Contains(
            "made 'consul-1' the leader of 'consul' instead of 'consul-2'",
            exception.Message,
            StringComparison.Ordinal
        );
        await UseNewClusterAsync();
        Lab.Set.Consul.LeaderAfterTransfer = FakePetSet.IdOf("consul-2");
        Assert.Equal("consul-2", (await MoveAsync(null)).Consul?.Leader?.Name);
    }

    [Fact]
    public async Task Refused_transfer_fails_at_once_with_Consuls_message()
    {
        Transfer(static call => call.TextAsync(500, "leadership transfer timeout"));
        ConsulPetsException exception = await FailsAsync(ErrorId.LeaderTransferTimedOut, () => MoveAsync("consul-2"));
        Assert.Contains("leadership transfer timeout", exception.Message, StringComparison.Ordinal);
        Assert.Single(Lab.Server.Writes);
    }

    [Theory]
    [InlineData(404, ErrorId.LeaderTransferUnsupported)]
    [InlineData(403, ErrorId.ConsulPermissionDenied)]
    public async Task Permanent_error_is_reported(int status, ErrorId errorId)
    {
        Transfer(call => call.TextAsync(status, "no"));
        await FailsAsync(errorId, () => MoveAsync("consul-2"));
    }

    [Theory]
    [InlineData(500, "rpc error: connection reset by peer")]
    [InlineData(500, "No cluster leader")]
    public async Task Lost_response_is_ignored_if_the_leader_has_changed(int status, string answer)
    {
        Transfer(call =>
        {
            Lab.Set.Consul.Change(static consul => consul.Leader = FakePetSet.IdOf("consul-2"));
            return call.TextAsync(status, answer);
        });
        Assert.Equal("consul-2", (await MoveAsync("consul-2")).Consul?.Leader?.Name);
    }

    [Fact]
    public async Task Move_waits_for_an_election()
    {
        var waited = new List<string>();
        Transfer(call =>
        {
            Lab.Set.Consul.Change(static consul => consul.Leader = null);
            return call.AnswerAsync(200, """{"Success":true}""");
        });
        var mover = new LeaderMover(
            Lab.Cluster with
            {
                OnWaiting = text =>
                {
                    waited.Add(text);
                    Lab.Set.Consul.Change(static consul => consul.Leader = FakePetSet.IdOf("consul-2"));
                },
            }
        );
        Assert.Equal(
            "consul-2",
            (await mover.MoveAsync(await Lab.WorkloadAsync(), "consul-2", Timeout, Token)).Consul?.Leader?.Name
        );
        Assert.Equal(["no leader yet"], waited);
    }

    [Theory]
    [InlineData(false, "still leads after 30 s")]
    [InlineData(true, "no leader is known after 30 s")]
    public async Task Move_times_out_if_the_leader_does_not_change(bool isGone, string expected)
    {
        Transfer(call =>
        {
            Lab.Set.Consul.Change(consul => consul.Leader = isGone ? null : consul.Leader);
            return call.AnswerAsync(200, """{"Success":true}""");
        });
        ConsulPetsException exception = await FailsAsync(ErrorId.LeaderTransferTimedOut, () => MoveAsync("consul-2"));
        Assert.Contains(expected, exception.Message, StringComparison.Ordinal);
        Assert.Equal(ErrorKind.OperationTimeout, exception.Kind);
    }
}
