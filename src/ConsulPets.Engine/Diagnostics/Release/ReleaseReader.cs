using System.Buffers.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads the state of a Helm release. A deployed one needs one small request.</summary>
internal sealed class ReleaseReader(EvidenceStore store, PetSetObservation set)
{
    private readonly ClusterConnection cluster = store.Cluster;
    private readonly string name = set.Workload.Release!;
    private readonly string namespaceName = set.Workload.Namespace;
    private readonly PodExplainer explainer = new(store.Cluster);
    private readonly ReleaseObjectReader objectReader = new(store, set.Workload.Namespace);

    /// <summary>Creates a reader for servers that were not observed, and that need not exist.</summary>
    public ReleaseReader(EvidenceStore store, ObservedWorkload servers)
        : this(
            store,
            new PetSetObservation
            {
                ObservedAt = store.Now,
                Workload = servers,
                Pods = [],
            }
        ) { }

    /// <summary>Returns Helm's description of a revision without secrets, which can repeat any of its values.</summary>
    public static string GetReason(HelmRevision revision)
    {
        var filter = new SecretFilter();
        filter.Learn(SettingReader.Read(string.Empty, revision.Values));
        IEnumerable<JsonObject> hookSecrets = revision
            .Hooks.Where(static hook => hook.Kind == "Secret")
            .SelectMany(static hook => HelmRevision.ReadObjects(hook.Manifest));
        foreach (string entry in revision.FindAll("Secret").Concat(hookSecrets).SelectMany(GetEntries))
        {
            filter.AddSecret(entry);
        }

        return filter.Clean(StatusText.WithoutObjects(revision.Description));
    }

    /// <summary>Returns the newest revision and all its objects, for a page.</summary>
    public async Task<(HelmRevision? Newest, ReleaseObject[] Objects)> ReadContentAsync()
    {
        if (set.Workload.Release is null)
        {
            return (null, []);
        }

        HelmRevision? newest = null;
        HelmRevision? earlier = null;
        await store.TryPartAsync("Helm release", async token =>
        {
            ReleaseRevision[] revisions = await ListRevisionsAsync(token);
            newest = await ReleaseIndex.FindAsync(store, namespaceName, revisions.FirstOrDefault(), token)
                ?? throw new IOException("The release has no Secret.");

            // An upgrade starts from the deployed revision, or else from the last one.
            ReleaseRevision? start = Array.Find(revisions, static item => item.IsDeployed)
                ?? revisions.ElementAtOrDefault(1);
            earlier = start == revisions[0] ? null : await ReleaseIndex.FindAsync(store, namespaceName, start, token);
        });
        return (newest, newest is null ? [] : await objectReader.ReadAsync(newest, earlier));
    }

    public async Task<ObservedRelease> ReadAsync(CancellationToken cancellationToken)
    {
        HelmRevision? content = null;
        var release = new ObservedRelease(name, await cluster.ReadEvidenceAsync(ReadNewestAsync, cancellationToken));
        ReleaseRevision? revision = release.Revision.IfRead();

        // Beside running servers, the check 'Components' reports the Jobs that no revision is known to wait for.
        if (revision is { IsDeployed: true } || (revision is null && set.Pods.Count > 0))
        {
            return release;
        }

        HelmHook[] hooks =
        [
            .. (content?.Hooks ?? []).Where(static hook => hook is { Kind: "Job", IsUnfinished: true }),
        ];
        release = release with { Job = await store.ReadOptionalAsync(token => FindJobAsync(hooks, revision, token)) };
        if (content is null || !ReleaseCheck.NeedsObjects(revision!, set.ObservedAt))
        {
            return release;
        }

        return release with
        {
            Objects = await objectReader.ReadAsync(content, earlier: null),
        };

        async Task<ReleaseRevision?> ReadNewestAsync(CancellationToken token)
        {
            ReleaseRevision? newest = (await ListRevisionsAsync(token)).FirstOrDefault();
            if (newest is null or { IsDeployed: true })
            {
                return newest;
            }

            content = await ReleaseIndex.FindAsync(store, namespaceName, newest, token);
            return content is null
                ? null
                : newest with
                {
                    Reason = GetReason(content),
                    IsOnlyConsul = content.ChartVersion is not null,
                };
        }
    }

    private async Task<ReleaseRevision[]> ListRevisionsAsync(CancellationToken token)
    {
        var index = await store.ShareAsync(
            ("revisions", name),
            stop => ReleaseIndex.ListAsync(cluster.Api, namespaceName, name, stop),
            token
        );
        return [.. index[name]];
    }

    // Invalid Base64 can be the very reason for the failure.
    private static IEnumerable<string> GetEntries(JsonObject secret)
    {
        JsonElement json = JsonSerializer.SerializeToElement(secret);
        Dictionary<string, string> data = json.Map("data");
        IEnumerable<string?> decoded = data.Where(static entry => Base64.IsValid(entry.Value))
            .Select(entry => SecretData.FindEntry(json, entry.Key));
        return [.. data.Values, .. decoded.OfType<string>(), .. json.Map("stringData").Values];
    }

    private async Task<ObservedComponent?> FindJobAsync(
        HelmHook[] hooks,
        ReleaseRevision? revision,
        CancellationToken cancellationToken
    )
    {
        var podReader = new ComponentPodReader(set);
        var pods = await store.ListObjectsAsync(
            KubernetesResource.Pods,
            namespaceName,
            "job-name",
            null,
            cancellationToken
        );
        IEnumerable<ComponentPod> attempts = pods.Where(IsAttempt).Select(podReader.Read);

        // A hook can wait for another Job, so one with a fault comes first.
        ObservedComponent[] jobs = [.. ObservedComponent.FromPods(attempts)];
        ObservedComponent? job = jobs.FirstOrDefault(static job => job.WorkingCount == 0)
            ?? jobs.FirstOrDefault(static job => job.Role == ObservedComponent.AclJob)
            ?? jobs.FirstOrDefault();
        if (job is not null)
        {
            PodState attempt = job.FindFaultyPod(set.ObservedAt)!;
            return job with { Explanation = await explainer.ExplainAsync(attempt, set, cancellationToken) };
        }

        return hooks is [var hook, ..] ? await FindRejectedJobAsync(hook.Name, cancellationToken) : null;

        bool IsAttempt(JsonElement pod)
        {
            Dictionary<string, string> labels = pod.Labels();
            bool isOfHook = hooks.Any(hook => hook.Name == labels["job-name"]);
            bool isOfRelease = labels.GetValueOrDefault("release") == name && labels.ContainsKey("chart");

            // A hook of HashiCorp's chart waits for the Job that creates the ACL tokens.
            bool isAwaited = hooks.Length > 0 && labels.GetValueOrDefault("component") == ObservedComponent.AclJob;
            return isOfHook || (isOfRelease && (isAwaited || revision is null));
        }
    }

    private async Task<ObservedComponent?> FindRejectedJobAsync(string job, CancellationToken cancellationToken)
    {
        JsonElement? json = await cluster.Api.FindAsync(KubernetesResource.Jobs, namespaceName, job, cancellationToken);
        IReadOnlyList<ObservedWarning> events = json is null
            ? []
            : await explainer.ReadEventsAsync(namespaceName, json.Value.Uid(), cancellationToken);
        if (events.FirstOrDefault(static item => item.Reason == "FailedCreate") is not { } rejection)
        {
            return null;
        }

        var id = new WorkloadId("Job", namespaceName, job);
        var failure = new CreationFailure(id, rejection.Message, json!.Value.Created() ?? set.ObservedAt);
        return new ObservedComponent(id, string.Empty, []) { CreationFailure = failure };
    }
}
