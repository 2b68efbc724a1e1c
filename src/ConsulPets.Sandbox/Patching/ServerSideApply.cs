using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Patching;

/// <summary>Server-side apply: a manager sends all fields that it wants to own.</summary>
internal static class ServerSideApply
{
    // kubectl takes over what it applied before on the client side.
    private static readonly (string Manager, string Earlier) Successor = ("kubectl", "kubectl-client-side-apply");

    /// <summary>
    /// Applies the fields of a manager and returns the object to write, including its <c>managedFields</c>.
    /// </summary>
    /// <param name="live">The existing object. Null if there is none.</param>
    /// <param name="wanted">The fields that the manager wants to own.</param>
    /// <param name="isForced">Whether to take over fields of other managers.</param>
    /// <exception cref="ApiException">Another manager owns a field that has another value.</exception>
    public static JsonObject Apply(JsonObject? live, JsonObject wanted, FieldWrite write, bool isForced)
    {
        wanted.DropNulls();
        Dictionary<string, JsonNode?> fields = FieldPath.Of(wanted, write.Subresource);
        string[] changed = [.. FieldPath.Changes(FieldPath.Of(live, write.Subresource), fields)];

        var applied = new FieldOwner(write, FieldOwner.Apply, fields.Keys);
        List<FieldOwner> others = ManagedFields.Read(live);
        FieldOwner? last = others.Find(applied.IsSame);
        others.RemoveAll(applied.IsSame);
        if (!isForced)
        {
            RequireNoConflict(others, changed, write.Manager);
        }

        foreach (FieldOwner other in others)
        {
            other.Fields.ExceptWith(changed);
        }

        JsonObject result = ObjectPatch.Apply(live ?? [], wanted, isStrategic: true);
        if (last is not null)
        {
            HashSet<string> owned = FieldPath.WithParents(
                others.SelectMany(static other => other.Fields).Concat(fields.Keys)
            );
            Prune(string.Empty, string.Empty, result, FieldPath.WithParents(last.Fields), owned);
        }

        // Applying the same fields again must not change the object.
        bool isSame = last is not null && changed.Length == 0 && last.Fields.SetEquals(applied.Fields);
        ManagedFields.Write(result, [.. others, isSame ? applied with { Time = last!.Time } : applied]);
        return result;
    }

    private static void RequireNoConflict(List<FieldOwner> others, string[] changed, string manager)
    {
        (FieldOwner Owner, string Field)[] conflicts =
        [
            .. others
                .Where(other => (manager, other.Manager) != Successor)
                .SelectMany(other =>
                    other
                        .Fields.Intersect(changed)
                        .Order(StringComparer.Ordinal)
                        .Select(field => (other, FieldPath.Show(field)))
                ),
        ];
        if (conflicts.Length == 0)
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
        string message =
            conflicts.Length == 1
                ? $"Apply failed with 1 conflict: conflict with {conflicts[0].Owner.Title}: {conflicts[0].Field}"
                : $"Apply failed with {conflicts.Length} conflicts: "
                    + string.Join(
                        '\n',
                        conflicts
                            .GroupBy(
                                static conflict => conflict.Owner.Title,
                                static conflict => $"\n- {conflict.Field}"
                            )
                            .Select(static owner => $"conflicts with {owner.Key}:{string.Concat(owner)}")
                    );
        throw new ApiException(409, "Conflict", message, new JsonObject { ["causes"] = new JsonArray(causes) });
    }

    // Removes what the manager applied before and what nobody owns now. An object or an item goes with everything in
    // it, including defaults.
    private static void Prune(string path, string step, JsonNode value, HashSet<string> applied, HashSet<string> owned)
    {
        foreach ((string next, JsonNode? part) in FieldPath.Below(step, value).ToArray())
        {
            string below = FieldPath.Join(path, next);
            if (!applied.Contains(below))
            {
                continue;
            }

            if (owned.Contains(below))
            {
                Prune(below, next, part!, applied, owned);
            }
            else if (value is JsonObject fields)
            {
                fields.Remove(next[2..]);
            }
            else
            {
                value.AsArray().Remove(part);
            }
        }
    }
}
