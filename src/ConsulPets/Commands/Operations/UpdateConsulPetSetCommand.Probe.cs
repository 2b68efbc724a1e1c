using ConsulPets.Diagnostics;
using ConsulPets.Engine.Operations;

namespace ConsulPets.Commands;

/// <content>Adds the probe that waits until a server is a voter.</content>
public sealed partial class UpdateConsulPetSetCommand
{
    // Returns whether the update adds the token that the probe needs, and warns if it cannot.
    private async Task<bool> CheckProbeTokenAsync(ClusterConnection cluster, ObservedWorkload workload)
    {
        var probe = new ProbePreparer(cluster, workload);
        PetSetObservation set = await cluster.Observer.ObserveAsync(
            workload,
            new ConsulReadOptions(ToleratesRefusal: true),
            StopToken
        );
        ProbeAccess access = await probe.CheckAccessAsync(set, StopToken);
        if (access == ProbeAccess.Unknown && workload.IsPlainChartRelease)
        {
            throw new ConsulPetsException(
                ErrorId.ProbeNotSupported,
                $"Cannot read whether the probe of '{workload.Name}' needs a token, or has one. Nothing was changed.",
                "Run the command with -Verbose to see which read fails. "
                    + "The token needs agent:read, and your account must be able to read the servers' Secrets.",
                workload.FullName
            );
        }

        if (access != ProbeAccess.Denied)
        {
            return false;
        }

        bool canAddToken = await probe.CanAddTokenAsync(StopToken);
        if (!canAddToken)
        {
            await WarnAsync(BudgetChecks.MissingToken);
        }

        return canAddToken;
    }

    // Returns false if the set has the probe already.
    private async Task<bool> TryWriteProbePatchAsync(ClusterConnection cluster, ObservedWorkload workload)
    {
        if (await new ProbePreparer(cluster, workload).CreatePatchAsync(StopToken) is not { } patch)
        {
            return false;
        }

        string applyCommand = workload.Scope.FormatCommand(
            $"kubectl patch {KubernetesResource.FromKind(workload.Kind).Plural} {workload.Name} --patch-file probe.yaml"
        );
        string nextStep = workload.GitOpsController is null
            ? $"To apply it, run: {applyCommand}"
            : "Add the file to the patches in Git.";
        string rolloutNote =
            "With the patch, Kubernetes replaces each Pod as soon as the previous server is a voter again. "
            + "If the rollout pauses, run Update-ConsulPetSet.";
        await WriteAsync(patch);
        await WarnAsync(
            $"{workload.FullName} is unchanged, because {workload.DeploymentTool} applies it. "
                + $"Save this patch as probe.yaml. {rolloutNote} {nextStep}"
        );
        return true;
    }
}
