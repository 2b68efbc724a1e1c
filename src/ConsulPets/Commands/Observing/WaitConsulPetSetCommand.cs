using System.Management.Automation;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Waits until a pet set has a leader or quorum, is stable, or is updated.</summary>
[Cmdlet(VerbsLifecycle.Wait, "ConsulPetSet")]
[OutputType(typeof(ConsulPetSet))]
public sealed class WaitConsulPetSetCommand : OnePetSetCmdlet
{
    [Parameter(Position = 1)]
    public WaitCondition For { get; set; } = WaitCondition.Stable;

    [Parameter]
    [ValidateRange(1, int.MaxValue)]
    public int TimeoutSeconds { get; set; } = 300;

    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: true);
        PetSetObservation observation = await WaitAsync(this, cluster, workload, For, TimeoutSeconds);
        await WriteAsync(observation.ToPetSet());
    }

    /// <summary>Waits with progress, and returns the observation that meets the condition.</summary>
    internal static Task<PetSetObservation> WaitAsync(
        AsyncCmdlet cmdlet,
        ClusterConnection cluster,
        ObservedWorkload workload,
        WaitCondition condition,
        int timeoutSeconds
    )
    {
        (string goal, string problem) = condition switch
        {
            WaitCondition.Leader => ("has a leader", "had no leader"),
            WaitCondition.Quorum => ("has quorum", "had no quorum"),
            WaitCondition.Stable => ("is stable", "was not stable"),
            _ => ("is updated", "was not updated"),
        };
        string activity = $"Waiting until {workload.FullName} {goal}";
        bool isStarting = false;
        cluster = cluster with
        {
            OnWaiting = reason => cmdlet.ShowProgress(activity, isStarting ? "the servers are starting" : reason),
        };
        return new PetSetWaiter(cluster).WaitAsync(
            workload,
            Evaluate,
            problem,
            TimeSpan.FromSeconds(timeoutSeconds),
            cmdlet.StopToken,
            condition
        );

        // A server that starts refuses connections for some seconds, which is not a problem to report.
        WaitVerdict Evaluate(PetSetObservation observation)
        {
            isStarting =
                observation is { Consul: null, Workload.Replicas: not 0 }
                && !WaitRules.LacksPods(observation)
                && !observation.Pods.Any(static pod => pod.Ready || pod.PhaseDetail is not null);
            return WaitRules.Evaluate(condition, observation);
        }
    }
}
