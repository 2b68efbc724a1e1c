using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Mesh;
using ConsulPets.Mesh;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads the objects of a Consul. It needs no server, and each read can fail on its own.</summary>
internal sealed class InstallationReader(EvidenceStore store, DiagnosticTarget target)
{
    private const int MaxWorkloads = 25;

    private static readonly KubernetesResource[] ReleaseKinds =
    [
        KubernetesResource.Deployments,
        KubernetesResource.DaemonSets,
        KubernetesResource.Jobs,
    ];

    private readonly string namespaceName = target.Servers.Namespace;
    private readonly ComponentDetector detector = new(target.Workload);

    public async Task<Installation> ReadAsync()
    {
        var servicesRead = store.ListPartAsync(KubernetesResource.Services, namespaceName);
        var policiesRead = store.ListPartAsync(KubernetesResource.NetworkPolicies, namespaceName);
        var eventsRead = store.ListPartAsync(KubernetesResource.Events, namespaceName, fields: "type=Warning");
        var claimsRead = store.ListPartAsync(KubernetesResource.Claims, namespaceName);
        var configMapsRead = Task.WhenAll(new TemplateReferences(target.Json).ConfigMaps.Select(ReadConfigMapAsync));
        InstalledWorkload[] workloads = await ReadWorkloadsAsync();

        var installation = new Installation { Workloads = workloads };
        JsonElement[] localPods = [.. installation.Pods.Select(static pod => pod.Json).Where(IsInNamespace)];
        Dictionary<string, string>[] podLabels =
        [
            new(target.Workload.TemplateLabels),
            .. localPods.Select(KubernetesJson.Labels),
        ];
        IEnumerable<JsonElement> warnings = (await eventsRead).Where(item => IsAbout(item, installation));
        bool hasInjector = workloads.Any(IsInjector);
        IEnumerable<JsonElement> rejections = hasInjector ? await ReadRejectionsAsync(await eventsRead) : [];
        return installation with
        {
            Services = [.. (await servicesRead).Where(service => IsOwnService(service, podLabels))],
            NetworkPolicies =
            [
                .. (await policiesRead).Where(policy => podLabels.Any(NetworkFacts.GetPodSelector(policy).Matches)),
            ],
            Warnings = [.. warnings.UnionBy(rejections, static item => item.Uid())],
            ServerConfigMaps = await configMapsRead,
            UnusedClaims = await FindUnusedClaimsAsync(await claimsRead, localPods),
            UnsyncedResources = hasInjector ? await ReadUnsyncedResourcesAsync() : [],
        };
    }

    private static bool IsInjector(InstalledWorkload workload) =>
        workload
            .Pods.Select(static pod => pod.Json)
            .Append(workload.Json)
            .Any(static item => ComponentDetector.GetRole(item) == ObservedComponent.Injector);

    // A Pod that the injector rejects, or that is rejected for what the injector has added, leaves only an Event.
    private async Task<IEnumerable<JsonElement>> ReadRejectionsAsync(IReadOnlyList<JsonElement> localEvents)
    {
        IReadOnlyList<JsonElement> events = await store.ReadPartAsync("Rejected Pods in other namespaces", token =>
            store.ListObjectsAsync(KubernetesResource.Events, null, null, "reason=FailedCreate", token)
        ) ?? localEvents;
        return events.Where(static item =>
            item.Text("reason") == "FailedCreate" && item.Text("message").Contains("consul", StringComparison.Ordinal)
        );
    }

    private async Task<MeshResource[]> ReadUnsyncedResourcesAsync()
    {
        IReadOnlyList<MeshResource> resources = await store.ReadPartAsync("Custom resources", token =>
            SetReaders.ListResourcesAsync(store, token)
        ) ?? [];
        return [.. resources.Where(static resource => resource.IsSynced is not true)];
    }

    // The other Pods of the namespace are read only if Consul's own do not explain each claim.
    private async Task<JsonElement[]> FindUnusedClaimsAsync(IEnumerable<JsonElement> claims, JsonElement[] ownPods)
    {
        Dictionary<string, JsonElement> unusedClaims = claims.ToDictionary(static claim => claim.Name());
        Array.ForEach(ownPods, MarkAsUsed);
        bool isRead =
            unusedClaims.Count == 0
            || await store.TryPartAsync("Unused claims", token =>
                ForEachPodAsync(namespaceName, null, MarkAsUsed, token)
            );
        return isRead ? [.. unusedClaims.Values] : [];

        void MarkAsUsed(JsonElement pod)
        {
            foreach (JsonElement volume in pod.Items("spec", "volumes"))
            {
                unusedClaims.Remove(volume.Text("persistentVolumeClaim", "claimName"));
            }
        }
    }

    private bool IsInNamespace(JsonElement item) => item.Namespace() == namespaceName;

    private bool IsOwnService(JsonElement service, Dictionary<string, string>[] podLabels) =>
        service.Name() == (target.Workload.ServiceName ?? target.Servers.Name)
        || (detector.ReleaseSelector is not null && detector.HasReleaseLabels(service))
        || podLabels.Any(labels => NetworkFacts.Selects(service, labels));

    // A workload that cannot create its Pods, or a Pod that is gone, is known only by its name.
    private bool IsAbout(JsonElement item, Installation installation)
    {
        string name = item.Text("involvedObject", "name");
        string owner = target.Servers.Name;
        bool isInChart =
            target.Workload.IsFromChart
            && owner.EndsWith("-server", StringComparison.Ordinal)
            && name.StartsWith(owner[..^"server".Length], StringComparison.Ordinal);
        return isInChart
            || target.Workload.ClaimTemplates.Any(claim => PodNaming.ParseOrdinal(name, $"{claim}-{owner}") is not null)
            || installation.Workloads.Any(workload => IsNamedAfter(name, workload.Id.Name));

        static bool IsNamedAfter(string name, string workload) =>
            name == workload || name.StartsWith($"{workload}-", StringComparison.Ordinal);
    }

    private async Task<InstalledWorkload[]> ReadWorkloadsAsync()
    {
        var objectsRead = Task.WhenAll(ReleaseKinds.Select(ListReleaseAsync));
        var releasePodsRead = ListReleaseAsync(KubernetesResource.Pods);
        Task<JsonElement[]> agentsRead = FindAgentsAsync();
        var selectedPods = await store.ListPartAsync(KubernetesResource.Pods, namespaceName, target.Workload.Selector);
        InstalledPod[] servers = [.. selectedPods.Select(pod => target.ReadServer(pod, store.Now)).Where(IsServer)];
        Dictionary<WorkloadId, JsonElement> objects = (await objectsRead)
            .SelectMany(static kind => kind)
            .ToDictionary();
        ILookup<WorkloadId, InstalledPod> pods = (await releasePodsRead)
            .Select(static item => item.Json)
            .Concat(await agentsRead)
            .ExceptBy(servers.Select(static pod => pod.State.Uid), static pod => pod.Uid())
            .Select(pod => InstalledPod.FromOther(pod, detector, store.Now))
            .ToLookup(static pod => pod.State.Owner);
        InstalledWorkload[] others =
        [
            .. objects
                .Keys.Union(pods.Select(static group => group.Key))
                .Select(id => new InstalledWorkload(id, objects.GetValueOrDefault(id), [.. pods[id]]))
                .OrderBy(static workload => workload.IsFaulty || workload.Pods.Count == 0 ? 0 : 1)
                .ThenBy(workload => objects.ContainsKey(workload.Id) ? 0 : 1),
        ];
        if (others.Length > MaxWorkloads)
        {
            store.AddUnread("Workloads", $"{others.Length - MaxWorkloads} more use these servers.");
        }

        return [new InstalledWorkload(target.Servers, target.Json, servers), .. others.Take(MaxWorkloads)];
    }

    // A change of storage replaces the StatefulSet, and its Pods have no owner meanwhile.
    private bool IsServer(InstalledPod pod) =>
        pod.State.Owner == target.Servers || PodNaming.ParseOrdinal(pod.State.Name, target.Servers.Name) is not null;

    private async Task<(WorkloadId Id, JsonElement Json)[]> ListReleaseAsync(KubernetesResource resource)
    {
        if (detector.ReleaseSelector is not { } selector)
        {
            return [];
        }

        IReadOnlyList<JsonElement> items = await store.ListPartAsync(resource, namespaceName, selector);
        IEnumerable<JsonElement> ownItems = items.Where(detector.IsInRelease);
        return [.. ownItems.Select(item => (new WorkloadId(resource.Kind, namespaceName, item.Name()), item))];
    }

    private async Task<JsonElement[]> FindAgentsAsync()
    {
        var agents = new List<JsonElement>();
        if (!await store.TryPartAsync("Agents in other namespaces", token => SearchAsync(null, token)))
        {
            await store.TryPartAsync("Agents", token => SearchAsync(namespaceName, token));
        }

        return [.. agents];

        Task SearchAsync(string? scope, CancellationToken token) =>
            ForEachPodAsync(scope, $"{MeshPodReader.InjectedLabel}!=injected", AddIfClient, token);

        void AddIfClient(JsonElement pod)
        {
            bool usesServers = detector.FindAgentContainer(pod) is not null || detector.IsControlPlaneOfSet(pod);
            if (usesServers && pod.Text("status", "phase") != "Succeeded")
            {
                agents.Add(pod.Clone());
            }
        }
    }

    private Task ForEachPodAsync(string? scope, string? labels, Action<JsonElement> onPod, CancellationToken token) =>
        store.Cluster.Api.ForEachAsync(KubernetesResource.Pods, scope, labels, null, onlyMetadata: false, onPod, token);

    private Task<JsonElement> ReadConfigMapAsync(string name) =>
        store.ReadPartAsync($"ConfigMap {name}", async token =>
            await store.FindObjectAsync(KubernetesResource.ConfigMaps, namespaceName, name, token)
            ?? throw new IOException("It does not exist.")
        );
}
