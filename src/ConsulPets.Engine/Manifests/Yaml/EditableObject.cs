using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>An object in a manifest's text. It edits the text and records the changes.</summary>
internal sealed class EditableObject(ManifestMap root, ManifestEditor editor, ManifestErrors errors)
{
    private readonly List<ConsulPetManifestChange> changes = [];

    public ManifestMap Root => root;

    /// <summary>The object before any change.</summary>
    public JsonElement Json { get; } = ManifestJson.ToElement(root, errors);

    public ManifestErrors Errors => errors;

    public string ApiVersion => Json.Text("apiVersion");

    public string Kind => field ??= Json.Text("kind");

    /// <summary>The kind after the conversion.</summary>
    public string NewKind { get; set; } = string.Empty;

    public string Name => field ??= Json.Name();

    public IReadOnlyList<ConsulPetManifestChange> Changes => changes;

    public Dictionary<string, string> TemplateLabels => field ??= Json.Template().Labels();

    /// <summary>The index of the container that runs a Consul server.</summary>
    public int? ConsulContainerIndex { get; private set; }

    public bool IsWorkload => Kind is "PetSet" or "StatefulSet" or "DaemonSet";

    /// <summary>Finds the container that runs a Consul server.</summary>
    /// <param name="configMaps">The ConfigMaps in the manifest.</param>
    public void DetectConsulContainer(IReadOnlyList<JsonElement> configMaps)
    {
        PetSetKind kind = Kind == "DaemonSet" ? PetSetKind.DaemonSet : PetSetKind.StatefulSet;
        if (IsWorkload && ConsulRoles.Detect(Json, kind, configMaps) == ConsulRole.Server)
        {
            ConsulContainerIndex = ConsulContainer.IndexOf(Json.PodSpec());
        }
    }

    /// <summary>
    /// Returns an entry of a mapping or of its merged mappings; null if it does not exist or its value is null.
    /// </summary>
    public static (ManifestMap FindMap, ManifestEntry Entry)? Find(ManifestMap map, string key)
    {
        if (map.FindEntry(key) is { } entry)
        {
            return entry.Content.IsNull ? null : (map, entry);
        }

        return map.GetMergedMaps()
            .Select(mergedMap => Find(mergedMap, key))
            .FirstOrDefault(static mergedEntry => mergedEntry is not null);
    }

    public ManifestMap? FindMapAt(params ReadOnlySpan<string> path)
    {
        ManifestMap? map = root;
        foreach (string key in path)
        {
            map = map is null ? null : FindMap(map, key);
        }

        return map;
    }

    public ManifestScalar? FindScalar(ManifestMap map, string key) =>
        Cast<ManifestScalar>(Find(map, key)?.Entry.Content, "a string or a number");

    public string? FindText(ManifestMap map, string key) => FindScalar(map, key)?.Text;

    public ManifestMap? FindMap(ManifestMap map, string key) =>
        Cast<ManifestMap>(Find(map, key)?.Entry.Content, "a mapping");

    public ManifestList? FindList(ManifestMap map, string key) =>
        Cast<ManifestList>(Find(map, key)?.Entry.Content, "a list");

    /// <summary>Returns the mappings in a list.</summary>
    public ManifestMap[] GetMaps(ManifestMap map, string key)
    {
        var maps = new List<ManifestMap>();
        foreach (ManifestNode item in FindList(map, key)?.Items ?? [])
        {
            ManifestMap itemMap = Cast<ManifestMap>(item, "a mapping")
                ?? throw errors.CreateInvalidError(item, "expected a mapping");
            maps.Add(itemMap);
        }

        return [.. maps];
    }

    public void Change(ManifestScalar scalar, string path, string value, string reason)
    {
        editor.Replace(scalar, value);
        AddChange(ManifestAction.Changed, path, scalar, scalar.Text, value, reason);
    }

    public void Change(ManifestScalar scalar, string path, int value, string reason)
    {
        editor.Replace(scalar, value);
        AddChange(ManifestAction.Changed, path, scalar, scalar.Text, FormattableString.Invariant($"{value}"), reason);
    }

    public void Remove(ManifestMap map, ManifestEntry entry, string path, string reason)
    {
        editor.Remove(map, entry);
        AddChange(ManifestAction.Removed, path, entry.Key, Describe(entry.Content), null, reason);
    }

    public void Remove(ManifestList list, int index, string path, string reason)
    {
        editor.Remove(list, index);
        AddChange(
            ManifestAction.Removed,
            FormattableString.Invariant($"{path}[{index}]"),
            list.Items[index],
            Describe(list.Items[index]),
            null,
            reason
        );
    }

    /// <param name="nextKey">The entry before which to add the new one, if it exists.</param>
    public void Add(ManifestMap map, string? nextKey, string key, JsonNode value, string path, string reason)
    {
        int index = nextKey is null ? -1 : map.Entries.FindIndex(entry => entry.Key.Text == nextKey);
        ManifestEntry previousEntry = index > 0 ? map.Entries[index - 1] : map.Entries[^1];
        editor.Insert(map, previousEntry, key, value);
        AddChange(ManifestAction.Added, path, previousEntry.Key, null, value.ToJsonString(), reason);
    }

    /// <summary>Records a warning about a value that stays as it is.</summary>
    public void Warn(ManifestNode node, string path, string reason) =>
        AddChange(ManifestAction.Noted, path, node, null, null, reason);

    private void AddChange(string action, string path, ManifestNode node, string? from, string? to, string reason) =>
        changes.Add(
            new ConsulPetManifestChange
            {
                Action = action,
                Kind = NewKind.Length > 0 ? NewKind : Kind,
                Name = Name,
                Path = path,
                Line = node.Line,
                From = from,
                To = to,
                Reason = reason,
            }
        );

    private T? Cast<T>(ManifestNode? node, string expectedType)
        where T : ManifestNode
    {
        if (node is null || node.IsNull)
        {
            return null;
        }

        return node.Value as T ?? throw errors.CreateInvalidError(node, $"expected {expectedType}");
    }

    private string Describe(ManifestNode node) =>
        node.Value switch
        {
            ManifestScalar scalar => scalar.Text,
            ManifestMap map => ManifestJson.ToElement(map, errors).GetRawText(),
            _ => "[…]",
        };
}
