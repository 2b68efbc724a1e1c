using System.Management.Automation;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Raft;
using ConsulPets.Engine.Security;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Operations;
using ConsulPets.Security;

namespace ConsulPets.Commands;

/// <summary>Replaces the management token, so that the previous one never works again.</summary>
[Cmdlet(VerbsData.Update, "ConsulManagementToken", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(ConsulPetSet))]
public sealed class UpdateConsulManagementTokenCommand : OperationCmdlet
{
    private static readonly OperationTerms Terms = new("Replacing the management token of", "Replaced", "rotation");

    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: false);
        string target = workload.FullName;
        cluster = WithProgress(cluster, $"{Terms.Active} {target}");
        var rotator = new ManagementTokenRotator(cluster, workload, StepTimeout)
        {
            RestartServers = () => RestartAsync(cluster, workload, null),
            ElectLeader = set => ElectLeaderAsync(cluster, set),
        };
        ManagementTokenPlan plan = await rotator.PlanAsync(StopToken);
        string headline = plan.IsResumed ? $"{target} (resuming an interrupted rotation)" : target;
        string question = $"Replace the management token of {DescribePetSet(cluster, workload)}? {plan.Effect}";
        string description = TableText.FormatPlan(headline, [.. plan.GetSteps()]);
        if (!await TryChangeAsync(cluster, workload, description, question, RotateAsync))
        {
            return;
        }

        await FinishAsync(cluster, workload, plan.Result);

        // A second rotation does not wait, because the first one revokes the token that it uses.
        Task RotateAsync() =>
            new TokenLock(cluster, plan.Set, "management token") { Waits = false, IsOptional = true }.RunAsync(
                async () =>
                {
                    await rotator.PlanAsync(StopToken);
                    await rotator.RunAsync(StopToken);
                },
                StopToken
            );
    }

    private async Task ElectLeaderAsync(ClusterConnection cluster, PetSetObservation set)
    {
        switch (ManagementTokenPlan.ChooseElection(set))
        {
            case ElectionMethod.Transfer:
                await RunAfterDisablingAsync(() =>
                    new LeaderMover(cluster).MoveAsync(set.Workload, null, StepTimeout, StopToken)
                );
                break;
            case ElectionMethod.RestartLeader:
                await RestartAsync(cluster, set.Workload, [ReadOrder.PreferLeader(set).Name]);
                break;
        }
    }

    private Task RestartAsync(ClusterConnection cluster, ObservedWorkload workload, string[]? servers) =>
        RunAfterDisablingAsync(async () =>
        {
            var request = new OperationRequest
            {
                Kind = OperationKind.Restart,
                InPlace = true,
                NamedServers = servers,
            };
            RolloutPreparer preparer = CreatePreparer(cluster, workload, Terms);
            ObservedWorkload currentWorkload = await cluster.Observer.ReadAgainAsync(workload, StopToken);
            PreparedRollout rollout = await preparer.PrepareAsync(currentWorkload, request, null, StopToken);
            var progress = new OperationProgress(this, $"{Terms.Active} {workload.FullName}", rollout.Plan);
            await progress.CreateRunner(cluster, preparer).RunAsync(rollout, StepTimeout, StopToken);
        });

    // A leaked token loses its permissions even if the servers cannot restart now.
    private static async Task RunAfterDisablingAsync(Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (ConsulPetsException exception)
        {
            throw new ConsulPetsException(
                exception.ErrorId,
                "The new token works, and the previous one allows nothing, but the rotation is not complete. "
                    + exception.Message,
                new Advice("Run the command again after you have fixed this. ") + exception.Advice,
                exception.Target,
                exception
            )
            {
                HasCause = exception.HasCause,
            };
        }
    }
}
