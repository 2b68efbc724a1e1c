using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Compares the files that a server has loaded with those that it must load. The module changes settings with a new
/// ConfigMap. Other tools edit theirs, so only the time of the edit and the history of Helm show what a server has
/// loaded.
/// </summary>
/// <param name="maps">The ConfigMaps of the template and of the Pods that could be read, by name.</param>
internal sealed class MountedFiles(
    ObservedWorkload workload,
    JsonElement template,
    IReadOnlyDictionary<string, JsonElement> maps,
    IReadOnlyList<HelmRevision> history
)
{
    private readonly JsonElement spec = template.GetProperty("spec");

    /// <summary>The settings in the ConfigMaps of the template.</summary>
    public ServerSetup Present => TemplateSetup.Of(Mounts.SelectMany(mount => Parse(maps[mount.Map].Map("data"))));

    // The ConfigMaps that the kubelet keeps up to date in a folder of the Consul container, and that nothing else in
    // the Pod uses.
    private IEnumerable<(string Map, string Folder)> Mounts =>
        from volume in spec.Items("volumes")
        let map = volume.Text("configMap", "name")
        where maps.ContainsKey(map) && volume.Find("configMap", "items") is null && Uses(map) == 1
        from mount in ConsulContainer.Find(spec).Items("volumeMounts")
        where
            mount.Text("name") == volume.Text("name")
            && mount.Find("subPath") is null
            && mount.Find("subPathExpr") is null
        select (map, mount.Text("mountPath").TrimEnd('/'));

    /// <param name="created">A ConfigMap of the template that does not exist yet.</param>
    public static async Task<MountedFiles> ReadAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        JsonElement template,
        IReadOnlyList<JsonElement> pods,
        JsonObject? created,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<string> names = References(template)
            .Union(pods.Select(pod => OwnMap(pod, workload)).OfType<string>());
        Task<JsonElement?[]> found = Task.WhenAll(
            names.Select(name =>
                name == created?.Name()
                    ? Task.FromResult<JsonElement?>(JsonSerializer.SerializeToElement(created))
                    : cluster.TryAsync(
                        "cannot read the settings",
                        () =>
                            cluster.Api.FindAsync(
                                KubernetesResource.ConfigMaps,
                                workload.Namespace,
                                name,
                                cancellationToken
                            ),
                        ErrorId.KubernetesForbidden
                    )
            )
        );
        bool needsHistory = pods.Any(pod => Checksum(pod) != Checksum(template));
        IReadOnlyList<HelmRevision> history = needsHistory
            ? await HelmRevision.ListAsync(cluster, workload, onlyDeployed: false, cancellationToken)
            : [];
        return new(
            workload,
            template,
            (await found).OfType<JsonElement>().ToDictionary(static map => map.Name()),
            history
        );
    }

    /// <summary>Returns the ConfigMap of a Pod or a template that the module manages. Null if there is none.</summary>
    public static string? OwnMap(JsonElement owner, ObservedWorkload workload) =>
        owner
            .Items("spec", "volumes")
            .Select(static volume => volume.Text("configMap", "name"))
            .FirstOrDefault(name => ServerConfigMaps.IsOwn(name, workload.Name));

    /// <summary>Returns the digest that <see cref="InPlaceWriter"/> computes in a folder with these files.</summary>
    public static string Digest(IEnumerable<(string Name, byte[] Content)> files)
    {
        IEnumerable<string> lines = files
            .Where(static file => !file.Name.StartsWith('.'))
            .Select(static file => $"{Hash(file.Content)}  {file.Name}\n");
        return Hash(Encoding.UTF8.GetBytes(string.Concat(lines.Order(StringComparer.Ordinal))));

        static string Hash(byte[] content) => Convert.ToHexString(SHA256.HashData(content)).ToLowerInvariant();
    }

    /// <summary>
    /// Returns the settings of the Helm revision that a Pod has. Null if they are unknown, or if it has the checksum of
    /// the template.
    /// </summary>
    public ServerSetup? Loaded(JsonElement pod)
    {
        Dictionary<string, string>?[] files =
        [
            .. Mounts.Select(mount =>
                Released(pod, mount.Map) ?? (IsEdited(pod, mount.Map) ? null : maps[mount.Map].Map("data"))
            ),
        ];
        return RevisionOf(pod) is null || files.Contains(null)
            ? null
            : TemplateSetup.Of(files.SelectMany(static data => Parse(data!)));
    }

    /// <summary>
    /// Returns the ConfigMap in which another tool can have changed a setting since a server started or was updated, or
    /// null.
    /// </summary>
    public string? MapThatMayHaveChanged(JsonElement pod, string setting)
    {
        var key = new SetupKey(SetupKey.Configuration, setting);
        string? edited = Mounts.Select(static mount => mount.Map).FirstOrDefault(map => IsEdited(pod, map));
        return edited is not null && (Loaded(pod) is not { } loaded || loaded[key] != Present[key]) ? edited : null;
    }

    /// <summary>Adds what the files require.</summary>
    /// <param name="isRolledOut">Whether the operation rolls out what another tool has edited.</param>
    public PodChange Compare(JsonElement pod, PodChange change, bool isRolledOut, Version? version)
    {
        change = Overlay(pod, change, version);
        if (isRolledOut || Checksum(pod) != Checksum(template))
        {
            return Edits(pod, change, version);
        }

        // A reload or a restart reads the edits too, so they must be complete and take effect.
        foreach (
            (string map, string folder) in change.Update.Has(ChangeWay.Reload) || change.Update.Has(ChangeWay.Restart)
                ? Mounts
                : []
        )
        {
            if (IsReloaded(folder) && IsEdited(pod, map))
            {
                change = Expect(change, map, folder)
                    .With(ChangeWay.Restart, $"the ConfigMap {map} has changed since the server started");
            }
        }

        return change;
    }

    private PodChange Overlay(JsonElement pod, PodChange change, Version? version)
    {
        string present = pod.Annotations().GetValueOrDefault(SettingsOverlay.AnnotationName, string.Empty);
        (string? mounted, string? wanted) = (OwnMap(pod, workload), OwnMap(template, workload));
        bool wasInterrupted = WorkloadReader.Pod(pod).Changed is { IsComplete: false };
        if (
            !SettingsOverlay.IsIn(pod.GetProperty("spec"))
            || (mounted == wanted && present.Length == 0 && !wasInterrupted)
        )
        {
            return change;
        }

        if (Settings(mounted) is not { } before || Settings(wanted) is not { } after)
        {
            return change.With(ChangeWay.NewPod, "its ConfigMap cannot be compared with the new one");
        }

        (string overlay, string? impossible) = SettingsOverlay.Between(before, after);
        if (impossible is { } name)
        {
            return change.With(ChangeWay.NewPod, $"a running Pod cannot get this change of '{name}'");
        }

        change = mounted == wanted ? change : change with { FilesOf = Edited(wanted!) };
        if (overlay == present && !wasInterrupted)
        {
            return change;
        }

        // The kubelet does not update the ConfigMap of the template in this Pod, but an edit of the Pod's own one still
        // arrives.
        change =
            mounted != wanted && IsEdited(pod, mounted!)
                ? change.With(ChangeWay.Restart, $"the ConfigMap {mounted} has changed since the server started")
                : change;
        return change
            .With(
                SetupDifference.Between(
                    TemplateSetup.Of([SettingsOverlay.Apply(before, present)]),
                    TemplateSetup.Of([after])
                ),
                version
            )
            .WithAnnotation(SettingsOverlay.AnnotationName, overlay.Length == 0 ? null : overlay)
            .WithFolder(SettingsOverlay.Folder, Digest([(SettingsOverlay.File, Encoding.UTF8.GetBytes(overlay))]));
    }

    private PodChange Edits(JsonElement pod, PodChange change, Version? version)
    {
        DateTimeOffset created = WorkloadReader.Pod(pod).Created;
        string[] others = [.. References(template).Except(Mounts.Select(static mount => mount.Map))];
        if (others.FirstOrDefault(name => !maps.ContainsKey(name) || Edited(name) > created) is { } other)
        {
            return change.With(ChangeWay.NewPod, $"only a new Pod is sure to read the ConfigMap {other}");
        }

        foreach (
            (string map, string folder) in Mounts.Where(mount =>
                OwnMap(template, workload) != mount.Map || OwnMap(pod, workload) == mount.Map
            )
        )
        {
            Dictionary<string, string> files = maps[map].Map("data");
            Dictionary<string, string>? released = Released(pod, map);
            if (released is null && !(Edited(map) > created))
            {
                continue;
            }

            change = Expect(change, map, folder);
            SetupDifference[] differences = [.. Differences(released ?? [], files)];
            change = released is null
                ? change.With([new(new(SetupKey.ConfigMap, map), "previous", "present")], version)
                : change.With(differences, version);
            if (released is not null && differences is [var first, ..] && !IsReloaded(folder))
            {
                change = change.With(ChangeWay.Restart, $"the container reads '{first.Key.Name}' only when it starts");
            }
        }

        // The checksum stands for something that no ConfigMap shows.
        return change.Update.NeedsFiles
            ? change
            : change.With(ChangeWay.Restart, "the server's current settings are unknown");
    }

    // Consul joins the lists of several files, so each file is compared by itself. One that is not JSON counts as one
    // value.
    private static IEnumerable<SetupDifference> Differences(
        Dictionary<string, string> before,
        Dictionary<string, string> after
    )
    {
        return before
            .Keys.Union(after.Keys)
            .SelectMany(name => SetupDifference.Between(Values(before, name), Values(after, name)));

        // The setting without a name keeps an empty file comparable.
        static ServerSetup Values(Dictionary<string, string> files, string name) =>
            ServerConfigText.ParseOrNull(files.GetValueOrDefault(name, "{}")) is { } settings
                ? TemplateSetup.Of([settings]).With(new(SetupKey.Configuration), string.Empty)
                : TemplateSetup.Of([]).With(new(SetupKey.ConfigMap, $"file {name}"), files[name]);
    }

    private PodChange Expect(PodChange change, string map, string folder)
    {
        IEnumerable<(string, byte[])> files = maps[map]
            .Map("data")
            .Select(static file => (file.Key, Encoding.UTF8.GetBytes(file.Value)))
            .Concat(
                maps[map].Map("binaryData").Select(static file => (file.Key, Convert.FromBase64String(file.Value)))
            );
        return change.WithFolder(folder, Digest(files)) with
        {
            FilesOf = ((DateTimeOffset?[])[change.FilesOf, Edited(map)]).Max(),
        };
    }

    private JsonObject? Settings(string? map) =>
        map is not null && maps.TryGetValue(map, out JsonElement found) && found.Map("data") is { Count: 1 } files
            ? ServerConfigText.ParseOrNull(files.GetValueOrDefault(ServerConfigMaps.File, string.Empty))
            : null;

    private Dictionary<string, string>? Released(JsonElement pod, string map) =>
        RevisionOf(pod)?.Find(KubernetesResource.ConfigMaps.Kind, map) is { } found
            ? JsonSerializer.SerializeToElement(found).Map("data")
            : null;

    private HelmRevision? RevisionOf(JsonElement pod)
    {
        if (Checksum(pod) is not { } checksum || checksum == Checksum(template))
        {
            return null;
        }

        // A server that started after a later upgrade has read those files, although its Pod keeps the previous
        // checksum.
        ObservedPod server = WorkloadReader.Pod(pod);
        HelmRevision? loaded = history.LastOrDefault(revision =>
            revision.Created is { } time && server.HasFilesOf(time)
        );
        return (loaded is null ? history : [loaded]).FirstOrDefault(revision =>
            revision.Manifest.Contains(checksum, StringComparison.Ordinal)
        );
    }

    private bool IsEdited(JsonElement pod, string map) =>
        Edited(map) is { } time && !WorkloadReader.Pod(pod).HasFilesOf(time);

    // An edit removes the other owners of a file. A tool that applies the same text only becomes another owner.
    private DateTimeOffset? Edited(string map) =>
        (
            from file in maps[map].Map("data").Keys
            let owners = maps[map]
                .Items("metadata", "managedFields")
                .Where(entry => entry.Find("fieldsV1", "f:data", $"f:{file}") is not null)
            where owners.All(static entry => entry.Text("manager") != KubernetesApi.FieldManager)
            select owners.Min(static entry => entry.Time("time"))
        ).Max();

    private bool IsReloaded(string folder) =>
        ConsulContainer
            .ConfigurationPaths(ConsulContainer.Find(spec))
            .Any(path => path == folder || path.StartsWith($"{folder}/", StringComparison.Ordinal));

    // Counts the mounts and the variables of all containers that use a ConfigMap.
    private int Uses(string map)
    {
        bool Names(JsonElement source) => source.Text("configMap", "name") == map;
        string[] volumes =
        [
            .. spec.Items("volumes")
                .Where(one => Names(one) || one.Items("projected", "sources").Any(Names))
                .Select(static one => one.Text("name")),
        ];
        return spec.Items("containers")
            .Concat(spec.Items("initContainers"))
            .Sum(container =>
                container.Items("volumeMounts").Count(mount => volumes.Contains(mount.Text("name")))
                + container.Items("env").Count(variable => variable.Text("valueFrom", "configMapKeyRef", "name") == map)
                + container.Items("envFrom").Count(source => source.Text("configMapRef", "name") == map)
            );
    }

    private static IEnumerable<JsonObject> Parse(Dictionary<string, string> files) =>
        files
            .OrderBy(static file => file.Key, StringComparer.Ordinal)
            .Select(static file => ServerConfigText.ParseOrNull(file.Value))
            .OfType<JsonObject>();

    private static IReadOnlyList<string> References(JsonElement template) =>
        new TemplateReferences(JsonSerializer.SerializeToElement(new { spec = new { template } })).ConfigMaps;

    private static string? Checksum(JsonElement owner) =>
        owner.TextOrNull("metadata", "annotations", SetupKey.Checksum.Name);
}
