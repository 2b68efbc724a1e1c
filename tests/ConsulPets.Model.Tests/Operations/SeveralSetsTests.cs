using ConsulPets.Creation;
using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using ConsulPets.Raft;

namespace ConsulPets.Model.Tests.Operations;

/// <summary>The servers of two sets form one Consul cluster.</summary>
public class SeveralSetsTests
{
    private static readonly Dictionary<string, string> Labels = new()
    {
        ["app"] = "consul",
        ["zone"] = "a",
        ["version"] = "1",
    };

    // "consul" has two servers, and "other" has one.
    private static PetSetObservation Zones(Func<ObservedPod, ObservedPod>? change = null)
    {
        PetSetObservation all = Given
            .Healthy(2)
            .Plus(Given.Member("other-0"))
            .Plus(Given.Peer("other-0"))
            .Workload(static set => set with { TemplateLabels = Labels, Selector = "app=consul,zone=a" });
        ObservedWorkload other = Given.StatefulSet(1) with
        {
            Name = "other",
            Uid = "other",
            Selector = "app=consul,zone=b",
            TemplateLabels = new Dictionary<string, string>(Labels) { ["zone"] = "b" },
        };
        ObservedPod pod = Given.Pod("other-0");
        return all.Consul(static consul => consul with { Health = [.. consul.Health!, Given.Health("other-0")] }) with
        {
            Neighbors = [new ObservedNeighbor(other, change is null ? [pod] : [change(pod)])],
        };
    }

    private static OperationDecision Decide(
        OperationRequest operation,
        PetSetObservation set,
        OperationState? state = null
    ) => OperationPlanner.Decide(operation, Given.Observation(set) with { State = state });

    [Fact]
    public void Restart_waits_while_a_server_of_the_other_set_is_missing()
    {
        var restart = new OperationRequest { Kind = OperationKind.Restart, RunId = "run" };
        OperationState state = Decide(restart, Zones()).Step!.State!;
        Assert.Equal(OperationDecisionKind.Step, Decide(restart, Zones(), state).Kind);
        Assert.Equal(
            PreconditionKind.Pods,
            Decide(restart, Zones(static pod => pod with { Deleting = true }), state).Precondition
        );
        Assert.Equal(
            PreconditionKind.Voters,
            Decide(restart, Zones(static pod => pod with { Ready = false }), state).Precondition
        );
    }

    [Fact]
    public void Named_server_does_not_restart_while_a_server_of_the_other_set_is_down()
    {
        var restart = new OperationRequest
        {
            Kind = OperationKind.Restart,
            RunId = "run",
            NamedServers = ["consul-1"],
        };
        Assert.Equal(OperationDecisionKind.Step, Decide(restart, Zones()).Kind);
        Assert.Equal(
            ErrorId.QuorumWouldBeLost,
            Decide(restart, Zones(static pod => pod with { Running = false })).Refusal?.ErrorId
        );
    }

    [Fact]
    public void Size_is_counted_over_the_cluster()
    {
        var subject = new CheckSubject(Zones(), CheckInput.Of(Zones()).Evidence);
        Assert.Equal("3 servers in consul, other.", SizeChecks.CheckSize(subject).Detail);
        Assert.Null(Decide(Given.Request(OperationKind.Resize) with { Replicas = 4 }, Zones()).Refusal);
        Assert.Equal(
            ErrorId.EvenReplicas,
            Decide(Given.Request(OperationKind.Resize) with { Replicas = 3 }, Zones()).Refusal?.ErrorId
        );
    }

    [Fact]
    public void One_budget_replaces_those_of_the_sets()
    {
        var own = new ObservedBudget("consul", new LabelSelector(Labels, []), null, "1");
        CheckVerdict verdict = BudgetChecks.CheckBudget(
            new CheckSubject(Zones(), CheckInput.Of(Zones()).Evidence.With(SetEvidence.Budgets, new([own])))
        );
        string fix = verdict.Fix!.ToCommandText(Zones().Workload);
        Assert.Contains("--selector='app=consul,zone in (a,b)'", fix, StringComparison.Ordinal);

        var shared = new ObservedBudget(
            "consul-cluster",
            new LabelSelector(new Dictionary<string, string> { ["app"] = "consul" }, []),
            null,
            "1"
        );
        verdict = BudgetChecks.CheckBudget(
            new CheckSubject(Zones(), CheckInput.Of(Zones()).Evidence.With(SetEvidence.Budgets, new([own, shared])))
        );
        Assert.Contains(
            "kubectl delete poddisruptionbudget consul ",
            verdict.Fix!.ToCommandText(Zones().Workload) + " ",
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Removal_names_the_servers_that_lose_quorum()
    {
        Assert.Null(RemovalRules.DescribeEffectOnNeighbors(Given.Healthy()));
        Assert.Contains(
            "lose quorum: 1 of 3 voters remain",
            RemovalRules.DescribeEffectOnNeighbors(Zones()),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Peer_of_the_other_set_is_not_removed_while_it_is_down() =>
        Assert.Equal(
            ErrorId.RaftPeerHasPod,
            RemoveRaftPeerPlanner
                .Plan(Given.Id("other-0"), Zones().Is("other-0", ConsulMemberStatus.Failed).Unhealthy("other-0"))
                .Refusal?.ErrorId
        );

    [Theory]
    [InlineData("192.0.2.7", false, false)]
    [InlineData("192.0.2.7", true, true)]
    [InlineData("10.244.3.7", false, true)]
    public void Failed_server_is_stale_only_with_a_volume_or_an_address_of_the_set(
        string address,
        bool hasVolume,
        bool isStale
    )
    {
        PetSetObservation set = Given
            .Healthy()
            .Plus(Given.Member("consul-3", ConsulMemberStatus.Failed, address: address));
        set = hasVolume ? set.Plus(Given.Claim("data-consul-3", 3)) : set;
        Assert.Equal(isStale, StaleRules.Find(set).Any(static stale => stale.Kind == StalePetKind.Member));
        Assert.Equal(
            hasVolume,
            CheckInput.Of(set)["Members"].Fix!.Contains("Remove-StalePet", StringComparison.Ordinal)
        );
    }
}
