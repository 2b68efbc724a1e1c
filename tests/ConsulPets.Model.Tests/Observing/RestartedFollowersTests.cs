namespace ConsulPets.Model.Tests.Observing;

public class RestartedFollowersTests
{
    private static readonly ObservedServer Follower = CreateServer("consul-2");

    [Fact]
    public void Guarded_server_that_follows_the_leader_is_back() => Assert.Equal(["consul-2"], Find(Follower));

    [Fact]
    public void Server_that_still_runs_in_its_previous_container_is_not_back() =>
        Assert.Empty(Find(Follower, container: "previous"));

    [Fact]
    public void Server_without_a_guarded_start_is_left_to_Autopilot() =>
        Assert.Empty(Find(Follower with { Start = ServerStart.Unguarded }));

    [Fact]
    public void Server_without_a_leader_is_not_back() => Assert.Empty(Find(Follower with { Leader = null }));

    [Fact]
    public void Server_that_the_kubelet_started_with_its_previous_image_is_not_back() =>
        Assert.Empty(Find(Follower, image: "previous"));

    [Fact]
    public void Server_that_is_not_a_peer_is_not_back() =>
        Assert.Empty(Find(Follower with { Member = Given.Member("consul-2", id: "removed") }));

    [Fact]
    public void Server_that_does_not_see_the_other_voters_is_not_back() =>
        Assert.Empty(Find(Follower with { AliveMemberIds = [Given.Id("consul-2")] }));

    [Theory]
    [InlineData(4, 1000)]
    [InlineData(5, 749)]
    public void Server_with_an_old_log_is_not_back(long term, long index) =>
        Assert.Empty(Find(Follower with { Log = new RaftLog(term, index) }));

    private static ObservedServer CreateServer(string name) =>
        new()
        {
            Pod = name,
            Peers = 3,
            Leader = Given.Healthy().Consul!.Leader!.Address,
            Member = Given.Member(name),
            AliveMemberIds = [.. Given.Healthy().Consul!.Peers!.Select(static peer => peer.Id)],
            Log = new RaftLog(5, 1000),
            Start = new ServerStart(IsGuarded: true, SoftLimit: null),
        };

    private static IEnumerable<string> Find(ObservedServer server, string container = "new", string image = "new")
    {
        var restart = new InPlaceRestart("run", Given.Now, "previous", "previous", 0);
        PetSetObservation set = Given
            .Healthy()
            .Consul(static consul => consul with { LeaderAddress = consul.Leader!.Address })
            .Pod("consul-2", pod =>
                pod with
                {
                    LastInPlaceRestart = restart,
                    ContainerId = container,
                    StartedImage = image,
                }
            );
        set = set with { Servers = [CreateServer("consul-0"), server] };
        return RestartedFollowers.Find(set).Select(static pod => pod.Name);
    }
}
