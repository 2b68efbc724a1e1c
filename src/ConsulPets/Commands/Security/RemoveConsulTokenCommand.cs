using System.Management.Automation;
using ConsulPets.Engine.Security;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Security;

namespace ConsulPets.Commands;

/// <summary>Revokes ACL tokens, and deletes what New-ConsulToken has created for them.</summary>
[Cmdlet(
    VerbsCommon.Remove,
    "ConsulToken",
    DefaultParameterSetName = nameof(Name),
    SupportsShouldProcess = true,
    ConfirmImpact = ConfirmImpact.High
)]
[OutputType(typeof(void))]
public sealed class RemoveConsulTokenCommand : TokenCmdlet
{
    [Parameter(Mandatory = true, Position = 0, ParameterSetName = nameof(Name))]
    public string[] Name { get; set; } = [];

    [Parameter(Mandatory = true, ParameterSetName = nameof(AccessorId), ValueFromPipelineByPropertyName = true)]
    public string? AccessorId { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, PetSetObservation set) = await OpenSetAsync("Removing a token of");
        TokenRules.CheckAcls(set)?.Throw(set.Workload.FullName);
        var remover = new TokenRemover(cluster, set) { Force = Force };
        foreach (string name in AccessorId is null ? Name : [AccessorId])
        {
            await ReportErrorsAsync(() => RemoveAsync(cluster, set.Workload, remover, name));
        }
    }

    private async Task RemoveAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        TokenRemover remover,
        string name
    )
    {
        TokenRemoval removal = await TokenLock.PlanAsync(() => remover.PlanAsync(name, StopToken));
        if (!await ConfirmRemovalAsync(cluster, workload, removal))
        {
            return;
        }

        bool isDeclined = false;
        await remover.LockAsync(removal, ChangeAsync, StopToken);
        if (!isDeclined)
        {
            await NotifyAsync($"Revoked the token '{removal.Name}' of {workload.FullName}.");
        }

        async Task ChangeAsync(TokenRemoval current)
        {
            bool hasNewSteps = current.GetSteps().Except(removal.GetSteps()).Any();
            isDeclined = hasNewSteps && !await ConfirmRemovalAsync(cluster, workload, current);
            if (!isDeclined)
            {
                await this.RunWithEventsAsync(
                    cluster,
                    workload,
                    () => remover.RunAsync(current, StopToken),
                    current.Name
                );
            }
        }
    }

    private Task<bool> ConfirmRemovalAsync(ClusterConnection cluster, ObservedWorkload workload, TokenRemoval removal)
    {
        string question = $"Revoke the token '{removal.Name}' of {DescribePetSet(cluster, workload)}? {removal.Effect}";
        return ConfirmAsync(TableText.FormatPlan(workload.FullName, [.. removal.GetSteps()]), question);
    }
}
