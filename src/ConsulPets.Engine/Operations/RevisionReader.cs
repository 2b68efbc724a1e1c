using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Reads what the templates of a set make its servers run. It reads each server configuration once.</summary>
internal sealed class RevisionReader(ClusterConnection cluster, ObservedWorkload workload)
{
    private readonly Dictionary<string, JsonObject?> configurations = new(StringComparer.Ordinal);

    /// <summary>Returns the revisions, with the oldest one first.</summary>
    public async Task<IReadOnlyList<ConsulRevision>> ListAsync(
        IReadOnlyList<ObservedPod> pods,
        CancellationToken cancellationToken
    )
    {
        Dictionary<StoredRevision, ServerSetup> setups = (
            await ReadAsync(static _ => true, cancellationToken)
        ).ToDictionary(static one => Stored(one.Json), static one => one.Setup);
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
                Time = history.TimeOf(revision).LocalDateTime,
                Image = setups[revision].Image,
                Changes = Changes(history.At(revision.Number - 1), revision),
                Servers =
                [
                    .. pods.Where(pod => pod.Revision == revision.Revision.PodRevision).Select(static pod => pod.Name),
                ],
                IsCurrent = revision == revisions[^1],
                NeverCompleted = revision != revisions[^1] && history.NeverCompleted(revision, workload, pods),
                FirstRevision = history.FirstNumberOf(revision),
                FirstTime = revision.Created.LocalDateTime,
                FirstChanges = Changes(history.At(history.FirstNumberOf(revision) - 1), revision),
            }),
        ];

        string[] Changes(StoredRevision? before, StoredRevision after) =>
            before is null
                ? []
                : [.. SetupDifference.Between(setups[before], setups[after]).Select(static change => $"{change}")];

        static StoredRevision Stored(JsonElement json)
        {
            DateTimeOffset created = json.Created().GetValueOrDefault();
            return new(
                TemplatePreparer.Revision(json),
                created,
                json.Items("metadata", "managedFields").Max(static entry => entry.Time("time")) ?? created
            );
        }
    }

    /// <summary>Returns what each revision makes a server run, with the oldest one first.</summary>
    public async Task<IReadOnlyList<ServerSetup>> SetupsAsync(CancellationToken cancellationToken) =>
        [.. (await ReadAsync(static _ => true, cancellationToken)).Select(static one => one.Setup)];

    /// <summary>Returns whether the set had an image before the one that its servers run.</summary>
    public async Task<bool> HasRunAsync(string image, CancellationToken cancellationToken)
    {
        // A template that returns gets a new number, but keeps its object.
        ObservedPod[] others =
        [
            .. (await cluster.Observer.PodsAsync(workload, cancellationToken)).Where(pod => pod.Image != image),
        ];
        IReadOnlyList<JsonElement> revisions = await new ServerConfigMaps(cluster.Api).RevisionsAsync(
            workload,
            cancellationToken
        );
        DateTimeOffset? present = revisions
            .Where(one => others.Any(pod => pod.Revision == TemplatePreparer.Revision(one).PodRevision))
            .Max(static one => one.Created());
        return revisions.Any(one =>
            one.Created() <= present && ConsulContainer.Find(one.GetProperty("data").PodSpec()).Text("image") == image
        );
    }

    /// <summary>Returns the change that gives all servers a template.</summary>
    /// <param name="template">Null for the present one.</param>
    public async Task<RolloutChange> ChangeAsync(
        PetSetObservation set,
        PreparedTemplate? template,
        CancellationToken cancellationToken
    )
    {
        ObservedPod[] others = [.. set.Pods.Where(pod => PetSetHealth.IsUpToDate(set.Workload, pod) != true)];
        if (template is null && others.Length == 0)
        {
            return RolloutChange.None;
        }

        if (template?.ConfigMap is { } created)
        {
            configurations[created.Name()] = ServerConfiguration.TryParse(
                (string)created["data"]![ServerConfigMaps.File]!
            );
        }

        ServerSetup present = await SetupAsync(
            TemplatePreparer.Template(await cluster.GetAsync(workload, cancellationToken)),
            cancellationToken
        );
        IReadOnlyList<(JsonElement Json, ServerSetup Setup)> used =
            others.Length == 0
                ? []
                : await ReadAsync(
                    revision => others.Any(pod => pod.CompleteRevision == revision.PodRevision),
                    cancellationToken
                );
        return new RolloutChange(
            set.Pods.ToDictionary(static pod => pod.Name, pod => others.Contains(pod) ? SetupOf(pod) : present),
            present,
            template is null ? present : await SetupAsync(JsonObject.Create(template.Template)!, cancellationToken)
        );

        // Without its revision, only the image of a Pod is known.
        ServerSetup SetupOf(ObservedPod pod) =>
            used.FirstOrDefault(one => TemplatePreparer.Revision(one.Json).PodRevision == pod.CompleteRevision).Setup
            ?? present.With(SetupKey.Image, pod.Image);
    }

    private async Task<IReadOnlyList<(JsonElement Json, ServerSetup Setup)>> ReadAsync(
        Func<ObservedRevision, bool> selects,
        CancellationToken cancellationToken
    )
    {
        var revisions = new List<(JsonElement, ServerSetup)>();
        foreach (
            JsonElement revision in (
                await new ServerConfigMaps(cluster.Api).RevisionsAsync(workload, cancellationToken)
            ).OrderBy(static one => one.Number("revision"))
        )
        {
            if (selects(TemplatePreparer.Revision(revision)))
            {
                revisions.Add(
                    (
                        revision,
                        await SetupAsync(TemplatePreparer.Template(revision.GetProperty("data")), cancellationToken)
                    )
                );
            }
        }

        return revisions;
    }

    // Other tools change their ConfigMaps in place, so these do not show what a server has read.
    private async Task<ServerSetup> SetupAsync(JsonObject template, CancellationToken cancellationToken)
    {
        string? name = PodTemplateEditor
            .ConfigMaps(template)
            .FirstOrDefault(one => configurations.ContainsKey(one) || ServerConfigMaps.IsOwn(one, workload.Name));
        if (name is not null && !configurations.ContainsKey(name))
        {
            JsonElement? map = await cluster.Api.FindAsync(
                KubernetesResource.ConfigMaps,
                workload.Namespace,
                name,
                cancellationToken
            );
            configurations[name] = map?.TextOrNull("data", ServerConfigMaps.File) is { } text
                ? ServerConfigText.ParseOrNull(text)
                : null;
        }

        return TemplateSetup.Of(
            template,
            name is not null && configurations[name] is { } settings ? (name, settings) : null
        );
    }
}
