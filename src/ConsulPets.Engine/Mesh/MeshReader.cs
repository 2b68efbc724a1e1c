using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Stale;
using ConsulPets.Mesh;
using ConsulPets.Stale;

namespace ConsulPets.Engine.Mesh;

/// <summary>
/// Reads who depends on the servers of a set. The view names each part that cannot be read, and the command continues.
/// </summary>
/// <param name="waitsForMemory">Whether a large read waits until the server has collected its garbage.</param>
internal sealed class MeshReader(ClusterConnection cluster, PetSetObservation set, bool waitsForMemory = false)
{
    private static readonly TimeSpan MetricsDelay = TimeSpan.FromSeconds(11);
    private static readonly TimeSpan TrustDomainTimeout = TimeSpan.FromSeconds(20);

    private readonly ObservedWorkload workload = set.Workload;
    private readonly MeshPodReader podReader = new();
    private readonly LargeReader reader = new(cluster, set) { WaitsForMemory = waitsForMemory };
    private readonly TimeSpan readTimeout = TimeSpan.FromMinutes(waitsForMemory ? 5 : 2);
    private readonly List<(string, ObservedFailure?)> failedReads = [];

    /// <summary>Whether the data has just been restored. Then only the leader is certain to have it.</summary>
    public bool FollowsRestore { get; init; }

    private bool UsesStaleReads => !FollowsRestore && ReadOrder.GetHealthyPods(set).Length > 0;

    /// <summary>
    /// Returns the whole view. Kubernetes comes first, because a Pod that runs already has its token and its instance.
    /// </summary>
    public async Task<MeshView> ReadAsync(CancellationToken cancellationToken)
    {
        MeshView view = await ReadPodsAsync(cancellationToken);
        if (view.Pods.Count == 0)
        {
            return view;
        }

        // With another CA, a Pod can trust the root of a chain that the Secret does not show.
        view = view with
        {
            Trust = workload.Credentials.IsCAFromChart
                ? await TryReadAsync("the CA", ReadTrustAsync, cancellationToken)
                : null,
        };
        if (
            set.Consul is not { HasLeader: true } consul
            || consul.Members.Any(static member => member is { IsServer: true, IsEnterprise: true })
        )
        {
            // The tokens and entries of Consul Enterprise can be in any of its namespaces and partitions.
            string missingPart = set.Consul is { HasLeader: true } ? "the data of Consul Enterprise" : "Consul's data";
            return view with { UnreadParts = [.. failedReads, (missingPart, null)] };
        }

        // A server has just held both the previous and the restored data, and only its next metrics show how much
        // memory is left.
        if (FollowsRestore && set.Pods.Any(static pod => pod.MemoryLimit is not null))
        {
            await Task.Delay(MetricsDelay, cluster.Clock, cancellationToken);
        }

        // Without a mesh on these servers, the resources belong to another release.
        var catalog = new CatalogEntries(cluster, set, reader, UsesStaleReads);
        IReadOnlyList<MeshResource>? resources = null;
        if (view.Pods.Any(static pod => pod.Role != MeshRole.Component))
        {
            resources = await TryReadAsync(
                "custom resources",
                async timeoutToken => await MeshResourceReader.ListAsync(cluster.Api, ResourceKind.All, timeoutToken),
                cancellationToken
            );
        }

        MeshView? viewWithLogins = await TryReadAsync(
            "login tokens",
            timeoutToken => AddLoginsAsync(view, catalog, timeoutToken),
            cancellationToken
        );
        view = viewWithLogins ?? view;

        NamedPod[]? registeredPods = await TryReadAsync(
            "service instances",
            timeoutToken => FindRegisteredPodsAsync(catalog, timeoutToken),
            cancellationToken
        );
        view = await AddOldDomainsAsync(view, cancellationToken);
        List<MeshEntry>? entries = resources is null
            ? null
            : await TryReadAsync("config entries", ReadConfigEntriesAsync, cancellationToken);
        view = view with
        {
            RegisteredPods = registeredPods,

            Resources = resources,
            Entries = entries,
        };
        view = await AddUnselectedPodsAsync(view, cancellationToken);
        return view with { UnreadParts = [.. failedReads] };
    }

    /// <summary>Returns only the Pods and templates, and asks Consul nothing.</summary>
    public async Task<MeshView> ReadPodsAsync(CancellationToken cancellationToken)
    {
        ReadAhead.DiscardPrefetchedResponses();
        failedReads.Clear();
        var view = new MeshView(cluster.Clock.GetUtcNow(), set.Consul?.Datacenter);
        List<MeshPod>? allPods = await TryReadAsync(
            "Pods in other namespaces",
            timeoutToken => ListPodsAsync(null, timeoutToken),
            cancellationToken
        );
        List<MeshPod> pods = allPods
            ?? await TryReadAsync(
                "Pods",
                timeoutToken => ListPodsAsync(workload.Namespace, timeoutToken),
                cancellationToken
            )
            ?? [];
        List<MeshPod>? templates =
            pods.Count == 0
                ? null
                : await TryReadAsync("templates of API gateways", ListGatewayTemplatesAsync, cancellationToken);
        return view with
        {
            Pods = pods,
            HasAllPods = allPods is not null,
            Templates = templates ?? [],
            UnreadParts = [.. failedReads],
        };
    }

    /// <summary>Returns whether the injector registers a Pod for a Kubernetes Service.</summary>
    /// <param name="acceptedService">The only Service that the Pod accepts. Null for any.</param>
    public static bool RegistersPod(
        JsonElement service,
        IReadOnlyDictionary<string, string> labels,
        string? acceptedService
    )
    {
        string ignoreLabel = service.Text("metadata", "labels", "consul.hashicorp.com/service-ignore");
        bool isIgnored = ignoreLabel.ToUpperInvariant() is "1" or "T" or "TRUE";
        bool isAccepted = acceptedService is null || acceptedService == service.Name();
        return !isIgnored && isAccepted && Selects(service, labels);
    }

    // Records each missing part for the view. A read that returns null also counts, because ACLs can hide a part.
    private async Task<T?> TryReadAsync<T>(
        string part,
        Func<CancellationToken, Task<T?>> read,
        CancellationToken cancellationToken
    )
        where T : class
    {
        Result<T> result = await TolerantRead.RunWithTimeoutAsync(read, readTimeout, cancellationToken);
        if (!result.TryGet(out T? value, out _))
        {
            bool lacksMemory = result.Failure is { ErrorId: ErrorId.ServerLacksMemory };
            string description = lacksMemory ? $"{part} (the server has too little free memory)" : part;
            failedReads.Add((description, result.Failure));

            string reason = result.Failure?.Message ?? "a part can be hidden";
            cluster.OnVerbose?.Invoke($"cannot read {part}: {reason}");
        }

        return value;
    }

    private async Task<List<MeshPod>?> ListPodsAsync(string? namespaceName, CancellationToken cancellationToken)
    {
        List<MeshPod> pods = await ListByLabelAsync("chart=consul-helm");

        // Sidecars keep running while the injector has no Pod.
        if (pods.Count > 0 || workload.IsFromChart)
        {
            pods.AddRange(await ListByLabelAsync($"{MeshPodReader.InjectedLabel}=injected"));
            pods.AddRange(await ListByLabelAsync($"{MeshPodReader.GatewayLabel}=true"));
        }

        return [.. pods.DistinctBy(static pod => pod.Id)];

        Task<List<MeshPod>> ListByLabelAsync(string selector) =>
            ListAsync(KubernetesResource.Pods, namespaceName, selector, podReader.Read, cancellationToken);
    }

    private async Task<List<MeshPod>?> ListGatewayTemplatesAsync(CancellationToken cancellationToken)
    {
        KubernetesResource? deployments = await cluster.Api.FindResourceAsync(
            "apps/v1",
            "Deployment",
            cancellationToken
        );
        if (deployments is null)
        {
            return [];
        }

        string selector = $"{MeshPodReader.GatewayLabel}=true";
        return await ListAsync(deployments, null, selector, podReader.ReadTemplate, cancellationToken);
    }

    private async Task<List<MeshPod>> ListAsync(
        KubernetesResource resource,
        string? namespaceName,
        string selector,
        Func<JsonElement, MeshPod?> read,
        CancellationToken cancellationToken
    )
    {
        var pods = new List<MeshPod>();
        await cluster.Api.ForEachAsync(
            resource,
            namespaceName,
            selector,
            null,
            onlyMetadata: false,
            Add,
            cancellationToken
        );
        if (pods.Any(pod => GetServerService(pod) != workload.ServiceName))
        {
            JsonElement[]? services = await ListServicesAsync(workload.Namespace, cancellationToken);
            if (services is null)
            {
                AddMinorGap("Pods that use another Service of the servers", null);
                services = [];
            }
            string?[] serverServices =
            [
                workload.ServiceName,
                .. services
                    .Where(service => Selects(service, workload.TemplateLabels))
                    .Select(static service => service.Name()),
            ];
            pods.RemoveAll(pod => !serverServices.Contains(GetServerService(pod)));
        }

        return pods;

        static string GetServerService(MeshPod pod) => pod.Servers.Split('.')[0];

        void Add(JsonElement item)
        {
            MeshPod? pod = read(item);
            if (pod is null)
            {
                return;
            }

            string serverNamespace = pod.Servers.Split('.').ElementAtOrDefault(1) ?? pod.Id.Namespace;
            if (serverNamespace == workload.Namespace)
            {
                pods.Add(pod);
                if (pods.Count % 1000 == 0)
                {
                    cluster.OnWaiting?.Invoke($"read {Phrases.Count(pods.Count, "Pod")} of the mesh");
                }
            }
        }
    }

    private async Task<MeshTrust?> ReadTrustAsync(CancellationToken cancellationToken)
    {
        string? pem = await new PetSetCredentials(cluster.Api, workload).GetCACertificateAsync(cancellationToken);
        string secret = $"{workload.Namespace}/{workload.Credentials.CACertificate!.Name}";
        return MeshPodReader.ParseTrust(pem ?? string.Empty, secret);
    }

    private async Task<MeshView> AddOldDomainsAsync(MeshView view, CancellationToken cancellationToken)
    {
        if (!view.Injectors.Any())
        {
            return view;
        }

        Result<string[]> result = await cluster.ReadEvidenceAsync(
            FindServersWithOldDomainAsync,
            cancellationToken,
            TrustDomainTimeout
        );
        if (result.TryGet(out string[]? servers, out ObservedFailure? failure))
        {
            return view with { ServersWithOldDomain = servers };
        }

        AddMinorGap("the trust domain", failure);
        return view;
    }

    // After a restore, each unread part leads to the advice to restart the injector, which these do not justify.
    private void AddMinorGap(string part, ObservedFailure? failure)
    {
        if (!FollowsRestore && !failedReads.Contains((part, failure)))
        {
            failedReads.Add((part, failure));
        }
    }

    private async Task<string[]?> FindServersWithOldDomainAsync(CancellationToken cancellationToken)
    {
        ObservedPod[] servers = [.. set.Pods.Where(static pod => pod is { Ready: true, Deleting: false })];
        string? currentDomain = await cluster.Agent(set).FindTrustDomainAsync(cached: false, cancellationToken);
        string?[] cachedDomains = await Task.WhenAll(
            servers.Select(pod => cluster.Agent(workload, pod).FindTrustDomainAsync(cached: true, cancellationToken))
        );
        if (currentDomain is null)
        {
            return [];
        }

        return
        [
            .. servers
                .Where((_, index) => cachedDomains[index] is not null && cachedDomains[index] != currentDomain)
                .Select(static pod => pod.Name),
        ];
    }

    private async Task<MeshView?> AddLoginsAsync(
        MeshView view,
        CatalogEntries catalog,
        CancellationToken cancellationToken
    )
    {
        string[] usedMethods = AuthMethods.GetUsedNames(view);
        IReadOnlyList<JsonElement> methods =
            usedMethods.Length == 0 ? [] : await cluster.Agent(set).ReadKubernetesAuthMethodsAsync(cancellationToken);
        var tokens = new List<LoginToken>();
        IEnumerable<string> methodNames = methods.Select(static method => method.Text("Name"));
        foreach (string method in methodNames.Where(name => usedMethods.Contains(name) || !view.HasAllPods))
        {
            tokens.AddRange(await catalog.ReadLoginTokensAsync(method, cancellationToken));
        }

        return view with
        {
            Tokens = tokens,
            BrokenAuthMethods = await AuthMethods.FindBrokenAsync(
                cluster,
                view,
                methods,
                cancellationToken,
                (method, failure) => AddMinorGap($"the ServiceAccount of the auth method '{method}'", failure)
            ),
        };
    }

    private static async Task<NamedPod[]?> FindRegisteredPodsAsync(
        CatalogEntries catalog,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<VirtualNode> nodes = await catalog.ReadNodesAsync(cancellationToken);
        if (!catalog.IsComplete)
        {
            return null;
        }

        IEnumerable<ServiceInstance> instances = nodes.SelectMany(static node => node.Instances);
        return [.. instances.Select(static instance => instance.Pod).OfType<NamedPod>().Distinct()];
    }

    private async Task<List<MeshEntry>?> ReadConfigEntriesAsync(CancellationToken cancellationToken)
    {
        var entries = new List<MeshEntry>();
        bool isComplete = await cluster.Agent(set).CanDetectFilteringAsync(set.Consul!.Members, cancellationToken);
        foreach (ResourceKind kind in ResourceKind.All.Where(static kind => kind.HasEntry))
        {
            if (!isComplete)
            {
                break;
            }

            (JsonObject[]? kindEntries, bool isFiltered) = await reader.ReadAsync(
                UsesStaleReads ? ReadOrder.PreferFollower(set) : ReadOrder.PreferLeader(set),
                static sizes => sizes.Entries,
                consul => consul.ReadConfigEntriesAsync(kind.Entry, null, UsesStaleReads, cancellationToken),
                cancellationToken
            );
            isComplete = !isFiltered;
            entries.AddRange((kindEntries ?? []).Select(entry => new MeshEntry(kind, entry)));
        }

        return isComplete ? entries : null;
    }

    private async Task<MeshView> AddUnselectedPodsAsync(MeshView view, CancellationToken cancellationToken)
    {
        var faults = MeshFaults.Evaluate(view with { Entries = null });
        IEnumerable<MeshPod> faultySidecars = (
            view.RegisteredPods is null ? faults.PodsWithoutToken : faults.UnregisteredPods
        ).Where(static pod => pod.Role == MeshRole.Sidecar);
        var unselectedPods = new HashSet<NamedPod>();
        foreach (IGrouping<string, MeshPod> namespacePods in faultySidecars.GroupBy(static pod => pod.Id.Namespace))
        {
            if (await ListServicesAsync(namespacePods.Key, cancellationToken) is { } services)
            {
                unselectedPods.UnionWith(
                    namespacePods
                        .Where(pod => !services.Any(service => RegistersPod(service, pod.Labels, pod.Service)))
                        .Select(static pod => pod.Id)
                );
            }
            else if (!FollowsRestore)
            {
                failedReads.Add(
                    ($"whether a Service selects {MeshFaults.Describe([.. namespacePods])}, which Consul lacks", null)
                );
                view = view with { Pods = [.. view.Pods.Except(namespacePods)] };
            }
        }

        return view with
        {
            PodsWithoutService = unselectedPods,
        };
    }

    private Task<JsonElement[]?> ListServicesAsync(string namespaceName, CancellationToken cancellationToken) =>
        cluster.ReadOptionalAsync<JsonElement[]>(
            async timeoutToken =>
                [.. await cluster.Api.ListAsync(KubernetesResource.Services, namespaceName, null, null, timeoutToken)],
            cancellationToken
        );

    private static bool Selects(JsonElement service, IReadOnlyDictionary<string, string> labels) =>
        service.Map("spec", "selector") is { Count: > 0 } selector && selector.All(labels.Contains);
}
