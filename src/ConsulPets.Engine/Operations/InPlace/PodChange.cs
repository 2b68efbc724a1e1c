using System.Text.Json.Nodes;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>The update that a server needs, with the values to write to its running Pod.</summary>
internal sealed record PodChange(ServerUpdate Update)
{
    /// <summary>Null if the image of the Consul container stays.</summary>
    public string? Image { get; init; }

    /// <summary>The new images of init containers, by container.</summary>
    public IReadOnlyDictionary<string, string> InitImages { get; init; } = new Dictionary<string, string>();

    /// <summary>The annotations that change. Null removes one.</summary>
    public IReadOnlyDictionary<string, string?> Annotations { get; init; } = new Dictionary<string, string?>();

    /// <summary>Whether the Pod gets or loses <see cref="ServiceLabel"/>. Null if that stays as it is.</summary>
    public bool? HasServiceLabel { get; init; }

    public JsonObject Resources { get; init; } = [];

    /// <summary>
    /// The resources with which the container runs. Null if a running Pod cannot return to them, because it would lose
    /// a request or a limit.
    /// </summary>
    public JsonObject? RunningResources { get; init; }

    /// <summary>The folders of the Consul container that must have new files, with the digest of these.</summary>
    public IReadOnlyDictionary<string, string> FolderDigests { get; init; } = new Dictionary<string, string>();

    /// <inheritdoc cref="InPlaceChange.FilesChangedAt"/>
    public DateTimeOffset? FilesEditedAt { get; init; }

    public PodChange With(UpdateMethod method, string reason) =>
        this with
        {
            Update = Update.WithRequirement(method, reason),
        };

    public PodChange With(IEnumerable<SetupDifference> differences, Version? version) =>
        this with
        {
            Update = Update with
            {
                Requirements =
                [
                    .. Update.Requirements,
                    .. differences.Select(difference => UpdateMethods.GetRequirement(difference, version)),
                ],
            },
        };

    public PodChange WithFolder(string folder, string digest) =>
        this with
        {
            FolderDigests = new Dictionary<string, string>(FolderDigests) { [folder] = digest },
            Update = Update with { NeedsFiles = true },
        };

    public PodChange WithAnnotation(string name, string? value) =>
        this with
        {
            Annotations = new Dictionary<string, string?>(Annotations) { [name] = value },
        };
}
