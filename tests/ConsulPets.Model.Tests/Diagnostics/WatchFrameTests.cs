using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class WatchFrameTests
{
    private const string Sequences = "a\u001b[2J\u009b2J\r\n\u202e\a b";

    private static readonly ConsulPetState Server = new()
    {
        Name = "production-consul-server-0",
        Node = "ip-10-0-1-23.eu-west-1.compute.internal",
        Reason = "CrashLoopBackOff",
    };

    private static readonly ConsulPetSetState State = new()
    {
        Name = "consul",
        Time = DateTime.UnixEpoch,
        Status = PetSetStatus.Degraded,
        Message = string.Concat(Enumerable.Repeat(Sequences, 30)),
        Backup = Sequences,
        Certificate = Sequences,
        Servers =
        [
            Server,
            new()
            {
                Name = Sequences,
                Version = Sequences,
                Reason = Sequences,
            },
        ],
        Events = [new() { Time = DateTime.UnixEpoch, Message = Sequences }],
    };

    [Fact]
    public void Lines_fit_every_window_and_cannot_control_the_terminal() =>
        Assert.All(Enumerable.Range(1, 220), static width =>
        {
            IReadOnlyList<FrameLine> lines = new WatchFrame([State], Sequences).Render(width, width % 30);
            Assert.InRange(lines.Count, 0, width % 30);
            Assert.All(lines, line => Assert.Matches($@"\A\P{{C}}{{0,{width}}}\z", line.Text));
        });

    [Fact]
    public void Small_window_keeps_ordinal_node_and_reason_and_marks_a_change()
    {
        ConsulPetSetState before = State with
        {
            Servers = [Server with { Reason = null }, State.Servers[1] with { LogLag = 5 }],
        };
        FrameLine changed = Assert.Single(new WatchFrame([before, State], null).Render(79, 6), static line =>
            line.IsChanged
        );
        Assert.Matches(@"^\* .*server-0 .*10-0-1-23 +CrashLoopBackOff$", changed.Text);
    }

    [Theory]
    [InlineData(3, 1, false)]
    [InlineData(30, 10, false)]
    [InlineData(30, 2, true)]
    [InlineData(3650, 29, true)]
    [InlineData(3, -1, true)]
    public void Certificate_is_marked_when_the_check_reports_it(int lifetimeDays, int remainingDays, bool isMarked)
    {
        DateTimeOffset end = Given.Now.AddDays(remainingDays);
        var certificate = new ObservedCertificate("consul-0", end) { NotBefore = end.AddDays(-lifetimeDays) };
        ConsulPetSetState state = Given.Healthy().ToState([], [certificate]);

        FrameLine line = Assert.Single(new WatchFrame([state], null).Render(120, 30), static line =>
            line.Text.Contains("Certificate", StringComparison.Ordinal)
        );

        Assert.Equal(isMarked, line.Style == LineStyle.Bad);
    }

    [Fact]
    public void Repeated_event_replaces_the_earlier_one()
    {
        ConsulPetSetEvent first = new() { Time = State.Time, Message = "exceeded quota" };
        ConsulPetSetEvent again = first with { Time = State.Time.AddSeconds(1) };
        Assert.Equal([again], State.WithHistory(State.WithHistory(null, [first]), [again]).Events);
    }

    [Fact]
    public void Voters_are_not_called_healthy_without_a_leader() =>
        Assert.DoesNotContain(
            new WatchFrame([State with { Status = PetSetStatus.NoLeader, Voters = 2, HealthyVoters = 2 }], null).Render(
                79,
                24
            ),
            static line => line.Text.Contains("are healthy", StringComparison.Ordinal)
        );
}
