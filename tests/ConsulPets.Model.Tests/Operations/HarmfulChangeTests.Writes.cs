using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public partial class HarmfulChangeTests
{
    private static readonly WriteTrial Working = Trial(WriteResult.Works);
    private static readonly WriteTrial LockedOut = Trial(WriteResult.Unknown) with
    {
        Lockout = "the address is refused",
    };

    [Theory]
    [InlineData("Works", "Refused", 0, "Refused")]
    [InlineData("Works", "Failed", 29, "Hold")]
    [InlineData("Works", "Failed", 30, "Refused")]
    [InlineData("Works", "Silent", 60, "Hold")]
    [InlineData("Works", "Unknown", 60, "Step")]
    [InlineData("Refused", "Refused", 60, "Step")]
    [InlineData("Failed", "Failed", 60, "Step")]
    public void Only_a_write_that_worked_before_is_judged(string before, string after, int seconds, string expected)
    {
        WriteTrial now = Trial(Enum.Parse<WriteResult>(after)) with { Lasting = TimeSpan.FromSeconds(seconds) };
        OperationObservation seen = WithTrials(Recorded(Trial(Enum.Parse<WriteResult>(before))), now, Working);

        Assert.Equal(expected, $"{OperationPlanner.Decide(Update, seen).Kind}");
        Assert.NotNull(OperationPlanner.Decide(Update with { Waivers = new() { Harm = true } }, seen).Step);
    }

    [Fact]
    public void Follower_is_not_blamed_for_the_limit_of_an_outdated_leader()
    {
        WriteTrial limited = Trial(WriteResult.Refused) with { HasZeroRate = true };
        OperationObservation seen = WithTrials(Recorded(Working), Trial(WriteResult.Failed), limited);

        Assert.Equal(OperationStepKind.UpdateRunning, OperationPlanner.Decide(Update, seen).Step?.Kind);
    }

    [Fact]
    public void Operation_without_recorded_writes_compares_with_the_outdated_servers()
    {
        OperationObservation seen = WithTrials(Reloaded(new(ReadResult.Answered)), Trial(WriteResult.Refused), Working);

        OperationState recorded = OperationPlanner.Decide(Update, seen).Step!.State!;

        Assert.Equal("consul-2", OperationPlanner.Decide(Update, seen with { State = recorded }).TakeBack?.Server);
    }

    [Theory]
    [InlineData(false, "UpdateRunning")]
    [InlineData(true, "ResumeCleanup")]
    public void Borrowed_cleanup_returns_when_a_server_accepts_the_write(bool isCured, string expected)
    {
        OperationObservation seen = WithTrials(Recorded(LockedOut), isCured ? Working : LockedOut, LockedOut);
        seen = seen with
        {
            State = seen.State! with { Borrowed = new(CleanupDeadServers: true) },
            Autopilot = seen.Autopilot! with { CleanupDeadServers = false },
        };

        Assert.Equal(expected, $"{OperationPlanner.Decide(Update, seen).Step?.Kind}");
    }

    private static WriteTrial Trial(WriteResult result) => new([new("/v1/kv", result, "an error")]);

    private static OperationObservation Recorded(WriteTrial before)
    {
        OperationObservation seen = WithTrials(Reloaded(new(ReadResult.Answered)), before, before);
        var view = new OperationView(Update, seen);
        return seen with { State = seen.State! with { Writable = WriteGate.Record(view, view.Pets) } };
    }

    private static OperationObservation WithTrials(OperationObservation seen, WriteTrial changed, WriteTrial others) =>
        seen with
        {
            WriteTrials = seen.Set.Pods.ToDictionary(
                static pod => pod.Uid,
                pod => pod.Name == "consul-2" ? changed : others
            ),
        };
}
