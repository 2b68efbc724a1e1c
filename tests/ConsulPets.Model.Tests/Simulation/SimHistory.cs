using System.Globalization;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

internal sealed record SimOutcome(
    string? Breach,
    string End,
    int Seconds,
    IReadOnlyList<OperationStep> Steps,
    string LastMessage,
    bool WasInterrupted
);

/// <summary>
/// Simulates one history. The operator observes, asks the planner, and carries out one step, until it is done.
/// Meanwhile, the scenario's failures happen.
/// </summary>
internal sealed partial class SimHistory
{
    private const int MaxSteps = 400;
    private const int FailuresEndAt = 190;
    private const int ProgressTimeoutSeconds = 120;

    private static readonly ErrorId[] TransientErrors =
    [
        ErrorId.NoConsulLeader,
        ErrorId.ConsulUnreachable,
        ErrorId.ConsulResultsFiltered,
        ErrorId.ConsulHealthUnknown,
    ];

    private readonly SimScenario scenario;
    private readonly PreconditionKind? disabledPrecondition;
    private readonly SimCluster cluster;
    private readonly SimRules rules;
    private readonly List<OperationStep> steps = [];
    private readonly List<StepOutcome> outcomes = [];
    private SimRandom random;
    private AutomaticRollback? rollback;
    private OperationRequest operation;
    private int pauses;
    private PetSetObservation? previousObservation;
    private PetSetObservation? latestObservation;
    private string lastMessage = string.Empty;
    private int operationIndex;
    private int runs;
    private int phaseOccurrences;
    private int nextObservationAt;
    private int progressAt;
    private bool diesBeforeWrite;
    private bool diesAfterWrite;

    private SimHistory(SimScenario scenario, PreconditionKind? disabledPrecondition, List<string>? log)
    {
        this.scenario = scenario;
        this.disabledPrecondition = disabledPrecondition;
        cluster = new SimCluster(scenario, log);
        rules = new SimRules(cluster);
        cluster.OnControllerReplacement = rules.CheckControllerReplacement;
        random = new SimRandom((scenario.Seed * 1299709) + 2);
        operation = scenario.Operations[0];
        foreach (OperationRequest request in scenario.Operations)
        {
            AllowClaimDeletions(request);
        }
    }

    private void AllowClaimDeletions(OperationRequest request)
    {
        if (request is { Kind: OperationKind.Resize, Volumes: VolumePolicy.Delete })
        {
            int maxRequestedSize = scenario.Operations.Max(static request => request.Replicas ?? 0);
            int maxSize = Math.Max(scenario.Size, maxRequestedSize);
            for (int index = request.Replicas!.Value; index < maxSize; index++)
            {
                rules.NamedClaims.Add(scenario.FirstOrdinal + index);
            }
        }
        else if (request.Kind == OperationKind.Reset)
        {
            foreach (string server in request.NamedServers!)
            {
                rules.NamedClaims.Add(PodNaming.ParseOrdinal(server, "consul")!.Value);
            }
        }
    }

    public static SimOutcome Run(
        SimScenario scenario,
        PreconditionKind? disabledPrecondition = null,
        List<string>? log = null
    )
    {
        var history = new SimHistory(scenario, disabledPrecondition, log);
        try
        {
            return history.CreateOutcome(null, history.RunToEnd());
        }
        catch (SimBreach breach)
        {
            history.cluster.Log($"BREACH: {breach.Message}");
            return history.CreateOutcome(breach.Message, "breach");
        }
    }

    private SimOutcome CreateOutcome(string? breach, string end)
    {
        bool wasInterrupted = scenario.Interruption is { } interruption && phaseOccurrences > interruption.Occurrence;
        return new SimOutcome(breach, end, cluster.Now, steps, lastMessage, wasInterrupted);
    }

    private string RunToEnd()
    {
        while (true)
        {
            Tick();
            if (cluster.Now < nextObservationAt)
            {
                continue;
            }

            if (ObserveAndAct() is { } end)
            {
                return end;
            }

            if (cluster.Now - Math.Max(progressAt, FailuresEndAt) > ProgressTimeoutSeconds)
            {
                if (rollback is not null)
                {
                    StartRollback();
                    continue;
                }

                operationIndex++;
                if (operationIndex < scenario.Operations.Count)
                {
                    StartCommand($"no progress ({lastMessage}); next");
                    continue;
                }

                return EndWithoutProgress();
            }
        }
    }

    private void Tick()
    {
        cluster.Tick();
        foreach (SimEvent failure in scenario.Failures)
        {
            if (failure.At == cluster.Now)
            {
                InjectFailure(failure);
            }
        }
    }

    private string? ObserveAndAct()
    {
        int version = cluster.ResourceVersion;
        OperationObservation observation = cluster.Observe(previousObservation, random.Percent(30) ? Tick : null) with
        {
            Outcomes = outcomes,
        };
        if (latestObservation is null)
        {
            latestObservation = observation.Set;
        }
        else if ((observation.Set.ObservedAt - latestObservation.ObservedAt).TotalSeconds >= 3)
        {
            previousObservation = latestObservation;
            latestObservation = observation.Set;
        }
        if (operation is { NamedServers: not null, ConfirmedPods: null })
        {
            operation = operation with { ConfirmedPods = [.. observation.Set.Pods.Select(static pod => pod.Uid)] };
        }

        if (
            scenario.Interruption is not null
            && observation.State is not null
            && FindUpdateToInterrupt(new OperationView(operation, observation).State) is { } serverUpdate
        )
        {
            Interrupt(serverUpdate);
            return null;
        }

        OperationDecision decision = OperationPlanner.Decide(operation, observation, disabledPrecondition);
        rules.ObservedAt = cluster.Now;
        rollback = decision.Rollback;
        nextObservationAt =
            cluster.Now + (decision.Kind == OperationDecisionKind.Wait ? random.Between(2, 5) : random.Between(1, 3));
        if (cluster.IsLogging && decision.Message != lastMessage)
        {
            cluster.Log($"{decision.Kind} {decision.Precondition}{decision.Step?.Kind}: {decision.Message}");
        }

        lastMessage = decision.Message;
        switch (decision.Kind)
        {
            case OperationDecisionKind.Step:
                return ExecuteStep(
                    decision.Step!,
                    new OperationView(operation, observation, disabledPrecondition),
                    version
                );
            case OperationDecisionKind.Done when decision.PausedAfter is not null:
                pauses++;
                StartCommand("the command is run again");
                return null;
            case OperationDecisionKind.Done:
                return FinishOperation("done");
            case OperationDecisionKind.Refused when rollback is not null:
                StartRollback();
                return null;
            case OperationDecisionKind.Refused when TransientErrors.Contains(decision.Refusal!.ErrorId):
                nextObservationAt = cluster.Now + 5;
                return null;
            case OperationDecisionKind.Refused
                when operationIndex + 1 < scenario.Operations.Count && operation.NamedServers is not null:
                // If a server cannot be repaired, the user continues the previous operation.
                return FinishOperation("refused");
            case OperationDecisionKind.Refused:
                if (
                    OperationPlanner.FindCancellationStep(operation, observation) is { } cancellation
                    && cluster.ResourceVersion == version
                )
                {
                    cluster.Write(cancellation);
                }

                return $"refused {decision.Refusal.ErrorId}";
            default:
                return null;
        }
    }

    private string? ExecuteStep(OperationStep step, OperationView view, int version)
    {
        int run = runs;
        if (random.Percent(20))
        {
            Tick();
        }

        if (run != runs)
        {
            // The operator was stopped between the observation and the write.
            return null;
        }

        if (diesBeforeWrite)
        {
            diesBeforeWrite = false;
            StartCommand("the operator is killed before the write");
            return null;
        }

        bool writesWorkload = step.State is not null || step.Kind == OperationStepKind.ReleaseOperation;
        if (writesWorkload && cluster.ResourceVersion != version && !scenario.WritesBlindly)
        {
            cluster.Log("409: the workload has changed since the observation");
            return null;
        }

        rules.CheckStep(operation, step);
        if (FindUpdateToInterrupt(step.State) is { } serverUpdate)
        {
            cluster.Record(step);
            Interrupt(serverUpdate);
            return null;
        }

        ErrorId? error = cluster.Write(step, isKilledBetween: diesAfterWrite && scenario.Seed % 2 == 0);
        var outcome = new StepOutcome(step, error) { Time = SimCluster.ToTime(cluster.Now) };
        SimBreach.ThrowUnless(
            outcome.Error is null || FailedSteps.CanHandle(view, outcome),
            $"the planner has no answer to {outcome.Error}"
        );
        if (error is not null || step.Kind is OperationStepKind.PrepareRestart or OperationStepKind.LeaveService)
        {
            outcomes.Add(outcome);
        }

        rules.RecordOutcome(outcome);
        steps.Add(step);
        SimBreach.ThrowUnless(steps.Count < MaxSteps, "it writes in a circle");
        progressAt = cluster.Now;
        if (step.Kind == OperationStepKind.ReleaseOperation)
        {
            return FinishOperation(operation.FailedServer is null ? "released" : "taken back");
        }

        if (diesAfterWrite)
        {
            diesAfterWrite = false;
            StartCommand("the operator is killed after the write");
        }

        return null;
    }

    private string? FinishOperation(string end)
    {
        operationIndex++;
        if (operationIndex >= scenario.Operations.Count)
        {
            return end;
        }

        StartCommand("next operation");
        return null;
    }

    private void StartRollback()
    {
        cluster.Log($"the run takes the change of {rollback!.Server} back");
        operation = rollback.CreateRequest() with
        {
            TemplateHash = rollback.Revision,
            ReplacedTemplate = operation.TemplateHash,
        };
        (rollback, progressAt) = (null, cluster.Now);
        outcomes.Clear();
        rules.AcceptEdit();
    }

    private void StartCommand(string reason, bool isNewOperation = false)
    {
        // A new operation accepts earlier edits. A restart during another operation does not.
        OperationRequest nextOperation = scenario.Operations[operationIndex];
        bool isInTheMiddle =
            cluster.State is { NamedServers: null }
            && (nextOperation.NamedServers is not null || operation.NamedServers is not null);
        if (!isInTheMiddle && (isNewOperation || operation.Kind != nextOperation.Kind))
        {
            rules.AcceptEdit();
        }

        cluster.Log(reason);

        // A pipeline repeats its canary once, and then continues.
        operation = nextOperation with
        {
            RunId = string.Create(CultureInfo.InvariantCulture, $"run-{++runs}"),
            Canary = nextOperation.Canary && pauses < 2,
        };
        previousObservation = latestObservation = null;
        rollback = null;
        outcomes.Clear();
        progressAt = cluster.Now;
        nextObservationAt = cluster.Now + random.Between(1, 12);
    }

    // Long after the last failure, the planner may wait only for something that cannot recover by itself.
    private string EndWithoutProgress()
    {
        if (cluster.IsLogging)
        {
            cluster.Servers.ForEach(server => cluster.Log(cluster.Describe(server)));
        }

        bool cannotRecover =
            cluster.Leader is null
            || scenario.RejectsPods
            || cluster.Pods.Exists(static pod => pod.IsStuck)
            || cluster.Servers.Exists(static server => server is { IsInRaft: true, IsAlive: false });
        return cannotRecover && lastMessage.Length > 0
            ? "held"
            : throw new SimBreach($"it holds without a cause: {lastMessage}");
    }
}
