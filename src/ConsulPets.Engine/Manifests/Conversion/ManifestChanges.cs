using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>Collects the changes to a manifest's objects.</summary>
internal sealed class ManifestChanges
{
    private readonly List<ConsulPetManifestChange> changes = [];

    public IReadOnlyList<ConsulPetManifestChange> All => changes;

    public void Add(JsonObject item, string path, string? from, string to, string reason) =>
        Add(item, from is null ? ManifestAction.Added : ManifestAction.Changed, path, from, to, reason);

    /// <summary>Adds a note, which the user sees as a warning.</summary>
    public void AddNote(JsonObject item, string path, string reason) =>
        Add(item, ManifestAction.Noted, path, null, null, reason);

    private void Add(JsonObject item, string action, string path, string? from, string? to, string reason) =>
        changes.Add(
            new ConsulPetManifestChange
            {
                Action = action,
                Kind = PreparedManifest.GetKind(item),
                Name = PreparedManifest.GetName(item),
                Path = path,
                Line = 0,
                From = from,
                To = to,
                Reason = reason,
            }
        );
}
