using System.Management.Automation;

namespace ConsulPets.Hosting;

/// <summary>A command that changes one pet set, and waits for the result.</summary>
/// <param name="timeoutSeconds">The default of -TimeoutSeconds.</param>
public abstract class ChangeCmdlet(int timeoutSeconds = 300) : OnePetSetCmdlet
{
    [Parameter]
    [ValidateRange(1, int.MaxValue)]
    public int TimeoutSeconds { get; set; } = timeoutSeconds;

    [Parameter]
    public SwitchParameter PassThru { get; set; }

    private protected TimeSpan StepTimeout => TimeSpan.FromSeconds(TimeoutSeconds);

    /// <summary>Writes the changed pet set for <c>-PassThru</c>, else only the result.</summary>
    private protected Task FinishAsync(ClusterConnection cluster, ObservedWorkload workload, string result) =>
        FinishAsync(result, async () =>
        {
            PetSetObservation observation = await cluster.Observer.ObserveAgainAsync(workload, default, StopToken);
            await WriteAsync(observation.ToPetSet());
        });

    /// <summary>Writes other objects for <c>-PassThru</c>, else only the result.</summary>
    private protected Task FinishAsync(string result, Func<Task> passThru) =>
        PassThru ? passThru() : NotifyAsync(result);
}
