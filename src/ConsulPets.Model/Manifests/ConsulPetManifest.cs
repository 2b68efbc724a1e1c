using System.Collections.Specialized;

namespace ConsulPets;

/// <summary>The values of <see cref="ConsulPetManifestChange.Action"/>.</summary>
internal static class ManifestAction
{
    /// <summary>The conversion changed the value.</summary>
    public const string Changed = nameof(Changed);

    /// <summary>The conversion added the field.</summary>
    public const string Added = nameof(Added);

    /// <summary>The conversion removed the field.</summary>
    public const string Removed = nameof(Removed);

    /// <summary>The conversion changed nothing, but you need to check this field.</summary>
    public const string Noted = nameof(Noted);
}

/// <summary>A change that a conversion made to a manifest, or a note about a field.</summary>
public sealed record ConsulPetManifestChange
{
    /// <summary>Changed, Added, Removed, or Noted.</summary>
    public required string Action { get; init; }

    /// <summary>The new kind of the object.</summary>
    public required string Kind { get; init; }

    /// <summary>The name of the object.</summary>
    public required string Name { get; init; }

    /// <summary>The field, for example <c>spec.template.spec.containers[0].image</c>.</summary>
    public required string Path { get; init; }

    /// <summary>The line in the original manifest, starting at 1.</summary>
    public required int Line { get; init; }

    /// <summary>The previous value. Null if there was none.</summary>
    public string? From { get; init; }

    /// <summary>The new value. Null if there is none.</summary>
    public string? To { get; init; }

    /// <summary>The reason.</summary>
    public required string Reason { get; init; }

    /// <summary>Returns the action and the field.</summary>
    public override string ToString() => $"{Action} {Path}";
}

/// <summary>An object of a manifest, converted to the current Kubernetes API.</summary>
public sealed record ConsulPetManifest
{
    /// <summary>The kind.</summary>
    public required string Kind { get; init; }

    /// <summary>The API version.</summary>
    public required string ApiVersion { get; init; }

    /// <summary>The name of the object.</summary>
    public required string Name { get; init; }

    /// <summary>The file. Null if the manifest came from the pipeline.</summary>
    public string? Path { get; init; }

    /// <summary>The line in the original manifest where the object starts, starting at 1.</summary>
    public required int Line { get; init; }

    /// <summary>The changes and notes.</summary>
    public required IReadOnlyList<ConsulPetManifestChange> Changes
    {
        get;
        init => field = value as ResultList<ConsulPetManifestChange> ?? new(value);
    }

    /// <summary>The converted object: <c>$_.Content.spec.replicas</c>.</summary>
    public required OrderedDictionary Content { get; init; }
}
