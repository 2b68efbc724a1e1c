namespace ConsulPets.Model.Tests.Observing;

public class PetSetProjectionTests
{
    [Fact]
    public void Pet_set_has_its_leader_and_quorum()
    {
        ConsulPetSet set = Given.Healthy().ToPetSet();
        Assert.Equal(("consul", "default", "kind", "StatefulSet"), (set.Name, set.Namespace, set.Context, set.Kind));
        Assert.Equal(
            (3, 3, 3, 3, 1, 0),
            (set.Replicas, set.Ready, set.Voters, set.HealthyVoters, set.FailureTolerance, set.Stale)
        );
        Assert.Equal(
            ("consul-0", "1.21.4", "dc1", Given.Now.AddHours(-2).LocalDateTime),
            (set.Leader, set.Version, set.Datacenter, set.Created)
        );
    }

    [Fact]
    public void Unknown_values_are_null()
    {
        ConsulPetSet set = Given.Healthy().NoConsul("away").ToPetSet();
        Assert.Null(set.Voters);
        Assert.Null(set.HealthyVoters);
        Assert.Null(set.FailureTolerance);
        Assert.Null(set.Stale);
        Assert.Null(set.Leader);
        Assert.Null(set.Version);
        Assert.Null(set.Datacenter);
        Assert.Empty(Given.Healthy().NoConsul().ToMembers());
        Assert.Empty(Given.Healthy().NoConsul().ToRaftPeers());
    }

    [Fact]
    public void Version_without_a_leader_is_the_oldest_running_version()
    {
        PetSetObservation observation = Given
            .Healthy()
            .NoLeader()
            .Member("consul-1", static member => member with { Tags = new Dictionary<string, string>
                    {
                        ["role"] = "consul",
                        ["build"] = "1.20.1:abc",
                    } })
            .Member("consul-2", static member => member with { Status = ConsulMemberStatus.Left, Tags = new Dictionary<
                        string,
                        string
                    >
                    {
                        ["role"] = "consul",
                        ["build"] = "1.8.7",
                    } });
        Assert.Equal("1.20.1", observation.ToPetSet().Version);
    }

    [Fact]
    public void Versions_are_compared_as_numbers()
    {
        PetSetObservation observation = Given
            .Healthy(2)
            .NoLeader()
            .Member("consul-0", static member => member with { Tags = new Dictionary<string, string>
                    {
                        ["role"] = "consul",
                        ["build"] = "1.10.3",
                    } })
            .Member("consul-1", static member => member with { Tags = new Dictionary<string, string>
                    {
                        ["role"] = "consul",
                        ["build"] = "1.9.17",
                    } });
        Assert.Equal("1.9.17", observation.ToPetSet().Version);
    }

    [Fact]
    public void Server_combines_Pod_member_peer_and_volume()
    {
        PetSetObservation observation = Given
            .Healthy()
            .Pod("consul-1", static pod => pod with { Claims = ["extra", "data-consul-1"], Restarts = 4 });
        ConsulPet pet = observation.ToPets()[1];
        Assert.Equal(
            ("consul-1", "consul", 1, "data-consul-1", 4),
            (pet.Name, pet.PetSet, pet.Ordinal, pet.Volume, pet.Restarts)
        );
        Assert.Equal(
            (Given.Id("consul-1"), "Alive", "Voter", "1.21.4", true),
            (pet.NodeId, pet.MemberStatus, pet.RaftRole, pet.Version, pet.UpToDate)
        );
        Assert.Equal(
            (Given.Now.AddMinutes(-30).LocalDateTime, Given.Now.AddHours(-1).LocalDateTime),
            (pet.StableSince, pet.Created)
        );
    }

    [Fact]
    public void Pod_without_a_member_has_no_values_from_Consul()
    {
        ConsulPet pet = Given.Healthy().Member("consul-1", static _ => null).ToPets()[1];
        Assert.Equal(("None", "None"), (pet.MemberStatus, pet.RaftRole));
        Assert.Null(pet.NodeId);
        Assert.Null(pet.Version);
        Assert.Null(pet.StableSince);
    }

    [Fact]
    public void Server_in_a_DaemonSet_has_no_ordinal() =>
        Assert.All(Given.HealthyDaemonSet("cattle-24567").ToPets(), static pet => Assert.Null(pet.Ordinal));

    [Theory]
    [InlineData("new", true, true)]
    [InlineData("old", true, false)]
    [InlineData(null, true, null)]
    [InlineData("new", false, null)]
    public void UpToDate_is_null_until_the_controller_has_processed_the_change(
        string? revision,
        bool isCurrent,
        bool? expected
    ) =>
        Assert.Equal(
            expected,
            PetSetHealth.IsUpToDate(
                Given.StatefulSet() with
                {
                    ControllerIsCurrent = isCurrent,
                },
                Given.Pod("consul-0") with
                {
                    Revision = revision,
                }
            )
        );

    [Fact]
    public void Members_are_sorted_by_number_and_have_role_and_Pod()
    {
        PetSetObservation observation = Given
            .Healthy(11)
            .Plus(Given.Member("web-1") with { Tags = new Dictionary<string, string> { ["role"] = "node" } });
        IReadOnlyList<ConsulMember> members = observation.ToMembers();
        Assert.Equal(
            ["consul-2", "consul-10", "web-1"],
            members
                .Select(static member => member.Name)
                .Where(static name => name is "consul-2" or "consul-10" or "web-1")
        );
        Assert.Equal(
            ["consul-0"],
            members.Where(static member => member.IsLeader == true).Select(static member => member.Name)
        );
        ConsulMember client = members[^1];
        Assert.Equal(("Client", false, null, "consul"), (client.Type, client.IsVoter, client.Pod, client.PetSet));
        Assert.All(members.SkipLast(1), static member =>
            Assert.Equal((member.Name, true), (member.Pod, member.IsVoter))
        );
    }

    [Fact]
    public void IsLeader_is_null_without_a_Raft_configuration() =>
        Assert.All(Given.Healthy().Consul(static consul => consul with { Peers = null }).ToMembers(), static member =>
            Assert.Null(member.IsLeader)
        );

    [Fact]
    public void WAN_members_match_Pods_by_node_ID()
    {
        PetSetObservation observation = Given
            .Healthy()
            .PlusWan(Given.Member("consul-1.dc1", id: Given.Id("consul-1")))
            .PlusWan(Given.Member("far-0.dc2"));
        Assert.Equal(["consul-1", null], observation.ToMembers(wan: true).Select(static member => member.Pod));
    }

    [Fact]
    public void Peer_without_a_member_is_not_Known()
    {
        IReadOnlyList<ConsulRaftPeer> peers = Given.Healthy().Plus(Given.Peer("(unknown)", id: "gone")).ToRaftPeers();
        Assert.Equal(["gone"], peers.Where(static peer => !peer.Known).Select(static peer => peer.NodeId));
        Assert.Equal(
            ["consul-0", "consul-1", "consul-2"],
            peers.Where(static peer => peer.Known).Select(static peer => peer.Pod)
        );
    }

    [Fact]
    public void Random_observations_convert_without_an_error() => RandomObservation.ForEach(1000, static observation =>
        {
            Assert.Equal(observation.Pods.Count, observation.ToPets().Count);
            Assert.Equal(observation.Consul?.Members.Count ?? 0, observation.ToMembers().Count);
            Assert.Equal(observation.Consul?.WanMembers?.Count ?? 0, observation.ToMembers(wan: true).Count);
            Assert.Equal(observation.Consul?.Peers?.Count ?? 0, observation.ToRaftPeers().Count);
        });

    // ConvertTo-Json writes enums as numbers. After Receive-Job, enums and DateTimeOffset have lost their type.
    // An enum that ranks by severity prevents both with an attribute and type data, which SeverityTests checks.
    [Fact]
    public void Output_properties_have_types_that_serialization_keeps()
    {
        IEnumerable<System.Reflection.PropertyInfo> properties = typeof(ClusterObject)
            .Assembly.GetExportedTypes()
            .Where(static type => type.Name.StartsWith("Consul", StringComparison.Ordinal) || type == typeof(StalePet))
            .Where(static type => !typeof(Exception).IsAssignableFrom(type))
            .SelectMany(static type => type.GetProperties());
        Type[] severities =
        [
            typeof(CheckResult),
            typeof(ConsulLogLevel),
            typeof(ConsulServiceStatus),
            typeof(ConsulTokenResult),
        ];
        Assert.DoesNotContain(properties, property =>
        {
            Type type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
            return (type.IsEnum && !severities.Contains(type)) || type == typeof(DateTimeOffset);
        });
    }
}
