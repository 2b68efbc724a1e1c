using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Reads the image, settings, and resources in each revision of a set. It reads each server configuration once.
/// </summary>
internal sealed class RevisionReader(ClusterConnection cluster, ObservedWorkload workload)
{
    private readonly Dictionary<string, JsonObject?> configurations = new(StringComparer.Ordinal);

    /// <summary>Returns the revisions, with the oldest one first.</summary>
    public async Task<IReadOnlyList<ConsulRevision>> ListAsync(
        IReadOnlyList<ObservedPod> pods,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<(JsonElement Json, ServerSetup Setup)> entries = await ReadAsync(
            static _ => true,
            cancellationToken
        );
        Dictionary<StoredRevision, ServerSetup> setups = entries.ToDictionary(
            static entry => ParseStoredRevision(entry.Json),
            static entry => entry.Setup
        );
        StoredRevision[] revisions = [.. setups.Keys.OrderBy(static revision => revision.Number)];
        var history = new RevisionHistory(revisions);
        return
        [
            .. revisions.Select(revision => new ConsulRevision
            {
                PetSet = workload.Name,
                Namespace = workload.Namespace,
                Context = cluster.Api.Connection.Context,
                KubeConfig = cluster.Api.Connection.Choice.KubeConfig,
                Revision = revision.Number,
                Time = history.GetRolloutTime(revision).LocalDateTime,
                Image = setups[revision].Image,
                Changes = DescribeChanges(history.FindByNumber(revision.Number - 1), revision),
                Servers =
                [
                    .. pods.Where(pod => pod.Revision == revision.Revision.PodRevision).Select(static pod => pod.Name),
                ],
                IsCurrent = revision == revisions[^1],
                NeverCompleted = revision != revisions[^1] && history.WasNeverCompleted(revision, workload, pods),
                FirstRevision = history.FindFirstNumber(revision),
                FirstTime = revision.Created.LocalDateTime,
                FirstChanges = DescribeChanges(history.FindByNumber(history.FindFirstNumber(revision) - 1), revision),
            }),
        ];

        string[] DescribeChanges(StoredRevision? before, StoredRevision after) =>
            before is null
                ? []
                : [.. SetupDifference.FindBetween(setups[before], setups[after]).Select(static change => $"{change}")];

        static StoredRevision ParseStoredRevision(JsonElement json)
        {
            DateTimeOffset createdAt = json.Created().GetValueOrDefault();
            DateTimeOffset? modifiedAt = json.Items("metadata", "managedFields")
                .Max(static entry => entry.Time("time"));
            return new StoredRevision(TemplatePreparer.ParseRevision(json), createdAt, modifiedAt ?? createdAt);
        }
    }

    /// <summary>Returns what each revision makes a server run, with the oldest one first.</summary>
    public async Task<IReadOnlyList<ServerSetup>> ReadSetupsAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<(JsonElement Json, ServerSetup Setup)> entries = await ReadAsync(
            static _ => true,
            cancellationToken
        );
        return [.. entries.Select(static entry => entry.Setup)];
    }

    /// <summary>Returns whether the set had an image before the one that its servers run.</summary>
    public async Task<bool> HasRunImageAsync(string image, CancellationToken cancellationToken)
    {
        IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
        HashSet<string?> runningRevisions =
        [
            .. pods.Where(pod => pod.Image != image).Select(static pod => pod.Revision),
        ];
        IReadOnlyList<JsonElement> revisions = await new ServerConfigMaps(cluster.Api).ReadRevisionsAsync(
            workload,
            cancellationToken
        );

        // A rollback gives a revision a new number, but keeps its object. So the creation time shows the order.
        DateTimeOffset? newestRunningTime = revisions
            .Where(revision => runningRevisions.Contains(TemplatePreparer.ParseRevision(revision).PodRevision))
            .Max(static revision => revision.Created());
        if (newestRunningTime is null)
        {
            return false;
        }

        return revisions
            .Where(revision => revision.Created() is { } createdAt && createdAt <= newestRunningTime.Value)
            .Any(revision => ConsulContainer.Find(revision.GetProperty("data").PodSpec()).Text("image") == image);
    }

    /// <summary>Returns the change that gives all servers a template.</summary>
    /// <param name="template">Null for the present one.</param>
    public async Task<RolloutChange> ReadChangeAsync(
        PetSetObservation set,
        PreparedTemplate? template,
        CancellationToken cancellationToken
    )
    {
        ObservedPod[] outdatedPods =
        [
            .. set.Pods.Where(pod => PetSetHealth.IsUpToDate(set.Workload, pod) is false or null),
        ];
        if (template is null && outdatedPods.Length == 0)
        {
            return RolloutChange.None;
        }

        if (template?.ConfigMap is { } newConfigMap)
        {
            configurations[newConfigMap.Name()] = ServerConfiguration.TryParse(
                (string)newConfigMap["data"]![ServerConfigMaps.File]!
            );
        }

        JsonElement workloadJson = await cluster.GetAsync(workload, cancellationToken);
        ServerSetup currentSetup = await ReadSetupAsync(TemplatePreparer.CopyTemplate(workloadJson), cancellationToken);
        IReadOnlyList<(JsonElement Json, ServerSetup Setup)> usedRevisions =
            outdatedPods.Length == 0
                ? []
                : await ReadAsync(
                    revision => outdatedPods.Any(pod => pod.CompleteRevision == revision.PodRevision),
                    cancellationToken
                );
        Dictionary<string, ServerSetup> setupsByServer = set.Pods.ToDictionary(static pod => pod.Name, GetPodSetup);
        ServerSetup desiredSetup = template is null
            ? currentSetup
            : await ReadSetupAsync(JsonObject.Create(template.Template)!, cancellationToken);
        return new RolloutChange(setupsByServer, currentSetup, desiredSetup);

        ServerSetup GetPodSetup(ObservedPod pod)
        {
            if (!outdatedPods.Contains(pod))
            {
                return currentSetup;
            }

            foreach ((JsonElement json, ServerSetup setup) in usedRevisions)
            {
                if (TemplatePreparer.ParseRevision(json).PodRevision == pod.CompleteRevision)
                {
                    return setup;
                }
            }

            // Without its revision, only the image of a Pod is known.
            return currentSetup.With(SetupKey.Image, pod.Image);
        }
    }

    private async Task<IReadOnlyList<(JsonElement Json, ServerSetup Setup)>> ReadAsync(
        Func<ObservedRevision, bool> filter,
        CancellationToken cancellationToken
    )
    {
        var revisions = new List<(JsonElement, ServerSetup)>();
        IReadOnlyList<JsonElement> allRevisions = await new ServerConfigMaps(cluster.Api).ReadRevisionsAsync(
            workload,
            cancellationToken
        );
        foreach (JsonElement revision in allRevisions.OrderBy(static revision => revision.Number("revision")))
        {
            if (filter(TemplatePreparer.ParseRevision(revision)))
            {
                JsonObject template = TemplatePreparer.CopyTemplate(revision.GetProperty("data"));
                ServerSetup setup = await ReadSetupAsync(template, cancellationToken);
                revisions.Add((revision, setup));
            }
        }

        return revisions;
    }

    // Other tools change their ConfigMaps in place, so these do not show what a server has read.
    private async Task<ServerSetup> ReadSetupAsync(JsonObject template, CancellationToken cancellationToken)
    {
        string? name = PodTemplateEditor
            .GetRequiredConfigMaps(template)
            .FirstOrDefault(mapName =>
                configurations.ContainsKey(mapName) || ServerConfigMaps.IsGeneratedName(mapName, workload.Name)
            );
        if (name is null)
        {
            return TemplateSetup.Flatten(template, null);
        }

        if (!configurations.TryGetValue(name, out JsonObject? configuration))
        {
            JsonElement? map = await cluster.Api.FindAsync(
                KubernetesResource.ConfigMaps,
                workload.Namespace,
                name,
                cancellationToken
            );
            string? text = map?.TextOrNull("data", ServerConfigMaps.File);
            configuration = text is null ? null : ServerConfigText.ParseOrNull(text);
            configurations[name] = configuration;
        }

        return TemplateSetup.Flatten(template, configuration is null ? null : (name, configuration));
    }
}
