using System.Globalization;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

internal sealed record SimOutcome(
    string? Breach,
    string End,
    int Seconds,
    IReadOnlyList<OperationStep> Steps,
    string LastWords,
    bool WasInterrupted
);

/// <summary>
/// Simulates one history. The operator observes, asks the planner, and carries out one step, until it is done.
/// Meanwhile, the scenario's failures happen.
/// </summary>
internal sealed partial class SimHistory
{
    private const int MostSteps = 400;
    private const int Quiet = 190;
    private const int WithoutProgress = 120;

    private static readonly ErrorId[] Passing =
    [
        ErrorId.NoConsulLeader,
        ErrorId.ConsulUnreachable,
        ErrorId.ConsulResultsFiltered,
        ErrorId.ConsulHealthUnknown,
    ];

    private readonly SimScenario scenario;
    private readonly OperationGate? open;
    private readonly SimCluster cluster;
    private readonly SimRules rules;
    private readonly List<OperationStep> steps = [];
    private readonly List<StepOutcome> outcomes = [];
    private SimRandom random;
    private TakeBack? takeBack;
    private OperationRequest operation;
    private int pauses;
    private PetSetObservation? former;
    private PetSetObservation? latest;
    private string lastWords = string.Empty;
    private int asked;
    private int runs;
    private int moments;
    private int looksAt;
    private int progressAt;
    private bool diesBefore;
    private bool diesAfter;

    private SimHistory(SimScenario scenario, OperationGate? open, List<string>? log)
    {
        this.scenario = scenario;
        this.open = open;
        cluster = new SimCluster(scenario, log);
        rules = new SimRules(cluster);
        cluster.OnOrderedReplacement = rules.OnOrdered;
        random = new SimRandom((scenario.Seed * 1299709) + 2);
        operation = scenario.Operations[0];
        foreach (
            OperationRequest named in scenario.Operations.Where(static request =>
                request is { Kind: OperationKind.Resize, Volumes: VolumePolicy.Delete }
            )
        )
        {
            for (
                int index = named.Replicas!.Value;
                index < Math.Max(scenario.Size, scenario.Operations.Max(static request => request.Replicas ?? 0));
                index++
            )
            {
                rules.NamedClaims.Add(scenario.FirstOrdinal + index);
            }
        }

        foreach (
            string server in scenario
                .Operations.Where(static request => request.Kind == OperationKind.Reset)
                .SelectMany(static request => request.Pets!)
        )
        {
            rules.NamedClaims.Add(PetName.Ordinal(server, "consul")!.Value);
        }
    }

    public static SimOutcome Run(SimScenario scenario, OperationGate? open = null, List<string>? log = null)
    {
        var history = new SimHistory(scenario, open, log);
        try
        {
            return history.Outcome(null, history.Live());
        }
        catch (SimBreach breach)
        {
            history.cluster.Say($"BREACH: {breach.Message}");
            return history.Outcome(breach.Message, "breach");
        }
    }

    private SimOutcome Outcome(string? breach, string end) =>
        new(breach, end, cluster.Now, steps, lastWords, moments > scenario.Interruption?.Moment);

    private string Live()
    {
        while (true)
        {
            Second();
            if (cluster.Now < looksAt)
            {
                continue;
            }

            if (Look() is { } end)
            {
                return end;
            }

            if (cluster.Now - Math.Max(progressAt, Quiet) > WithoutProgress)
            {
                if (takeBack is not null)
                {
                    TakeBack();
                    continue;
                }

                if (++asked < scenario.Operations.Count)
                {
                    Begin($"no progress ({lastWords}); next");
                    continue;
                }

                return Held();
            }
        }
    }

    private void Second()
    {
        cluster.Tick();
        foreach (SimEvent happening in scenario.Adversary)
        {
            if (happening.At == cluster.Now)
            {
                Happen(happening);
            }
        }
    }

    private string? Look()
    {
        int version = cluster.ResourceVersion;
        OperationObservation observation = cluster.Observe(former, random.Percent(30) ? Second : null) with
        {
            Outcomes = outcomes,
        };
        former = latest is not null && (observation.Set.Taken - latest.Taken).TotalSeconds >= 3 ? latest : former;
        latest = latest is null || (observation.Set.Taken - latest.Taken).TotalSeconds >= 3 ? observation.Set : latest;
        if (operation is { Pets: not null, ConfirmedPods: null })
        {
            operation = operation with { ConfirmedPods = [.. observation.Set.Pods.Select(static pod => pod.Uid)] };
        }

        if (
            scenario.Interruption is not null
            && observation.State is not null
            && IsMoment(new OperationView(operation, observation).State) is { } turn
        )
        {
            Interrupt(turn);
            return null;
        }

        OperationDecision decision = OperationPlanner.Decide(operation, observation, open);
        rules.LookedAt = cluster.Now;
        takeBack = decision.TakeBack;
        looksAt =
            cluster.Now + (decision.Kind == OperationDecisionKind.Hold ? random.Between(2, 5) : random.Between(1, 3));
        if (cluster.IsLogging && decision.Message != lastWords)
        {
            cluster.Say($"{decision.Kind} {decision.Gate}{decision.Step?.Kind}: {decision.Message}");
        }

        lastWords = decision.Message;
        switch (decision.Kind)
        {
            case OperationDecisionKind.Step:
                return CarryOut(decision.Step!, new OperationView(operation, observation, open), version);
            case OperationDecisionKind.Done when decision.PausedAfter is not null:
                pauses++;
                Begin("the command is run again");
                return null;
            case OperationDecisionKind.Done:
                return Next("done");
            case OperationDecisionKind.Refused when takeBack is not null:
                TakeBack();
                return null;
            case OperationDecisionKind.Refused when Passing.Contains(decision.Refusal!.ErrorId):
                looksAt = cluster.Now + 5;
                return null;
            case OperationDecisionKind.Refused when asked + 1 < scenario.Operations.Count && operation.Pets is not null:
                // If a server cannot be repaired, the user continues the previous operation.
                return Next("refused");
            case OperationDecisionKind.Refused:
                if (
                    OperationPlanner.Cancellation(operation, observation) is { } withdrawal
                    && cluster.ResourceVersion == version
                )
                {
                    cluster.Write(withdrawal);
                }

                return $"refused {decision.Refusal.ErrorId}";
            default:
                return null;
        }
    }

    private string? CarryOut(OperationStep step, OperationView view, int version)
    {
        int run = runs;
        if (random.Percent(20))
        {
            Second();
        }

        if (run != runs)
        {
            // The operator was stopped between the observation and the write.
            return null;
        }

        if (diesBefore)
        {
            diesBefore = false;
            Begin("the operator is killed before the write");
            return null;
        }

        bool writesWorkload = step.State is not null || step.Kind == OperationStepKind.ReleaseOperation;
        if (writesWorkload && cluster.ResourceVersion != version && !scenario.WritesBlindly)
        {
            cluster.Say("409: the workload has changed since the observation");
            return null;
        }

        rules.Before(operation, step);
        if (IsMoment(step.State) is { } turn)
        {
            cluster.Record(step);
            Interrupt(turn);
            return null;
        }

        var outcome = new StepOutcome(step, cluster.Write(step, isKilledBetween: diesAfter && scenario.Seed % 2 == 0))
        {
            Time = SimCluster.At(cluster.Now),
        };
        SimBreach.Unless(
            outcome.Error is null || FailedSteps.HasAnswer(view, outcome),
            $"the planner has no answer to {outcome.Error}"
        );
        outcomes.AddRange(
            outcome.Error is not null || step.Kind is OperationStepKind.PrepareRestart or OperationStepKind.LeaveService
                ? [outcome]
                : []
        );
        rules.After(outcome);
        steps.Add(step);
        SimBreach.Unless(steps.Count < MostSteps, "it writes in a circle");
        progressAt = cluster.Now;
        if (step.Kind == OperationStepKind.ReleaseOperation)
        {
            return Next(operation.TakesBackFrom is null ? "released" : "taken back");
        }

        if (diesAfter)
        {
            diesAfter = false;
            Begin("the operator is killed after the write");
        }

        return null;
    }

    private string? Next(string end)
    {
        if (++asked >= scenario.Operations.Count)
        {
            return end;
        }

        Begin("next operation");
        return null;
    }

    private void TakeBack()
    {
        cluster.Say($"the run takes the change of {takeBack!.Server} back");
        operation = takeBack.Request() with
        {
            TemplateHash = takeBack.Revision,
            ReplacedTemplate = operation.TemplateHash,
        };
        (takeBack, progressAt) = (null, cluster.Now);
        outcomes.Clear();
        rules.AcceptEdit();
    }

    private void Begin(string why, bool isAnother = false)
    {
        // A new operation accepts earlier edits. A restart during another operation does not.
        OperationRequest next = scenario.Operations[asked];
        bool isInTheMiddle = cluster.State is { Pets: null } && (next.Pets is not null || operation.Pets is not null);
        if (!isInTheMiddle && (isAnother || operation.Kind != next.Kind))
        {
            rules.AcceptEdit();
        }

        cluster.Say(why);

        // A pipeline repeats its canary once, and then continues.
        operation = next with
        {
            Run = string.Create(CultureInfo.InvariantCulture, $"run-{++runs}"),
            Canary = next.Canary && pauses < 2,
        };
        former = latest = null;
        takeBack = null;
        outcomes.Clear();
        progressAt = cluster.Now;
        looksAt = cluster.Now + random.Between(1, 12);
    }

    // Long after the last failure, the planner may wait only for something that cannot recover by itself.
    private string Held()
    {
        if (cluster.IsLogging)
        {
            cluster.Servers.ForEach(server => cluster.Say(cluster.Describe(server)));
        }

        bool cannotMend =
            cluster.Leader is null
            || scenario.RejectsPods
            || cluster.Pods.Exists(static pod => pod.IsStuck)
            || cluster.Servers.Exists(static server => server is { IsInRaft: true, IsAlive: false });
        return cannotMend && lastWords.Length > 0
            ? "held"
            : throw new SimBreach($"it holds without a cause: {lastWords}");
    }
}
