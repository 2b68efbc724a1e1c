using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <summary>Keeps Kubernetes from rolling out what a webhook changes in a Pod template.</summary>
internal static class RolloutPause
{
    /// <summary>Returns a patch or a manifest that also pauses the rollout, and records that.</summary>
    /// <param name="workload">The workload with the webhook's change.</param>
    public static JsonObject AddTo(JsonObject body, JsonElement workload, TemplateMutation mutation)
    {
        JsonObject pausingBody = body.DeepClone().AsObject();
        JsonNode metadata = pausingBody["metadata"] ??= new JsonObject();
        JsonNode annotations = metadata["annotations"] ??= new JsonObject();
        string? operation = workload.Annotations().GetValueOrDefault(OperationAnnotation.Name);
        OperationState? state = OperationAnnotation.TryRead<OperationState>(operation);
        if (mutation.StartsRollout)
        {
            int replicas = workload.Count("spec", "replicas");
            bool usesPartition = CanUsePartition(workload);
            JsonNode spec = pausingBody["spec"] ??= new JsonObject();
            spec["updateStrategy"] = usesPartition ? UpdateStrategy.Partition(replicas) : UpdateStrategy.OnDelete();
            state = usesPartition ? state?.WithPartition(replicas) : state?.WithOnDelete();

            int partition = workload.Count("spec", "updateStrategy", "rollingUpdate", "partition");
            var record = new PausedRollout(mutation.TemplateHash, partition);
            annotations[PausedRollout.AnnotationName] = OperationAnnotation.Write(record);
        }

        if (state is not null)
        {
            annotations[OperationAnnotation.Name] = OperationAnnotation.Write(
                WithTemplate(state, mutation.TemplateHash)
            );
        }

        return pausingBody;
    }

    /// <summary>Returns the partition before a pause that still lasts. Null if there is no such pause.</summary>
    public static int? FindPreviousPartition(JsonElement workload)
    {
        string? text = workload.Annotations().GetValueOrDefault(PausedRollout.AnnotationName);
        if (OperationAnnotation.TryRead<PausedRollout>(text) is not { } record)
        {
            return null;
        }

        return record.TemplateHash == OperationAnnotation.ComputeHash(workload.Template()) ? record.Partition : null;
    }

    // Below the partition, a server that an unfinished update has upgraded would return with the previous Consul.
    private static bool CanUsePartition(JsonElement workload)
    {
        bool isStatefulSet = workload.Find("spec", "replicas") is not null;
        return isStatefulSet && workload.Text("status", "currentRevision") == workload.Text("status", "updateRevision");
    }

    // Otherwise, an unfinished operation would blame another client, or conclude that its template is not written yet.
    private static OperationState WithTemplate(OperationState state, string hash)
    {
        bool hasWrittenTemplate = state.TemplateHash == state.WrittenShape.TemplateHash;
        return state with
        {
            WrittenShape = state.WrittenShape with { TemplateHash = hash },
            TemplateHash = hasWrittenTemplate ? hash : state.TemplateHash,
        };
    }
}
