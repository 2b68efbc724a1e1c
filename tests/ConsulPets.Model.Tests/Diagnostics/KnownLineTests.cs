using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>Each line is from a real server.</summary>
public sealed class KnownLineTests
{
    private const string Error = "2026-12-26T03:13:36.031Z [ERROR] ";
    private const string Start =
        Error + "agent: Error starting agent: error=\"Failed to start Consul server: Failed to start Raft: ";
    private const string OldJoin =
        "    2026-12-26T03:13:36.031Z [WARN]  agent: (LAN) couldn't join: "
        + "number_of_nodes=0 error=\"1 error occurred:\n\t* ";
    private const string NewJoin =
        "2026-12-26T03:13:35.943Z [WARN]  agent: (LAN) couldn't join: number_of_nodes=0\n  error=\n"
        + "  | 1 error occurred:\n  | \\t* ";

    public static TheoryData<string, string> Lines { get; } =
        new()
        {
            {
                "VolumeFull",
                Error
                    + "agent.server.raft: failed to commit logs: error=\"write /consul/data/raft/raft.db: "
                    + "no space left on device\""
            },
            { "VolumeNotWritable", Start + "open /consul/data/raft/raft.db: permission denied\"" },
            {
                "VolumeNotWritable",
                "==> failed to setup node ID: failed to write NodeID to disk: "
                    + "open /consul/data/node-id: permission denied"
            },
            { "VolumeNotWritable", "chown: /consul/config: Read-only file system" },
            { "EntryPointNeedsRoot", "chown: /consul/data: Operation not permitted" },
            { "EntryPointNeedsRoot", "su-exec: setgroups(1000): Operation not permitted" },
            {
                "DataTooOld",
                Error
                    + "agent: startup error: error=\"refusing to rejoin cluster because server has been offline for "
                    + "more than the configured\""
            },
            { "PeersFileInvalid", Start + "recovery failed to parse peers.json: unexpected EOF\"" },
            { "DataDamaged", Start + "invalid database\"" },
            { "DataDamaged", Start + "fail to open write-ahead-log: failed to open wal-meta.db: invalid database\"" },
            {
                "DataDamaged",
                "==> failed to setup node ID: NodeID in /consul/data/node-id is invalid: uuid string is wrong length"
            },
            {
                "DataDamaged",
                "fatal error: fault\n[signal SIGBUS: bus error code=0x2]\n\ngoroutine 1 [running]:\n"
                    + "github.com/boltdb/bolt.(*freelist).read(0xc0)"
            },
            {
                "DataDamaged",
                "panic: invalid freelist page: 0, page type is unknown<00>\n\ngoroutine 1 [running]:\n"
                    + "go.etcd.io/bbolt.(*freelist).read(0x0?)"
            },
            { "GossipKeyDiffers", OldJoin + "Failed to join 10.0.0.1: No installed keys could decrypt the message" },
            {
                "GossipKeyDiffers",
                NewJoin + "Failed to join 10.0.0.1:8301: Remote state is encrypted and encryption is not configured"
            },
            {
                "GossipKeyDiffers",
                NewJoin + "Failed to join 10.0.0.1:8301: Encryption is configured but remote state is not encrypted"
            },
            {
                "DatacenterDiffers",
                OldJoin + "Failed to join 10.0.0.1: Member 'consul-0' part of wrong datacenter 'dc1'"
            },
            {
                "CertificateNotTrusted",
                Error
                    + "agent.server: Failed to confirm peer status: error=\"failed to get conn: x509: "
                    + "certificate signed by unknown authority\""
            },
            {
                "JoinFails",
                NewJoin + "Failed to resolve consul.shop.svc: lookup consul.shop.svc on 10.89.0.53:53: no such host"
            },
            { "JoinFails", OldJoin + "Failed to join 10.0.0.99: dial tcp 10.0.0.99:8301: connect: connection refused" },
        };

    [Theory]
    [MemberData(nameof(Lines))]
    public void Line_names_its_cause(string cause, string line) =>
        Assert.Equal(cause, $"{Troubled(seconds: 90).CauseOf(GivenTrouble.Log("consul-1", line))?.Kind}");

    [Theory]
    [MemberData(nameof(Lines))]
    public void Line_names_its_cause_in_any_case(string cause, string line) =>
        Assert.Equal(
            cause,
            $"{Troubled(seconds: 90).CauseOf(new() { Logs = [new("consul-1", "consul", [new(ConsulLogLevel.Error, line.ReplaceLineEndings(" ").ToLowerInvariant())])] })?.Kind}"
        );

    [Fact]
    public void Other_panic_in_the_database_is_no_damage() =>
        Assert.NotEqual(
            CauseKind.DataDamaged,
            Troubled(seconds: 90)
                .CauseOf(
                    GivenTrouble.Log(
                        "consul-1",
                        "fatal error: runtime: out of memory\n\ngoroutine 1 [running]:\ngo.etcd.io/bbolt.(*page).read()"
                    )
                )
                ?.Kind
        );

    [Fact]
    public void Certificate_of_an_address_that_a_server_calls_is_not_that_of_another_server()
    {
        const string Line =
            Error
            + "agent: Failed to check for updates: error=\"Get \\\"https://checkpoint-api.hashicorp.com/v1/check\\\": "
            + "tls: failed to verify certificate: x509: certificate signed by unknown authority\"";

        Assert.Equal(CauseKind.NotKnown, Troubled(seconds: 90).CauseOf(GivenTrouble.Log("consul-1", Line))?.Kind);
    }

    [Fact]
    public void Each_row_has_a_line_and_a_version() =>
        Assert.All(KnownLines.All, static known =>
            Assert.True(known.SeenIn.Length > 0 && Lines.Any(row => (string)row[0] == $"{known.Kind}"))
        );

    [Fact]
    public void Failed_join_of_a_server_that_has_just_started_is_no_cause() =>
        Assert.Null(
            Troubled(seconds: 10)
                .CauseOf(GivenTrouble.Log("consul-1", NewJoin + "Failed to resolve consul.shop.svc: no such host"))
        );

    [Fact]
    public void Join_that_failed_only_at_the_start_is_found()
    {
        LogTail start = GivenTrouble
            .Log("consul-1", NewJoin + "Failed to join 10.0.0.1:8301: No installed keys could decrypt the message")
            .Logs[0];

        Assert.Equal(
            CauseKind.GossipKeyDiffers,
            Troubled(seconds: 90).CauseOf(new() { Logs = [start with { Lines = [], Start = start.Lines }] })?.Kind
        );
    }

    [Fact]
    public void Unknown_cause_quotes_the_most_frequent_error_that_is_not_the_lack_of_a_leader()
    {
        string log = string.Join(
            '\n',
            [
                .. Enumerable.Repeat(Error + "agent: Coordinate update error: error=\"No cluster leader\"", 9),
                Error
                    + "agent.server.memberlist.lan: memberlist: failed to receive: "
                    + "No installed keys could decrypt the message from=10.0.0.7:59722",
                Error + "agent.server.rpc: failed to accept RPC conn 1: too many open files",
                Error + "agent.server.rpc: failed to accept RPC conn 2: too many open files",
            ]
        );

        Cause cause = Troubled(seconds: 90).CauseOf(GivenTrouble.Log("consul-1", log))!;

        Assert.Equal(CauseKind.NotKnown, cause.Kind);
        Assert.Contains(cause.Facts, static fact =>
            fact.StartsWith("Only consul-1 logs: \"failed to accept RPC conn 2: too many", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Quotation_hides_secrets_and_control_characters()
    {
        Cause cause = Given
            .Healthy()
            .Crashing("consul-1")
            .CauseOf(GivenTrouble.Log("consul-1", "==> bad \u001b[2Jvalue: token=6e47b54d-8322-a670"))!;

        Assert.Equal("consul-1 exits with code 1. Its last error is: \"==> bad value: token=[hidden]\".", cause.Detail);
    }

    private static PetSetObservation Troubled(int seconds) =>
        Given.Healthy().NotReadyFor(seconds, "consul-1").Unhealthy("consul-1");
}
