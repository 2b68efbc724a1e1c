namespace ConsulPets.Engine.Manifests;

/// <summary>The configuration of Kustomize. Only a plain list of files can be read without that program.</summary>
internal static class Kustomization
{
    public static bool IsFile(string path) =>
        Path.GetFileName(path).ToLowerInvariant() is "kustomization" or "kustomization.yaml" or "kustomization.yml";

    /// <summary>Returns the paths of the listed files.</summary>
    /// <param name="onNamespace">Receives a warning if the configuration sets a namespace. Null to refuse that.</param>
    /// <exception cref="ConsulPetsException">ManifestNotRendered.</exception>
    public static async Task<string[]> FilesAsync(
        string path,
        Action<string>? onNamespace,
        CancellationToken cancellationToken
    )
    {
        var errors = new ManifestErrors(path);
        string folder = Path.GetDirectoryName(path)!;
        string text = await ManifestFile.ReadAsync(path, cancellationToken);
        ManifestMap[] maps = [.. ManifestReader.Read(text.TrimStart('\uFEFF'), errors).OfType<ManifestMap>()];
        if (maps.Any(static map => map.Entry("namespace") is not null))
        {
            onNamespace?.Invoke(
                $"The field 'namespace' in '{path}' is ignored. To apply it, specify the output of 'kubectl kustomize'."
            );
        }

        return
        [
            .. maps.SelectMany(map => Check(map, errors, ignored: onNamespace is null ? null : "namespace"))
                .Select(item =>
                    item is ManifestScalar name && Path.Combine(folder, name.Text) is var file && File.Exists(file)
                        ? file
                        : throw errors.NeedsKustomize(item, "the resource is not a local file")
                ),
        ];
    }

    /// <summary>Refuses a configuration that changes objects, and returns its resources.</summary>
    public static IReadOnlyList<ManifestNode> Check(ManifestMap map, ManifestErrors errors, string? ignored = null) =>
        map.Entries.Find(entry =>
            entry.Key.Text is not ("apiVersion" or "kind" or "metadata" or "resources") && entry.Key.Text != ignored
        )
            is { } other
            ? throw errors.NeedsKustomize(other.Key, $"only Kustomize can apply '{other.Key.Text}'")
            : (map.Entry("resources")?.Content as ManifestList)?.Items ?? [];
}
