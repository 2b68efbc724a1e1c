using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>
/// The operator gives a harmful change to at most one server, in its process or in its Pod. It gives a rejected change
/// to none.
/// </summary>
internal sealed class SimHarmRules(SimCluster cluster)
{
    private readonly HashSet<string> changedServers = [];
    private string? run;
    private string? rejectedRun;

    public void CheckStep(OperationRequest operation, OperationStep step)
    {
        run = operation.RunId;
        bool stopsServer =
            step.Kind
            is OperationStepKind.RestartInPlace
                or OperationStepKind.DeletePod
                or OperationStepKind.SetPartition;
        if (
            cluster.FindPod(step.Target) is not { } pod
            || !(stopsServer || step.Kind is OperationStepKind.UpdateRunning or OperationStepKind.PrepareRestart)
        )
        {
            return;
        }

        SimBreach.ThrowUnless(
            !stopsServer || operation.FailedServer is null || operation.FailedServer == pod.Name,
            $"{pod.Name} stops for the rollback of another server"
        );
        if (!cluster.IsHarmful(cluster.Template) || operation.NamedServers is not null)
        {
            return;
        }

        SimBreach.ThrowUnless(rejectedRun != run, $"{pod.Name} gets a change that was rejected");

        // A server that is down can be replaced at any time, and -UnhealthyFirst does not wait for one. Kubernetes
        // alone decides what a lost Pod gets.
        SimPod? harmedPod = cluster.Pods.Find(candidate =>
            candidate != pod
            && changedServers.Contains(candidate.Name)
            && HasHarmfulChange(candidate)
            && (!operation.UnhealthyFirst || ShowsHarm(candidate))
        );
        SimBreach.ThrowUnless(
            harmedPod is null || !pod.IsRunning,
            $"{pod.Name} gets a harmful change that {harmedPod?.Name} has"
        );
        changedServers.Add(pod.Name);
    }

    public void RecordOutcome(StepOutcome outcome)
    {
        if (outcome.Error is ErrorId.ChangeRejected or ErrorId.ConsulRequestFailed)
        {
            rejectedRun = run;
        }
    }

    private bool HasHarmfulChange(SimPod pod) =>
        !pod.IsDeleting
        && (cluster.IsHarmful(pod.LoadedTemplate) || (cluster.IsHarmful(pod.FilesTemplate) && !RestartsLast(pod)));

    // A leader that cannot transfer leadership keeps files that it has not read: after a denied reload, or if it was
    // elected just before its restart.
    private bool RestartsLast(SimPod pod)
    {
        if (cluster.Scenario.CanTransfer)
        {
            return false;
        }

        bool needsRestart = pod.Changed is { } change && change.Methods.Contains(UpdateMethod.Restart);
        return cluster.Scenario.UpdateMethodFails || (pod.Server == cluster.Leader && needsRestart);
    }

    private bool ShowsHarm(SimPod pod) =>
        pod.Server.IsResponding
        && cluster.Now - pod.Server.UpSince > SimRules.NoticeSeconds
        && cluster.IsHarmful(pod.LoadedTemplate);
}
