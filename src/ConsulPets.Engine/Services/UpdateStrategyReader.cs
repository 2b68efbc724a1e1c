using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Reads whether Kubernetes or a person replaces the Pods of a service, where that decides a result.</summary>
internal sealed class UpdateStrategyReader(ServiceReads reads)
{
    public async Task<Dictionary<WorkloadId, Result<RolloutStrategy>>> ReadAsync(IReadOnlyList<ServicePod> pods)
    {
        var strategies = new Dictionary<WorkloadId, Result<RolloutStrategy>>();
        foreach (WorkloadId owner in StandbyRules.FindWorkloadsToRead(pods))
        {
            var kind = owner.Kind == "DaemonSet" ? KubernetesResource.DaemonSets : KubernetesResource.StatefulSets;
            var list = await reads.Store.ListNamedAsync(kind, owner.Namespace, owner.Name);
            strategies[owner] = list.Select(static workloads => Parse(workloads.SingleOrDefault()));
        }

        return strategies;
    }

    private static RolloutStrategy Parse(JsonElement workload)
    {
        int partition = workload.Count("spec", "updateStrategy", "rollingUpdate", "partition");
        int outdatedCount = workload.Count("spec", "replicas") - workload.Count("status", "updatedReplicas");
        return new RolloutStrategy(
            IsRolling: workload.Text("spec", "updateStrategy", "type") == "RollingUpdate",
            HasReachedPartition: partition > 0 && outdatedCount <= partition
        );
    }
}
