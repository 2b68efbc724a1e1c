using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

// The steps that delete a Pod or a PersistentVolumeClaim.
internal sealed partial class OperationWriter
{
    // Before Kubernetes 1.27, a disruption budget can forbid evicting a Pod that does not run (KEP 3017). So such a Pod
    // is deleted.
    private async Task<bool> DeletePodAsync(
        OperationStep step,
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        string namespaceName = set.Workload.Namespace;
        ObservedPod? server = set.Pods.FirstOrDefault(pod => pod.Name == step.Target);
        if (step.IgnoresDisruptionBudget || server is not { Running: true } || step.Uid is null)
        {
            return await cluster.Api.DeleteAsync(
                KubernetesResource.Pods,
                namespaceName,
                step.Target,
                step.Uid,
                cancellationToken
            );
        }

        await EvictAsync(step.Target, step.Uid, namespaceName, dryRun: false, cancellationToken);
        return true;
    }

    private async Task<bool> DeleteClaimAsync(
        OperationStep step,
        PetSetObservation set,
        Func<CancellationToken, Task<bool>> canStopServer,
        CancellationToken cancellationToken
    )
    {
        string namespaceName = set.Workload.Namespace;
        ObservedPod? server = set.Pods.FirstOrDefault(pod => pod.DataClaim == step.Target);
        if (server is { Running: true } && !step.IgnoresDisruptionBudget)
        {
            // Without this dry run, a disruption budget could prevent the restart after the volume is deleted.
            await EvictAsync(server.Name, server.Uid, namespaceName, dryRun: true, cancellationToken);
        }

        // Nothing can undo this, and the server loses its data when its Pod ends.
        if (server is not null && !await canStopServer(cancellationToken))
        {
            return false;
        }

        return await cluster.Api.DeleteAsync(
            KubernetesResource.Claims,
            namespaceName,
            step.Target,
            step.Uid,
            cancellationToken
        );
    }

    private async Task EvictAsync(
        string podName,
        string uid,
        string namespaceName,
        bool dryRun,
        CancellationToken cancellationToken
    )
    {
        // Kubernetes 1.21 serves policy/v1 only for disruption budgets. Every cluster that serves v1beta1 accepts it
        // for evictions.
        IReadOnlyList<string> versions = await cluster.Api.ListVersionsAsync("policy", cancellationToken);
        string apiVersion = versions.Contains("v1beta1") ? "v1beta1" : "v1";
        await cluster.Api.EvictAsync(namespaceName, podName, uid, apiVersion, dryRun, cancellationToken);
    }
}
