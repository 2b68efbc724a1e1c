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
        JsonObject metadata = json.GetOrAddObject("metadata");
        long graceSeconds = GetGraceSeconds(kind, json, request);
        bool wasMarked = metadata.GetString("deletionTimestamp") is not null;

        // A later request can shorten the grace period, but not extend it.
        if (!wasMarked || graceSeconds < (metadata.GetNumber("deletionGracePeriodSeconds") ?? 0))
        {
            metadata["deletionTimestamp"] = JsonText.FormatTimestamp(now.AddSeconds(graceSeconds));
            metadata["deletionGracePeriodSeconds"] = graceSeconds;
            if (kind.HasGeneration && !wasMarked)
            {
                metadata["generation"] = (metadata.GetNumber("generation") ?? 0) + 1;
            }
        }

        if (request.Propagation is not null)
        {
            List<string> finalizers =
            [
                .. metadata.GetStrings("finalizers").Where(static name => name is not (Foreground or Orphan)),
            ];
            if (request.Propagation == "Foreground")
            {
                finalizers.Add(Foreground);
            }
            else if (request.Propagation == "Orphan")
            {
                finalizers.Add(Orphan);
            }

            metadata.SetOrRemove(
                "finalizers",
                finalizers.Count == 0 ? null : new JsonArray([.. finalizers.Select(static name => (JsonNode)name)])
            );
        }

        if (kind == ResourceKinds.Namespaces)
        {
            json.GetOrAddObject("status")["phase"] = "Terminating";
        }
    }

    /// <summary>Returns whether nothing keeps a marked object anymore.</summary>
    public static bool IsFinished(ResourceKind kind, JsonObject json)
    {
        if (json.GetString("metadata", "deletionTimestamp") is null)
        {
            return false;
        }

        bool hasFinalizers = json.GetNode("metadata", "finalizers") is JsonArray { Count: > 0 };
        bool hasNamespaceFinalizers =
            kind == ResourceKinds.Namespaces && json.GetNode("spec", "finalizers") is JsonArray { Count: > 0 };
        long graceSeconds = json.GetNumber("metadata", "deletionGracePeriodSeconds") ?? 0;
        return !hasFinalizers && !hasNamespaceFinalizers && graceSeconds == 0;
    }

    // A Pod without running processes needs no time.
    private static long GetGraceSeconds(ResourceKind kind, JsonObject json, DeleteRequest request)
    {
        bool isRunning =
            kind == ResourceKinds.Pods
            && json.GetString("spec", "nodeName") is { Length: > 0 }
            && json.GetString("status", "phase") is not ("Succeeded" or "Failed");
        if (!isRunning)
        {
            return 0;
        }

        return request.GracePeriodSeconds ?? json.GetNumber("spec", "terminationGracePeriodSeconds") ?? 30;
    }
}
