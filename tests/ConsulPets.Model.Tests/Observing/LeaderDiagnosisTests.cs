using ConsulPets.Model.Tests.Diagnostics;
using static ConsulPets.Model.Tests.Observing.GivenServers;

namespace ConsulPets.Model.Tests.Observing;

public class LeaderDiagnosisTests
{
    private static readonly string[] Three = ["consul-0", "consul-1", "consul-2"];
    private static readonly string[] Five = [.. Three, "consul-3", "consul-4"];

    private static readonly Dictionary<
        string,
        (PetSetObservation Set, LeaderLoss? Loss, string Detail, string Fix)
    > Cases = new()
    {
        ["all servers run"] = (
            Leaderless(3, [.. Three.Select(static name => Survivor(name, voters: Three))]),
            LeaderLoss.Election,
            "electing",
            "Wait-ConsulPetSet consul -For Leader"
        ),
        ["a repaired server runs for election"] = (
            Leaderless(
                3,
                Survivor("consul-0", voters: Three),
                Survivor("consul-1", voters: ["consul-1"]),
                Empty("consul-2")
            ),
            LeaderLoss.Election,
            "electing",
            "Wait-ConsulPetSet consul -For Leader"
        ),
        ["two of three are silent"] = (
            Leaderless(3, Survivor("consul-0", voters: Three)),
            LeaderLoss.ServersCanReturn,
            "1 of 3 voters is running with its data. 2 are required. "
                + "These servers can return with their data: consul-1, consul-2.",
            "Get-ConsulPet -PetSet consul"
        ),
        ["one is silent and one is empty"] = (
            Leaderless(3, Survivor("consul-0", voters: Three), Empty("consul-1")),
            LeaderLoss.ServersCanReturn,
            "data: consul-2.",
            "Get-ConsulPet -PetSet consul"
        ),
        ["volumes without servers are left"] = (
            Leaderless(1, Survivor("consul-0", voters: Three)).Plus(Given.Claim("data-consul-1", 1)),
            LeaderLoss.ServersCanReturn,
            "data: consul-1, consul-2.",
            "Resize-ConsulPetSet consul -Replicas 2 -Force"
        ),
        ["somebody has scaled the majority away"] = (
            Leaderless(2, Survivor("consul-0", voters: Five), Survivor("consul-1", voters: Five)) with
            {
                Claims = [.. Five.Select(static (name, n) => Given.Claim($"data-{name}", n))],
            },
            LeaderLoss.ServersCanReturn,
            "2 of 5 voters are running with their data. 3 are required. "
                + "These servers can return with their data: consul-2, consul-3, consul-4.",
            "Resize-ConsulPetSet consul -Replicas 5"
        ),
        ["the IDs of voters that were scaled away are unknown"] = (
            Leaderless(1, Survivor("consul-0", voters: Three) with { Members = [] })
                .Plus(Given.Claim("data-consul-1", 1))
                .Plus(Given.Claim("data-consul-2", 2))
                .Plus(Given.Claim("data-consul-3", 3)),
            LeaderLoss.ServersCanReturn,
            "can return with their data",
            "Resize-ConsulPetSet consul -Replicas 3"
        ),
        ["servers crash, and a smaller set has kept volumes"] = (
            Leaderless(3, Survivor("consul-0", voters: Three)).Plus(Given.Claim("data-consul-3", 3)),
            LeaderLoss.ServersCanReturn,
            "data: consul-1, consul-2.",
            "Get-ConsulPet -PetSet consul"
        ),
        ["servers do not find each other"] = (
            Leaderless(
                3,
                [
                    .. Three.Select(static name =>
                        Survivor(name, voters: Three) with
                        {
                            AliveMemberIds = [Given.Id(name)],
                        }
                    ),
                ]
            ),
            LeaderLoss.NotJoined,
            "are not connected: consul-0, consul-1, consul-2",
            "Repair-ConsulQuorum consul"
        ),
        ["empty servers beside a survivor"] = (
            Leaderless(3, Empty("consul-0"), Survivor("consul-1", voters: Three), Empty("consul-2")),
            LeaderLoss.MajorityLost,
            "2 are required. These servers have lost their data: consul-0, consul-2.",
            "Repair-ConsulQuorum consul"
        ),
        ["servers of the set no longer exist"] = (
            Leaderless(1, Survivor("consul-0", voters: Three)),
            LeaderLoss.ServersCanReturn,
            "data: consul-1, consul-2.",
            "Get-ConsulPet -PetSet consul"
        ),
        ["according to the user, they will not return"] = (
            Leaderless(1, Survivor("consul-0", voters: Three)) with
            {
                LostServers = ["consul-1", "Consul-2"],
            },
            LeaderLoss.MajorityLost,
            "The other servers no longer exist.",
            "Repair-ConsulQuorum consul"
        ),
        ["voters outside the set are unreachable"] = (
            Leaderless(
                3,
                Survivor("consul-0", voters: ["consul-0", "vm-1", "vm-2"]),
                Empty("consul-1"),
                Empty("consul-2")
            ),
            LeaderLoss.ServersCanReturn,
            "data: vm-1, vm-2.",
            "Get-ConsulPet -PetSet consul"
        ),
        ["gossip has forgotten missing voters"] = (
            Leaderless(2, Survivor("consul-0", voters: Three) with { Members = [] }, Empty("consul-1")),
            LeaderLoss.ServersCanReturn,
            "No known server has these node IDs of voters: id-of-consul-1, id-of-consul-2. "
                + "Such a voter may have lost its volume, or may still return. See -LostServer in",
            "Get-ConsulPet -PetSet consul"
        ),
        ["the claims of silent servers are not known"] = (
            Leaderless(3, Survivor("consul-0", voters: Three)) with
            {
                Claims = [],
            },
            LeaderLoss.ServersCanReturn,
            "data: consul-1, consul-2.",
            "Get-ConsulPet -PetSet consul"
        ),
        ["a smaller set has kept volumes"] = (
            Leaderless(3, Survivor("consul-0", voters: Three), Empty("consul-1"), Empty("consul-2"))
                .Plus(Given.Claim("data-consul-3", 3)),
            LeaderLoss.MajorityLost,
            "lost their data: consul-1, consul-2.",
            "Repair-ConsulQuorum consul"
        ),
        ["two clusters"] = (
            Leaderless(
                3,
                Survivor("consul-0", voters: ["consul-0"]),
                Survivor("consul-1", 60, voters: ["consul-1", "consul-2"])
            ),
            LeaderLoss.TwoClusters,
            "two clusters: consul-0 and consul-1",
            "Get-ConsulPet -PetSet consul"
        ),
        ["three clusters"] = (
            Leaderless(
                3,
                Survivor("consul-0", voters: ["consul-0"]),
                Survivor("consul-1", voters: ["consul-1"]),
                Survivor("consul-2", voters: ["consul-2"])
            ),
            LeaderLoss.TwoClusters,
            "3 clusters",
            "Get-ConsulPet -PetSet consul"
        ),
        ["the first server of a new set is ready for the election"] = (
            Leaderless(3, Survivor("consul-0", index: 1, term: 1, voters: Three), Empty("consul-1"), Empty("consul-2")),
            LeaderLoss.Election,
            "electing",
            "Wait-ConsulPetSet consul -For Leader"
        ),
        ["a new set"] = (Leaderless(3, [.. Three.Select(Empty)]), null, string.Empty, string.Empty),
        ["a leader"] = (
            Given.Healthy() with
            {
                Servers = [Survivor("consul-0", voters: Three)],
            },
            null,
            string.Empty,
            string.Empty
        ),
    };

    public static TheoryData<string> Names => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Each_reason_for_a_missing_leader_names_the_command_that_helps(string name)
    {
        (PetSetObservation set, LeaderLoss? loss, string detail, string fix) = Cases[name];
        LeaderDiagnosis? diagnosis = LeaderDiagnosis.Diagnose(set);
        Assert.Equal(loss, diagnosis?.Loss);
        Assert.Contains(detail, diagnosis?.Detail ?? string.Empty, StringComparison.Ordinal);
        Assert.Equal(fix, diagnosis?.Fix.ToCommandText(set.Workload) ?? string.Empty);
        if (diagnosis is not null)
        {
            ConsulPetSetCheck check = CheckInput
                .Healthy(3)
                .WithObservation(_ => set)
                .Run()
                .Single(static check => check.Name == "Leader");
            Assert.Equal((CheckResult.Failed, fix), (check.Result, check.Fix));
            string nextStep = loss == LeaderLoss.TwoClusters ? "docs/runbooks/no-leader.md" : fix;
            Assert.Contains(nextStep, ConsulPreconditions.Check(set)!.RecommendedAction, StringComparison.Ordinal);
        }
    }

    /// <summary>A token without permissions cannot read the log and gossip.</summary>
    [Fact]
    public void A_lost_majority_is_found_without_a_token()
    {
        ObservedServer[] servers =
        [
            new() { Pod = "consul-0", Peers = 3 },
            new() { Pod = "consul-1", Peers = 0 },
            new() { Pod = "consul-2", Peers = 0 },
        ];
        Assert.Equal(LeaderLoss.MajorityLost, LeaderDiagnosis.Diagnose(Leaderless(3, servers).NoConsul())?.Loss);
    }

    /// <summary>
    /// Somebody has scaled a set that returns, and gossip has forgotten the last server. The others are not voters yet.
    /// </summary>
    [Fact]
    public void Size_of_an_unfinished_operation_shows_which_volumes_voters_need()
    {
        OperationState resume = Given.State(OperationKind.Resume, new WorkloadShape(4, 0, false, "template"), to: 5);
        PetSetObservation set = Leaderless(
                4,
                [
                    .. Five[..4]
                        .Select(static name => Survivor(name, voters: ["consul-1", "consul-4"]) with { Members = [] }),
                ]
            )
            .Plus(Given.Claim("data-consul-4", 4))
            .Workload(workload => workload with { Operation = resume });
        Assert.Equal(new Suggestion.Resize(5), LeaderDiagnosis.Diagnose(set)?.Fix);
    }
}
