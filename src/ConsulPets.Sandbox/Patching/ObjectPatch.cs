using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Patching;

/// <summary>
/// Merges a patch into an object: null removes a field, objects are merged, and other values are replaced (RFC 7386). A
/// strategic merge patch also merges the lists in <see cref="FieldPath"/> by key, and understands the directives that
/// kubectl sends.
/// </summary>
internal static class ObjectPatch
{
    private const string Directive = "$patch";
    private const string Order = "$setElementOrder/";
    private const string Deleted = "$deleteFromPrimitiveList/";
    private const string Retained = "$retainKeys";

    /// <summary>Returns a patched copy of an object.</summary>
    public static JsonObject Apply(JsonObject target, JsonObject patch, bool isStrategic = false)
    {
        var result = (JsonObject)target.DeepClone();
        Merge(result, patch, isStrategic);
        return result;
    }

    private static void Merge(JsonObject target, JsonObject patch, bool isStrategic)
    {
        if (isStrategic && patch.Text(Directive) == "replace")
        {
            target.Clear();
        }

        foreach ((string name, JsonNode? value) in patch.Where(field => !isStrategic || !field.Key.StartsWith('$')))
        {
            if (value is JsonObject part)
            {
                Merge(target.Make(name), part, isStrategic);
            }
            else if (isStrategic && value is JsonArray items && FieldPath.IsMerged(name))
            {
                target[name] ??= new JsonArray();
                MergeItems(name, target[name]!.AsArray(), items);
            }
            else
            {
                target.Put(name, value);
            }
        }

        foreach ((string name, JsonNode? value) in patch.Where(field => isStrategic && field.Key.StartsWith('$')))
        {
            Follow(target, name, value as JsonArray ?? []);
        }
    }

    // Items keep their place unless the patch has another order. A new item follows its predecessor in the patch.
    // So applying the same list again changes nothing.
    private static void MergeItems(string name, JsonArray list, JsonArray patch)
    {
        int next = 0;
        foreach (JsonNode? item in patch)
        {
            int index = IndexOf(name, list, item);
            JsonNode? merged = index < 0 ? null : list[index];
            if (index >= 0)
            {
                list.RemoveAt(index);
                next = index < next ? next - 1 : index;
            }

            if (item.Text(Directive) == "delete")
            {
                continue;
            }

            if (item is JsonObject part)
            {
                merged ??= new JsonObject();
                Merge(merged.AsObject(), part, isStrategic: true);
            }

            list.Insert(next++, merged ?? item?.DeepClone());
        }
    }

    private static void Follow(JsonObject target, string directive, JsonArray values)
    {
        if (directive == Retained)
        {
            foreach (string name in target.Select(static field => field.Key).Except(values.Texts()).ToArray())
            {
                target.Remove(name);
            }
        }
        else if (
            directive.StartsWith(Deleted, StringComparison.Ordinal)
            && target[directive[Deleted.Length..]] is JsonArray shortened
        )
        {
            shortened.RemoveAll(item => values.Any(value => JsonNode.DeepEquals(value, item)));
        }
        else if (
            directive.StartsWith(Order, StringComparison.Ordinal) && target[directive[Order.Length..]] is JsonArray list
        )
        {
            string name = directive[Order.Length..];
            target[name] = new JsonArray([
                .. list.OrderBy(item => (uint)IndexOf(name, values, item)).Select(static item => item?.DeepClone()),
            ]);
        }
    }

    private static int IndexOf(string name, JsonArray list, JsonNode? item)
    {
        string step = FieldPath.Step(name, item);
        return list.Select(other => FieldPath.Step(name, other)).ToList().IndexOf(step);
    }
}
