using System.Text.Json.Nodes;
using ConsulPets.Engine.Operations;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Tests.Operations;

public class OperationWriterTests : FakeClusterTest
{
    private static readonly OperationState State = GivenOperation.State(OperationKind.Update, "abc");

    [Theory]
    [InlineData(OperationStepKind.AnnotateOperation, null, null)]
    [InlineData(
        OperationStepKind.FreezePartition,
        3,
        """{"updateStrategy":{"type":"RollingUpdate","rollingUpdate":{"partition":3}}}"""
    )]
    [InlineData(
        OperationStepKind.SetPartition,
        0,
        """{"updateStrategy":{"type":"RollingUpdate","rollingUpdate":{"partition":0}}}"""
    )]
    [InlineData(OperationStepKind.SetOnDelete, null, """{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}""")]
    [InlineData(OperationStepKind.SetReplicas, 4, """{"replicas":4}""")]
    [InlineData(OperationStepKind.SetReplicas, 0, """{"replicas":0,"template":{"spec":{}}}""")]
    [InlineData(OperationStepKind.WriteTemplate, null, """{"template":{"spec":{}}}""")]
    internal void Change_and_state_are_written_in_one_request(OperationStepKind kind, int? number, string? spec)
    {
        JsonObject patch = new OperationWriter(
            Lab.Cluster,
            new PreparedTemplate(JsonNode.Parse("""{"spec":{}}""")!.AsObject(), "abc", null)
        ).CreatePatch(
            new OperationStep(kind, "consul", "why") { Number = number, State = State },
            PetSetKind.StatefulSet,
            "17"
        );
        Assert.Equal(spec, patch["spec"]?.ToJsonString());
        Assert.Equal("17", (string?)patch["metadata"]!["resourceVersion"]);
        Assert.Equal(
            OperationAnnotation.Write(State),
            (string?)patch["metadata"]!["annotations"]![OperationAnnotation.Name]
        );
    }

    [Fact]
    public async Task Unknown_kind_of_step_writes_nothing()
    {
        (OperationObservation observation, _) = await new OperationObserver(
            Lab.Cluster,
            OperationKind.Restart
        ).ObserveAsync(await Lab.WorkloadAsync(), Token);
        var step = new OperationStep((OperationStepKind)(-1), "consul", "why");
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            new OperationWriter(Lab.Cluster).CompleteAsync(step, observation, AllowStopAsync, Token)
        );
        Assert.Empty(Lab.Server.Writes);
    }

    // For example, the first step restores a selector that a killed update has left.
    [Fact]
    public async Task Suspension_records_the_agents_also_after_a_step_without_a_state()
    {
        var observer = new OperationObserver(Lab.Cluster, OperationKind.Suspend);
        (OperationObservation observation, string version) = await observer.ObserveAsync(
            await Lab.WorkloadAsync(),
            Token
        );
        var writer = new OperationWriter(Lab.Cluster);
        var first = new OperationStep(OperationStepKind.RestoreSelector, "consul", "why");
        var second = new OperationStep(OperationStepKind.AnnotateOperation, "consul", "why")
        {
            State = State with { Kind = OperationKind.Suspend },
        };

        await writer.BeginAsync(first, observation, version, AllowStopAsync, Token);
        await writer.BeginAsync(second, observation, version, AllowStopAsync, Token);

        Assert.Contains(Lab.Server.Writes, static write =>
            write.Path.EndsWith("/persistentvolumeclaims/data-consul-0", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Server_rollout_is_recorded_before_its_Pod_is_touched()
    {
        var observer = new OperationObserver(Lab.Cluster, OperationKind.Restart);
        (OperationObservation observation, string version) = await observer.ObserveAsync(
            await Lab.WorkloadAsync(),
            Token
        );
        var progress = new ServerProgress(
            "consul-2",
            observation.Set.Pods[2].Uid,
            UpdateMethod.Restart,
            ServerRolloutPhase.Applying
        );
        var state = new OperationState
        {
            Kind = OperationKind.Restart,
            Run = "run",
            WrittenShape = observation.Shape,
            ServerRollouts = [progress],
        };
        var step = new OperationStep(OperationStepKind.RestartInPlace, progress.Server, "restart")
        {
            Uid = progress.Pod,
            State = state,
        };

        Assert.True(
            await new OperationWriter(Lab.Cluster).BeginAsync(step, observation, version, AllowStopAsync, Token)
        );

        Assert.Single(Lab.Server.Writes);
        Assert.Equal([progress], (await Lab.WorkloadAsync()).Operation!.ServerRollouts);
    }

    [Fact]
    public async Task Server_gets_its_signal_only_at_the_earliest_stop()
    {
        var observer = new OperationObserver(Lab.Cluster, OperationKind.Restart);
        (OperationObservation observation, _) = await observer.ObserveAsync(await Lab.WorkloadAsync(), Token);
        ClusterConnection cluster = Lab.Cluster with { Clock = TestClock.Skipping() };
        DateTimeOffset? signaledAt = null;
        Lab.Server.On("GET", ".*/pods/consul-2/exec", call =>
        {
            signaledAt = cluster.Clock.GetUtcNow();
            return call.AnswerAsync(403, "{}");
        });
        var state = new OperationState
        {
            Kind = OperationKind.Restart,
            Run = "run",
            WrittenShape = observation.Shape,
        };
        var step = new OperationStep(OperationStepKind.RestartInPlace, "consul-2", "restart")
        {
            Change = new InPlaceChange("run", "run", [UpdateMethod.Restart]),
            EarliestStop = cluster.Clock.GetUtcNow().AddMilliseconds(400),
        };
        var change = new PodChange(ServerUpdate.Create(UpdateMethod.Restart, "it must"));
        var writer = new InPlaceWriter(cluster, observation.Set.Workload, observation.Set.Pods[2], change);

        await Assert.ThrowsAsync<ConsulPetsException>(() =>
            writer.RestartAsync(state, step, static _ => Task.FromResult(true), Token)
        );

        Assert.Equal(step.EarliestStop, signaledAt);
    }

    /// <summary>Gossip does not always spread the removal.</summary>
    [Fact]
    public async Task Every_agent_removes_a_dead_server()
    {
        FakeMember gone = Lab.Set.AddStaleMember(3);
        Lab.Set.Consul.Views["consul-2"] = [.. Lab.Set.Consul.Members];
        var looks = new OperationObserver(Lab.Cluster, OperationKind.Resize);
        (OperationObservation observation, _) = await looks.ObserveAsync(await Lab.WorkloadAsync(), Token);
        var step = new OperationStep(OperationStepKind.ForceLeave, "consul-3", "why") { Id = gone.NodeId };
        Assert.True(await new OperationWriter(Lab.Cluster).CompleteAsync(step, observation, AllowStopAsync, Token));
        Assert.DoesNotContain(gone, Lab.Set.Consul.Views["consul-2"].Concat(Lab.Set.Consul.Members));

        (observation, _) = await looks.ObserveAsync(await Lab.WorkloadAsync(), Token);
        Assert.False(await new OperationWriter(Lab.Cluster).CompleteAsync(step, observation, AllowStopAsync, Token));
    }

    [Fact]
    public async Task Server_listed_as_leaving_joins_through_the_members_that_list_it()
    {
        Lab.Set.Consul.Change(static consul => consul.Members[2] = consul.Members[2] with { Status = 2 });
        (OperationObservation observation, _) = await new OperationObserver(
            Lab.Cluster,
            OperationKind.Restart
        ).ObserveAsync(await Lab.WorkloadAsync(), Token);
        Assert.Equal(["consul-2"], observation.Set.Consul!.ReportedAsLeavingByLeader);
        string witness = observation
            .Set.Consul!.Members.Single(member => member.Name == observation.Set.Consul.AnsweredBy)
            .Address;
        Assert.True(
            await new OperationWriter(Lab.Cluster).CompleteAsync(
                new OperationStep(OperationStepKind.JoinGossip, "consul-2", "why"),
                observation,
                AllowStopAsync,
                Token
            )
        );
        Assert.Contains(Lab.Server.Requests, request =>
            request.Method == "PUT"
            && request.Path.Contains("consul-2:", StringComparison.Ordinal)
            && request.Path.EndsWith($"/v1/agent/join/{witness}:8301", StringComparison.Ordinal)
        );
        Assert.Equal(1, Lab.Set.Consul.Members[2].Status);
    }

    /// <summary>One agent can lack a member that the others still list.</summary>
    [Theory]
    [InlineData(OperationKind.Resize)]
    [InlineData(OperationKind.Suspend)]
    internal async Task Every_agent_is_asked_if_servers_are_removed(OperationKind kind)
    {
        Lab.Set.Consul.Views["consul-2"] =
        [
            .. Lab.Set.Consul.Members,
            new FakeMember("consul-3", "10.1.1.7", "gone", 3),
        ];
        (OperationObservation observation, _) = await new OperationObserver(Lab.Cluster, kind).ObserveAsync(
            await Lab.WorkloadAsync(),
            Token
        );
        Assert.Contains(observation.Set.Consul!.Members, static member => member.Name == "consul-3");
    }

    [Fact]
    public void DaemonSet_gets_no_partition()
    {
        JsonObject patch = new OperationWriter(Lab.Cluster).CreatePatch(
            new OperationStep(OperationStepKind.SetPartition, "consul", "why") { Number = 0, State = State },
            PetSetKind.DaemonSet,
            "17"
        );
        Assert.Equal("""{"updateStrategy":{"type":"RollingUpdate"}}""", patch["spec"]!.ToJsonString());
    }

    [Fact]
    public void Release_only_removes_the_annotation()
    {
        JsonObject patch = new OperationWriter(Lab.Cluster).CreatePatch(
            new OperationStep(OperationStepKind.ReleaseOperation, "consul", "why"),
            PetSetKind.StatefulSet,
            "17"
        );
        Assert.Equal(
            """{"metadata":{"resourceVersion":"17","annotations":{"consulpets.io/operation":null}}}""",
            patch.ToJsonString()
        );
    }

    private static Task<bool> AllowStopAsync(CancellationToken _) => Task.FromResult(true);
}
