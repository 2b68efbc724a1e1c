using System.Management.Automation;
using ConsulPets.Engine.Security;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Security;

namespace ConsulPets.Commands;

/// <summary>Rotates the key that encrypts gossip, while all members stay connected.</summary>
[Cmdlet(VerbsData.Update, "ConsulGossipKey", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.Medium)]
[OutputType(typeof(ConsulPetSet))]
public sealed class UpdateConsulGossipKeyCommand() : ChangeCmdlet(timeoutSeconds: 120)
{
    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: false);
        string target = workload.FullName;
        var rotator = new GossipKeyRotator(WithProgress(cluster, $"Rotating the gossip key of {target}"), workload);
        (GossipKeyObservation observation, Decision<GossipKeyRotationStep> decision) = await rotator.PlanAsync(
            StopToken
        );
        decision.Refusal?.Throw(target);
        bool isResumed = observation.StoredKeys is { Next: not null } or { Previous: not null };
        string headline = isResumed ? $"{target} (resuming an interrupted rotation)" : target;
        bool isCorrection = decision.Step == GossipKeyRotationStep.Correct;
        string action = isCorrection ? "Store the gossip key in use" : "Rotate the gossip key";
        string question = $"{action} of {DescribePetSet(cluster, workload)}?";
        IEnumerable<string> notes = isCorrection
            ? []
            : [.. GossipKeyOutline.GetNotes(observation), .. ClientAgents.GetNotes(observation)];
        if (
            !await ConfirmAsync(
                TableText.FormatPlan(headline, GossipKeyOutline.GetSteps(observation)),
                question,
                notes,
                []
            )
        )
        {
            return;
        }

        await this.RunWithEventsAsync(cluster, workload, () => rotator.RunAsync(StepTimeout, StopToken));
        string result = isCorrection
            ? $"The Secret of {target} had a different gossip key than the servers. "
                + "It now has the servers' key, which was not rotated."
            : string.Join('\n', [$"Rotated the gossip key of {target}.", .. ClientAgents.GetNotes(observation)]);
        await FinishAsync(cluster, workload, result);
    }
}
