using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Checks what a server can lose with its Pod: its place in a topology spread, added resources, and locks.
/// </summary>
internal sealed class ReplacementChecker(ClusterConnection cluster, RolloutContext subject)
{
    private readonly ResizedPodChecker resizedPodChecker = new(cluster, subject);

    public async Task<RolloutFinding> CheckPlanAsync(CancellationToken cancellationToken)
    {
        OperationView view = subject.View;
        if (view.Operation is { Kind: OperationKind.Resize, Replicas: { } size })
        {
            string? risk = SpreadAdvice.DescribeRisk(view.Set, view.Observation.Placement, size);
            return new RolloutFinding { Notes = risk is null ? [] : [risk] };
        }

        // Only a refusal during the run cancels an interrupted restart of named servers.
        bool isNamed = view.Operation.NamedServers is not null;
        if (!subject.ChangesServers || (isNamed && OperationContinuation.Continues(view.Operation, view.Observation)))
        {
            return RolloutFinding.None;
        }

        IReadOnlyCollection<string> newPods = subject.CreatePlan().NewPods;
        ObservedPod[] deletedPods = [.. view.Pods.Where(pod => newPods.Contains(pod.Name))];

        // A rollout first waits for a server that has no node yet, which changes the spread.
        int placedCount = view.Pods.Count(static pod => pod is { Node: not null, Deleting: false });
        RolloutFinding spread =
            isNamed || placedCount == view.Workload.Replicas
                ? await new SpreadChecker(cluster, view, subject.Change).CheckAsync(deletedPods, cancellationToken)
                : RolloutFinding.None;

        IEnumerable<ObservedPod> changedPods = view.Pods.Where(pod =>
            view.Operation.Kind == OperationKind.Suspend
            || deletedPods.Contains(pod)
            || (view.FindUpdate(pod) is { } update && update.Requires(UpdateMethod.Resources))
        );
        RolloutFinding resources = await resizedPodChecker.CheckAsync(changedPods, cancellationToken);
        return spread.Merge(resources).Merge(FailedSteps.CheckPermissions(view, deletedPods));
    }

    /// <summary>
    /// Checks a step that deletes a Pod. Nodes can have disappeared since the plan, and an update can fall back to a
    /// new Pod.
    /// </summary>
    /// <exception cref="ConsulPetsException">PodRejected, MemoryLimitTooLow, and others.</exception>
    public async Task CheckStepAsync(OperationView view, OperationStep step, CancellationToken cancellationToken)
    {
        // A reset deletes the claim first, and must not stop between the claim and the Pod.
        bool isReset = view.Operation.Kind == OperationKind.Reset;
        ObservedPod[] pods = isReset
            ? [.. view.Pods.Where(pod => step.Kind == OperationStepKind.DeleteClaim && pod.DataClaim == step.Target)]
            : [.. DataLossRules.GetDeletedPods(view, step).Where(pod => pod.Name == step.Target)];
        RolloutFinding spread = await new SpreadChecker(cluster, view, subject.Change).CheckAsync(
            pods,
            cancellationToken
        );
        spread.Refusal?.Throw(view.Workload.FullName);

        RolloutFinding finding = await resizedPodChecker.CheckAsync(pods, cancellationToken);
        finding.Refusal?.Throw(view.Workload.FullName);
        foreach (string note in finding.Notes.Concat(finding.Risks))
        {
            cluster.OnInformation?.Invoke(note);
        }
    }
}
