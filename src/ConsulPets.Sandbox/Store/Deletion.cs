using System.Text.Json.Nodes;

namespace ConsulPets.Sandbox.Store;

/// <summary>Marks objects as being deleted.</summary>
internal static class Deletion
{
    /// <summary>The finalizer that keeps an owner until its dependents are deleted.</summary>
    public const string Foreground = "foregroundDeletion";

    /// <summary>The finalizer that keeps an owner until its dependents are released.</summary>
    public const string Orphan = "orphan";

    public static void Mark(ResourceKind kind, JsonObject json, DeleteRequest request, DateTimeOffset now)
    {
        JsonObject metadata = json.Make("metadata");
        long grace = Grace(kind, json, request);
        bool wasMarked = metadata.Text("deletionTimestamp") is not null;

        // A later request can shorten the grace period, but not extend it.
        if (!wasMarked || grace < (metadata.Number("deletionGracePeriodSeconds") ?? 0))
        {
            metadata["deletionTimestamp"] = JsonText.Timestamp(now.AddSeconds(grace));
            metadata["deletionGracePeriodSeconds"] = grace;
            if (kind.HasGeneration && !wasMarked)
            {
                metadata["generation"] = (metadata.Number("generation") ?? 0) + 1;
            }
        }

        if (request.Propagation is not null)
        {
            string[] finalizers =
            [
                .. metadata.Texts("finalizers").Where(static name => name is not (Foreground or Orphan)),
                .. request.Propagation switch
                {
                    "Foreground" => [Foreground],
                    "Orphan" => [Orphan],
                    _ => Array.Empty<string>(),
                },
            ];
            metadata.Put(
                "finalizers",
                finalizers.Length == 0 ? null : new JsonArray([.. finalizers.Select(static name => (JsonNode)name)])
            );
        }

        if (kind == ResourceKinds.Namespaces)
        {
            json.Make("status")["phase"] = "Terminating";
        }
    }

    /// <summary>Returns whether nothing keeps a marked object anymore.</summary>
    public static bool IsFinished(ResourceKind kind, JsonObject json) =>
        json.Text("metadata", "deletionTimestamp") is not null
        && json.At("metadata", "finalizers") is not JsonArray { Count: > 0 }
        && (json.Number("metadata", "deletionGracePeriodSeconds") ?? 0) == 0
        && (kind != ResourceKinds.Namespaces || json.At("spec", "finalizers") is not JsonArray { Count: > 0 });

    // A Pod without running processes needs no time.
    private static long Grace(ResourceKind kind, JsonObject json, DeleteRequest request)
    {
        bool isRunning =
            kind == ResourceKinds.Pods
            && json.Text("spec", "nodeName") is { Length: > 0 }
            && json.Text("status", "phase") is not ("Succeeded" or "Failed");
        return isRunning ? request.GracePeriodSeconds ?? json.Number("spec", "terminationGracePeriodSeconds") ?? 30 : 0;
    }
}
