using System.Collections.Specialized;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <param name="Text">The original text with the changes.</param>
/// <param name="Originals">
/// The objects before the conversion, in the same order. Null for an object that has not changed.
/// </param>
internal sealed record ConvertedManifest(
    string Text,
    IReadOnlyList<ConsulPetManifest> Manifests,
    IReadOnlyList<JsonElement?> Originals
);

/// <summary>
/// Converts old manifests for current versions of Kubernetes. It edits the text and reads the objects from the result,
/// so that both are equal. A second conversion changes nothing.
/// </summary>
internal static class ManifestConverter
{
    // The API server sets these fields, so a saved object can contain them.
    private static readonly string[] ApiServerFields =
    [
        "uid",
        "resourceVersion",
        "generation",
        "creationTimestamp",
        "selfLink",
        "managedFields",
        "deletionTimestamp",
        "deletionGracePeriodSeconds",
    ];

    /// <exception cref="ConsulPetsException">
    /// ManifestInvalid, ManifestNotRendered, ManifestNotConvertible, ManifestTooLarge.
    /// </exception>
    public static ConvertedManifest Convert(string text, string? path)
    {
        var errors = new ManifestErrors(path ?? ManifestErrors.Input);
        try
        {
            return Convert(text, path, errors);
        }
        catch (OutOfMemoryException)
        {
            throw errors.CreateTooLargeError("The manifest needs more memory than this process has");
        }
    }

    /// <summary>Returns the objects of a text as they are written.</summary>
    public static IReadOnlyList<JsonObject> Read(string text, string? path)
    {
        var errors = new ManifestErrors(path ?? ManifestErrors.Input);
        string content = ManifestLists.Normalize(text, errors);
        return [.. ParseObjects(content, errors).Select(static item => JsonObject.Create(item)!)];
    }

    private static ConvertedManifest Convert(string text, string? path, ManifestErrors errors)
    {
        string content = ManifestLists.Normalize(text, errors);

        // The parsed text is 30 times as large as the text. Each step has its own method, so that only one such tree is
        // in memory.
        (string editedText, EditedObject[]? objects) = Edit(content, errors);
        if (objects is null)
        {
            return Convert(editedText, path);
        }

        JsonElement[] convertedObjects =
            editedText == content ? [.. objects.Select(static item => item.Json)] : ParseObjects(editedText, errors);
        ConsulPetManifest[] manifests =
        [
            .. objects.Zip(convertedObjects, (item, json) => CreateManifest(json, item, path)),
        ];
        JsonElement?[] originals =
        [
            .. objects.Select(static item => item.Changes.Count == 0 ? (JsonElement?)null : item.Json),
        ];
        return new ConvertedManifest(editedText, manifests, originals);
    }

    // Returns no objects if it has only expanded the aliases that need a change.
    private static (string Text, EditedObject[]? ReadValidObjects) Edit(string content, ManifestErrors errors)
    {
        var editor = new ManifestEditor(content, errors);
        IReadOnlyList<ManifestNode> documents = ManifestReader.Read(content, errors);
        EditableObject[] objects = [.. ReadValidObjects(documents, editor, errors)];
        if (objects.Length == 0)
        {
            throw errors.CreateInvalidError(1, 1, "the manifest contains no object");
        }

        Convert(objects);
        ManifestLists.ConvertOldLists(documents, editor);
        if (editor.ExpandEditedAliases(documents) is { } expandedText)
        {
            return (expandedText, null);
        }

        EditedObject[] editedObjects =
        [
            .. objects.Select(static item => new EditedObject(item.Json, item.Root.Line, item.Changes)),
        ];
        return (editor.Build(), editedObjects);
    }

    private static JsonElement[] ParseObjects(string text, ManifestErrors errors) =>
        [
            .. ManifestLists
                .Objects(ManifestReader.Read(text, errors), errors)
                .Select(map => ManifestJson.ToElement(map, errors)),
        ];

    private static void Convert(EditableObject[] objects)
    {
        ILookup<string, JsonElement> configMapsByName = objects
            .Where(static item => item.Kind == "ConfigMap")
            .ToLookup(static item => item.Name, static item => item.Json);
        foreach (EditableObject item in objects)
        {
            JsonElement[] configMaps = item.IsWorkload
                ? [.. new TemplateReferences(item.Json).ConfigMaps.SelectMany(name => configMapsByName[name])]
                : [];
            item.DetectConsulContainer(configMaps);
            RemoveApiServerFields(item);
            ApiVersionRules.Convert(item);
            if (item.IsWorkload)
            {
                WorkloadRules.Convert(item);
                if (item.ConsulContainerIndex is { } container)
                {
                    ConsulServerRules.Convert(item, container, configMaps);
                }
            }
        }

        ConvertServices(objects);
    }

    private static void ConvertServices(EditableObject[] objects)
    {
        // Indexed by label, so that the time stays linear for thousands of objects.
        ILookup<(string, string), EditableObject> workloadsByLabel = objects
            .Where(static item => item.IsWorkload)
            .SelectMany(static workload =>
                workload.TemplateLabels.Select(label => (Label: (label.Key, label.Value), Workload: workload))
            )
            .ToLookup(static pair => pair.Label, static pair => pair.Workload);
        foreach (EditableObject service in objects)
        {
            Dictionary<string, string>? selector = ServiceRules.FindSelector(service);
            if (selector is null || selector.Count == 0)
            {
                continue;
            }

            (string key, string value) = selector.First();
            EditableObject? workload = workloadsByLabel[(key, value)]
                .FirstOrDefault(candidate => ServiceRules.Selects(selector, candidate));
            if (workload is not null)
            {
                ServiceRules.Convert(service, workload);
            }
        }
    }

    private static void RemoveApiServerFields(EditableObject item)
    {
        const string Reason = "the API server sets this field";
        if (item.Root.FindEntry("status") is { } status)
        {
            item.Remove(item.Root, status, "status", Reason);
        }

        if (item.FindMapAt("metadata") is { } metadata)
        {
            foreach (string field in ApiServerFields)
            {
                if (metadata.FindEntry(field) is { } entry)
                {
                    item.Remove(metadata, entry, $"metadata.{field}", Reason);
                }
            }
        }
    }

    private static IEnumerable<EditableObject> ReadValidObjects(
        IReadOnlyList<ManifestNode> documents,
        ManifestEditor editor,
        ManifestErrors errors
    )
    {
        foreach (ManifestMap map in ManifestLists.Objects(documents, errors))
        {
            var item = new EditableObject(map, editor, errors);
            CheckRequiredFields(item);
            ManifestTypos.Check(item);
            yield return item;
        }
    }

    private static void CheckRequiredFields(EditableObject item)
    {
        ManifestMap map = item.Root;
        foreach (string key in (string[])["apiVersion", "kind"])
        {
            if (string.IsNullOrEmpty(item.FindText(map, key)))
            {
                throw item.Errors.CreateInvalidError(map, $"the object has no {key}");
            }
        }

        // In quotation marks, a template expression is valid YAML.
        if ($"{item.Name}{FindFirstImage(item)}".Contains("{{", StringComparison.Ordinal))
        {
            throw item.Errors.CreateNotRenderedError(map.Line, map.Column);
        }

        ManifestMap metadata = item.FindMapAt("metadata")
            ?? throw item.Errors.CreateInvalidError(map, $"the {item.Kind} has no metadata");
        foreach (string key in (string[])["name", "namespace"])
        {
            if (
                item.Json.Find("metadata", key) is { ValueKind: not JsonValueKind.String }
                && item.FindScalar(metadata, key) is { } scalar
            )
            {
                throw item.Errors.CreateInvalidError(
                    scalar,
                    $"the {key} must be a string, so put '{scalar.Text}' in quotation marks"
                );
            }
        }

        if (string.IsNullOrEmpty(item.FindText(metadata, "name")))
        {
            throw item.Errors.CreateInvalidError(metadata, $"the {item.Kind} has no name");
        }
    }

    private static string? FindFirstImage(EditableObject item) =>
        item.Json.PodSpec().Items("containers").Select(static container => container.Text("image")).FirstOrDefault();

    private static ConsulPetManifest CreateManifest(JsonElement json, EditedObject item, string? path) =>
        new()
        {
            Kind = json.Text("kind"),
            ApiVersion = json.Text("apiVersion"),
            Name = json.Name(),
            Path = path,
            Line = item.Line,
            Changes = [.. item.Changes.OrderBy(static change => change.Line)],
            Content = (OrderedDictionary)ToDictionary(json)!,
        };

    private static object? ToDictionary(JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                var map = new ResultObject();
                foreach (JsonProperty property in value.EnumerateObject())
                {
                    map[property.Name] = ToDictionary(property.Value);
                }

                return map;
            case JsonValueKind.Array:
                return value.EnumerateArray().Select(ToDictionary).ToArray();
            case JsonValueKind.Number:
                return value.TryGetInt64(out long integer) ? integer : (object)value.GetDouble();
            case JsonValueKind.String:
                return value.GetString();
            case JsonValueKind.True or JsonValueKind.False:
                return value.GetBoolean();
            default:
                return null;
        }
    }

    private sealed record EditedObject(JsonElement Json, int Line, IReadOnlyList<ConsulPetManifestChange> Changes);
}
