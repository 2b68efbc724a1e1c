using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Finds a Helm release of Consul that has no servers, and describes those that it should have.</summary>
internal sealed class ReleaseFinder(EvidenceStore store, string namespaceName)
{
    private const string ChartLabels = "chart=consul-helm,release";

    private readonly ClusterConnection cluster = store.Cluster;

    /// <summary>Returns the error for a release that explains why a set does not exist. Null if none does.</summary>
    /// <inheritdoc cref="FindAsync"/>
    public async Task<ConsulPetsException?> FindErrorAsync(string? name)
    {
        if (await FindAsync(name) is not { Workload: var servers })
        {
            return null;
        }

        ObservedRelease release = await new ReleaseReader(store, servers).ReadAsync(store.StopToken);
        if (release.Job is null && !release.Revision.Shows(static revision => !revision.IsDeployed))
        {
            return null;
        }

        // An error reaches reports, which quote no log.
        string detail = PlainText.Sanitize(ReleaseCheck.Evaluate(release, store.Now).Detail);
        return new ConsulPetsException(
            ErrorId.PetSetNotFound,
            $"Consul in namespace '{namespaceName}' has no servers. {detail}",
            Advice.Run("To see all objects of the release", $"Get-ConsulDiagnostic {servers.Name}"),
            $"{namespaceName}/{servers.Name}"
        );
    }

    /// <param name="name">The name of the release or of its servers. Null for the first such release.</param>
    public async Task<DiagnosticTarget?> FindAsync(string? name)
    {
        var revisionsRead = store.ReadOptionalAsync(token =>
            ReleaseIndex.ListAsync(cluster.Api, namespaceName, null, token)
        );
        var accountsRead = store.ListOptionalAsync(KubernetesResource.ServiceAccounts, namespaceName, ChartLabels);
        var pods = await store.ListOptionalAsync(KubernetesResource.Pods, namespaceName, ChartLabels) ?? [];
        JsonElement[] objects = [.. pods, .. await accountsRead ?? []];
        ILookup<string, ReleaseRevision>? revisions = await revisionsRead;

        // The Secret of another release can have the secrets of an application, so it is not opened.
        IEnumerable<string> namedAfterConsul = (revisions?.Select(static release => release.Key) ?? []).Where(
            static release => release.Contains("consul", StringComparison.Ordinal)
        );
        foreach (string release in objects.Select(GetRelease).Union(namedAfterConsul))
        {
            ReleaseRevision? newest = revisions?[release].FirstOrDefault();
            JsonElement[] releasePods = [.. pods.Where(pod => GetRelease(pod) == release)];
            bool isInstalled = releasePods.Length > 0 || newest is { Status: not "uninstalled" };
            bool hasServerPods = releasePods.Any(static pod => ComponentDetector.GetRole(pod) == "server");
            if (!isInstalled || hasServerPods || await HasServersAsync(release))
            {
                continue;
            }

            JsonElement example = Array.Find(objects, item => GetRelease(item) == release);
            DiagnosticTarget? target = await DescribeServersAsync(release, newest, example);
            bool isNamed = name is null || name == release || name == target?.Servers.Name;
            if (target is not null && isNamed)
            {
                return target;
            }
        }

        return null;
    }

    private static string GetRelease(JsonElement item) => item.Text("metadata", "labels", "release");

    private async Task<bool> HasServersAsync(string release)
    {
        var sets = await cluster.Observer.FindWorkloadsAsync(namespaceName, null, store.StopToken);
        return sets.Any(set => set.ChartRelease == release);
    }

    /// <param name="example">An object of HashiCorp's chart. Undefined if there is none.</param>
    private async Task<DiagnosticTarget?> DescribeServersAsync(
        string release,
        ReleaseRevision? newest,
        JsonElement example
    )
    {
        var content = await store.ReadOptionalAsync(token =>
            ReleaseIndex.FindAsync(store, namespaceName, newest, token)
        );
        JsonElement json = (content?.FindAll("StatefulSet") ?? [])
            .Select(static item => JsonSerializer.SerializeToElement(item))
            .FirstOrDefault(RunsServers);
        if (json.ValueKind == JsonValueKind.Undefined && example.ValueKind == JsonValueKind.Undefined)
        {
            return null;
        }

        ObservedWorkload workload =
            json.ValueKind == JsonValueKind.Undefined
                ? CreateUnknownServers(release, example)
                : WorkloadReader.ParseWorkload(json, PetSetKind.StatefulSet);
        workload = workload with
        {
            Namespace = namespaceName,
            Release = release,
            Scope = cluster.Api.Connection.GetCommandScope(namespaceName),
        };
        var id = new WorkloadId("StatefulSet", namespaceName, workload.Name);
        return new DiagnosticTarget(id, json, workload, IsPetSet: false) { IsOnlyRelease = true };
    }

    // The servers of HashiCorp's chart have their settings in a ConfigMap, which does not exist yet.
    private static bool RunsServers(JsonElement workload) =>
        ConsulRoles.Detect(workload, PetSetKind.StatefulSet, []) >= ConsulRole.Agent;

    // The chart names each object after the release's full name and its component.
    private static ObservedWorkload CreateUnknownServers(string release, JsonElement example)
    {
        Dictionary<string, string> labels = example.Labels();
        string fullName = example.Name().Split($"-{labels.GetValueOrDefault("component")}")[0];
        var serverLabels = new Dictionary<string, string>
        {
            ["app"] = labels.GetValueOrDefault("app", "consul"),
            ["chart"] = labels["chart"],
            ["release"] = release,
            ["component"] = "server",
        };
        return new ObservedWorkload
        {
            Name = $"{fullName}-server",
            Namespace = example.Namespace(),
            Uid = string.Empty,
            Kind = PetSetKind.StatefulSet,
            Replicas = 0,
            ControllerIsCurrent = true,
            Image = string.Empty,
            Selector = $"{new LabelSelector(serverLabels, [])}",
            TemplateLabels = serverLabels,
            Created = default,
        };
    }
}
