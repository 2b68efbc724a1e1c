namespace ConsulPets.Cluster.Tests.Storms;

/// <summary>One command under its faults.</summary>
/// <param name="rival">The command of a second operator, if a fault calls for one.</param>
internal sealed class Round(TestNamespace ns, Timeline timeline, Referee referee, int number, StormCommand rival)
    : IDisposable
{
    private static readonly TimeSpan LeaseExpiryWait = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    private readonly StormFaults serverFaults = new(ns, timeline);
    private readonly Lock startLock = new();
    private Operator? firstOperator;
    private Operator? secondOperator;

    public IEnumerable<Operator> Operators => ((Operator?[])[firstOperator, secondOperator]).OfType<Operator>();

    /// <summary>Returns when all commands and faults have ended.</summary>
    public (StormCommand Command, bool IsConfirmed)[] Run(StormCommand command, StormFault[] faults)
    {
        List<Task> faultTasks = [.. faults.Where(static fault => fault.AfterWrites == 0).Select(Start)];
        try
        {
            Thread.Sleep(faultTasks.Count > 0 ? StormFault.LeadTime : TimeSpan.Zero);
            firstOperator = new Operator(ns, $"A{number}", command, timeline, referee);
            faultTasks.AddRange(faults.Where(static fault => fault.AfterWrites > 0).Select(Start));
        }
        finally
        {
            Task.WaitAll(faultTasks);
        }

        return
        [
            .. Operators.Select(static commandOperator => (commandOperator.Command, commandOperator.WaitForSuccess())),
        ];
    }

    public void Dispose()
    {
        firstOperator?.Dispose();
        secondOperator?.Dispose();
    }

    private Task Start(StormFault fault) =>
        Task.Factory.StartNew(
            () => InjectFault(fault),
            default,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    private void InjectFault(StormFault fault)
    {
        SpinWait.SpinUntil(
            () => fault.AfterWrites == 0 || firstOperator!.Writes >= fault.AfterWrites || firstOperator.HasEnded,
            Wait.Timeout
        );
        Thread.Sleep(fault.Delay);
        if (fault.Kind >= FaultKind.CrashServer)
        {
            // On a busy machine, the start of a command can outlast an early fault.
            serverFaults.Inject(fault, () =>
            {
                Wait.IsTrueWithin(StartTimeout, () => firstOperator is { Writes: > 0 } or { HasEnded: true });
                Thread.Sleep(fault.Duration);
            });
        }
        else if (firstOperator!.HasEnded)
        {
            timeline.Add($"no fault {fault.Kind}: the command has ended");
        }
        else
        {
            timeline.Add($"FAULT {fault.Kind} {firstOperator.Name}");
            firstOperator.CanLeaveLease |= fault.Kind != FaultKind.SecondOperator;
            InjectCommandFault(firstOperator, fault);
        }
    }

    private void InjectCommandFault(Operator victim, StormFault fault)
    {
        switch (fault.Kind)
        {
            case FaultKind.KillCommand:
                victim.Signal("KILL");
                return;
            case FaultKind.SecondOperator:
                StartSecondOperator();
                return;
            case FaultKind.FailRequests:
                // Writes are rare, and the cases that matter. So they fail more often than reads.
                var random = new Random(fault.Pick);
                victim.Relay.ChooseFailure = request =>
                {
                    lock (random)
                    {
                        return random.Next(request.IsWrite ? 2 : 8) == 0
                            ? (ApiFailure)random.Next(1, 4)
                            : ApiFailure.None;
                    }
                };
                Wait.IsTrueWithin(fault.Duration, () => victim.HasEnded);
                victim.Relay.ChooseFailure = static _ => ApiFailure.None;
                break;
            case FaultKind.FreezeCommand:
                victim.Signal("STOP");
                Thread.Sleep(LeaseExpiryWait);
                victim.Signal("CONT");
                break;
            default:
                victim.Signal("STOP");
                Operator otherOperator = StartSecondOperator();
                Thread.Sleep(LeaseExpiryWait);
                Wait.IsTrueWithin(LeaseExpiryWait, () => otherOperator.Writes >= 3 || otherOperator.HasEnded);
                victim.Signal("CONT");
                break;
        }

        timeline.Add($"end of {fault.Kind} {victim.Name}");
    }

    private Operator StartSecondOperator()
    {
        lock (startLock)
        {
            return secondOperator ??= new Operator(ns, $"B{number}", rival, timeline, referee);
        }
    }
}
