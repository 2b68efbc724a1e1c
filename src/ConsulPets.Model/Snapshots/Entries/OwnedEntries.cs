using System.Text.Json.Nodes;
using ConsulPets.Mesh;

namespace ConsulPets.Snapshots;

/// <summary>
/// Describes how to keep a restored config entry, if a custom resource owns it. The injector overwrites the entry at
/// its next sync.
/// </summary>
internal static class OwnedEntries
{
    // The values below these fields can be secrets.
    private static readonly string[] SensitiveFields =
    [
        "header",
        "queryParam",
        "requestHeaders",
        "responseHeaders",
        "verifyClaims",
        "config",
        "arguments",
        "envoyListenerJSON",
        "envoyClusterJSON",
    ];

    /// <summary>
    /// Returns the entry after a write. Null unless the injector has written the saved entry or the current one.
    /// </summary>
    public static MeshEntry? FindManagedEntry(EntryWrite write, JsonObject? current)
    {
        if (write.Index is null || ResourceKind.FindByEntryKind(write.Saved.Kind) is not { } kind)
        {
            return null;
        }

        var restoredEntry = new MeshEntry(kind, write.Body);
        var currentEntry = new MeshEntry(kind, current ?? []);
        bool hasOwner = restoredEntry.Owner is not null || currentEntry.Owner is not null;
        return hasOwner ? restoredEntry : null;
    }

    /// <summary>
    /// Returns the lines for the plan and the result. None if the resource already describes the entry.
    /// </summary>
    /// <param name="resources">Null if the account cannot list them.</param>
    public static IEnumerable<string> GetNotes(
        MeshEntry entry,
        IReadOnlyList<MeshResource>? resources,
        ObservedWorkload set
    )
    {
        MeshResource? resource = resources?.FirstOrDefault(candidate =>
            candidate.EntryId.Equals(entry.Id, StringComparison.OrdinalIgnoreCase)
        );
        if (entry.Kind.HasSameFields && resource is not null && resource.Matches(entry))
        {
            return [];
        }

        string problem = (resources, resource) switch
        {
            (null, _) => $"The {entry.Kind.Name} resource for '{entry.Name}', which this account cannot read, "
                + $"can undo the restore of '{entry.Id}'.",
            (_, null) =>
                $"No {entry.Kind.Name} resource describes '{entry.Id}' anymore, so nothing manages the restored entry.",
            _ => $"The resource {resource} owns '{entry.Id}', and its next sync undoes the restore.",
        };
        JsonObject spec = ResourceSpec.FromEntry(entry);
        bool isEnterprise = entry.Json.GetString("Namespace").Length > 0;
        if (!entry.Kind.HasSameFields || isEnterprise || HasSensitiveField(spec))
        {
            string showCommand = set.Scope.FormatCommand(
                $"Invoke-ConsulApi config/{entry.Id} {set.Name} | ConvertTo-Json -Depth 20"
            );
            return
            [
                $"{problem} The resource needs the restored values, which can contain secrets. "
                    + "To see them after the restore, run:",
                showCommand,
            ];
        }

        if (resources is null)
        {
            return [$"{problem} The resource must exist with this 'spec': {spec.ToJsonString()}"];
        }

        return resource is null
            ?
            [
                $"{problem} To create the resource, add it to your manifests. Or set $resourceNamespace "
                    + "to its original namespace, which the entry does not record, and run:",
                SuggestCreate(entry, spec).ToCommandText(set),
            ]
            :
            [
                $"{problem} To keep the restored values, put them into the manifest of the resource, and run:",
                set.Scope.FormatCommand(SuggestPatch(resource, spec)),
            ];
    }

    private static bool HasSensitiveField(JsonObject spec) =>
        ResourceSpec.Flatten(spec).Keys.Any(static path => path.Split('.').Intersect(SensitiveFields).Any());

    private static ShellCommand SuggestPatch(MeshResource resource, JsonObject spec)
    {
        string patch = $$"""[{"op":"add","path":"/spec","value":{{spec.ToJsonString()}}}]""";
        return $"kubectl patch {resource.Kind.Plural}.{ResourceKind.Group} {resource.Name} --namespace "
            + $"{resource.Namespace} --type=json --patch {patch}";
    }

    private static Suggestion.Configure SuggestCreate(MeshEntry entry, JsonObject spec)
    {
        // Only the resource for intentions can have another name than its entry.
        string sanitizedName = string.Concat(
                entry.Name.ToLowerInvariant().Select(static letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-')
            )
            .Trim('-');
        string name = entry.Kind == ResourceKind.Intentions ? sanitizedName : entry.Name;
        var manifest = new JsonObject
        {
            ["apiVersion"] = $"{ResourceKind.Group}/{ResourceKind.Version}",
            ["kind"] = entry.Kind.Name,
            ["metadata"] = new JsonObject { ["name"] = entry.Name == "*" ? "all-services" : name },
            ["spec"] = spec,
        };
        // A resource in another namespace would make the injector reject the original manifest.
        return new($"kubectl create --filename=- --namespace ($resourceNamespace ?? 'unset')", manifest.ToJsonString());
    }
}
