using System.Globalization;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Model.Tests.Simulation;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

/// <summary>The order of steps without failures.</summary>
public class StepOrderTests
{
    private static SimScenario Calm(OperationKind kind, int size = 3, int? leader = 0, bool canTransfer = true) =>
        new()
        {
            Seed = 1,
            Size = size,
            LeaderIndex = leader,
            CanTransfer = canTransfer,
            LeavesOnTerminate = true,
            MinQuorum = (size / 2) + 1,
            CleansUpDeadServers = true,
            Failures = [],
            Operations =
            [
                Given.Request(kind) with
                {
                    TemplateHash = kind is OperationKind.Update or OperationKind.Undo ? "rev-2" : null,
                },
            ],
        };

    private static SimScenario Asking(SimScenario scenario, Func<OperationRequest, OperationRequest> change) =>
        scenario with
        {
            Operations = [.. scenario.Operations.Select(change)],
        };

    private static string Trail(SimScenario scenario)
    {
        SimOutcome outcome = SimHistory.Run(scenario);
        Assert.Null(outcome.Breach);
        return string.Join(
            ' ',
            outcome.Steps.Select(static step =>
                step.Kind switch
                {
                    OperationStepKind.AnnotateOperation => "note",
                    OperationStepKind.FreezePartition => string.Create(
                        CultureInfo.InvariantCulture,
                        $"freeze-{step.Number}"
                    ),
                    OperationStepKind.WriteTemplate => "template",
                    OperationStepKind.SetPartition => string.Create(
                        CultureInfo.InvariantCulture,
                        $"partition-{step.Number}"
                    ),
                    OperationStepKind.SetOnDelete => $"on-delete-{step.State!.OnDeleteServer}",
                    OperationStepKind.DeletePod => $"delete-{step.Target}",
                    OperationStepKind.TransferLeadership => $"lead-{step.Target}",
                    OperationStepKind.SetReplicas => string.Create(CultureInfo.InvariantCulture, $"size-{step.Number}"),
                    OperationStepKind.AcceptVolumes => $"accept-{step.Target}",
                    OperationStepKind.SetMinQuorum => string.Create(CultureInfo.InvariantCulture, $"min-{step.Number}"),
                    OperationStepKind.ForceLeave => $"forget-{step.Target}",
                    OperationStepKind.RemoveRaftPeer => $"remove-{step.Target}",
                    OperationStepKind.DeleteClaim => $"claim-{step.Target}",
                    OperationStepKind.SetBootstrapExpect => string.Create(
                        CultureInfo.InvariantCulture,
                        $"expect-{step.Number}"
                    ),
                    _ => "release",
                }
            )
        );
    }

    [Theory]
    [InlineData(2, "freeze-3 template lead-consul-0 partition-2 partition-1 lead-consul-1 partition-0 release")]
    [InlineData(1, "freeze-3 template partition-2 lead-consul-0 partition-1 lead-consul-1 partition-0 release")]
    [InlineData(0, "freeze-3 template partition-2 partition-1 lead-consul-1 partition-0 release")]
    public void An_update_transfers_leadership_before_the_leader_is_replaced(int leader, string trail) =>
        Assert.Equal(trail, Trail(Calm(OperationKind.Update, leader: leader)));

    [Theory]
    [InlineData(
        2,
        "freeze-3 template on-delete-consul-1 delete-consul-1 partition-3 on-delete-consul-0 delete-consul-0 "
            + "partition-3 partition-2 partition-0 release"
    )]
    [InlineData(
        1,
        "freeze-3 template partition-2 on-delete-consul-0 delete-consul-0 partition-2 partition-1 partition-0 release"
    )]
    [InlineData(0, "freeze-3 template partition-2 partition-1 partition-0 release")]
    public void The_leader_is_replaced_last_if_leadership_cannot_be_transferred(int leader, string trail) =>
        Assert.Equal(trail, Trail(Calm(OperationKind.Update, leader: leader, canTransfer: false)));

    [Theory]
    [InlineData(2, true, "note delete-consul-1 delete-consul-0 lead-consul-0 delete-consul-2 release")]
    [InlineData(2, false, "note delete-consul-1 delete-consul-0 delete-consul-2 release")]
    public void A_restart_has_the_leader_last_and_at_most_one_transfer(int leader, bool canTransfer, string trail) =>
        Assert.Equal(trail, Trail(Calm(OperationKind.Restart, leader: leader, canTransfer: canTransfer)));

    [Theory]
    [InlineData(0, true, "note claim-data-consul-1 delete-consul-1 release")]
    [InlineData(1, true, "note lead-consul-0 claim-data-consul-1 delete-consul-1 release")]
    [InlineData(1, false, "note claim-data-consul-1 delete-consul-1 release")]
    public void A_reset_deletes_the_volume_before_the_Pod(int leader, bool canTransfer, string trail) =>
        Assert.Equal(
            trail,
            Trail(
                Asking(Calm(OperationKind.Reset, leader: leader, canTransfer: canTransfer), static request =>
                    request with
                    {
                        NamedServers = ["consul-1"],
                    }
                )
            )
        );

    [Fact]
    public void The_same_command_continues_after_the_canary() =>
        Assert.Equal(
            "freeze-3 template partition-2 note note partition-1 partition-0 release",
            Trail(
                Asking(Calm(OperationKind.Update, canTransfer: false), static request =>
                    request with
                    {
                        StopAfter = "consul-2",
                    }
                )
            )
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_undo_replaces_a_stuck_server(bool controllerWaits) =>
        Assert.Equal(
            "freeze-3 template partition-2 delete-consul-2 partition-0 release",
            Trail(
                Asking(
                    Calm(OperationKind.Undo) with
                    {
                        StuckServers = 1,
                        WaitsForStuckPods = controllerWaits,
                    },
                    static request => request with { TemplateHash = "rev-1" }
                )
            )
        );

    [Theory]
    [InlineData(VolumePolicy.Retain, "note size-4 forget-consul-4 min-2 size-3 forget-consul-3 expect-3 release")]
    [InlineData(
        VolumePolicy.Delete,
        "note size-4 forget-consul-4 claim-data-consul-4 min-2 size-3 forget-consul-3 "
            + "claim-data-consul-3 expect-3 release"
    )]
    public void A_set_shrinks_one_server_at_a_time(VolumePolicy volumes, string trail) =>
        Assert.Equal(
            trail,
            Trail(
                Asking(Calm(OperationKind.Resize, 5), request => request with { Replicas = 3, Volumes = volumes }) with
                {
                    MinQuorum = 3,
                }
            )
        );

    [Fact]
    public void Leadership_is_transferred_before_the_leader_is_removed() =>
        Assert.StartsWith(
            "note min-2 lead-consul-0 size-2",
            Trail(
                Asking(Calm(OperationKind.Resize, leader: 2), static request => request with { Replicas = 1 }) with
                {
                    MinQuorum = 3,
                }
            ),
            StringComparison.Ordinal
        );

    [Fact]
    public void MinQuorum_is_raised_after_the_set_has_grown() =>
        Assert.Equal(
            "note expect-5 size-4 size-5 min-3 release",
            Trail(Asking(Calm(OperationKind.Resize), static request => request with { Replicas = 5 }))
        );

    [Fact]
    public void A_suspended_set_resumes_with_its_previous_size()
    {
        SimScenario scenario = Calm(OperationKind.Suspend);
        scenario = scenario with
        {
            Operations = [.. scenario.Operations, Given.Request(OperationKind.Resume) with { RunId = "later" }],
        };
        Assert.Equal(
            "note size-2 forget-consul-2 min-1 size-1 forget-consul-1 size-0 note size-1 size-2 size-3 min-2 release",
            Trail(scenario)
        );
        Assert.Equal("note size-0 note size-3 release", Trail(scenario with { LeavesOnTerminate = false }));
    }

    [Fact]
    public void A_DaemonSet_restart_removes_each_old_server()
    {
        string[] trail = Trail(
                Calm(OperationKind.Restart) with
                {
                    IsDaemonSet = true,
                    LeavesOnTerminate = false,
                    CleansUpDeadServers = false,
                    CanTransfer = false,
                }
            )
            .Split(' ');
        Assert.Equal(3, trail.Count(static step => step.StartsWith("delete-", StringComparison.Ordinal)));
        foreach (
            int index in Enumerable
                .Range(0, trail.Length)
                .Where(index => trail[index].StartsWith("delete-", StringComparison.Ordinal))
        )
        {
            Assert.Equal(trail[index].Replace("delete-", "forget-", StringComparison.Ordinal), trail[index + 1]);
        }
    }

    [Fact]
    public void A_DaemonSet_is_updated_while_its_controller_is_paused() =>
        Assert.Matches(
            @"^on-delete- template (lead-\S+ |delete-\S+ forget-\S+ ){4,5}partition-0 release$",
            Trail(Calm(OperationKind.Update) with { IsDaemonSet = true })
        );
}
