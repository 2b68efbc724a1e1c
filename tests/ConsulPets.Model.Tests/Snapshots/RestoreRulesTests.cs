using ConsulPets.Model.Tests.Observing;
using ConsulPets.Snapshots;

namespace ConsulPets.Model.Tests.Snapshots;

public class RestoreRulesTests
{
    private static readonly SnapshotContent Good = new()
    {
        Datacenter = "dc1",
        ConsulVersion = new Version(1, 21, 4),
        Records = new Dictionary<byte, int>
        {
            [SnapshotRecordType.Key] = 5,
            [SnapshotRecordType.Token] = 2,
            [31] = 1,
        },
    };

    private static SnapshotContent With(byte type) =>
        Good with
        {
            ConsulVersion = null,
            Records = new Dictionary<byte, int> { [type] = 1 },
        };

    private static PetSetObservation Running(string build) =>
        Given.Healthy().Member("consul-1", member => member.Tagged("build", build));

    [Theory]
    [InlineData("the same version", null)]
    [InlineData("an older version", null)]
    [InlineData("a newer version than one server", ErrorId.SnapshotNotSupported)]
    [InlineData("a type that one server does not know", ErrorId.SnapshotNotSupported)]
    [InlineData("a type of Consul Enterprise", ErrorId.SnapshotNotSupported)]
    [InlineData("a type of Consul Enterprise, which the servers run", null)]
    [InlineData("damaged", ErrorId.SnapshotInvalid)]
    [InlineData("another datacenter", ErrorId.SnapshotOfOtherDatacenter)]
    [InlineData("another datacenter, with force", null)]
    [InlineData("a server is not healthy", ErrorId.PetSetNotStable)]
    [InlineData("a server does not vote", ErrorId.PetSetNotStable)]
    [InlineData("a server is missing", ErrorId.PetSetNotStable)]
    [InlineData("no leader", ErrorId.NoConsulLeader)]
    [InlineData("no server responds", ErrorId.ConsulUnreachable)]
    public void Snapshot_is_refused_if_it_would_harm_the_set(string what, ErrorId? refusal)
    {
        (SnapshotContent snapshot, PetSetObservation set) = what switch
        {
            "an older version" => (Good with { ConsulVersion = new Version(1, 8, 7) }, Given.Healthy()),
            "a newer version than one server" => (Good, Running("1.21.3:abc")),
            "a type that one server does not know" => (With(31), Running("1.8.7:abc")),
            "a type of Consul Enterprise" => (With(64), Given.Healthy()),
            "a type of Consul Enterprise, which the servers run" => (With(64), Running("1.21.3+ent:abc")),
            "damaged" => (Good with { Problem = "it is incomplete" }, Given.Healthy()),
            "another datacenter" or "another datacenter, with force" => (
                Good with
                {
                    Datacenter = "dc2",
                },
                Given.Healthy()
            ),
            "a server is not healthy" => (Good, Given.Healthy().Unhealthy("consul-2")),
            "a server does not vote" => (
                Good,
                Given.Healthy().Peer("consul-2", static peer => peer with { IsVoter = false })
            ),
            "a server is missing" => (Good, Given.Healthy().WithoutPod("consul-2")),
            "no leader" => (Good, Given.Healthy().NoLeader()),
            "no server responds" => (Good, Given.Healthy().NoConsul()),
            _ => (Good, Given.Healthy()),
        };
        Assert.Equal(
            refusal,
            RestoreRules
                .CheckCanRestore(snapshot, "a.snap", set, force: what.EndsWith("force", StringComparison.Ordinal))
                ?.ErrorId
        );
    }

    [Theory]
    [InlineData("1.21.4", "1.21.4", 50, true)]
    [InlineData("1.22.7", "1.22.7", 45, true)]
    [InlineData("1.21.4", "1.22.7", 50, true)]
    [InlineData("2.1.1", "2.1.1", 128 + 45, true)]
    [InlineData("1.21.4", "1.21.4", 64, false)]
    [InlineData("2.1.1", "2.0.4", 45, false)]
    public void Version_reads_what_it_has_written_in_the_same_edition(
        string writer,
        string reader,
        byte type,
        bool isReadable
    ) =>
        Assert.Equal(
            isReadable,
            (With(type) with { ConsulVersion = new(writer) }).GetUnreadableTypes(new(new Version(reader))).Length == 0
        );

    [Theory]
    [InlineData("rate-limit", "2.0.4", "1.22.7", false)]
    [InlineData("rate-limit", "2.1.1", "2.0.4", true)]
    [InlineData("inference-gateway", "2.1.1", "2.0.4", false)]
    [InlineData("file-system-certificate", "1.18.2", "1.18.2", true)]
    public void Kind_of_entry_needs_the_series_that_added_or_wrote_it(
        string kind,
        string writer,
        string reader,
        bool isReadable
    ) =>
        Assert.Equal(
            isReadable,
            (Good with { ConsulVersion = new(writer), EntryKinds = [kind] })
                .GetUnreadableTypes(new(new Version(reader)))
                .Length == 0
        );

    [Fact]
    public void Only_records_that_users_wrote_can_be_missing()
    {
        SnapshotContent expected = Good with
        {
            Records = new Dictionary<byte, int> { [SnapshotRecordType.Register] = 9, [SnapshotRecordType.Key] = 5 },
        };
        Assert.Equal(
            ["KVS 3 of 5"],
            RestoreRules.DescribeMissingRecords(
                expected,
                expected with
                {
                    Records = new Dictionary<byte, int> { [SnapshotRecordType.Key] = 3 },
                }
            )
        );
        Assert.Empty(
            RestoreRules.DescribeMissingRecords(
                expected,
                expected with
                {
                    Records = new Dictionary<byte, int> { [SnapshotRecordType.Key] = 6 },
                }
            )
        );
    }
}
