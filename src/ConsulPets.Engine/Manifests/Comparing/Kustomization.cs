namespace ConsulPets.Engine.Manifests;

/// <summary>The configuration of Kustomize. Only a plain list of files can be read without that program.</summary>
internal static class Kustomization
{
    public static bool IsFile(string path) =>
        Path.GetFileName(path).ToLowerInvariant() is "kustomization" or "kustomization.yaml" or "kustomization.yml";

    /// <summary>Returns the paths of the listed files.</summary>
    /// <param name="onNamespace">Receives a warning if the configuration sets a namespace. Null to refuse that.</param>
    /// <exception cref="ConsulPetsException">ManifestNotRendered.</exception>
    public static async Task<string[]> ListFilesAsync(
        string path,
        Action<string>? onNamespace,
        CancellationToken cancellationToken
    )
    {
        var errors = new ManifestErrors(path);
        string folder = Path.GetDirectoryName(path)!;
        string text = await ManifestFile.ReadAsync(path, cancellationToken);
        ManifestMap[] maps = [.. ManifestReader.Read(text, errors).OfType<ManifestMap>()];
        if (maps.Any(static map => map.FindEntry("namespace") is not null))
        {
            onNamespace?.Invoke(
                $"The field 'namespace' in '{path}' is ignored. To apply it, specify the output of 'kubectl kustomize'."
            );
        }

        string? ignoredKey = onNamespace is null ? null : "namespace";
        var files = new List<string>();
        foreach (ManifestNode resource in maps.SelectMany(map => Check(map, errors, ignoredKey)))
        {
            string? file = resource is ManifestScalar name ? Path.Combine(folder, name.Text) : null;
            if (file is null || !File.Exists(file))
            {
                throw errors.CreateKustomizeError(resource, "the resource is not a local file");
            }

            files.Add(file);
        }

        return [.. files];
    }

    /// <summary>Refuses a configuration that changes objects, and returns its resources.</summary>
    public static IReadOnlyList<ManifestNode> Check(ManifestMap map, ManifestErrors errors, string? ignoredKey = null)
    {
        foreach (ManifestEntry entry in map.Entries)
        {
            string key = entry.Key.Text;
            if (key is not ("apiVersion" or "kind" or "metadata" or "resources") && key != ignoredKey)
            {
                throw errors.CreateKustomizeError(entry.Key, $"only Kustomize can apply '{key}'");
            }
        }

        return map.FindEntry("resources")?.Content is ManifestList resources ? resources.Items : [];
    }
}
