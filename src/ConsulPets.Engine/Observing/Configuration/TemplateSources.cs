using System.Text;
using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>An entry of a Secret or a ConfigMap.</summary>
/// <param name="Content">Null if the object lacks the entry.</param>
internal sealed record SourceEntry(string Kind, string Name, string Key, byte[]? Content)
{
    public string Text => Encoding.UTF8.GetString(Content ?? []);
}

/// <summary>
/// A workload with the objects that its Pods depend on. Those that do not exist or cannot be read are missing.
/// </summary>
/// <param name="Files">The Secrets and ConfigMaps.</param>
/// <param name="Services">All Services of the namespace. Null if they cannot be read.</param>
internal sealed record TemplateSources(
    JsonElement Workload,
    IReadOnlyList<(string Kind, JsonElement Item)> Files,
    IReadOnlyList<JsonElement>? Services
)
{
    /// <summary>The names of the Secrets and ConfigMaps that cannot be read.</summary>
    public IReadOnlyList<string> UnreadFiles { get; init; } = [];

    public JsonElement Server => ConsulContainer.Find(Workload.PodSpec());

    public static async Task<TemplateSources> ReadAsync(
        ClusterConnection cluster,
        JsonElement workload,
        CancellationToken cancellationToken
    )
    {
        var references = new TemplateReferences(workload);
        Task<IReadOnlyList<JsonElement>?> services = cluster.ReadOptionalAsync(
            timeoutToken =>
                cluster.Api.ListAsync(KubernetesResource.Services, workload.Namespace(), null, null, timeoutToken),
            cancellationToken
        );
        (string, JsonElement)[]?[] files = await Task.WhenAll(
            references
                .ConfigMaps.Select(name => FindAsync(KubernetesResource.ConfigMaps, name))
                .Concat(references.Secrets.Select(name => FindAsync(KubernetesResource.Secrets, name)))
        );
        IEnumerable<string> unreadFiles = references
            .ConfigMaps.Concat(references.Secrets)
            .Where((_, index) => files[index] is null);
        return new(workload, [.. files.SelectMany(static matches => matches ?? [])], await services)
        {
            UnreadFiles = [.. unreadFiles],
        };

        Task<(string, JsonElement)[]?> FindAsync(KubernetesResource resource, string name) =>
            cluster.ReadOptionalAsync<(string, JsonElement)[]>(
                async timeoutToken =>
                    await cluster.Api.FindAsync(resource, workload.Namespace(), name, timeoutToken) is { } item
                        ? [(resource.Kind, item)]
                        : [],
                cancellationToken
            );
    }

    /// <summary>
    /// Returns the entry that a variable of a container gets. Null if it has another source, or if that is unknown.
    /// </summary>
    public SourceEntry? FindVariableEntry(JsonElement variable) =>
        variable.Find("valueFrom", "secretKeyRef") is { } secret
            ? FindEntry("Secret", secret.Text("name"), secret.Text("key"))
            : FindEntry(
                "ConfigMap",
                variable.Text("valueFrom", "configMapKeyRef", "name"),
                variable.Text("valueFrom", "configMapKeyRef", "key")
            );

    /// <summary>
    /// Returns the entry behind a file of the Consul container. Null if it comes from another kind of volume, or if
    /// that is unknown.
    /// </summary>
    public SourceEntry? FindFileEntry(string path)
    {
        if (DataFolder.FindMount(Server, path) is not { } mount)
        {
            return null;
        }

        string mountPath = mount.Text("mountPath").TrimEnd('/');
        string relativePath = path[mountPath.Length..].TrimStart('/');
        string file = $"{mount.Text("subPath")}/{relativePath}".Trim('/');
        SourceEntry?[] candidates =
        [
            .. from volume in Workload.PodSpec().Items("volumes")
            where volume.Text("name") == mount.Text("name")
            from source in volume.Items("projected", "sources").DefaultIfEmpty(volume)
            select FindVolumeEntry(source, file),
        ];
        if (candidates.Length == 1)
        {
            return candidates[0];
        }

        return Array.Find(candidates, static entry => entry?.Content is not null);
    }

    public IEnumerable<SourceEntry> ListAllEntries() =>
        from source in Files
        from key in source.Item.Map("data").Keys
        select FindEntry(source.Kind, source.Item.Name(), key)!;

    /// <summary>Returns the entries of the ConfigMaps and Secrets that the Consul container mounts.</summary>
    public IEnumerable<SourceEntry> ListMountedEntries()
    {
        HashSet<string> volumes = [.. Server.Items("volumeMounts").Select(static mount => mount.Text("name"))];
        return from volume in Workload.PodSpec().Items("volumes")
            where volumes.Contains(volume.Text("name"))
            from source in volume.Items("projected", "sources").DefaultIfEmpty(volume)
            from entry in ListEntries(source)
            select entry;
    }

    private IEnumerable<SourceEntry> ListEntries(JsonElement source)
    {
        ((string kind, string name), IEnumerable<JsonElement> items) = ParseVolumeSource(source);
        string[] selectedKeys = [.. items.Select(static item => item.Text("key"))];
        return Files
            .Where(file => file.Kind == kind && file.Item.Name() == name)
            .SelectMany(static file => file.Item.Map("data").Keys)
            .Where(key => selectedKeys.Length == 0 || selectedKeys.Contains(key))
            .Select(key => FindEntry(kind, name, key)!);
    }

    private static ((string Kind, string Name) Object, IEnumerable<JsonElement> Items) ParseVolumeSource(
        JsonElement source
    ) =>
        source.Find("secret") is { } secret
            ? (("Secret", secret.TextOrNull("secretName") ?? secret.Text("name")), secret.Items("items"))
            : (("ConfigMap", source.Text("configMap", "name")), source.Items("configMap", "items"));

    private SourceEntry? FindVolumeEntry(JsonElement source, string file)
    {
        ((string kind, string name), IEnumerable<JsonElement> items) = ParseVolumeSource(source);
        string? key = items.Any() ? items.FirstOrDefault(item => item.Text("path") == file).TextOrNull("key") : file;
        return key is null ? null : FindEntry(kind, name, key);
    }

    private SourceEntry? FindEntry(string kind, string name, string key)
    {
        (string? foundKind, JsonElement item) = Files.FirstOrDefault(file =>
            file.Kind == kind && file.Item.Name() == name
        );
        if (foundKind is null)
        {
            return null;
        }

        string? base64 = item.Map(kind == "Secret" ? "data" : "binaryData").GetValueOrDefault(key);
        byte[]? content = base64 is null ? null : Convert.FromBase64String(base64);
        if (content is null && item.Map("data").GetValueOrDefault(key) is { } text)
        {
            content = Encoding.UTF8.GetBytes(text);
        }

        return new SourceEntry(kind, name, key, content);
    }
}
