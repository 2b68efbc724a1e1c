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
    private const string PatchDirective = "$patch";
    private const string SetOrderPrefix = "$setElementOrder/";
    private const string DeleteFromListPrefix = "$deleteFromPrimitiveList/";
    private const string RetainKeysDirective = "$retainKeys";

    /// <summary>Returns a patched copy of an object.</summary>
    public static JsonObject Apply(JsonObject target, JsonObject patch, bool isStrategic = false)
    {
        var result = (JsonObject)target.DeepClone();
        Merge(result, patch, isStrategic);
        return result;
    }

    private static void Merge(JsonObject target, JsonObject patch, bool isStrategic)
    {
        if (isStrategic && patch.GetString(PatchDirective) == "replace")
        {
            target.Clear();
        }

        foreach ((string name, JsonNode? value) in patch.Where(field => !isStrategic || !field.Key.StartsWith('$')))
        {
            if (value is JsonObject childPatch)
            {
                Merge(target.GetOrAddObject(name), childPatch, isStrategic);
            }
            else if (isStrategic && value is JsonArray items && FieldPath.IsMerged(name))
            {
                target[name] ??= new JsonArray();
                MergeItems(name, target[name]!.AsArray(), items);
            }
            else
            {
                target.SetOrRemove(name, value);
            }
        }

        foreach ((string name, JsonNode? value) in patch.Where(field => isStrategic && field.Key.StartsWith('$')))
        {
            ApplyDirective(target, name, value as JsonArray ?? []);
        }
    }

    // Items keep their place unless the patch has another order. A new item follows its predecessor in the patch.
    // So applying the same list again changes nothing.
    private static void MergeItems(string name, JsonArray list, JsonArray patch)
    {
        int insertIndex = 0;
        foreach (JsonNode? item in patch)
        {
            int index = IndexOf(name, list, item);
            JsonNode? mergedItem = index < 0 ? null : list[index];
            if (index >= 0)
            {
                list.RemoveAt(index);
                insertIndex = index < insertIndex ? insertIndex - 1 : index;
            }

            if (item.GetString(PatchDirective) == "delete")
            {
                continue;
            }

            if (item is JsonObject childPatch)
            {
                mergedItem ??= new JsonObject();
                Merge(mergedItem.AsObject(), childPatch, isStrategic: true);
            }

            list.Insert(insertIndex, mergedItem ?? item?.DeepClone());
            insertIndex++;
        }
    }

    private static void ApplyDirective(JsonObject target, string directive, JsonArray values)
    {
        if (directive == RetainKeysDirective)
        {
            foreach (string name in target.Select(static field => field.Key).Except(values.GetStrings()).ToArray())
            {
                target.Remove(name);
            }
        }
        else if (directive.StartsWith(DeleteFromListPrefix, StringComparison.Ordinal))
        {
            string name = directive[DeleteFromListPrefix.Length..];
            if (target[name] is JsonArray list)
            {
                list.RemoveAll(item => values.Any(value => JsonNode.DeepEquals(value, item)));
            }
        }
        else if (directive.StartsWith(SetOrderPrefix, StringComparison.Ordinal))
        {
            string name = directive[SetOrderPrefix.Length..];
            if (target[name] is JsonArray list)
            {
                IEnumerable<JsonNode?> sortedItems = list.OrderBy(item => GetSortPosition(name, values, item));
                target[name] = new JsonArray([.. sortedItems.Select(static item => item?.DeepClone())]);
            }
        }
    }

    // Items that the directive does not list come last.
    private static int GetSortPosition(string name, JsonArray order, JsonNode? item)
    {
        int index = IndexOf(name, order, item);
        return index < 0 ? int.MaxValue : index;
    }

    private static int IndexOf(string name, JsonArray list, JsonNode? item)
    {
        string step = FieldPath.GetItemStep(name, item);
        return list.Select(candidate => FieldPath.GetItemStep(name, candidate)).ToList().IndexOf(step);
    }
}
