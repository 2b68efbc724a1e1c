using System.Management.Automation;
using ConsulPets.Engine.Quorum;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Quorum;

namespace ConsulPets.Commands;

/// <summary>Recovers a pet set that has permanently lost the majority of its servers, with the newest data that is left.</summary>
[Cmdlet(VerbsDiagnostic.Repair, "ConsulQuorum", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(ConsulPetSet))]
public sealed class RepairConsulQuorumCommand : OnePetSetCmdlet
{
    /// <summary>Specifies the folder that receives a copy of the data before any server restarts.</summary>
    [Parameter(Position = 1)]
    [ValidateNotNullOrEmpty]
    public string Path { get; set; } = ".";

    /// <summary>Specifies servers that will never return.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string[] LostServer { get; set; } = [];

    /// <summary>Specifies how many seconds the command waits for one step.</summary>
    [Parameter]
    [Alias("Timeout")]
    [ValidateRange(1, int.MaxValue)]
    public int TimeoutSeconds { get; set; } = 600;

    /// <summary>Returns the pet set.</summary>
    [Parameter]
    public SwitchParameter PassThru { get; set; }

    /// <inheritdoc/>
    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: false);
        string target = workload.FullName;
        var repairer = new QuorumRepairer(Show(cluster, $"Repairing {target}"), workload, await ResolvePathAsync(Path))
        {
            LostServers = LostServer,
            OnSaved = path => NotifyAsync($"Saved '{path}'. Delete it when you no longer need it, because it can contain secrets."),
        };
        var timeout = TimeSpan.FromSeconds(TimeoutSeconds);
        (QuorumRepairObservation observation, Decision<QuorumRepairStep> first) = await repairer.PlanAsync(timeout, StopToken);
        string result = $"Nothing to do: {target} has a leader.";
        if (!first.IsDone)
        {
            var outline = new QuorumRepairOutline(observation);
            string headline = observation.Repaired is null ? target : $"{target} (resuming an interrupted repair)";
            string description = TableText.Plan(string.Join("\n  ", outline.Data.Prepend(headline)), outline.Steps);
            string question = $"Repair pet set '{workload.Name}' {LocationOf(cluster, workload.Namespace)}? {outline.Loss}";
            if (!await ConfirmAsync(description, question))
            {
                return;
            }

            await this.RecordAsync(cluster, workload, () => repairer.RunAsync(outline.End, timeout, StopToken));
            result = $"Repaired {target}.";
        }

        await FinishAsync(cluster, workload, PassThru, result);
    }
}
