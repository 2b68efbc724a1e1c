using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Mesh;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Reads the rest of the Helm release of a set, and its client agents. Healthy ones need one round trip, and a
/// second one for their logs.
/// </summary>
internal sealed class ComponentReader(EvidenceStore store, PetSetObservation set)
{
    private const int MaxExplained = 4;

    private static readonly TimeSpan DeepTimeout = TimeSpan.FromMinutes(1);

    private readonly ClusterConnection cluster = store.Cluster;
    private readonly ComponentDetector detector = new(set.Workload);
    private readonly ComponentPodReader podReader = new(set);
    private readonly PodExplainer explainer = new(store.Cluster);

    /// <summary>Whether to search all namespaces for agents, and to try the injector.</summary>
    public bool Deep { get; init; }

    public static CreationFailure? FindCreationFailure(JsonElement deployment)
    {
        JsonElement condition = deployment.Condition("ReplicaFailure");
        if (condition.Text("status") != "True" || condition.Text("reason") != "FailedCreate")
        {
            return null;
        }

        var id = new WorkloadId("Deployment", deployment.Namespace(), deployment.Name());
        return new CreationFailure(id, condition.Text("message"), condition.Time("lastTransitionTime") ?? default);
    }

    public async Task<Result<ObservedComponents>> ReadAsync()
    {
        if (set.Consul is not { HasLeader: true })
        {
            return new(ObservedFailure.NotApplicable);
        }

        var releasePodsRead = ListReleaseAsync(KubernetesResource.Pods);
        var deploymentsRead = ListReleaseAsync(KubernetesResource.Deployments);
        var daemonSetsRead = ListReleaseAsync(KubernetesResource.DaemonSets);
        Result<PodSearch> searchResult = await SearchPodsAsync();
        Result<JsonElement[]> podList = await releasePodsRead;
        Result<JsonElement[]> deployments = await deploymentsRead;
        Result<JsonElement[]> daemonSets = await daemonSetsRead;
        if (!podList.TryGet(out var releasePods, out var failure) || !searchResult.TryGet(out var search, out failure))
        {
            return new(failure);
        }

        ObservedFailure? serviceFailure = await AddApplicationsAsync(search);

        // A Pod of the release without an owner is a test of Helm.
        IEnumerable<ComponentPod> pods = releasePods
            .Where(static pod => pod.Owners().Any())
            .Select(podReader.Read)
            .Concat(search.Agents);
        var components = ObservedComponent.FromPods(pods).ToDictionary(static component => component.Id);
        await AddWorkloadsAsync(components, "Deployment", deployments);
        await AddWorkloadsAsync(components, "DaemonSet", daemonSets);

        var faults = new ComponentFaults(new ObservedComponents([.. components.Values]), set.ObservedAt);
        IEnumerable<ObservedComponent> faultyComponents = faults
            .Lasting.Concat(faults.Find(ComponentHealth.Starting))
            .Concat(faults.Find(ComponentHealth.Starting).Select(faults.FindBlockingJob).OfType<ObservedComponent>())
            .Concat(faults.Find(ComponentHealth.Restarted))
            .Concat(components.Values.Where(IsJobOfMissingToken))
            .Distinct()
            .Take(MaxExplained);
        foreach (ObservedComponent component in await Task.WhenAll(faultyComponents.Select(ExplainAsync)))
        {
            components[component.Id] = component;
        }

        var result = new ObservedComponents([.. components.Values])
        {
            ListFailure = deployments.Failure ?? daemonSets.Failure ?? serviceFailure,
            HasUnreadPods = !Deep && search.PodCount >= KubernetesApi.PageSize,
        };

        result = await new ComponentLogSampler(cluster, set).AddErrorsAsync(result, store.StopToken);

        // Only a dry run shows whether an injector without Pods keeps Kubernetes from creating other Pods.
        if (result.Injector is { } injector && (Deep || injector.Replicas == 0))
        {
            var probe = new InjectionProbe(store, set.Workload, injector);
            result = result with { Injection = await probe.RunAsync(search.Namespace, search.WaitingNamespaces) };
        }

        return new(result);

        bool IsJobOfMissingToken(ObservedComponent component) =>
            component.Role == ObservedComponent.AclJob && set.TokenProblem is not null;

        async Task<ObservedComponent> ExplainAsync(ObservedComponent component) =>
            component.FindFaultyPod(set.ObservedAt) is { } pod
                ? component with
                {
                    Explanation = await explainer.ExplainAsync(pod, set, store.StopToken),
                }
                : component;
    }

    // The fault of an agent concerns only its application, unless a Service leads other Pods to that agent.
    private async Task<ObservedFailure?> AddApplicationsAsync(PodSearch search)
    {
        ObservedFailure? failure = null;
        foreach (IGrouping<string, JsonElement> pods in search.FaultySharedPods.GroupBy(static pod => pod.Namespace()))
        {
            var list = await store.TryAsync(
                token => cluster.Api.ListAsync(KubernetesResource.Services, pods.Key, null, null, token),
                EvidenceStore.ShortTimeout
            );
            search.Agents.AddRange(pods.Select(pod => podReader.Read(pod, list.IfRead() ?? [])));
            failure ??= list.Failure;
        }

        return failure;
    }

    private async Task AddWorkloadsAsync(
        Dictionary<WorkloadId, ObservedComponent> components,
        string kind,
        Result<JsonElement[]> list
    )
    {
        foreach (JsonElement workload in list.IfRead() ?? [])
        {
            var id = new WorkloadId(kind, workload.Namespace(), workload.Name());
            ObservedComponent component = components.GetValueOrDefault(id)
                ?? new ObservedComponent(id, ComponentDetector.GetRole(workload.Template()), []);
            int replicas =
                kind == "DaemonSet"
                    ? workload.Count("status", "desiredNumberScheduled")
                    : workload.Count("spec", "replicas");
            CreationFailure? failure = FindCreationFailure(workload);

            // A DaemonSet reports a rejected Pod only in an Event.
            if (kind == "DaemonSet" && component.Pods.Count < replicas)
            {
                IReadOnlyList<ObservedWarning>? events = await store.ReadOptionalAsync(token =>
                    explainer.ReadEventsAsync(id.Namespace, workload.Uid(), token)
                );
                ObservedWarning? lastAttempt = events
                    ?.Where(static item => item.Reason is "FailedCreate" or "SuccessfulCreate")
                    .MaxBy(static item => item.LastTime);
                if (lastAttempt is { Reason: "FailedCreate" })
                {
                    failure = new CreationFailure(id, lastAttempt.Message, lastAttempt.FirstTime ?? set.ObservedAt);
                }
            }

            // Only the Pods with the labels of the release were read, so other Pods are not known to be missing.
            bool hasListedPods = detector.HasReleaseLabels(workload.Template());
            components[id] = component with
            {
                Replicas = replicas,
                IsStoppedByAccident = replicas == 0 && !await IsStoppedOnPurposeAsync(kind, workload),
                CreationFailure = failure,
                LastChange = hasListedPods ? workload.LastWriteTime() : null,
            };
        }
    }

    // The nodes decide the size of a DaemonSet. The tool that applies a Deployment owns its selector.
    private async Task<bool> IsStoppedOnPurposeAsync(string kind, JsonElement workload)
    {
        if (kind == "DaemonSet")
        {
            return workload.Number("status", "observedGeneration") is null;
        }

        IReadOnlyList<HelmRevision>? revisions = await store.ReadOptionalAsync(token =>
            HelmRevision.ListAsync(cluster, set.Workload, HelmRevision.Deployed, token)
        );
        if (revisions is [.., var deployed] && deployed.Find(kind, workload.Name()) is { } manifest)
        {
            return manifest["spec"]?["replicas"]?.ToString() == "0";
        }

        JsonElement[] owners = [.. workload.Items("metadata", "managedFields")];
        return owners.Length == 0 || owners.Any(static owner => Owns(owner, "replicas") && Owns(owner, "selector"));

        static bool Owns(JsonElement owner, string field) => owner.Find("fieldsV1", "f:spec", $"f:{field}") is not null;
    }

    private async Task<Result<JsonElement[]>> ListReleaseAsync(KubernetesResource kind)
    {
        if (detector.ReleaseSelector is not { } selector)
        {
            return new(Array.Empty<JsonElement>());
        }

        var list = await store.ListAsync(kind, set.Workload.Namespace, selector, timeout: EvidenceStore.ShortTimeout);
        return list.Select(items => items.Where(detector.IsInRelease).ToArray());
    }

    private async Task<Result<PodSearch>> SearchPodsAsync()
    {
        TimeSpan timeout = Deep ? DeepTimeout : EvidenceStore.ShortTimeout;
        Result<PodSearch>? search = Deep ? await store.TryAsync(token => ListPodsAsync(null, token), timeout) : null;
        return search is null or { Failure.IsDenied: true }
            ? await store.TryAsync(token => ListPodsAsync(set.Workload.Namespace, token), timeout)
            : search;
    }

    private async Task<PodSearch> ListPodsAsync(string? namespaceName, CancellationToken cancellationToken)
    {
        var search = new PodSearch([], [], new(StringComparer.Ordinal), namespaceName);

        // Injected Pods have no agent of their own. They are large, and the check Mesh already reads them.
        await cluster.Api.ForEachAsync(
            KubernetesResource.Pods,
            namespaceName,
            $"{MeshPodReader.InjectedLabel}!=injected",
            null,
            onlyMetadata: false,
            Add,
            cancellationToken,
            onlyFirstPage: !Deep
        );
        return search;

        void Add(JsonElement pod)
        {
            search.PodCount++;
            if (pod.Text("status", "phase") is "Succeeded" or "Failed" || detector.IsInRelease(pod))
            {
                return;
            }

            if (detector.FindAgentContainer(pod) is not null)
            {
                ComponentPod agent = podReader.Read(pod);
                if (podReader.NeedsServices(pod, agent.State))
                {
                    search.FaultySharedPods.Add(pod.Clone());
                }
                else
                {
                    search.Agents.Add(agent);
                }
            }

            if (pod.Text("metadata", "annotations", "consul.hashicorp.com/connect-inject") == "true")
            {
                search.WaitingNamespaces.Add(pod.Namespace());
            }
        }
    }

    /// <param name="Agents">The Pods outside the release that run a client agent for the set.</param>
    /// <param name="FaultySharedPods">Further such Pods, which cannot be judged without Services.</param>
    /// <param name="WaitingNamespaces">Where a Pod asks for a sidecar, and has none.</param>
    /// <param name="Namespace">The namespace that was searched. Null for all.</param>
    private sealed record PodSearch(
        List<ComponentPod> Agents,
        List<JsonElement> FaultySharedPods,
        SortedSet<string> WaitingNamespaces,
        string? Namespace
    )
    {
        public int PodCount { get; set; }
    }
}
