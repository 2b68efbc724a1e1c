using ConsulPets.Fakes;

namespace ConsulPets.Tests.Diagnostics;

/// <summary>A snapshot that a server could not write. The lines are those of Consul 2.1.</summary>
public sealed class FailedSnapshotTests : FakeShellTest
{
    private const string Request = "[ERROR] agent.http: Request error: method=GET url=/v1/snapshot from=10.0.0.1:4000";
    private const string ReadOnly =
        $"{Request} error=\"failed to create snapshot file: open /tmp/snapshot1: read-only file system\"";
    private const string FullVolume =
        "[ERROR] agent.server.raft: failed to take snapshot: error=\"mkdir /consul/data/a: no space left on device\"";
    private const string Complete = "[INFO]  agent.server.raft: snapshot complete up to: index=";

    private readonly TestClock clock = TestClock.Skipping();

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Shell.Host.Clock = clock;
        clock.Freeze(DateTimeOffset.UtcNow.AddHours(2) - clock.GetUtcNow(), isAsleep: false);
        Server.On("GET", ".*/log", 200, string.Empty);
    }

    [Theory]
    [InlineData(ReadOnly, 1, "Warning: .*consul-0 logged this 60 seconds ago: .*read-only file system")]
    [InlineData(ReadOnly, 50, "Warning: .*50 minutes ago")]
    [InlineData(ReadOnly, 61, "Passed: ")]
    [InlineData(FullVolume, 1, "Warning: .*no space left")]
    [InlineData($"{Request} error=\"Permission denied: anonymous token lacks permission\"", 1, "Passed: ")]
    [InlineData($"{Request} error=\"No cluster leader\"", 1, "Passed: ")]
    [InlineData($"{Request} error=\"failed to stream snapshot: write tcp 10.0.0.1:8500: broken pipe\"", 1, "Passed: ")]
    public void One_failure_of_the_server_is_a_warning_for_an_hour(string line, int minutesAgo, string expected)
    {
        Log("consul-0", (minutesAgo, $"{Complete}100"), (minutesAgo, line));

        Assert.Matches($"^Serving: {expected}", Check());
    }

    [Theory]
    [InlineData(ReadOnly, "consul-0", 120, "Passed")]
    [InlineData(ReadOnly, "consul-1", 120, "Passed")]
    [InlineData(ReadOnly, "consul-0", 20_000, "Warning")]
    [InlineData(FullVolume, "consul-0", 20_000, "Passed")]
    [InlineData(FullVolume, "consul-1", 120, "Warning")]
    public void Later_snapshot_of_the_same_kind_ends_the_warning(string line, string pod, int index, string result)
    {
        (int, string)[] failure = [(9, $"{Complete}100"), (9, line)];
        (int, string) success = (2, FormattableString.Invariant($"{Complete}{index}"));
        Log(pod, success);
        Log("consul-0", pod == "consul-0" ? [.. failure, success] : failure);

        Assert.StartsWith($"Serving: {result}: ", Check(), StringComparison.Ordinal);
    }

    private void Log(string pod, params (int MinutesAgo, string Text)[] lines)
    {
        IEnumerable<string> log =
            from line in lines
            let time = clock.GetUtcNow().AddMinutes(-line.MinutesAgo).UtcDateTime
            select $"{time:O} 2026-01-01T00:00:00.000Z {line.Text}\n";
        Server.On("GET", $".*/pods/{pod}/log", 200, string.Concat(log));
    }

    private string Check() =>
        $"{Shell.Ok("Test-ConsulPetSet consul @kube | Where-Object Name -eq Serving").Output.Single()}";
}
