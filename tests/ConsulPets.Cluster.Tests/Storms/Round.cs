namespace ConsulPets.Cluster.Tests.Storms;

/// <summary>One command under its faults.</summary>
/// <param name="rival">The command of a second operator, if a fault calls for one.</param>
internal sealed class Round(TestNamespace ns, Timeline timeline, Referee referee, int number, StormCommand rival)
    : IDisposable
{
    private static readonly TimeSpan BeyondLease = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan LongestStart = TimeSpan.FromSeconds(60);

    private readonly StormFaults servers = new(ns, timeline);
    private readonly Lock starting = new();
    private Operator? first;
    private Operator? second;

    public IEnumerable<Operator> Operators => ((Operator?[])[first, second]).OfType<Operator>();

    /// <summary>Returns when all commands and faults have ended.</summary>
    public (StormCommand Command, bool IsConfirmed)[] Run(StormCommand command, StormFault[] faults)
    {
        List<Task> running = [.. faults.Where(static fault => fault.AfterWrites == 0).Select(Start)];
        try
        {
            Thread.Sleep(running.Count > 0 ? StormFault.Lead : TimeSpan.Zero);
            first = new Operator(ns, $"A{number}", command, timeline, referee);
            running.AddRange(faults.Where(static fault => fault.AfterWrites > 0).Select(Start));
        }
        finally
        {
            Task.WaitAll(running);
        }

        return [.. Operators.Select(static one => (one.Command, one.IsConfirmed()))];
    }

    public void Dispose()
    {
        first?.Dispose();
        second?.Dispose();
    }

    private Task Start(StormFault fault) =>
        Task.Factory.StartNew(() => Cause(fault), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Cause(StormFault fault)
    {
        SpinWait.SpinUntil(
            () => fault.AfterWrites == 0 || first!.Writes >= fault.AfterWrites || first.HasEnded,
            Wait.Limit
        );
        Thread.Sleep(fault.Delay);
        if (fault.Kind >= FaultKind.CrashServer)
        {
            // On a busy machine, the start of a command can outlast an early fault.
            servers.Cause(fault, () =>
            {
                Wait.IsTrueWithin(LongestStart, () => first is { Writes: > 0 } or { HasEnded: true });
                Thread.Sleep(fault.Duration);
            });
        }
        else if (first!.HasEnded)
        {
            timeline.Add($"no fault {fault.Kind}: the command has ended");
        }
        else
        {
            timeline.Add($"FAULT {fault.Kind} {first.Name}");
            first.CanLeaveLease |= fault.Kind != FaultKind.SecondOperator;
            Disturb(first, fault);
        }
    }

    private void Disturb(Operator victim, StormFault fault)
    {
        switch (fault.Kind)
        {
            case FaultKind.KillCommand:
                victim.Signal("KILL");
                return;
            case FaultKind.SecondOperator:
                StartSecond();
                return;
            case FaultKind.FailRequests:
                // Writes are rare, and the cases that matter. So they fail more often than reads.
                var random = new Random(fault.Pick);
                victim.Relay.Fails = request =>
                {
                    lock (random)
                    {
                        return random.Next(request.IsWrite ? 2 : 8) == 0
                            ? (ApiFailure)random.Next(1, 4)
                            : ApiFailure.None;
                    }
                };
                Wait.IsTrueWithin(fault.Duration, () => victim.HasEnded);
                victim.Relay.Fails = static _ => ApiFailure.None;
                break;
            case FaultKind.FreezeCommand:
                victim.Signal("STOP");
                Thread.Sleep(BeyondLease);
                victim.Signal("CONT");
                break;
            default:
                victim.Signal("STOP");
                Operator other = StartSecond();
                Thread.Sleep(BeyondLease);
                Wait.IsTrueWithin(BeyondLease, () => other.Writes >= 3 || other.HasEnded);
                victim.Signal("CONT");
                break;
        }

        timeline.Add($"end of {fault.Kind} {victim.Name}");
    }

    private Operator StartSecond()
    {
        lock (starting)
        {
            return second ??= new Operator(ns, $"B{number}", rival, timeline, referee);
        }
    }
}
