namespace ConsulPets.Model.Tests.Observing;

public class PetSetHealthTests
{
    public static TheoryData<string, string, string> Statuses() =>
        new()
        {
            { "healthy", PetSetStatus.Healthy, "" },
            { "scaled to zero", PetSetStatus.Suspended, "The pet set is suspended." },
            { "a DaemonSet without a node", PetSetStatus.Degraded, "No node accepts the Pods." },
            { "no server responds", PetSetStatus.Unreachable, "connection refused." },
            { "a deleted token", PetSetStatus.NoAccess, "Consul does not know the token." },
            { "nothing runs yet", PetSetStatus.Bootstrapping, "0 of 3 Pods are ready." },
            { "a missing image", PetSetStatus.Bootstrapping, "consul-1: ImagePullBackOff: no such image." },
            { "servers that join", PetSetStatus.Bootstrapping, "2 of 3 servers have joined." },
            { "hidden members", PetSetStatus.Bootstrapping, "ACLs hide how many servers have joined." },
            { "an election", PetSetStatus.NoLeader, "The servers have not elected a leader." },
            {
                "quorum lost",
                PetSetStatus.NoLeader,
                "Quorum is lost: 1 of 3 voters are healthy. 1 of 3 Pods are ready."
            },
            { "an unhealthy voter", PetSetStatus.Degraded, "2 of 3 voters are healthy." },
            { "a returning server", PetSetStatus.Degraded, "consul-1 is not a voter yet." },
            { "two returning servers", PetSetStatus.Degraded, "2 servers are not voters yet." },
            { "a Pod that is not ready", PetSetStatus.Degraded, "2 of 3 Pods are ready." },
            { "a stopping Pod", PetSetStatus.Degraded, "2 of 3 Pods are ready." },
            { "an older revision", PetSetStatus.Updating, "2 of 3 servers run the newest revision." },
            {
                "a change that Kubernetes has not processed",
                PetSetStatus.Updating,
                "0 of 3 servers run the newest revision."
            },
            {
                "an unreadable Raft configuration",
                PetSetStatus.Unknown,
                "Cannot read the Raft configuration: permission denied."
            },
            {
                "an unreadable Raft configuration and a Pod that is not ready",
                PetSetStatus.Degraded,
                "Cannot read the Raft configuration: permission denied. 2 of 3 Pods are ready."
            },
            { "a DaemonSet being updated", PetSetStatus.Updating, "1 of 2 servers run the newest revision." },
        };

    private static PetSetObservation Make(string state) =>
        state switch
        {
            "healthy" => Given.Healthy(),
            "scaled to zero" => Given.Healthy(0).NoConsul(),
            "a DaemonSet without a node" => Given.HealthyDaemonSet().NoConsul(),
            "no server responds" => Given.Healthy().NoConsul("connection refused"),
            "nothing runs yet" => Pods(Given.Healthy().NoConsul(), static pod =>
                pod with
                {
                    Running = false,
                    Ready = false,
                }
            ),
            "a missing image" => Pods(Given.Healthy().NoConsul(), static pod =>
                    pod with
                    {
                        Running = false,
                        Ready = false,
                    }
                )
                .Pod("consul-1", static pod => pod with { Phase = "ImagePullBackOff", PhaseDetail = "no such image" }),
            "servers that join" => Given
                .Healthy()
                .NoLeader()
                .Consul(static consul => consul with { Peers = [] })
                .Is("consul-2", ConsulMemberStatus.Failed)
                .Plus(Given.Member("web-1") with { Tags = new Dictionary<string, string> { ["role"] = "node" } }),
            "hidden members" => Given
                .Healthy()
                .NoLeader()
                .Consul(static consul => consul with { Peers = [], Members = [] }),
            "an election" => Given.Healthy().NoLeader(),
            "quorum lost" => Given
                .Healthy()
                .NoLeader()
                .Is("consul-1", ConsulMemberStatus.Failed)
                .Is("consul-2", ConsulMemberStatus.Failed)
                .Pod("consul-1", static pod => pod with { Ready = false })
                .Pod("consul-2", static pod => pod with { Ready = false }),
            "an unhealthy voter" => Given.Healthy().Unhealthy("consul-2"),
            "a returning server" => Given.Healthy().Peer("consul-1", static peer => peer with { IsVoter = false }),
            "two returning servers" => Given
                .Healthy()
                .Peer("consul-1", static peer => peer with { IsVoter = false })
                .Peer("consul-2", static _ => null),
            "a Pod that is not ready" => Given.Healthy().Pod("consul-1", static pod => pod with { Ready = false }),
            "a stopping Pod" => Given.Healthy().Pod("consul-1", static pod => pod with { Deleting = true }),
            "an older revision" => Given.Healthy().Outdated("consul-1"),
            "a change that Kubernetes has not processed" => Given
                .Healthy()
                .Workload(static workload => workload with { ControllerIsCurrent = false }),
            "a deleted token" => Pods(Given.Healthy(), static pod => pod) with
            {
                Consul = null,
                ConsulProblem = "Consul does not know the token.",
                ConsulRefusal = new(ErrorId.ConsulPermissionDenied, "Consul does not know the token.", "Use -Token."),
            },
            "an unreadable Raft configuration" => Given.Healthy().Denied("permission denied"),
            "an unreadable Raft configuration and a Pod that is not ready" => Given
                .Healthy()
                .Denied("permission denied")
                .Pod("consul-1", static pod => pod with { Ready = false }),
            "a DaemonSet being updated" => Given
                .HealthyDaemonSet("cattle-bcdfg", "cattle-hjklm")
                .Workload(static workload => workload with { UpdatedPods = 1 })
                .Outdated("cattle-bcdfg"),
            _ => throw new ArgumentException(state, nameof(state)),
        };

    private static PetSetObservation Pods(PetSetObservation observation, Func<ObservedPod, ObservedPod> change) =>
        (observation with { Pods = [.. observation.Pods.Select(change)] }).Workload(static workload =>
            workload with
            {
                Created = Given.Now.AddHours(-1),
            }
        );

    [Theory]
    [MemberData(nameof(Statuses))]
    public void Status_and_message_match_the_state(string state, string status, string message)
    {
        ConsulPetSet set = Make(state).ToPetSet();
        Assert.Equal((status, message), (set.Status, set.Message));
    }

    [Fact]
    public void Every_status_has_a_test() =>
        Assert.Equal(
            typeof(PetSetStatus).GetFields().Select(static field => field.Name).Order(),
            Statuses().Select(static row => (string)row[1]).Distinct().Order()
        );

    [Fact]
    public void Message_is_empty_only_for_a_healthy_set() => RandomObservation.ForEach(2000, static observation =>
        {
            ConsulPetSet set = observation.ToPetSet();
            Assert.Equal(set.Status == PetSetStatus.Healthy, set.Message.Length == 0);
        });

    [Fact]
    public void Running_set_without_a_readable_Raft_configuration_is_not_Bootstrapping()
    {
        ConsulPetSet set = Given
            .Healthy()
            .Consul(static consul =>
                consul with
                {
                    Peers = null,
                    Health = null,
                    Problem = "lacks permission 'operator:read'",
                }
            )
            .ToPetSet();
        Assert.NotEqual(PetSetStatus.Bootstrapping, set.Status);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Healthy_voters_come_from_gossip_without_a_report_of_Autopilot(bool hasReport)
    {
        PetSetObservation observation = hasReport
            ? Given.Healthy().Unhealthy("consul-1")
            : Given
                .Healthy()
                .Is("consul-1", ConsulMemberStatus.Failed)
                .Consul(static consul => consul with { Health = null });
        Assert.Equal(new RaftQuorum(3, 2), observation.Consul!.Quorum);
    }

    [Fact]
    public void Server_without_a_health_report_is_unhealthy_although_gossip_reports_it_alive()
    {
        ObservedConsul consul = Given.Healthy().Consul!;
        Assert.Equal(2, (consul with { Health = [.. consul.Health!.Skip(1)] }).Quorum!.HealthyVoters);
        Assert.Equal(0, (consul with { Health = [] }).Quorum!.HealthyVoters);
    }

    [Fact]
    public void Non_voters_do_not_count() =>
        Assert.Equal(
            new RaftQuorum(2, 2),
            Given.Healthy().Peer("consul-2", static peer => peer with { IsVoter = false }).Consul!.Quorum
        );

    [Fact]
    public void Quorum_is_unknown_without_a_Raft_configuration() =>
        Assert.Null((Given.Healthy().Consul! with { Peers = null }).Quorum);
}
