namespace ConsulPets.Operations;

/// <summary>
/// Predicts the steps of an operation, for -WhatIf. It runs the planner on a <see cref="PredictedSet"/>, so the plan is
/// what happens.
/// </summary>
internal sealed class OperationPreview(OperationRequest operation, PredictedSet set)
{
    private const int MostSteps = 1000;

    private readonly List<ConsulPetStep> steps = [];
    private readonly List<OperationStepKind> kinds = [];
    private readonly List<(string Server, string Way)> ways = [];
    private readonly List<OperationStep> stops = [];
    private string? order;
    private string? pausedAfter;

    /// <summary>Returns the plan. It contains a refusal if the operation would stop halfway.</summary>
    /// <param name="changes">What changes for the servers.</param>
    /// <param name="updatedRevision">
    /// The revision of Pods that already have the requested template. Null if there are none.
    /// </param>
    /// <param name="backups">The CronJob of the backups. Null if it does not change.</param>
    public static ConsulPetPlan Of(
        OperationRequest operation,
        OperationObservation observation,
        string changes = "",
        string? updatedRevision = null,
        bool addsRecoveryToken = false,
        string? backups = null
    )
    {
        var set = new PredictedSet(operation, observation, updatedRevision);
        var preview = new OperationPreview(operation, set);
        if (backups is not null)
        {
            preview.Add(
                new OperationStep(OperationStepKind.AnnotateOperation, backups, "update the CronJob"),
                "it tests backups with the same image",
                (null, null),
                0
            );
        }

        if (addsRecoveryToken)
        {
            // Consul accepts no other token from a server that restarts without a leader.
            var token = new OperationStep(
                OperationStepKind.AnnotateOperation,
                observation.Set.Workload.Name,
                "add a recovery token to"
            );
            preview.Add(token, "servers accept this token even after a restart without a leader", set.Quorum, 0);
        }

        PlanRefusal? refusal = preview.Run(changes.Length > 0 ? changes : "the one that the servers run");
        return new ConsulPetPlan(observation.Set.Workload.FullName, preview.steps, refusal)
        {
            Writes = [.. preview.kinds.Select(Written).OfType<string>().Distinct()],
            PausedAfter = preview.pausedAfter,
            NewPods =
            [
                .. preview
                    .stops.Where(static step => step.Kind != OperationStepKind.RestartInPlace)
                    .Select(static step => step.Target),
            ],
            RestartsInPlace =
            [
                .. preview
                    .stops.Where(static step => step.Kind == OperationStepKind.RestartInPlace)
                    .Select(static step => step.Target),
            ],
            Ways =
            [
                .. preview
                    .ways.GroupBy(static one => one.Way, static one => one.Server)
                    .Select(static same => $"{string.Join(", ", same)}: {same.Key}."),
            ],
        };
    }

    private PlanRefusal? Run(string changes)
    {
        bool hasRecovered = false;
        for (int count = 0; count < MostSteps; count++)
        {
            OperationDecision decision = OperationPlanner.Decide(operation, set.Now);
            if (decision.Step is { } step)
            {
                (int? Voters, int? Tolerance) before = set.Quorum;
                ObservedPod? stopped = Stopped(step);
                int lost =
                    step.Kind == OperationStepKind.Rejoin || (stopped is not null && set.View.IsHealthyVoter(stopped))
                        ? 1
                        : 0;
                bool isVisible = IsVisible(step);
                string reason = step.Kind switch
                {
                    OperationStepKind.WriteTemplate => changes,

                    // The line below the plan gives the reason once for all servers.
                    OperationStepKind.UpdateRunning when operation is { InPlace: true, TemplateHash: not null } =>
                        "without a restart",
                    _ => step.Reason ?? Reason(stopped) + Way(step, stopped),
                };
                NoteWay(step, stopped);
                set.Apply(step, stopped);
                kinds.Add(step.Kind);
                stops.AddRange(stopped is null ? [] : [step]);
                if (isVisible)
                {
                    Add(step, reason, before, lost);
                }

                hasRecovered = false;
                if (step.Kind == OperationStepKind.ReleaseOperation)
                {
                    return null;
                }
            }
            else if (decision.Kind == OperationDecisionKind.Hold && !hasRecovered)
            {
                set.Recover((replacement, before) => Add(replacement, "in progress", before, 0));
                hasRecovered = true;
            }
            else
            {
                pausedAfter = decision.PausedAfter;
                return decision.Refusal;
            }
        }

        return null;
    }

    private static string? Written(OperationStepKind kind) =>
        kind switch
        {
            OperationStepKind.WriteTemplate => GitOpsRules.Template,
            OperationStepKind.SetReplicas => GitOpsRules.Size,
            OperationStepKind.SetBootstrapExpect => GitOpsRules.Bootstrap,
            OperationStepKind.FreezePartition
            or OperationStepKind.SetPartition
            or OperationStepKind.LowerPartition
            or OperationStepKind.SetOnDelete => GitOpsRules.Strategy,
            _ => null,
        };

    // Writes that only the planner needs are not shown.
    private bool IsVisible(OperationStep step)
    {
        bool isPreparation =
            step is { Kind: OperationStepKind.SetOnDelete, State.Window: not null }
            || set.Now.State?.Window is not null && step.Kind == OperationStepKind.SetPartition;
        return !isPreparation
            && step.Kind is not (OperationStepKind.PrepareRestart or OperationStepKind.LeaveService)
            && !(step.Kind == OperationStepKind.ReturnToService && set.Now.State is not null)
            && step.Kind
                is not (
                    OperationStepKind.AnnotateOperation
                    or OperationStepKind.LowerPartition
                    or OperationStepKind.ReleaseOperation
                );
    }

    // The Pod that a step replaces.
    private ObservedPod? Stopped(OperationStep step) =>
        step.Kind is OperationStepKind.DeletePod or OperationStepKind.SetPartition or OperationStepKind.RestartInPlace
            ? set.Now.Set.Pods.FirstOrDefault(pod => pod.Name == step.Target)
            : null;

    private string Reason(ObservedPod? stopped)
    {
        if (stopped is not null && set.View.IsOnlyServer)
        {
            return "the only server, so Consul is unavailable until it restarts";
        }

        return order
            ?? (
                stopped is not null && !set.View.IsHealthyInRole(stopped)
                    ? "it is not healthy"
                    : "after all servers are healthy"
            );
    }

    private string Way(OperationStep step, ObservedPod? stopped)
    {
        if (stopped is null || !operation.InPlace)
        {
            return string.Empty;
        }

        if (step.Kind != OperationStepKind.RestartInPlace)
        {
            return InPlaceRules.Obstacle(set.View, stopped) is { } obstacle
                ? $", in a new Pod because {obstacle}"
                : string.Empty;
        }

        ServerUpdate update = set.View.UpdateOf(stopped)!;
        return operation.TemplateHash is null || update.ChangesImage ? string.Empty : $", because {update.Reason}";
    }

    private void NoteWay(OperationStep step, ObservedPod? stopped)
    {
        if (step.Kind == OperationStepKind.Rejoin)
        {
            ways.Add((step.Target, step.Reason!));
        }
        else if (
            step.Kind == OperationStepKind.RestartInPlace
            && set.Now.Data is { HasMeshData: true }
            && !set.View.IsGuarded(stopped!)
        )
        {
            ways.Add(
                (
                    step.Target,
                    "if a server misses a write while it starts, it restarts a second time to catch up. "
                        + "The other servers keep that write"
                )
            );
        }

        if (operation is not { InPlace: true, TemplateHash: not null })
        {
            return;
        }

        if (step.Kind == OperationStepKind.UpdateRunning)
        {
            ways.Add(
                (
                    step.Target,
                    $"{step.Reason}. A rejected or harmful change stops at the first server. "
                        + "If this way is unavailable, the servers restart"
                )
            );
        }
        else if (step.Kind == OperationStepKind.RestartInPlace)
        {
            ways.Add((step.Target, $"with a restart inside the Pod, because {set.View.UpdateOf(stopped!)!.Reason}"));
        }
        else if (stopped is not null && InPlaceRules.Obstacle(set.View, stopped) is { } obstacle)
        {
            ways.Add((step.Target, $"with a new Pod, because {obstacle}"));
        }
    }

    private void Add(OperationStep step, string reason, (int? Voters, int? Tolerance) before, int lost)
    {
        (int? Voters, int? Tolerance) after = set.Quorum;
        bool isRestart =
            step.Kind is OperationStepKind.DeletePod or OperationStepKind.RestartInPlace or OperationStepKind.Rejoin
            || (step.Kind == OperationStepKind.SetPartition && step.Reason is null);
        if (isRestart || step.Kind == OperationStepKind.SetReplicas)
        {
            order =
                after.Voters < before.Voters ? $"after {step.Target} has left Raft" : $"after {step.Target} is healthy";
        }

        bool changesServer = isRestart || step.Kind is OperationStepKind.SetReplicas or OperationStepKind.UpdateRunning;
        steps.Add(
            new ConsulPetStep(step.Action, step.Target, reason)
            {
                Server = changesServer && step.Target != set.Now.Set.Workload.Name ? step.Target : null,
                VotersBefore = before.Voters,
                VotersAfter = isRestart ? before.Voters : after.Voters,
                ToleranceBefore = before.Tolerance,
                ToleranceAfter = isRestart ? before.Tolerance - lost : after.Tolerance,
            }
        );
    }
}
