using System.Text;
using System.Text.Json;

namespace ConsulPets.Engine.Diagnostics;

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
        return new(workload, [.. files.SelectMany(static found => found ?? [])], await services);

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
    public SourceEntry? OfVariable(JsonElement variable) =>
        variable.Find("valueFrom", "secretKeyRef") is { } secret
            ? Entry("Secret", secret.Text("name"), secret.Text("key"))
            : Entry(
                "ConfigMap",
                variable.Text("valueFrom", "configMapKeyRef", "name"),
                variable.Text("valueFrom", "configMapKeyRef", "key")
            );

    /// <summary>
    /// Returns the entry behind a file of the Consul container. Null if it comes from another kind of volume, or if
    /// that is unknown.
    /// </summary>
    public SourceEntry? OfFile(string path)
    {
        if (DataFolder.Mount(Server, path) is not { } mount)
        {
            return null;
        }

        string file =
            $"{mount.Text("subPath")}/{path[mount.Text("mountPath").TrimEnd('/').Length..].TrimStart('/')}".Trim('/');
        SourceEntry?[] candidates =
        [
            .. from volume in Workload.PodSpec().Items("volumes")
            where volume.Text("name") == mount.Text("name")
            from source in volume.Items("projected", "sources").DefaultIfEmpty(volume)
            select EntryOf(source, file),
        ];
        return Array.Find(candidates, static entry => entry?.Content is not null)
            ?? (candidates is [var only] ? only : null);
    }

    /// <summary>Returns the entries of the ConfigMaps and Secrets that the Consul container mounts.</summary>
    public IEnumerable<SourceEntry> Mounted()
    {
        HashSet<string> volumes = [.. Server.Items("volumeMounts").Select(static mount => mount.Text("name"))];
        return from volume in Workload.PodSpec().Items("volumes")
            where volumes.Contains(volume.Text("name"))
            from source in volume.Items("projected", "sources").DefaultIfEmpty(volume)
            from file in Files
            where (file.Kind, file.Item.Name()) == Reference(source).Object
            let listed = Reference(source).Items.Select(static item => item.Text("key")).ToArray()
            from key in file.Item.Map("data").Keys
            where listed.Length == 0 || listed.Contains(key)
            select Entry(file.Kind, file.Item.Name(), key)!;
    }

    private static ((string Kind, string Name) Object, IEnumerable<JsonElement> Items) Reference(JsonElement source) =>
        source.Find("secret") is { } secret
            ? (("Secret", secret.TextOrNull("secretName") ?? secret.Text("name")), secret.Items("items"))
            : (("ConfigMap", source.Text("configMap", "name")), source.Items("configMap", "items"));

    private SourceEntry? EntryOf(JsonElement source, string file)
    {
        ((string kind, string name), IEnumerable<JsonElement> items) = Reference(source);
        string? key = items.Any() ? items.FirstOrDefault(item => item.Text("path") == file).TextOrNull("key") : file;
        return key is null ? null : Entry(kind, name, key);
    }

    private SourceEntry? Entry(string kind, string name, string key)
    {
        if (
            Files.FirstOrDefault(file => file.Kind == kind && file.Item.Name() == name)
            is not { Kind: not null, Item: var item }
        )
        {
            return null;
        }

        string? encoded = item.Map(kind == "Secret" ? "data" : "binaryData").GetValueOrDefault(key);
        byte[]? content = encoded is null ? null : Convert.FromBase64String(encoded);
        return new(
            kind,
            name,
            key,
            content ?? (item.Map("data").GetValueOrDefault(key) is { } text ? Encoding.UTF8.GetBytes(text) : null)
        );
    }
}
