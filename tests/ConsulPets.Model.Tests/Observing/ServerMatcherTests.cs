namespace ConsulPets.Model.Tests.Observing;

public class ServerMatcherTests
{
    [Fact]
    public void Peer_and_health_match_by_node_ID_if_the_addresses_differ()
    {
        PetSetObservation observation = Given
            .Healthy()
            .Member("consul-1", static member => member with { Address = "192.168.1.7" });
        var matcher = new ServerMatcher(observation);
        ObservedMember? member = matcher.FindMember(observation.Pods[1]);
        Assert.Equal("consul-1", member?.Name);
        Assert.Equal("consul-1", matcher.FindPod(member!)?.Name);
        Assert.Equal(RaftRole.Voter, matcher.GetRole(member!.NodeId));
        Assert.True(matcher.FindHealth(member.NodeId)!.Healthy);
    }

    [Fact]
    public void Member_with_the_name_of_another_Pod_does_not_match_by_address()
    {
        PetSetObservation observation = Given
            .Healthy()
            .Member("consul-0", static _ => null)
            .Pod("consul-0", static pod => pod with { PodIP = "10.244.9.9" })
            .Plus(Given.Member("consul-7", address: "10.244.9.9"));
        var matcher = new ServerMatcher(observation);
        Assert.Null(matcher.FindMember(observation.Pods[0]));
        Assert.Null(matcher.FindPod(observation.Consul!.Members.Single(static member => member.Name == "consul-7")));
    }

    [Fact]
    public void Node_ID_from_the_agent_has_priority_over_name_and_address()
    {
        PetSetObservation observation = Given
            .Healthy()
            .Plus(Given.Member("blue", id: "blue-id", address: "10.9.9.9"))
            .Pod("consul-1", static pod => pod with { AgentNodeId = "blue-id" });
        Assert.Equal("blue", new ServerMatcher(observation).FindMember(observation.Pods[1])?.Name);
    }

    // Seen without a readiness probe: the Pod was replaced within a second, and gossip still reported the old agent as
    // alive.
    [Theory]
    [InlineData(ConsulMemberStatus.Alive, "10.244.7.7", "new-id", "10.244.7.7", false)]
    [InlineData(ConsulMemberStatus.Alive, "10.244.7.7", "consul-1-id", "10.244.7.7", false)]
    [InlineData(ConsulMemberStatus.Alive, "10.244.7.7", "", null, false)]
    [InlineData(ConsulMemberStatus.Alive, "10.244.7.7", null, null, true)]
    [InlineData(ConsulMemberStatus.Failed, "10.244.7.7", "new-id", "10.244.7.7", true)]
    [InlineData(ConsulMemberStatus.Alive, null, "new-id", "10.244.1.1", true)]
    public void Member_of_the_previous_Pod_does_not_match(
        ConsulMemberStatus status,
        string? podIP,
        string? agentNodeId,
        string? agentAddress,
        bool isJoined
    )
    {
        PetSetObservation observation = Given
            .Healthy()
            .Member("consul-1", member => Given.Member("consul-1", status, id: "consul-1-id", address: member.Address));
        observation = observation.Pod("consul-1", pod =>
            pod with
            {
                PodIP = podIP ?? pod.PodIP,
                AgentNodeId = agentNodeId,
                AgentAddress = agentAddress,
            }
        );
        Assert.Equal(
            isJoined ? "consul-1" : null,
            new ServerMatcher(observation).FindMember(observation.Pods[1])?.Name
        );
    }

    [Fact]
    public void Member_with_another_address_matches_if_the_agent_confirms_it()
    {
        PetSetObservation observation = Given
            .Healthy()
            .Member("consul-1", static _ => Given.Member("consul-1", id: "its-id", address: "192.168.1.7"))
            .Pod("consul-1", static pod => pod with { AgentNodeId = "its-id", AgentAddress = "192.168.1.7" });
        Assert.Equal("consul-1", new ServerMatcher(observation).FindMember(observation.Pods[1])?.Name);
    }

    [Theory]
    [InlineData(ConsulMemberStatus.Alive, true)]
    [InlineData(ConsulMemberStatus.Leaving, false)]
    [InlineData(ConsulMemberStatus.Left, false)]
    [InlineData(ConsulMemberStatus.Failed, false)]
    [InlineData(ConsulMemberStatus.None, false)]
    public void Only_an_alive_member_matches_by_address(ConsulMemberStatus status, bool isFound)
    {
        PetSetObservation observation = Given
            .HealthyDaemonSet("cattle-bcdfg")
            .Workload(static workload => workload with { HostNetwork = true })
            .Member("cattle-bcdfg", member => Given.Member("worker-1", status, address: "172.18.0.3"))
            .Pod("cattle-bcdfg", static pod => pod with { PodIP = "172.18.0.3" });
        Assert.Equal(isFound ? "worker-1" : null, new ServerMatcher(observation).FindMember(observation.Pods[0])?.Name);
    }

    [Fact]
    public void Pod_without_an_address_does_not_match_a_member_without_one()
    {
        PetSetObservation observation = Given
            .Healthy(1)
            .Member("consul-0", static _ => Given.Member("blue", address: string.Empty))
            .Pod("consul-0", static pod => pod with { PodIP = null });
        Assert.Null(new ServerMatcher(observation).FindMember(observation.Pods[0]));
    }

    [Fact]
    public void Roles_come_from_the_Raft_configuration()
    {
        PetSetObservation observation = Given
            .Healthy(4)
            .Peer("consul-2", static peer => peer with { IsVoter = false })
            .Peer("consul-3", static _ => null);
        var matcher = new ServerMatcher(observation);
        Assert.Equal(
            [RaftRole.Leader, RaftRole.Voter, RaftRole.NonVoter, RaftRole.None],
            observation.Pods.Select(pod => matcher.GetRole(matcher.FindMember(pod)!.NodeId))
        );
        Assert.Equal(RaftRole.None, matcher.GetRole(null));
    }

    [Fact]
    public void Merged_gossip_has_each_member_once()
    {
        ConsulMemberStatus[] likeliestFirst =
        [
            ConsulMemberStatus.Alive,
            ConsulMemberStatus.Leaving,
            ConsulMemberStatus.Failed,
            ConsulMemberStatus.Left,
            ConsulMemberStatus.None,
        ];
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            IReadOnlyList<ObservedMember>[] views =
            [
                .. Enumerable
                    .Range(0, random.Next(1, 5))
                    .Select(
                        IReadOnlyList<ObservedMember> (view) =>
                            [
                                .. new[] { "a-0", "a-1", "a-2", "b-0" }
                                    .Where(_ => random.Next(2) == 0)
                                    .Select(name =>
                                        Given.Member(name, (ConsulMemberStatus)random.Next(5), id: $"{name}-{view}")
                                    ),
                            ]
                    ),
            ];
            IReadOnlyList<ObservedMember> merged = GossipViews.Merge(views);
            ObservedMember[] all = [.. views.SelectMany(static view => view)];
            Assert.Equal(
                all.Select(static member => member.Name).Distinct(),
                merged.Select(static member => member.Name)
            );
            Assert.All(merged, member =>
            {
                ObservedMember[] same = [.. all.Where(other => other.Name == member.Name)];
                ConsulMemberStatus best = likeliestFirst.First(status => same.Any(other => other.Status == status));
                Assert.True(member == same.First(other => other.Status == best), $"seed {seed}: {member.Name}");
            });
        }
    }
}
