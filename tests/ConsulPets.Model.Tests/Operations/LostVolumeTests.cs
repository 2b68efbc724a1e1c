using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

/// <summary>What <see cref="DataLossRules"/> decides if volumes are gone, or would end with their Pods.</summary>
public sealed class LostVolumeTests
{
    private static readonly OperationRequest Resume = Given.Request(OperationKind.Resume) with { Replicas = 3 };
    private static readonly PetSetObservation Emptied = Given.Healthy(0).NoConsul();
    private static readonly ObservedClaim Claim = Given.Claim("data-consul-0", 0);

    [Fact]
    public void Server_has_data_if_its_claim_stays_and_it_does_not_report_to_be_empty()
    {
        PetSetObservation set = Given.Healthy() with { Servers = [GivenServers.Empty("consul-1")] };

        Assert.True(DataLossRules.HasData(set, 0));
        Assert.False(DataLossRules.HasData(set, 1));
        Assert.False(DataLossRules.HasData(set, 3));
        Assert.False(DataLossRules.HasData(Emptied.Plus(Claim with { Deleting = true }), 0));
    }

    [Fact]
    public void Volumes_are_lost_only_if_nothing_shows_data()
    {
        Assert.True(DataLossRules.HasLostVolumes(Emptied));
        Assert.True(DataLossRules.HasLostVolumes(Given.Healthy().NoLeader() with { Claims = [] }));
        Assert.False(DataLossRules.HasLostVolumes(Given.Healthy() with { Claims = [] }));
        Assert.False(DataLossRules.HasLostVolumes(Emptied.Plus(Claim).Plus(Given.Claim("other", null))));
        Assert.False(
            DataLossRules.HasLostVolumes(
                Emptied with
                {
                    Servers = [GivenServers.Empty("consul-0"), GivenServers.Survivor("consul-1", voters: "consul-1")],
                }
            )
        );
        Assert.False(
            DataLossRules.HasLostVolumes(Emptied.Workload(static workload => workload with { ClaimTemplates = [] }))
        );
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void Volumes_that_the_retention_policy_deletes_are_lost_only_during_an_operation(
        bool hasOperation,
        bool areLost
    )
    {
        PetSetObservation set = Emptied.Workload(workload =>
            workload with
            {
                DeletesClaimsWhenScaled = true,
                HasOperation = hasOperation,
            }
        );

        Assert.Equal(areLost, DataLossRules.HasLostVolumes(set));
    }

    [Fact]
    public void Set_without_its_volumes_resumes_only_with_Force_and_a_warning()
    {
        OperationRequest forced = Resume with { Waivers = Waivers.Create(Resume, force: true) };

        Assert.Equal(ErrorId.VolumesLost, Check(Emptied, Resume, Scale(1)));
        Assert.Null(Check(Emptied, forced, Scale(1)));
        Assert.Matches("start without data", Assert.Single(GetFinding(Emptied, forced).Risks));
        Assert.Empty(GetFinding(Emptied.Plus(Claim), Resume).Risks);
        Assert.Empty(GetFinding(Emptied, Resume with { Kind = OperationKind.Resize }).Risks);
    }

    [Theory]
    [InlineData(1, false, OperationKind.Restart, true)]
    [InlineData(1, false, OperationKind.Resize, false)]
    [InlineData(1, true, OperationKind.Restart, false)]
    [InlineData(3, false, OperationKind.Restart, false)]
    internal void Forced_plan_notes_that_the_only_server_has_no_volume(
        int size,
        bool keepsData,
        OperationKind kind,
        bool hasNote
    )
    {
        PetSetObservation set = Given.Healthy(size).Pod("consul-0", pod => pod with { KeepsData = keepsData });
        OperationRequest request = Given.Request(kind) with { Waivers = new() { HarmfulChanges = true } };

        Assert.Equal(hasNote, GetFinding(set, request).Notes.Count > 0);
    }

    [Theory]
    [InlineData("green-7", true, true, true)]
    [InlineData("green-7", false, true, false)]
    [InlineData("green-7", true, false, false)]
    [InlineData("consul-7", true, true, false)]
    [InlineData("renamed-7", true, true, false)]
    public void Last_volumes_can_end_only_if_a_healthy_voter_of_another_set_remains(
        string name,
        bool isHealthy,
        bool isVoter,
        bool isAllowed
    )
    {
        PetSetObservation set = Marked(1).PlusServer(name, isHealthy, isVoter);

        Assert.Equal(isAllowed, Suspend(set, leaves: true) is null);
    }

    [Fact]
    public void Servers_that_do_not_leave_need_a_majority_in_other_sets()
    {
        PetSetObservation set = Marked(1).PlusServer("green-7");

        Assert.Equal(ErrorId.DataWouldBeLost, Suspend(set, leaves: false));
        Assert.Null(Suspend(set.PlusServer("green-8"), leaves: false));
        Assert.Equal(ErrorId.DataWouldBeLost, Suspend(set.NoConsul(), leaves: true));
    }

    [Fact]
    public void Claims_that_Pods_own_are_no_copies_of_the_data()
    {
        PetSetObservation set = Given.Healthy();
        set = set with
        {
            Claims = [.. set.Claims.Select(static claim => claim with { IsOwnedByPod = claim.Ordinal > 0 })],
        };

        Assert.Equal(ErrorId.DataWouldBeLost, Suspend(set, leaves: false));
    }

    private static PetSetObservation Marked(int size)
    {
        PetSetObservation set = Given.Healthy(size);
        return set with { Claims = [.. set.Claims.Select(static claim => claim with { Deleting = true })] };
    }

    private static OperationStep Scale(int replicas) =>
        new(OperationStepKind.SetReplicas, "consul", "scale") { Number = replicas };

    private static ErrorId? Suspend(PetSetObservation set, bool leaves)
    {
        OperationRequest request = Given.Request(OperationKind.Suspend);
        OperationState state = set.View(request).State with
        {
            LeavesOnTerminate = leaves,
            InitialServers = [Given.Id("renamed-7")],
        };
        return Check(set, request, Scale(set.Workload.Replicas) with { State = state });
    }

    private static ErrorId? Check(PetSetObservation set, OperationRequest request, OperationStep step) =>
        DataLossRules.Check(OperationDecision.Execute(step), new(request, Given.Observation(set)))?.Refusal?.ErrorId;

    private static RolloutFinding GetFinding(PetSetObservation set, OperationRequest request) =>
        DataLossRules.GetFinding(new(request, Given.Observation(set)));
}
