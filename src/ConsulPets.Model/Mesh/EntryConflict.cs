using System.Text.Json.Nodes;

namespace ConsulPets.Mesh;

/// <summary>The advice for a custom resource whose config entry someone else has written.</summary>
internal static class EntryConflict
{
    public static MeshEntry? FindEntry(MeshResource resource, MeshView view) =>
        view.Entries?.FirstOrDefault(item => item.Id.Equals(resource.EntryId, StringComparison.OrdinalIgnoreCase));

    public static bool HasOtherOwner(MeshResource resource, MeshView view) =>
        FindEntry(resource, view)?.Owner is { } owner && owner != view.Datacenter;

    public static string Describe(MeshResource resource, MeshView view)
    {
        string id = resource.EntryId;
        MeshEntry? entry = FindEntry(resource, view);
        if (HasOtherOwner(resource, view))
        {
            return $"The datacenter '{entry!.Owner}' manages '{id}', "
                + $"so add the rules of {resource} to the resource there.";
        }

        if (entry is null || !resource.Kind.HasSameFields || HasUncomparedValues(ResourceSpec.FromEntry(entry)))
        {
            return $"Deleting '{id}' loses the rules that {resource} lacks, and the two were not compared. "
                + "To keep these rules, first copy them into the resource. "
                + "Then delete the entry, unless another datacenter manages it.";
        }

        string[] losses = [.. DescribeLosses(resource, entry)];
        if (losses.Length == 0)
        {
            return $"{resource} has all rules of '{id}'. Save a copy of the entry, and then delete the entry.";
        }

        return $"Deleting '{id}' loses {string.Join(" and ", losses)}, which {resource} lacks or defines differently. "
            + "To keep them, first copy them into the resource. Then delete the entry.";
    }

    // The comparison ignores the values that Consul can fill in, although a user can also have chosen them.
    private static bool HasUncomparedValues(JsonNode? node) =>
        node switch
        {
            JsonObject map => map.Any(static field => HasUncomparedValues(field.Value)),
            JsonArray list => list.Any(HasUncomparedValues),
            { Parent: JsonObject } when ResourceSpec.IsDefaulted(node.GetPropertyName()) => $"{node}" != "default",
            _ => $"{node}" is "0" or "false",
        };

    // Values can be secrets, so only sources and fields are named.
    private static IEnumerable<string> DescribeLosses(MeshResource resource, MeshEntry entry)
    {
        var storedSpec = ResourceSpec.FromEntry(entry);
        Dictionary<string, string> storedValues = ResourceSpec.Flatten(storedSpec);
        string[] paths = [.. ResourceSpec.FindDifferences(resource, entry).Where(storedValues.ContainsKey)];
        string[] sources =
        [
            .. (storedSpec["sources"]?.AsArray() ?? [])
                .Select(ResourceSpec.GetSourceName)
                .Where(source =>
                    paths.Any(path => path.StartsWith($"sources.{source}.", StringComparison.OrdinalIgnoreCase))
                ),
        ];
        if (sources.Length > 0)
        {
            yield return $"the intentions from {Phrases.List(sources, MeshFaults.MaxNames)}";
        }

        string[] fields = [.. paths.Select(static path => path.Split('.')[0]).Except(["sources"])];
        if (fields.Length > 0)
        {
            yield return $"the values of '{string.Join("', '", fields)}'";
        }
    }
}
