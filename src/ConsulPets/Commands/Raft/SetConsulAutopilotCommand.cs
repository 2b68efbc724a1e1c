using System.Management.Automation;
using ConsulPets.Engine.Raft;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Raft;

namespace ConsulPets.Commands;

/// <summary>Changes the specified autopilot settings.</summary>
[Cmdlet(VerbsCommon.Set, "ConsulAutopilot", DefaultParameterSetName = ByPetSet, SupportsShouldProcess = true)]
[OutputType(typeof(ConsulAutopilot))]
public sealed class SetConsulAutopilotCommand : AgentCmdlet
{
    /// <summary>Specifies whether autopilot removes dead servers.</summary>
    [Parameter]
    public SwitchParameter CleanupDeadServers { get; set; }

    /// <summary>Specifies how long a server can be without contact to the leader.</summary>
    [Parameter]
    [ConsulDuration]
    public TimeSpan LastContactThreshold { get; set; }

    /// <summary>Specifies how many log entries a server can be behind the leader.</summary>
    [Parameter]
    public int MaxTrailingLogs { get; set; }

    /// <summary>Specifies how many servers the cleanup must leave.</summary>
    [Parameter]
    public int MinQuorum { get; set; }

    /// <summary>Specifies how long a new server must be healthy before it votes.</summary>
    [Parameter]
    [ConsulDuration]
    public TimeSpan ServerStabilizationTime { get; set; }

    /// <summary>Allows a -MinQuorum that is larger than the number of servers.</summary>
    [Parameter]
    public SwitchParameter Force { get; set; }

    /// <summary>Returns the new configuration.</summary>
    [Parameter]
    public SwitchParameter PassThru { get; set; }

    /// <inheritdoc/>
    protected override object? ErrorTarget => base.ErrorTarget ?? "autopilot";

    /// <inheritdoc/>
    private protected override void Validate()
    {
        if (AutopilotPlanner.Refusal(Change()) is { } refusal)
        {
            throw refusal.ToException(ErrorTarget);
        }
    }

    /// <inheritdoc/>
    private protected override async Task ProcessSetsAsync(ClusterConnection cluster) =>
        await ForEachPetSetAsync(cluster, PetSet ?? new PetSetReference((await FindOnePetSetAsync(cluster, null)).Name), set => ProcessAsync(cluster, set));

    /// <inheritdoc/>
    private protected override async Task ProcessAsync(ConsulClient agent, ObservedConsul consul, PetSetObservation? observation)
    {
        var configurator = new AutopilotConfigurator(agent, consul, observation);
        AutopilotChange change = Change();
        (AutopilotConfiguration settings, ConsulPetPlan plan) = await configurator.PlanAsync(change, Force, StopToken);
        plan.ThrowIfRefused(configurator.Target);
        await (observation is null ? Task.CompletedTask : new MergeReader(Cluster!).RefuseAsync(observation, StopToken));
        if (plan.Steps.Count == 0)
        {
            Detail($"Autopilot of '{configurator.Target}' already has these settings.");
        }
        else if (!await ConfirmAsync(TableText.Plan(plan.Target, plan.Steps), $"Change the autopilot settings of {plan.Target}?"))
        {
            return;
        }
        else
        {
            Task ChangeAsync() => configurator.WriteAsync(change, settings, StopToken);
            await (observation is null ? ChangeAsync() : this.RecordAsync(Cluster!, observation.Workload, ChangeAsync));
        }

        if (PassThru)
        {
            await WriteAsync(await configurator.ReadAsync(StopToken));
        }
    }

    private AutopilotChange Change() =>
        new()
        {
            CleanupDeadServers = IsBound(nameof(CleanupDeadServers)) ? (bool)CleanupDeadServers : null,
            LastContactThreshold = IsBound(nameof(LastContactThreshold)) ? LastContactThreshold : null,
            MaxTrailingLogs = IsBound(nameof(MaxTrailingLogs)) ? MaxTrailingLogs : null,
            MinQuorum = IsBound(nameof(MinQuorum)) ? MinQuorum : null,
            ServerStabilizationTime = IsBound(nameof(ServerStabilizationTime)) ? ServerStabilizationTime : null,
        };
}
