using ConsulPets.Engine.Operations;
using ConsulPets.Operations;

namespace ConsulPets.Hosting;

/// <summary>Shows the progress of an operation, with the number of servers that are done.</summary>
/// <param name="cmdlet">The command.</param>
/// <param name="activity">The name of the operation, for example "Restarting default/consul".</param>
/// <param name="plan">Returns the steps that are left.</param>
internal sealed class OperationProgress(
    AsyncCmdlet cmdlet,
    string activity,
    Func<OperationObservation, ConsulPetPlan> plan
)
{
    private int? total;
    private int done;

    public OperationRunner CreateRunner(ClusterConnection cluster) =>
        new(cluster with { OnWaiting = Show, OnWritten = step => cmdlet.Detail($"{activity}: written: {step}") })
        {
            OnObserved = Count,
            OnStep = step => Show(step.Description),
        };

    private void Count(OperationObservation observation, OperationDecision decision)
    {
        if (OperationCount.Left(plan(observation), observation.Set) is not { } left)
        {
            return;
        }

        total ??= left;
        int counted = Math.Max(done, total.Value - left);
        if (counted != done)
        {
            done = counted;
            Show(decision.Step?.Description ?? decision.Message);
        }
    }

    private void Show(string status) => cmdlet.ShowProgress(activity, status, done, total ?? 0);
}
