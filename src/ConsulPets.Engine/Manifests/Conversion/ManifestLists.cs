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
            InheritKind(item, editor);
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
            ManifestScalar? kind = FindScalar(map, "kind");
            if (
                kind is null
                || !IsListKind(kind.Text)
                || map.FindEntry("items")?.Content.Value is not ManifestList items
            )
            {
                continue;
            }

            ConvertOldLists(items.Items, editor);
            ManifestScalar? version = FindScalar(map, "apiVersion");
            if (
                version is not null
                && version.Text.Split('/')[^1] is "v1alpha1" or "v1beta1" or "v1beta2" or "v2alpha1"
            )
            {
                editor.Replace(version, "v1");
                editor.Replace(kind, "List");
            }
        }
    }

    public static IEnumerable<ManifestMap> Objects(IEnumerable<ManifestNode> nodes, ManifestErrors errors) =>
        nodes.Where(static node => !node.IsNull).SelectMany(node => GetObjects(node, errors));

    private static IEnumerable<ManifestMap> GetObjects(ManifestNode node, ManifestErrors errors)
    {
        ManifestMap map =
            node.Value as ManifestMap
            ?? throw errors.CreateInvalidError(node, "expected a Kubernetes object, which is a mapping");
        string apiVersion = FindText(map, "apiVersion") ?? string.Empty;
        if (apiVersion.StartsWith("kustomize.config.k8s.io/", StringComparison.Ordinal))
        {
            // The configuration of Kustomize is not an object in the cluster.
            Kustomization.Check(map, errors);
            return [];
        }

        string kind = FindText(map, "kind") ?? string.Empty;
        ManifestNode? content = map.FindEntry("items")?.Content;
        if (IsListKind(kind) && content?.Value is ManifestList items)
        {
            // Aliases of nested lists could repeat objects almost without end.
            bool usesAlias = node is ManifestAlias || content is ManifestAlias;
            if (node.Parent is null || !usesAlias)
            {
                return Objects(items.Items, errors);
            }
        }

        if (kind == "List")
        {
            throw errors.CreateInvalidError(map, "the List has no items");
        }

        return [map];
    }

    // For example, an item of a ServiceList gets the kind Service and the API version of the list.
    private static void InheritKind(ManifestMap item, ManifestEditor editor)
    {
        if (item.Entries.Count == 0 || item.Parent?.Parent is not ManifestMap list)
        {
            return;
        }

        if (FindText(item, "kind") is not null || FindText(item, "apiVersion") is not null)
        {
            return;
        }

        string listKind = FindText(list, "kind") ?? string.Empty;
        string? apiVersion = FindText(list, "apiVersion");
        bool isTypedList = IsListKind(listKind) && listKind != "List";
        if (isTypedList && apiVersion is not null)
        {
            editor.Insert(item, item.Entries[^1], "apiVersion", apiVersion);
            editor.Insert(item, item.Entries[^1], "kind", listKind[..^"List".Length]);
        }
    }

    private static bool IsListKind(string kind) => kind.EndsWith("List", StringComparison.Ordinal);

    private static string? FindText(ManifestMap map, string key) => FindScalar(map, key)?.Text;

    private static ManifestScalar? FindScalar(ManifestMap map, string key) =>
        map.FindEntry(key)?.Content.Value as ManifestScalar;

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
            ReadOnlySpan<byte> remainingBytes = Encoding.UTF8.GetBytes(text.TrimEnd());
            while (!remainingBytes.IsEmpty && objects.Count <= LimitedParser.MaxValues)
            {
                var reader = new Utf8JsonReader(remainingBytes);
                reader.Read();
                reader.Skip();
                objects.Add(Encoding.UTF8.GetString(remainingBytes[..(int)reader.BytesConsumed]));
                remainingBytes = remainingBytes[(int)reader.BytesConsumed..];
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
