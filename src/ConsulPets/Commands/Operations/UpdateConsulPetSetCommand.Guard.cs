using System.Management.Automation;
using System.Text.Json;
using ConsulPets.Engine.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Commands;

/// <content>Adds the start guard.</content>
public sealed partial class UpdateConsulPetSetCommand
{
    [Parameter(ParameterSetName = TemplateSet)]
    public SwitchParameter StartGuard { get; set; }

    // Helm keeps fields that it has not written. Other tools can remove them.
    private bool NeedsGuardPatch(ObservedWorkload workload) =>
        StartGuard
        && !workload.HasStartGuard
        && workload is { GitOpsController: not null } or { DeploymentTool: not null, Release: null };

    private async Task WriteGuardPatchAsync(ClusterConnection cluster, ObservedWorkload workload)
    {
        JsonElement manifest = await cluster.GetAsync(workload, StopToken);
        string container = ConsulContainer.Find(manifest.PodSpec()).Text("name");
        string patch = ManifestWriter.Write(Engine.Manifests.StartGuard.CreatePatch(workload, container));
        await WriteAsync(patch);
        await WarnAsync(
            $"{workload.FullName} has no start guard yet, because another tool applies it. "
                + "Add this patch to its source, then run Update-ConsulPetSet."
        );
    }

    private async Task CheckGuardAsync(ClusterConnection cluster, ObservedWorkload workload)
    {
        PetSetObservation set = await cluster.Observer.ObserveAgainAsync(
            workload,
            new ConsulReadOptions(EveryServer: true),
            StopToken
        );
        if (StartGuardRules.DescribeFailure(set, ServerStart.FindUnguardedServers(set)) is { } failure)
        {
            await WarnAsync(failure);
        }
    }
}
