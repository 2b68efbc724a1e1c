using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public class ActivityTests
{
    private const string SteppedDown = "[WARN]  agent.server.raft: failed to contact quorum of nodes, stepping down";
    private const string Won = "[INFO]  agent.server.raft: election won: term=4 tally=2";

    private static readonly CheckInput Healthy = CheckInput
        .Healthy()
        .WithObservation(static set => set.Reporting(static _ => []));

    [Theory]
    [InlineData(900, 400, 400, 400, "Warning: The disk of consul-0, consul-1, consul-2 needs up to 400 ms")]
    [InlineData(900, 400, 2, 2, "Warning: The disk of consul-0 needs.*Move-ConsulLeader")]
    [InlineData(900, 2, 400, 400, "Warning: The disk of consul-1, consul-2 needs")]
    [InlineData(900, 2, 2, 400, "Warning: .*No disk explains")]
    [InlineData(9, 2, 2, 2, "Passed: Raft commits an entry in 900 ms.*did not confirm")]
    public void Slow_writes_need_a_second_measurement_and_name_their_cause(
        int later,
        int leader,
        int second,
        int third,
        string expected
    )
    {
        CheckInput input = Healthy.WithEvidence(read =>
            read.With(SetEvidence.Loads, new(Loads(900))).With(SetEvidence.LaterLoads, new(Loads(later)))
        );

        Assert.Matches($"^Writes: {expected}", $"{input.Run()[0]}");

        ObservedLoad[] Loads(int commit) =>
            [
                new("consul-0", 1, 1, new(1, 10240, 100, 0, 0))
                {
                    Writes = new() { CommitMilliseconds = commit, DiskMilliseconds = leader },
                },
                new("consul-1", 1, 1) { Writes = new() { DiskMilliseconds = second } },
                new("consul-2", 1, 1) { Writes = new() { DiskMilliseconds = third } },
            ];
    }

    [Theory]
    [InlineData("Warning: 3 elections in 3 minutes", "", 180, 100, 20)]
    [InlineData("Warning: 3 elections", "consul-1", 180, 100, 20)]
    [InlineData("Passed: No repeated", "consul-1 consul-2", 180, 100, 20)]
    [InlineData("Passed: No repeated", "", 100, 20)]
    [InlineData("Passed: 3 elections.*none in the last half hour", "", 3000, 2900, 2800)]
    public void Elections_count_if_they_are_recent_and_a_majority_ran(
        string expected,
        string restarted,
        params int[] secondsAgo
    )
    {
        ObservedContainer container = GivenTrouble.Container() with { RunningSince = Given.Now };
        CheckInput input = Elections(GivenLog.Of("consul-0", SteppedDown, secondsAgo));
        ObservedPod[] pods =
        [
            .. input.Observation.Pods.Select(pod =>
                restarted.Split(' ').Contains(pod.Name) ? pod with { Containers = [container] } : pod
            ),
        ];

        Assert.Matches(expected, $"{input.WithObservation(set => set with { Pods = pods })["Elections"]}");
    }

    [Theory]
    [InlineData(
        "heartbeat timeout reached, starting election: last-leader-addr=10.0.0.1:8300 last-leader-id=a",
        "Warning: .*contact: consul-1"
    )]
    [InlineData(
        "heartbeat timeout reached, starting election: last-leader=\"10.0.0.1:8300\"",
        "Warning: .*contact: consul-1"
    )]
    [InlineData("heartbeat timeout reached, starting election: last-leader-addr=10.0.0.2:8300", "Passed")]
    [InlineData("election won: term=3 tally=2", "Passed")]
    public void Election_counts_only_after_the_timeout_of_a_known_leader(string before, string expected)
    {
        IEnumerable<(int, string)> lines = ((int[])[90, 60, 30]).SelectMany(ago =>
            new[] { (ago, $"[WARN]  agent.server.raft: {before}"), (ago, Won) }
        );
        CheckInput input = Elections(GivenLog.Of("consul-0", lines));

        Assert.Matches(
            expected,
            $"{input.WithObservation(static set => set.Peer("consul-1", static peer => peer with { Address = "10.0.0.1:8300" }))["Elections"]}"
        );
    }

    [Theory]
    [InlineData("ACTIVE", "Passed: 'east' is ACTIVE")]
    [InlineData("PENDING", "Passed: 'east' is PENDING")]
    [InlineData("PENDING", "Warning: ", true)]
    [InlineData("FAILING", "Warning: .*is FAILING.*\"connection refused\".*10.0.0.1:8503")]
    [InlineData("ESTABLISHING", "Warning: .*connection refused")]
    [InlineData("TERMINATED", "Warning: .*The peer has deleted it.*loses only")]
    [InlineData("DELETING", "Warning: .*is DELETING.*not known")]
    [InlineData("SUSPENDED", "Warning: .*is SUSPENDED.*not known")]
    public void Peering_without_a_connection_has_the_error_of_the_leader(
        string state,
        string expected,
        bool wasConnected = false
    )
    {
        ObservedServing log = GivenLog.Of(
            "consul-0",
            "[ERROR] agent.server: error managing peering stream: peer_id=a1 error=\"connection refused\"",
            64
        );
        ObservedPeering peering = new("a1", "east", state, ["10.0.0.1:8503"]) { WasConnected = wasConnected };
        CheckInput input = Healthy.WithEvidence(read =>
            read.With(SetEvidence.Serving, log).WithResult(SetEvidence.Peerings, new([peering]))
        );

        Assert.Matches(expected, $"{input["Peerings"]}");
    }

    [Theory]
    [InlineData("connection refused", false)]
    [InlineData("x509: certificate signed by unknown authority", true)]
    [InlineData("invalid peering stream secret", true)]
    public void Peering_needs_a_new_token_only_if_the_credentials_do_not_fit(string error, bool needsToken)
    {
        ObservedServing log = GivenLog.Of("consul-0", $"[ERROR] agent.server: peer_id=a1 error=\"{error}\"", 64);
        ObservedPeering peering = new("a1", "east", "FAILING", ["10.0.0.1:8503"]);
        CheckInput input = Healthy.WithEvidence(read =>
            read.With(SetEvidence.Serving, log).With(SetEvidence.Peerings, [peering])
        );

        Assert.Equal(needsToken, input["Peerings"].Detail.Contains("new token", StringComparison.Ordinal));
    }

    [Fact]
    public void Peering_can_be_reconnecting_if_the_time_of_the_last_election_is_not_known()
    {
        PetSetObservation set = Healthy.Observation;
        var container = new ObservedContainer(set.Pods[0].Container, true, set.ObservedAt.AddDays(-1), 0, null, null);
        set = set with
        {
            Consul = set.Consul! with { Health = null },
            Pods = [set.Pods[0] with { Containers = [container] }],
        };

        Assert.False(new ObservedPeering("a1", "east", "PENDING", []) { WasConnected = true }.IsDown(set));
    }

    [Fact]
    public void Peering_has_time_for_its_deletion()
    {
        PetSetObservation set = Healthy.Observation;

        Assert.False(new ObservedPeering("a1", "east", "DELETING", []) { Deleted = set.ObservedAt }.IsDown(set));
    }

    [Theory]
    [InlineData("lan", 0, 50, "Warning: UDP is blocked between consul-2 and the other members")]
    [InlineData("lan", 0, 20, "Passed")]
    [InlineData("lan", 20, 50, "Passed")]
    [InlineData("wan", 0, 50, "Passed")]
    public void Blocked_UDP_needs_a_long_series_of_failed_probes_that_continues(
        string pool,
        int newest,
        int count,
        string expected
    )
    {
        IEnumerable<(int, string)> lines =
            from ago in Enumerable.Range(newest, count).Reverse()
            select (
                ago,
                $"[WARN]  agent.server.memberlist.{pool}: memberlist: Was able to connect to consul-{ago % 2} "
                    + "over TCP but UDP probes failed"
            );

        Assert.Matches(
            expected,
            $"{Healthy.WithEvidence(read => read.With(SetEvidence.Serving, GivenLog.Of("consul-2", lines)))["Members"]}"
        );
    }

    private static CheckInput Elections(ObservedServing serving) =>
        Healthy.WithEvidence(read => read.With(SetEvidence.ElectionLogs, serving.Logs));
}
