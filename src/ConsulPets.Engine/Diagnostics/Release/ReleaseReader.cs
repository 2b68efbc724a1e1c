using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads the state of a Helm release. A deployed one needs one small request.</summary>
/// <param name="set">Its servers, which need not exist.</param>
internal sealed class ReleaseReader(ClusterConnection cluster, PetSetObservation set, string name)
{
    private readonly string namespaceName = set.Workload.Namespace;
    private readonly PodExplainer explainer = new(cluster);

    /// <summary>Returns Helm's description of a revision without secrets, which can repeat any of its values.</summary>
    public static string GetReason(HelmRevision revision)
    {
        var filter = new SecretFilter();
        filter.Learn(SettingReader.Read(string.Empty, revision.Values));
        foreach (JsonObject secret in revision.FindAll("Secret"))
        {
            JsonElement json = JsonSerializer.SerializeToElement(secret);
            json.Map("data").Values.Concat(json.Map("stringData").Values).ToList().ForEach(filter.AddSecret);
        }

        return StatusText.Shorten(filter.Clean(revision.Description));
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
        release = release with
        {
            Job = await cluster.ReadOptionalAsync(token => FindJobAsync(hooks, revision, token), cancellationToken),
        };
        if (content is null || !ReleaseCheck.NeedsObjects(revision!, set.ObservedAt))
        {
            return release;
        }

        var reader = new ReleaseObjectReader(cluster, namespaceName);
        return release with { Objects = await reader.ReadAsync(content, earlier: null, cancellationToken) };

        async Task<ReleaseRevision?> ReadNewestAsync(CancellationToken token)
        {
            var revisions = await ReleaseIndex.ListAsync(cluster.Api, namespaceName, name, token);
            ReleaseRevision? newest = revisions[name].FirstOrDefault();
            if (newest is null or { IsDeployed: true })
            {
                return newest;
            }

            content = await HelmRevision.FindAsync(cluster.Api, namespaceName, newest.Secret, token);
            return content is null ? null : newest with { Reason = GetReason(content) };
        }
    }

    private async Task<ObservedComponent?> FindJobAsync(
        HelmHook[] hooks,
        ReleaseRevision? revision,
        CancellationToken cancellationToken
    )
    {
        var podReader = new ComponentPodReader(set);
        IReadOnlyList<JsonElement> pods = await cluster.Api.ListAsync(
            KubernetesResource.Pods,
            namespaceName,
            "job-name",
            null,
            cancellationToken
        );
        IEnumerable<ComponentPod> attempts = pods.Where(IsAttempt).Select(podReader.Read);

        // A hook can wait for another Job, so one with a fault comes first. A working one explains no failure.
        ObservedComponent[] jobs = [.. ObservedComponent.FromPods(attempts)];
        ObservedComponent? job = jobs.FirstOrDefault(static job => job.WorkingCount == 0);
        job ??= hooks.Length > 0 ? jobs.MinBy(static job => job.Role == ObservedComponent.AclJob ? 0 : 1) : null;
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
            bool isOfRelease = labels.GetValueOrDefault("release") == name && !(pod.Created() < revision?.Created);
            return isOfHook || isOfRelease;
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
