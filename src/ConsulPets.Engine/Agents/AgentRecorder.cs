using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Agents;

/// <summary>Writes the <see cref="AgentRecord"/> of each claim whose server runs.</summary>
internal static class AgentRecorder
{
    /// <summary>If a write fails, a later start relies on the age of the claim.</summary>
    public static async Task RecordAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        var matcher = new ServerMatcher(set);
        await Task.WhenAll(
            from pod in set.Pods
            join claim in set.Claims on pod.DataClaim equals claim.Name
            where matcher.FindMember(pod) is not null
            select cluster.TryAsync("cannot record the client agents", () => WriteAsync(pod, claim))
        );

        Task<bool> WriteAsync(ObservedPod pod, ObservedClaim claim)
        {
            string record = OperationAnnotation.Write(VolumeOrigin.CreateRecord(set, pod, claim));
            var annotations = new JsonObject { [AgentRecord.AnnotationName] = record };
            return cluster.Api.TryMergeAsync(
                KubernetesResource.Claims,
                set.Workload.Namespace,
                claim.Name,
                new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } },
                cancellationToken
            );
        }
    }
}
