using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Patching;

/// <summary>Server-side apply: a manager sends all fields that it wants to own.</summary>
internal static class ServerSideApply
{
    // kubectl takes over what it applied before on the client side.
    private static bool CanTakeOver(string manager, FieldOwner owner) =>
        manager == "kubectl" && owner.Manager == "kubectl-client-side-apply";

    /// <summary>
    /// Applies the fields of a manager and returns the object to write, including its <c>managedFields</c>.
    /// </summary>
    /// <param name="live">The existing object. Null if there is none.</param>
    /// <param name="desiredObject">The fields that the manager wants to own.</param>
    /// <param name="isForced">Whether to take over fields of other managers.</param>
    /// <exception cref="ApiException">Another manager owns a field that has another value.</exception>
    public static JsonObject Apply(JsonObject? live, JsonObject desiredObject, FieldWrite write, bool isForced)
    {
        desiredObject.DropNulls();
        Dictionary<string, JsonNode?> fields = FieldPath.GetOwnableFields(desiredObject, write.Subresource);
        string[] changedPaths = [.. FieldPath.FindChanges(FieldPath.GetOwnableFields(live, write.Subresource), fields)];

        var newEntry = new FieldOwner(write, FieldOwner.Apply, fields.Keys);
        List<FieldOwner> otherOwners = ManagedFields.Read(live);
        FieldOwner? previousEntry = otherOwners.Find(newEntry.IsSameManager);
        otherOwners.RemoveAll(newEntry.IsSameManager);
        if (!isForced)
        {
            RequireNoConflict(otherOwners, changedPaths, write.Manager);
        }

        foreach (FieldOwner owner in otherOwners)
        {
            owner.Fields.ExceptWith(changedPaths);
        }

        JsonObject result = ObjectPatch.Apply(live ?? [], desiredObject, isStrategic: true);
        if (previousEntry is not null)
        {
            HashSet<string> ownedPaths = FieldPath.WithParents(
                otherOwners.SelectMany(static owner => owner.Fields).Concat(fields.Keys)
            );
            Prune(string.Empty, string.Empty, result, FieldPath.WithParents(previousEntry.Fields), ownedPaths);
        }

        // Applying the same fields again must not change the object.
        bool isSame =
            previousEntry is not null && changedPaths.Length == 0 && previousEntry.Fields.SetEquals(newEntry.Fields);
        ManagedFields.Write(result, [.. otherOwners, isSame ? newEntry with { Time = previousEntry!.Time } : newEntry]);
        return result;
    }

    private static void RequireNoConflict(List<FieldOwner> otherOwners, string[] changedPaths, string manager)
    {
        List<(FieldOwner Owner, string Field)> conflicts = [];
        foreach (FieldOwner owner in otherOwners.Where(owner => !CanTakeOver(manager, owner)))
        {
            foreach (string path in owner.Fields.Intersect(changedPaths).Order(StringComparer.Ordinal))
            {
                conflicts.Add((owner, FieldPath.Format(path)));
            }
        }

        if (conflicts.Count == 0)
        {
            return;
        }

        JsonNode[] causes =
        [
            .. conflicts.Select(static conflict => new JsonObject
            {
                ["reason"] = "FieldManagerConflict",
                ["message"] = $"conflict with {conflict.Owner.Title}",
                ["field"] = conflict.Field,
            }),
        ];
        string message = DescribeConflicts(conflicts);
        throw new ApiException(409, "Conflict", message, new JsonObject { ["causes"] = new JsonArray(causes) });
    }

    private static string DescribeConflicts(List<(FieldOwner Owner, string Field)> conflicts)
    {
        if (conflicts.Count == 1)
        {
            return $"Apply failed with 1 conflict: conflict with {conflicts[0].Owner.Title}: {conflicts[0].Field}";
        }

        IEnumerable<string> sections = conflicts
            .GroupBy(static conflict => conflict.Owner.Title, static conflict => $"\n- {conflict.Field}")
            .Select(static group => $"conflicts with {group.Key}:{string.Concat(group)}");
        return $"Apply failed with {conflicts.Count} conflicts: " + string.Join('\n', sections);
    }

    // Removes the fields that the manager applied before and that no manager owns now. An object or a list item is
    // removed with all its content, including defaults.
    private static void Prune(
        string path,
        string step,
        JsonNode value,
        HashSet<string> previousPaths,
        HashSet<string> ownedPaths
    )
    {
        foreach ((string childStep, JsonNode? child) in FieldPath.GetChildren(step, value).ToArray())
        {
            string childPath = FieldPath.Join(path, childStep);
            if (!previousPaths.Contains(childPath))
            {
                continue;
            }

            if (ownedPaths.Contains(childPath))
            {
                Prune(childPath, childStep, child!, previousPaths, ownedPaths);
            }
            else if (value is JsonObject fields)
            {
                fields.Remove(childStep[2..]);
            }
            else
            {
                value.AsArray().Remove(child);
            }
        }
    }
}
