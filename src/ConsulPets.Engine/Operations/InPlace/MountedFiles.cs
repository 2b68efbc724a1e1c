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
    public ServerSetup TemplateSettings =>
        TemplateSetup.Flatten(Mounts.SelectMany(mount => Parse(maps[mount.Map].Map("data"))));

    // The ConfigMaps that the kubelet keeps up to date in a folder of the Consul container, and that nothing else in
    // the Pod uses.
    private IEnumerable<(string Map, string Folder)> Mounts =>
        from volume in spec.Items("volumes")
        let map = volume.Text("configMap", "name")
        where maps.ContainsKey(map) && volume.Find("configMap", "items") is null && CountUses(map) == 1
        from mount in ConsulContainer.Find(spec).Items("volumeMounts")
        where
            mount.Text("name") == volume.Text("name")
            && mount.Find("subPath") is null
            && mount.Find("subPathExpr") is null
        select (map, mount.Text("mountPath").TrimEnd('/'));

    /// <param name="newConfigMap">A ConfigMap of the template that does not exist yet.</param>
    public static async Task<MountedFiles> ReadAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        JsonElement template,
        IReadOnlyList<JsonElement> pods,
        JsonObject? newConfigMap,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<string> names = ListConfigMaps(template)
            .Union(pods.Select(pod => FindManagedMap(pod, workload)).OfType<string>());
        Task<JsonElement?[]> mapsTask = Task.WhenAll(names.Select(FindMapAsync));
        bool needsHistory = pods.Any(pod => FindChecksum(pod) != FindChecksum(template));
        IReadOnlyList<HelmRevision> history = needsHistory
            ? await HelmRevision.ListAsync(cluster, workload, status: null, cancellationToken)
            : [];
        JsonElement?[] maps = await mapsTask;
        Dictionary<string, JsonElement> mapsByName = maps.OfType<JsonElement>().ToDictionary(static map => map.Name());
        return new MountedFiles(workload, template, mapsByName, history);

        Task<JsonElement?> FindMapAsync(string name)
        {
            if (newConfigMap is not null && name == newConfigMap.Name())
            {
                return Task.FromResult<JsonElement?>(JsonSerializer.SerializeToElement(newConfigMap));
            }

            return cluster.TryAsync(
                "cannot read the settings",
                () => cluster.Api.FindAsync(KubernetesResource.ConfigMaps, workload.Namespace, name, cancellationToken),
                ErrorId.KubernetesForbidden
            );
        }
    }

    /// <summary>Returns the ConfigMap of a Pod or a template that the module manages. Null if there is none.</summary>
    public static string? FindManagedMap(JsonElement owner, ObservedWorkload workload) =>
        owner
            .Items("spec", "volumes")
            .Select(static volume => volume.Text("configMap", "name"))
            .FirstOrDefault(name => ServerConfigMaps.IsGeneratedName(name, workload.Name));

    /// <summary>Returns the digest that <see cref="InPlaceWriter"/> computes in a folder with these files.</summary>
    public static string ComputeDigest(IEnumerable<(string Name, byte[] Content)> files)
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
    public ServerSetup? FindLoadedSettings(JsonElement pod)
    {
        if (FindHelmRevision(pod) is null)
        {
            return null;
        }

        var settings = new List<JsonObject>();
        foreach ((string map, _) in Mounts)
        {
            Dictionary<string, string>? helmFiles = FindHelmFiles(pod, map);
            if (helmFiles is null && HasUnloadedEdit(pod, map))
            {
                return null;
            }

            settings.AddRange(Parse(helmFiles ?? maps[map].Map("data")));
        }

        return TemplateSetup.Flatten(settings);
    }

    /// <summary>
    /// Returns the ConfigMap in which another tool can have changed a setting since a server started or was updated, or
    /// null.
    /// </summary>
    public string? FindEditedMap(JsonElement pod, string setting)
    {
        var key = new SetupKey(SetupKey.Configuration, setting);
        string? editedMap = Mounts.Select(static mount => mount.Map).FirstOrDefault(map => HasUnloadedEdit(pod, map));
        if (editedMap is null)
        {
            return null;
        }

        ServerSetup? loadedSettings = FindLoadedSettings(pod);
        bool isUnchanged = loadedSettings is not null && loadedSettings[key] == TemplateSettings[key];
        return isUnchanged ? null : editedMap;
    }

    /// <summary>Adds what the files require.</summary>
    /// <param name="isRolledOut">Whether the operation rolls out what another tool has edited.</param>
    public PodChange Compare(JsonElement pod, PodChange change, bool isRolledOut, Version? version)
    {
        change = AddOverlayChange(pod, change, version);
        if (isRolledOut || FindChecksum(pod) != FindChecksum(template))
        {
            return AddEdits(pod, change, version);
        }

        if (!change.Update.Requires(UpdateMethod.Reload) && !change.Update.Requires(UpdateMethod.Restart))
        {
            return change;
        }

        // A reload or a restart reads the edits too, so they must be complete and take effect.
        foreach ((string map, string folder) in Mounts)
        {
            if (IsReadOnReload(folder) && HasUnloadedEdit(pod, map))
            {
                change = WithExpectedFiles(change, map, folder)
                    .With(UpdateMethod.Restart, $"the ConfigMap {map} has changed since the server started");
            }
        }

        return change;
    }

    private PodChange AddOverlayChange(JsonElement pod, PodChange change, Version? version)
    {
        string currentOverlay = pod.Annotations().GetValueOrDefault(SettingsOverlay.AnnotationName, string.Empty);
        string? mountedMap = FindManagedMap(pod, workload);
        string? desiredMap = FindManagedMap(template, workload);
        bool wasInterrupted = WorkloadReader.ParsePod(pod).LastInPlaceChange is { IsComplete: false };
        bool isUpToDate = mountedMap == desiredMap && currentOverlay.Length == 0 && !wasInterrupted;
        if (isUpToDate || !SettingsOverlay.IsIn(pod.GetProperty("spec")))
        {
            return change;
        }

        if (FindSettings(mountedMap) is not { } before || FindSettings(desiredMap) is not { } after)
        {
            return change.With(UpdateMethod.NewPod, "its ConfigMap cannot be compared with the new one");
        }

        (string overlay, string? unsupportedSetting) = SettingsOverlay.Compute(before, after);
        if (unsupportedSetting is { } name)
        {
            return change.With(UpdateMethod.NewPod, $"a running Pod cannot get this change of '{name}'");
        }

        if (mountedMap != desiredMap)
        {
            change = change with { FilesEditedAt = FindLastEditTime(desiredMap!) };
        }

        if (overlay == currentOverlay && !wasInterrupted)
        {
            return change;
        }

        // The kubelet does not update the ConfigMap of the template in this Pod, but an edit of the Pod's own one still
        // arrives.
        if (mountedMap != desiredMap && HasUnloadedEdit(pod, mountedMap!))
        {
            change = change.With(
                UpdateMethod.Restart,
                $"the ConfigMap {mountedMap} has changed since the server started"
            );
        }

        ServerSetup currentSetup = TemplateSetup.Flatten([SettingsOverlay.Apply(before, currentOverlay)]);
        ServerSetup desiredSetup = TemplateSetup.Flatten([after]);
        return change
            .With(SetupDifference.FindBetween(currentSetup, desiredSetup), version)
            .WithAnnotation(SettingsOverlay.AnnotationName, overlay.Length == 0 ? null : overlay)
            .WithFolder(
                SettingsOverlay.Folder,
                ComputeDigest([(SettingsOverlay.File, Encoding.UTF8.GetBytes(overlay))])
            );
    }

    private PodChange AddEdits(JsonElement pod, PodChange change, Version? version)
    {
        DateTimeOffset podCreatedAt = WorkloadReader.ParsePod(pod).Created;
        string[] otherMaps = [.. ListConfigMaps(template).Except(Mounts.Select(static mount => mount.Map))];
        string? changedMap = otherMaps.FirstOrDefault(name =>
            !maps.ContainsKey(name) || IsEditedAfter(name, podCreatedAt)
        );
        if (changedMap is not null)
        {
            return change.With(UpdateMethod.NewPod, $"only a new Pod is sure to read the ConfigMap {changedMap}");
        }

        foreach ((string map, string folder) in Mounts)
        {
            bool isNewManagedMap = FindManagedMap(template, workload) == map && FindManagedMap(pod, workload) != map;
            if (isNewManagedMap)
            {
                continue;
            }
            Dictionary<string, string> files = maps[map].Map("data");
            Dictionary<string, string>? helmFiles = FindHelmFiles(pod, map);
            if (helmFiles is null && !IsEditedAfter(map, podCreatedAt))
            {
                continue;
            }

            change = WithExpectedFiles(change, map, folder);
            if (helmFiles is null)
            {
                var unknownEdit = new SetupDifference(new SetupKey(SetupKey.ConfigMap, map), "previous", "present");
                change = change.With([unknownEdit], version);
                continue;
            }

            SetupDifference[] differences = [.. CompareFiles(helmFiles, files)];
            change = change.With(differences, version);
            if (differences is [var firstDifference, ..] && !IsReadOnReload(folder))
            {
                change = change.With(
                    UpdateMethod.Restart,
                    $"the container reads '{firstDifference.Key.Name}' only when it starts"
                );
            }
        }

        // The checksum stands for something that no ConfigMap shows.
        return change.Update.NeedsFiles
            ? change
            : change.With(UpdateMethod.Restart, "the server's current settings are unknown");
    }

    // Consul joins the lists of several files, so each file is compared by itself. One that is not JSON counts as one
    // value.
    private static IEnumerable<SetupDifference> CompareFiles(
        Dictionary<string, string> before,
        Dictionary<string, string> after
    )
    {
        return before
            .Keys.Union(after.Keys)
            .SelectMany(name => SetupDifference.FindBetween(ParseFile(before, name), ParseFile(after, name)));

        // The setting without a name keeps an empty file comparable.
        static ServerSetup ParseFile(Dictionary<string, string> files, string name) =>
            ServerConfigText.ParseOrNull(files.GetValueOrDefault(name, "{}")) is { } settings
                ? TemplateSetup.Flatten([settings]).With(new(SetupKey.Configuration), string.Empty)
                : TemplateSetup.Flatten([]).With(new(SetupKey.ConfigMap, $"file {name}"), files[name]);
    }

    private PodChange WithExpectedFiles(PodChange change, string map, string folder)
    {
        IEnumerable<(string, byte[])> files = maps[map]
            .Map("data")
            .Select(static file => (file.Key, Encoding.UTF8.GetBytes(file.Value)))
            .Concat(
                maps[map].Map("binaryData").Select(static file => (file.Key, Convert.FromBase64String(file.Value)))
            );
        DateTimeOffset?[] editTimes = [change.FilesEditedAt, FindLastEditTime(map)];
        return change.WithFolder(folder, ComputeDigest(files)) with { FilesEditedAt = editTimes.Max() };
    }

    private JsonObject? FindSettings(string? map)
    {
        if (map is null || !maps.TryGetValue(map, out JsonElement configMap))
        {
            return null;
        }

        Dictionary<string, string> files = configMap.Map("data");
        return files.Count == 1
            ? ServerConfigText.ParseOrNull(files.GetValueOrDefault(ServerConfigMaps.File, string.Empty))
            : null;
    }

    private Dictionary<string, string>? FindHelmFiles(JsonElement pod, string map) =>
        FindHelmRevision(pod)?.Find(KubernetesResource.ConfigMaps.Kind, map) is { } configMap
            ? JsonSerializer.SerializeToElement(configMap).Map("data")
            : null;

    private HelmRevision? FindHelmRevision(JsonElement pod)
    {
        if (FindChecksum(pod) is not { } checksum || checksum == FindChecksum(template))
        {
            return null;
        }

        // A server that started after a later upgrade has read those files, although its Pod keeps the previous
        // checksum.
        ObservedPod server = WorkloadReader.ParsePod(pod);
        HelmRevision? loadedRevision = history.LastOrDefault(revision =>
            revision.Created is { } time && server.HasFilesOf(time)
        );
        IReadOnlyList<HelmRevision> candidates = loadedRevision is null ? history : [loadedRevision];
        return candidates.FirstOrDefault(revision => revision.Manifest.Contains(checksum, StringComparison.Ordinal));
    }

    private bool HasUnloadedEdit(JsonElement pod, string map) =>
        FindLastEditTime(map) is { } time && !WorkloadReader.ParsePod(pod).HasFilesOf(time);

    private bool IsEditedAfter(string map, DateTimeOffset time) =>
        FindLastEditTime(map) is { } editedAt && editedAt > time;

    // An edit removes the other owners of a file. A tool that applies the same text only becomes another owner.
    private DateTimeOffset? FindLastEditTime(string map)
    {
        var editTimes = new List<DateTimeOffset?>();
        foreach (string file in maps[map].Map("data").Keys)
        {
            JsonElement[] owners =
            [
                .. maps[map]
                    .Items("metadata", "managedFields")
                    .Where(entry => entry.Find("fieldsV1", "f:data", $"f:{file}") is not null),
            ];
            if (owners.All(static entry => entry.Text("manager") != KubernetesApi.FieldManager))
            {
                editTimes.Add(owners.Min(static entry => entry.Time("time")));
            }
        }

        return editTimes.Max();
    }

    private bool IsReadOnReload(string folder) =>
        ConsulContainer
            .GetConfigurationPaths(ConsulContainer.Find(spec))
            .Any(path => path == folder || path.StartsWith($"{folder}/", StringComparison.Ordinal));

    // Counts the mounts and the variables of all containers that use a ConfigMap.
    private int CountUses(string map)
    {
        bool RefersToMap(JsonElement source) => source.Text("configMap", "name") == map;
        string[] volumes =
        [
            .. spec.Items("volumes")
                .Where(volume => RefersToMap(volume) || volume.Items("projected", "sources").Any(RefersToMap))
                .Select(static volume => volume.Text("name")),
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

    private static IReadOnlyList<string> ListConfigMaps(JsonElement template) =>
        new TemplateReferences(JsonSerializer.SerializeToElement(new { spec = new { template } })).ConfigMaps;

    private static string? FindChecksum(JsonElement owner) =>
        owner.TextOrNull("metadata", "annotations", SetupKey.Checksum.Name);
}
