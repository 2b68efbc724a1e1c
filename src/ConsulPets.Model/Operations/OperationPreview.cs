namespace ConsulPets.Operations;

/// <summary>
/// Predicts the steps of an operation, for -WhatIf. It runs the planner on a <see cref="PredictedSet"/>, so the plan is
/// what happens.
/// </summary>
internal sealed class OperationPreview(OperationRequest operation, PredictedSet set)
{
    private const int MaxSteps = 1000;

    private readonly List<ConsulPetStep> steps = [];
    private readonly List<OperationStepKind> kinds = [];
    private readonly List<(string Server, string Text)> methodNotes = [];
    private readonly List<OperationStep> stops = [];
    private string? nextPrecondition;
    private string? pausedAfter;

    /// <summary>Returns the plan. It contains a refusal if the operation would stop halfway.</summary>
    /// <param name="changes">What changes for the servers.</param>
    /// <param name="updatedRevision">
    /// The revision of Pods that already have the requested template. Null if there are none.
    /// </param>
    /// <param name="backupCronJob">The CronJob of the backups. Null if it does not change.</param>
    public static ConsulPetPlan CreatePlan(
        OperationRequest operation,
        OperationObservation observation,
        string changes = "",
        string? updatedRevision = null,
        bool addsRecoveryToken = false,
        string? backupCronJob = null
    )
    {
        var set = new PredictedSet(operation, observation, updatedRevision);
        var preview = new OperationPreview(operation, set);
        if (backupCronJob is not null)
        {
            preview.AddStep(
                new OperationStep(OperationStepKind.AnnotateOperation, backupCronJob, "update the CronJob"),
                "it tests backups with the same image",
                (null, null),
                0
            );
        }

        if (addsRecoveryToken)
        {
            // Consul accepts no other token from a server that restarts without a leader.
            var tokenStep = new OperationStep(
                OperationStepKind.AnnotateOperation,
                observation.Set.Workload.Name,
                "add a recovery token to"
            );
            preview.AddStep(
                tokenStep,
                "servers accept this token even after a restart without a leader",
                set.Quorum,
                0
            );
        }

        PlanRefusal? refusal = preview.Run(changes.Length > 0 ? changes : "the one that the servers run");
        return new ConsulPetPlan(observation.Set.Workload.FullName, preview.steps, refusal)
        {
            Writes = [.. preview.kinds.Select(FindWrittenField).OfType<string>().Distinct()],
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
            UpdateMethods =
            [
                .. preview
                    .methodNotes.GroupBy(static note => note.Text, static note => note.Server)
                    .Select(static servers => $"{string.Join(", ", servers)}: {servers.Key}."),
            ],
        };
    }

    private PlanRefusal? Run(string changes)
    {
        bool hasRecovered = false;
        for (int count = 0; count < MaxSteps; count++)
        {
            OperationDecision decision = OperationPlanner.Decide(operation, set.Current);
            if (decision.Step is { } step)
            {
                Simulate(step, changes);

                hasRecovered = false;
                if (step.Kind == OperationStepKind.ReleaseOperation)
                {
                    return null;
                }
            }
            else if (decision.Kind == OperationDecisionKind.Wait && !hasRecovered)
            {
                set.Recover((replacement, quorumBefore) => AddStep(replacement, "in progress", quorumBefore, 0));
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

    private void Simulate(OperationStep step, string changes)
    {
        (int? Voters, int? Tolerance) quorumBefore = set.Quorum;
        ObservedPod? stoppedPod = FindStoppedPod(step);
        bool stopsVoter =
            step.Kind == OperationStepKind.Rejoin || (stoppedPod is not null && set.View.IsHealthyVoter(stoppedPod));
        bool isVisible = IsVisible(step);
        string reason = step.Kind switch
        {
            OperationStepKind.WriteTemplate => changes,

            // The line below the plan gives the reason once for all servers.
            OperationStepKind.UpdateRunning when operation is { InPlace: true, TemplateHash: not null } =>
                "without a restart",
            _ => step.Reason ?? (DescribeOrder(stoppedPod) + DescribeMethod(step, stoppedPod)),
        };
        AddMethodNotes(step, stoppedPod);
        set.Apply(step, stoppedPod);
        kinds.Add(step.Kind);
        if (stoppedPod is not null)
        {
            stops.Add(step);
        }

        if (isVisible)
        {
            AddStep(step, reason, quorumBefore, lostVotes: stopsVoter ? 1 : 0);
        }
    }

    private static string? FindWrittenField(OperationStepKind kind) =>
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
    private bool IsVisible(OperationStep step) =>
        step.Kind switch
        {
            OperationStepKind.SetOnDelete => step.State?.OnDeleteServer is null,
            OperationStepKind.SetPartition => set.Current.State?.OnDeleteServer is null,
            OperationStepKind.ReturnToService => set.Current.State is null,
            OperationStepKind.RestoreCpu => !kinds.Contains(OperationStepKind.LendCpu),
            OperationStepKind.PrepareRestart
            or OperationStepKind.LendCpu
            or OperationStepKind.LeaveService
            or OperationStepKind.AnnotateOperation
            or OperationStepKind.LowerPartition
            or OperationStepKind.ReleaseOperation => false,
            _ => true,
        };

    // The Pod that a step replaces.
    private ObservedPod? FindStoppedPod(OperationStep step) =>
        step.Kind is OperationStepKind.DeletePod or OperationStepKind.SetPartition or OperationStepKind.RestartInPlace
            ? set.Current.Set.Pods.FirstOrDefault(pod => pod.Name == step.Target)
            : null;

    private string DescribeOrder(ObservedPod? stoppedPod)
    {
        if (stoppedPod is not null && set.View is { IsOnlyServer: true, IsEmptySet: false })
        {
            return "the only server, so Consul is unavailable until it restarts";
        }

        if (stoppedPod is not null && set.View.IsEmptySet)
        {
            return EmptySetRules.Reason;
        }

        if (nextPrecondition is not null)
        {
            return nextPrecondition;
        }

        bool isUnhealthy = stoppedPod is not null && !set.View.IsHealthyInRole(stoppedPod);
        return isUnhealthy ? "it is not healthy" : "after all servers are healthy";
    }

    private string DescribeMethod(OperationStep step, ObservedPod? stoppedPod)
    {
        if (stoppedPod is null || !operation.InPlace || set.View.IsEmptySet)
        {
            return string.Empty;
        }

        if (step.Kind != OperationStepKind.RestartInPlace)
        {
            return InPlaceRules.FindObstacle(set.View, stoppedPod) is { } obstacle
                ? $", in a new Pod because {obstacle}"
                : string.Empty;
        }

        ServerUpdate update = set.View.FindUpdate(stoppedPod)!;
        return operation.TemplateHash is null || update.ChangesImage ? string.Empty : $", because {update.Reason}";
    }

    private void AddMethodNotes(OperationStep step, ObservedPod? stoppedPod)
    {
        if (step.Kind == OperationStepKind.Rejoin)
        {
            methodNotes.Add((step.Target, step.Reason!));
        }
        else if (step.Kind == OperationStepKind.LendCpu)
        {
            ObservedPod pod = set.Current.Set.Pods.First(pod => pod.Uid == step.Uid);
            methodNotes.Add((step.Target, CpuLending.Describe(set.View.FindUpdate(pod)!.CpuLoan!)));
        }
        else if (
            step.Kind == OperationStepKind.RestartInPlace
            && set.Current.DataComparison is { HasMeshData: true }
            && !set.View.WasStartGuarded(stoppedPod!)
        )
        {
            string note = set.View.IsOnlyServer
                ? "the only server can lose a write of the service mesh from the moment before it stops"
                : "if a server misses a write while it starts, it restarts a second time to catch up. "
                    + "The other servers keep that write";
            methodNotes.Add((step.Target, note));
        }

        if (operation is not { InPlace: true, TemplateHash: not null })
        {
            return;
        }

        if (step.Kind == OperationStepKind.UpdateRunning)
        {
            methodNotes.Add(
                (
                    step.Target,
                    $"{step.Reason}. A rejected or harmful change stops at the first server. "
                        + "A server that cannot apply the change while running is restarted"
                )
            );
        }
        else if (step.Kind == OperationStepKind.RestartInPlace)
        {
            methodNotes.Add(
                (step.Target, $"with a restart inside the Pod, because {set.View.FindUpdate(stoppedPod!)!.Reason}")
            );
        }
        else if (stoppedPod is not null && InPlaceRules.FindObstacle(set.View, stoppedPod) is { } obstacle)
        {
            methodNotes.Add((step.Target, $"with a new Pod, because {obstacle}"));
        }

        if (stoppedPod is not null && InPlaceRules.DependsOnMesh(set.View, stoppedPod, step))
        {
            const string Note =
                "the method can differ in the next run. Without the start guard, a server that has "
                + "'leave_on_terminate' gets a new Pod if the service mesh is changing when the command starts, "
                + "and otherwise restarts in place, which is faster";
            methodNotes.Add((step.Target, Note));
        }
    }

    private void AddStep(OperationStep step, string reason, (int? Voters, int? Tolerance) quorumBefore, int lostVotes)
    {
        (int? Voters, int? Tolerance) quorumAfter = set.Quorum;
        bool isRestart =
            step.Kind is OperationStepKind.DeletePod or OperationStepKind.RestartInPlace or OperationStepKind.Rejoin
            || (step.Kind == OperationStepKind.SetPartition && step.Reason is null);
        if (isRestart || step.Kind == OperationStepKind.SetReplicas)
        {
            bool removesVoter =
                quorumBefore.Voters is { } votersBefore
                && quorumAfter.Voters is { } votersAfter
                && votersAfter < votersBefore;
            nextPrecondition = removesVoter ? $"after {step.Target} has left Raft" : $"after {step.Target} is healthy";
        }

        bool changesServer = isRestart || step.Kind is OperationStepKind.SetReplicas or OperationStepKind.UpdateRunning;
        steps.Add(
            new ConsulPetStep(step.Action, step.Target, reason)
            {
                Server = changesServer && step.Target != set.Current.Set.Workload.Name ? step.Target : null,
                VotersBefore = quorumBefore.Voters,
                VotersAfter = isRestart ? quorumBefore.Voters : quorumAfter.Voters,
                ToleranceBefore = quorumBefore.Tolerance,
                ToleranceAfter = isRestart ? quorumBefore.Tolerance - lostVotes : quorumAfter.Tolerance,
            }
        );
    }
}
