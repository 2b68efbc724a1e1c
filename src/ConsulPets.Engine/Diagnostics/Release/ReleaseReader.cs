using System.Buffers.Text;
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
        IEnumerable<JsonObject> hookSecrets = revision
            .Hooks.Where(static hook => hook.Kind == "Secret")
            .SelectMany(static hook => HelmRevision.ReadObjects(hook.Manifest));
        foreach (string entry in revision.FindAll("Secret").Concat(hookSecrets).SelectMany(GetEntries))
        {
            filter.AddSecret(entry);
        }

        return filter.Clean(StatusText.WithoutObjects(revision.Description));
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
            return content is null
                ? null
                : newest with
                {
                    Reason = GetReason(content),
                    IsOnlyConsul = content.ChartVersion is not null,
                };
        }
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
        IReadOnlyList<JsonElement> pods = await cluster.Api.ListAsync(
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
