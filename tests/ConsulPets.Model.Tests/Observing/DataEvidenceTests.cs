using ConsulPets.Model.Tests.Diagnostics;
using ConsulPets.Operations;
using static ConsulPets.Model.Tests.Observing.GivenNewSet;

namespace ConsulPets.Model.Tests.Observing;

public sealed class DataEvidenceTests
{
    private static readonly DateTimeOffset Later = Installed.AddMinutes(10);
    private static readonly string[] Servers = ["consul-0", "consul-1", "consul-2"];

    // Only the claim of consul-1 shows that this server is empty.
    private static readonly PetSetObservation OnePending = Replaced().Pending("consul-1", Installed);

    private static readonly OperationState Operation = new()
    {
        Kind = OperationKind.Update,
        Run = "run",
        WrittenShape = new(3, 0, false, "template"),
    };

    [Fact]
    public void Peers_show_data_unless_the_server_that_lists_them_reports_an_empty_log()
    {
        PetSetObservation set = Unelected() with { Consul = Given.Healthy().NoLeader().Consul };

        Assert.False(DataEvidence.ShowsData(set));
        Assert.True(DataEvidence.ShowsData(set.Silent("consul-0")));
    }

    [Fact]
    public void Suspended_set_is_not_empty()
    {
        PetSetObservation set = Unelected().Workload(static workload => workload with { Replicas = 0 });

        Assert.False(IsEmpty(set with { Pods = [], Claims = [], Servers = [], Consul = null }));
    }

    [Theory]
    [InlineData(new[] { true, true, true }, true)]
    [InlineData(new[] { false, false }, true)]
    [InlineData(new[] { false, true }, false)]
    [InlineData(new[] { true, true }, false)]
    [InlineData(new bool[0], false)]
    public void Missing_Pod_without_a_claim_is_empty_only_if_the_others_keep_no_data(bool[] keepsData, bool isEmpty)
    {
        PetSetObservation set = Unelected().Workload(static workload => workload with { ClaimTemplates = [] });
        ObservedPod[] pods = [.. set.Pods.Zip(keepsData, WithoutClaim)];

        Assert.Equal(isEmpty, IsEmpty(set with { Pods = pods, Claims = [] }));
    }

    [Theory]
    [InlineData("init", true)]
    [InlineData("consul", false)]
    public void Pod_can_have_data_after_its_Consul_container_has_ended(string container, bool isEmpty)
    {
        PetSetObservation set = OnePending.Pod("consul-1", pod =>
            pod with
            {
                Containers = [GivenTrouble.Container(restarts: 0, name: container)],
            }
        );

        Assert.Equal(isEmpty, IsEmpty(set));
    }

    [Fact]
    public void New_claim_says_nothing_about_data_on_the_node()
    {
        PetSetObservation set = OnePending.Pod("consul-1", static pod => pod with { DataClaim = null });

        Assert.False(IsEmpty(set));
    }

    [Theory]
    [InlineData(false, 0, true)]
    [InlineData(true, 0, false)]
    [InlineData(false, 5, false)]
    public void Each_claim_of_a_Pod_must_be_new(bool isCopy, int minutesBeforePod, bool isEmpty)
    {
        ObservedClaim claim = Given.Claim("logs", 1) with
        {
            Created = Installed.AddMinutes(-minutesBeforePod),
            Volume = "pvc-claim-logs",
            HasSource = isCopy,
        };
        PetSetObservation set = OnePending
            .Plus(claim)
            .Pod("consul-1", static pod => pod with { Claims = [.. pod.Claims, "logs"] });

        Assert.Equal(isEmpty, IsEmpty(set));
    }

    [Fact]
    public void Server_that_has_restarted_does_not_show_that_there_was_never_a_leader()
    {
        PetSetObservation set = Unelected().Pending("consul-1", Later);

        Assert.True(IsEmpty(set));
        Assert.False(IsEmpty(set.Pod("consul-0", static pod => pod with { Restarts = 1 })));
    }

    [Fact]
    public void Evidence_covers_a_Pod_that_has_been_pending_since_then()
    {
        PetSetObservation set = Replaced().Pending("consul-1", Later);

        Assert.True(DataEvidence.IsEmpty(set, emptyAt: Later));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void Set_has_never_worked_if_a_majority_was_never_ready(int firstPods, bool hasNeverWorked)
    {
        PetSetObservation set = Servers
            .Take(firstPods)
            .Aggregate(Replaced(), static (changed, name) => changed.RunsEmpty(name, Installed));

        Assert.Equal(hasNeverWorked, DataEvidence.HasNeverWorked(Crashing(set)));
    }

    [Theory]
    [InlineData(10, true)]
    [InlineData(600, false)]
    public void Set_has_never_worked_if_an_operation_has_just_seen_it_empty(int minutesAgo, bool hasNeverWorked)
    {
        OperationState state = Operation with { EmptyAt = Given.Now.AddMinutes(-minutesAgo) };
        PetSetObservation set = Crashing(Replaced()).Workload(workload => workload with { Operation = state });

        Assert.Equal(hasNeverWorked, DataEvidence.HasNeverWorked(set));
    }

    [Fact]
    public void Empty_servers_in_new_Pods_have_never_worked_only_if_all_have_kept_their_volumes()
    {
        PetSetObservation set = Replaced() with { ClaimsRefusal = new(ErrorId.KubernetesForbidden, "no", "ask") };

        Assert.True(DataEvidence.HasNeverWorked(set));
        Assert.False(DataEvidence.HasNeverWorked(set.Pod("consul-1", static pod => WithoutClaim(pod, false))));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Pod_without_a_claim_can_have_had_a_predecessor_if_its_data_is_on_the_node(bool keepsData, bool isFirst)
    {
        PetSetObservation set = Unelected();

        Assert.Equal(isFirst, DataEvidence.HasNeverBeenReady(set, WithoutClaim(set.Pods[0], keepsData)));
    }

    [Fact]
    public void One_ready_Pod_shows_that_the_set_has_worked_if_no_server_can_be_asked()
    {
        PetSetObservation set = Unelected().Pod("consul-1", static pod => pod with { Ready = true });

        Assert.False(DataEvidence.HasWorked(set));
        Assert.True(DataEvidence.HasWorked(set with { Servers = [] }));
    }

    [Theory]
    [InlineData(false, false, false, false)]
    [InlineData(true, false, false, true)]
    [InlineData(false, true, false, true)]
    [InlineData(true, true, true, false)]
    public void Operation_has_recorded_that_the_set_worked_unless_it_has_seen_the_set_empty(
        bool hasServed,
        bool hadData,
        bool wasEmpty,
        bool hasWorked
    )
    {
        OperationState state = Operation with
        {
            MustServe = hasServed ? ["consul-0"] : [],
            DataBaselines = hadData ? [new("consul-0", "data-consul-0", null, 9)] : [],
            EmptyAt = wasEmpty ? Given.Now : null,
        };
        PetSetObservation set = Unelected().Workload(workload => workload with { Operation = state });

        Assert.Equal(hasWorked, DataEvidence.HasWorked(set));
    }

    private static bool IsEmpty(PetSetObservation set) => DataEvidence.IsEmpty(set, emptyAt: null);

    private static PetSetObservation Replaced() =>
        Servers.Aggregate(Unelected(), static (set, name) => set.RunsEmpty(name, Later));

    private static PetSetObservation Crashing(PetSetObservation set) =>
        Servers.Aggregate(set, static (changed, name) => changed.NeverStarts(name)).NoConsul();

    private static ObservedPod WithoutClaim(ObservedPod pod, bool keepsData) =>
        pod with
        {
            Claims = [],
            DataClaim = null,
            KeepsData = keepsData,
        };
}
