using System.Text.Json.Nodes;
using ConsulPets.Mesh;

namespace ConsulPets.Snapshots;

/// <summary>
/// Describes how a restored config entry lasts, if a custom resource owns it. The injector overwrites the entry at its
/// next sync.
/// </summary>
internal static class OwnedEntries
{
    // The values below these fields can be secrets.
    private static readonly string[] Sensitive =
    [
        .. "header queryParam requestHeaders responseHeaders verifyClaims config arguments envoyListenerJSON envoyClusterJSON".Split(
            ' '
        ),
    ];

    /// <summary>
    /// Returns the entry after a write. Null unless the injector has written the saved entry or the current one.
    /// </summary>
    public static MeshEntry? After(EntryWrite write, JsonObject? current) =>
        write.Index is not null
        && ResourceKind.OfEntry(write.Saved.Kind) is { } kind
        && (new MeshEntry(kind, write.Body).Owner ?? new MeshEntry(kind, current ?? []).Owner) is not null
            ? new(kind, write.Body)
            : null;

    /// <summary>
    /// Returns the lines for the plan and the result. None if the resource already describes the entry.
    /// </summary>
    /// <param name="resources">Null if the account cannot list them.</param>
    public static IEnumerable<string> Notes(
        MeshEntry entry,
        IReadOnlyList<MeshResource>? resources,
        ObservedWorkload set
    )
    {
        MeshResource? resource = resources?.FirstOrDefault(one =>
            one.EntryId.Equals(entry.Id, StringComparison.OrdinalIgnoreCase)
        );
        if (entry.Kind.HasSameFields && resource?.Matches(entry) == true)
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
        JsonObject spec = ResourceSpec.Of(entry);
        bool isEnterprise = entry.Json.Text("Namespace").Length > 0;
        if (
            !entry.Kind.HasSameFields
            || isEnterprise
            || ResourceSpec.Values(spec).Keys.Any(static path => path.Split('.').Intersect(Sensitive).Any())
        )
        {
            string show = set.Scope.Locate($"Invoke-ConsulApi config/{entry.Id} {set.Name} | ConvertTo-Json -Depth 20");
            return
            [
                $"{problem} The resource needs the restored values, which can contain secrets. "
                    + "To see them after the restore, run:",
                show,
            ];
        }

        if (resources is null)
        {
            return [$"{problem} The resource must exist with this 'spec': {spec.ToJsonString()}"];
        }

        return resource is null
            ? [$"{problem} To create the resource, add it to your manifests, or run:", Create(entry, spec).Text(set)]
            :
            [
                $"{problem} To keep the restored values, put them into the manifest of the resource, and run:",
                set.Scope.Locate(Replace(resource, spec)),
            ];
    }

    private static ShellCommand Replace(MeshResource resource, JsonObject spec)
    {
        string patch = $$"""[{"op":"add","path":"/spec","value":{{spec.ToJsonString()}}}]""";
        return $"kubectl patch {resource.Kind.Plural}.{ResourceKind.Group} {resource.Name} --namespace "
            + $"{resource.Namespace} --type=json --patch {patch}";
    }

    private static Suggestion.Configure Create(MeshEntry entry, JsonObject spec)
    {
        // Only the resource for intentions can have another name than its entry.
        string plain = string.Concat(
                entry.Name.ToLowerInvariant().Select(static letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-')
            )
            .Trim('-');
        string name = entry.Kind == ResourceKind.Intentions ? plain : entry.Name;
        var manifest = new JsonObject
        {
            ["apiVersion"] = $"{ResourceKind.Group}/{ResourceKind.Version}",
            ["kind"] = entry.Kind.Name,
            ["metadata"] = new JsonObject { ["name"] = entry.Name == "*" ? "all-services" : name },
            ["spec"] = spec,
        };
        return new($"kubectl create --filename=-", manifest.ToJsonString());
    }
}
