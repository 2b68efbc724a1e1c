using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>The checks of members, peers, node IDs, and versions.</summary>
public class MemberChecksTests
{
    private static readonly ProblemTable Problems = new()
    {
        ["failed member with a Pod"] = (
            static a => a.WithObservation(static observation => observation.Is("consul-2", ConsulMemberStatus.Failed)),
            "Members",
            CheckResult.Failed,
            "Failed in gossip: consul-2",
            "Restart-ConsulPet consul-2 -PetSet consul -Wait"
        ),
        ["running server reported as leaving"] = (
            static a => a.WithObservation(static observation => observation.Is("consul-2", ConsulMemberStatus.Leaving)),
            "Members",
            CheckResult.Failed,
            "consul-2 runs, but consul-0 reports it as leaving",
            "Restart-ConsulPet consul-2 -PetSet consul -Wait"
        ),
        ["running server reported as leaving by the leader"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Consul(static consul => consul with { ReportedAsLeavingByLeader = ["consul-2"] })
                ),
            "Members",
            CheckResult.Failed,
            "consul-2 runs, but the leader reports it as leaving",
            "Restart-ConsulPet consul-2 -PetSet consul -Wait"
        ),
        ["running server reported as leaving that quorum needs"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Is("consul-2", ConsulMemberStatus.Leaving).Unhealthy("consul-1")
                ),
            "Members",
            CheckResult.Failed,
            "consul-2 runs, but consul-0 reports it as leaving",
            "Repair-ConsulQuorum consul"
        ),
        ["failed member without a Pod"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .Plus(Given.Member("consul-7", ConsulMemberStatus.Failed, address: "10.244.1.7"))
                        .Plus(Given.Claim("data-consul-7", 7))
                ),
            "Members",
            CheckResult.Failed,
            "Failed in gossip: consul-7. Without a Pod: consul-7.",
            "Remove-StalePet consul"
        ),
        ["failed member of another set"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .Plus(Given.Member("vm-1", ConsulMemberStatus.Failed, address: "10.244.1.7"))
                        .Plus(Given.Claim("data-consul-7", 7))
                ),
            "Members",
            CheckResult.Failed,
            "Failed in gossip: vm-1",
            "Get-ConsulMember vm-1 -PetSet consul | Format-List"
        ),
        ["stale member that left"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Plus(Given.Member("consul-7", ConsulMemberStatus.Left, address: "10.1.1.7"))
                ),
            "Members",
            CheckResult.Warning,
            "still listed: consul-7",
            "Remove-StalePet consul"
        ),
        ["stale Raft peer"] = (
            static a => a.WithObservation(static observation => observation.Plus(Given.Peer("(unknown)", id: "ghost"))),
            "RaftPeers",
            CheckResult.Failed,
            "Raft peers without a server: ghost. Voters among them still count toward quorum.",
            "Remove-StalePet consul"
        ),
        ["stale Raft peer with a failed member"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .Plus(Given.Member("consul-7", ConsulMemberStatus.Failed, address: "10.244.1.7"))
                        .Plus(Given.Claim("data-consul-7", 7))
                        .Plus(Given.Peer("consul-7"))
                ),
            "RaftPeers",
            CheckResult.Failed,
            "without a server: consul-7",
            null
        ),
        ["Raft peer that can be a joining server"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .Member("consul-2", static _ => null)
                        .Plus(Given.Peer("(unknown)", id: "ghost"))
                        .Pod("consul-2", static p => p with { Created = Given.Now })
                ),
            "RaftPeers",
            CheckResult.Unknown,
            "ghost",
            "Wait-ConsulPetSet consul -For Stable"
        ),
        ["duplicate node ID"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .Member("consul-2", SameId)
                        .Peer("consul-1", static peer => peer with { Address = "10.244.0.49:8300" })
                ),
            "NodeIds",
            CheckResult.Failed,
            "consul-1 and consul-2 have the same node ID id-of-consul-1. A reset deletes the data of consul-2",
            "Reset-ConsulPet consul-2 -PetSet consul"
        ),
        ["duplicate node ID, with the other server as the copy"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .Member("consul-2", SameId)
                        .Peer("consul-1", static peer => peer with { Address = "10.244.0.50:8300" })
                ),
            "NodeIds",
            CheckResult.Failed,
            "consul-1 and consul-2",
            "Reset-ConsulPet consul-1 -PetSet consul"
        ),
        ["duplicate node ID, with an unknown address in Raft"] = (
            static a => a.WithObservation(static observation => observation.Member("consul-2", SameId)),
            "NodeIds",
            CheckResult.Failed,
            "consul-1 and consul-2",
            "Get-ConsulMember consul-1, consul-2 -PetSet consul | Format-List"
        ),
        ["duplicate node ID of a failed member"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Plus(Given.Member("vm-1", ConsulMemberStatus.Failed, Given.Id("consul-1"), "10.1.1.7"))
                ),
            "NodeIds",
            CheckResult.Failed,
            "consul-1 and vm-1",
            null
        ),
        ["duplicate node ID of another set"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .Plus(Given.Member("vm-1", ConsulMemberStatus.Alive, Given.Id("consul-1"), "10.1.1.7"))
                        .Peer("consul-1", static peer => peer with { Address = "10.244.0.49:8300" })
                ),
            "NodeIds",
            CheckResult.Failed,
            "consul-1 and vm-1",
            "Get-ConsulMember vm-1 -PetSet consul | Format-List"
        ),
        ["different versions"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Member("consul-1", static m => m.Tagged("build", "1.9.2:abc"))
                ),
            "Versions",
            CheckResult.Warning,
            "1.9.2 on consul-1; 1.21.4 on consul-0, consul-2",
            "Restart-ConsulPet consul-1 -PetSet consul -Wait"
        ),
    };

    public static TheoryData<string> ProblemNames => [.. Problems.Keys];

    [Theory]
    [MemberData(nameof(ProblemNames))]
    public void Each_problem_is_reported_with_the_command_that_fixes_it(string problem) =>
        Problems.AssertReported(problem);

    [Fact]
    public void Member_that_left_is_not_a_duplicate() =>
        Assert.Equal(
            CheckResult.Passed,
            CheckInput
                .Healthy()
                .WithObservation(static observation =>
                    observation.Plus(Given.Member("vm-1", ConsulMemberStatus.Left, Given.Id("consul-1"), "10.1.1.7"))
                )["NodeIds"]
                .Result
        );

    private static ObservedMember SameId(ObservedMember member) => member.Tagged("id", Given.Id("consul-1"));
}
