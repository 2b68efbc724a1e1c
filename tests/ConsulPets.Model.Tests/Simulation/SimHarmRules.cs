using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>
/// The operator gives a harmful change to at most one server, in its process or in its Pod. It gives a rejected change
/// to none.
/// </summary>
internal sealed class SimHarmRules(SimCluster cluster)
{
    private readonly HashSet<string> given = [];
    private string? run;
    private string? rejectedIn;

    public void Before(OperationRequest operation, OperationStep step)
    {
        run = operation.Run;
        bool stops =
            step.Kind
            is OperationStepKind.RestartInPlace
                or OperationStepKind.DeletePod
                or OperationStepKind.SetPartition;
        if (
            cluster.PodNamed(step.Target) is not { } pod
            || !(stops || step.Kind is OperationStepKind.UpdateRunning or OperationStepKind.PrepareRestart)
        )
        {
            return;
        }

        SimBreach.Unless(
            !stops || operation.TakesBackFrom is null || operation.TakesBackFrom == pod.Name,
            $"{pod.Name} stops to take a change back"
        );
        if (!cluster.IsHarmful(cluster.Template) || operation.Pets is not null)
        {
            return;
        }

        SimBreach.Unless(rejectedIn != run, $"{pod.Name} gets a change that was rejected");

        // A server that is down can be replaced at any time, and -UnhealthyFirst does not wait for one. Kubernetes
        // alone decides what a lost Pod gets.
        SimPod? other = cluster.Pods.Find(one =>
            one != pod && given.Contains(one.Name) && HasHarm(one) && (!operation.UnhealthyFirst || ShowsHarm(one))
        );
        SimBreach.Unless(other is null || !pod.IsRunning, $"{pod.Name} gets a harmful change that {other?.Name} has");
        given.Add(pod.Name);
    }

    public void After(StepOutcome outcome) =>
        rejectedIn = outcome.Error is ErrorId.ChangeRejected or ErrorId.ConsulRequestFailed ? run : rejectedIn;

    private bool HasHarm(SimPod pod) =>
        !pod.IsDeleting && (cluster.IsHarmful(pod.Loaded) || (cluster.IsHarmful(pod.Files) && !RestartsLast(pod)));

    // A leader that cannot transfer leadership keeps files that it has not read: after a denied reload, or if it was
    // elected just before its restart.
    private bool RestartsLast(SimPod pod) =>
        !cluster.Scenario.CanTransfer
        && (
            cluster.Scenario.WayFails
            || (pod.Server == cluster.Leader && pod.Changed?.Ways.Contains(ChangeWay.Restart) == true)
        );

    private bool ShowsHarm(SimPod pod) =>
        pod.Server.Answers && cluster.Now - pod.Server.UpSince > SimRules.Notice && cluster.IsHarmful(pod.Loaded);
}
