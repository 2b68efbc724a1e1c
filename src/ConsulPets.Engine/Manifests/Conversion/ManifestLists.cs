using System.Text;
using System.Text.Json;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// The forms in which one text contains several objects: documents, a List, a typed list such as ServiceList, and
/// consecutive JSON objects.
/// </summary>
internal static class ManifestLists
{
    /// <summary>Returns the text as valid YAML in which each object has its own kind.</summary>
    public static string Normalize(string text, ManifestErrors errors)
    {
        text = JoinJson(text);
        if (!text.Contains("List", StringComparison.Ordinal))
        {
            return text;
        }

        // The API server omits the kind in the items of a typed list.
        var editor = new ManifestEditor(text, errors);
        foreach (ManifestMap item in Objects(ManifestReader.Read(text, errors), errors))
        {
            if (
                item is { Entries: [.., var last], Parent.Parent: ManifestMap list }
                && (Text(item, "kind") ?? Text(item, "apiVersion")) is null
                && Text(list, "kind") is [_, .., 'L', 'i', 's', 't'] kind
                && Text(list, "apiVersion") is { } version
            )
            {
                editor.Insert(item, last, "apiVersion", version);
                editor.Insert(item, last, "kind", kind[..^"List".Length]);
            }
        }

        return editor.Build();
    }

    /// <summary>
    /// Turns typed lists of alpha and beta versions, such as PetSetList, into Lists. Their items can get another kind
    /// or version.
    /// </summary>
    public static void ConvertOldLists(IEnumerable<ManifestNode> nodes, ManifestEditor editor)
    {
        foreach (ManifestMap map in nodes.OfType<ManifestMap>())
        {
            if (
                Scalar(map, "kind") is { Text: [.., 'L', 'i', 's', 't'] } kind
                && map.Entry("items")?.Content.Value is ManifestList items
            )
            {
                ConvertOldLists(items.Items, editor);
                if (
                    Scalar(map, "apiVersion") is { } version
                    && version.Text.Split('/')[^1] is "v1alpha1" or "v1beta1" or "v1beta2" or "v2alpha1"
                )
                {
                    editor.Replace(version, "v1");
                    editor.Replace(kind, "List");
                }
            }
        }
    }

    public static IEnumerable<ManifestMap> Objects(IEnumerable<ManifestNode> nodes, ManifestErrors errors) =>
        nodes.Where(static node => !node.IsNull).SelectMany(node => Objects(node, errors));

    private static IEnumerable<ManifestMap> Objects(ManifestNode node, ManifestErrors errors)
    {
        ManifestMap map =
            node.Value as ManifestMap ?? throw errors.Invalid(node, "expected a Kubernetes object, which is a mapping");
        if (Text(map, "apiVersion")?.StartsWith("kustomize.config.k8s.io/", StringComparison.Ordinal) == true)
        {
            // The configuration of Kustomize is not an object in the cluster.
            Kustomization.Check(map, errors);
            return [];
        }

        // Aliases of nested lists could repeat objects almost without end.
        return (Text(map, "kind"), map.Entry("items")?.Content) switch
        {
            ([.., 'L', 'i', 's', 't'], { Value: ManifestList items } content)
                when node.Parent is null || (node == map && content == items) => Objects(items.Items, errors),
            ("List", _) => throw errors.Invalid(map, "the List has no items"),
            _ => [map],
        };
    }

    private static string? Text(ManifestMap map, string key) => Scalar(map, key)?.Text;

    private static ManifestScalar? Scalar(ManifestMap map, string key) =>
        map.Entry(key)?.Content.Value as ManifestScalar;

    // Consecutive objects become a List, and stay on their lines.
    private static string JoinJson(string text)
    {
        if (text.Length > UserFile.MaxLength || text.AsSpan().TrimStart() is not ['{', ..])
        {
            return text;
        }

        var objects = new List<string>();
        try
        {
            for (
                ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(text.TrimEnd());
                !rest.IsEmpty && objects.Count <= LimitedParser.MaxValues;

            )
            {
                var reader = new Utf8JsonReader(rest);
                reader.Read();
                reader.Skip();
                objects.Add(Encoding.UTF8.GetString(rest[..(int)reader.BytesConsumed]));
                rest = rest[(int)reader.BytesConsumed..];
            }
        }
        catch (JsonException)
        {
            // The text can still be YAML.
            return text;
        }

        return objects.Count == 1
            ? text
            : $$"""{"apiVersion": "v1", "kind": "List", "items": [{{string.Join(',', objects)}}]}""";
    }
}
