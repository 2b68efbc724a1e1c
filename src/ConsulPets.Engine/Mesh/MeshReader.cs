using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Leftovers;
using ConsulPets.Leftovers;
using ConsulPets.Mesh;

namespace ConsulPets.Engine.Mesh;

/// <summary>
/// Reads who depends on the servers of a set. The view names each part that cannot be read, and the command continues.
/// </summary>
internal sealed class MeshReader(ClusterConnection cluster, PetSetObservation set)
{
    private static readonly TimeSpan BetweenViews = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan NextMetrics = TimeSpan.FromSeconds(11);
    private static readonly TimeSpan LongestPart = TimeSpan.FromMinutes(2);

    private readonly ObservedWorkload workload = set.Workload;
    private readonly MeshPodReader podReader = new();
    private readonly LargeReader reader = new(cluster, set);
    private readonly List<(string, ObservedFailure?)> unread = [];

    /// <summary>Whether the data has just been restored. Then only the leader is certain to have it.</summary>
    public bool FollowsRestore { get; init; }

    private bool IsStale => !FollowsRestore && ReadOrder.Healthy(set).Length > 0;

    /// <summary>Returns the faults that two views have in common.</summary>
    public async Task<MeshFaults> FindFaultsAsync(CancellationToken cancellationToken)
    {
        var first = MeshFaults.Of(await ReadAsync(cancellationToken));
        if (!first.Exist)
        {
            return first;
        }

        // This releases the memory of the first view.
        first = first with { View = new(first.View.Taken, null) };
        cluster.OnWaiting?.Invoke("checking the mesh again");
        await Task.Delay(BetweenViews, cluster.Clock, cancellationToken);
        return MeshFaults.Of(await ReadAsync(cancellationToken)).ConfirmedBy(first);
    }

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
            Trust = workload.Credentials.IsCAOfChart ? await PartAsync("the CA", TrustAsync, cancellationToken) : null,
        };
        if (
            set.Consul is not { HasLeader: true } consul
            || consul.Members.Any(static member => member is { IsServer: true, IsEnterprise: true })
        )
        {
            // The tokens and entries of Consul Enterprise can be in any of its namespaces and partitions.
            return view with
            {
                Unread =
                [
                    .. unread,
                    (set.Consul is { HasLeader: true } ? "the data of Consul Enterprise" : "Consul's data", null),
                ],
            };
        }

        // A server has just held both the previous and the restored data, and only its next metrics show how much room
        // is left.
        if (FollowsRestore && set.Pods.Any(static pod => pod.MemoryLimit is not null))
        {
            await Task.Delay(NextMetrics, cluster.Clock, cancellationToken);
        }

        // Without a mesh on these servers, the resources belong to another release.
        var catalog = new CatalogEntries(cluster, set, reader, IsStale);
        IReadOnlyList<MeshResource>? resources = view.Pods.All(static pod => pod.Role == MeshRole.Component)
            ? null
            : await PartAsync(
                "custom resources",
                async timeoutToken => await MeshResourceReader.ListAsync(cluster.Api, ResourceKind.All, timeoutToken),
                cancellationToken
            );
        view = await PartAsync(
            "login tokens",
            timeoutToken => AddLoginsAsync(view, catalog, timeoutToken),
            cancellationToken
        ) ?? view;
        view = view with
        {
            Registered = await PartAsync(
                "service instances",
                timeoutToken => RegisteredAsync(catalog, timeoutToken),
                cancellationToken
            ),
            WithOldDomain = view.Injectors.Any()
                ? await cluster.ReadOptionalAsync(WithOldDomainAsync, cancellationToken) ?? []
                : [],
            Resources = resources,
            Entries = resources is null ? null : await PartAsync("config entries", EntriesAsync, cancellationToken),
        };
        return await AddUnselectedAsync(view, cancellationToken) with { Unread = [.. unread] };
    }

    /// <summary>Returns only the Pods and templates, and asks Consul nothing.</summary>
    public async Task<MeshView> ReadPodsAsync(CancellationToken cancellationToken)
    {
        ReadAhead.End();
        unread.Clear();
        var view = new MeshView(cluster.Clock.GetUtcNow(), set.Consul?.Datacenter);
        List<MeshPod>? all = await PartAsync(
            "Pods in other namespaces",
            timeoutToken => PodsAsync(null, timeoutToken),
            cancellationToken
        );
        List<MeshPod> pods = all
            ?? await PartAsync("Pods", timeoutToken => PodsAsync(workload.Namespace, timeoutToken), cancellationToken)
            ?? [];
        List<MeshPod>? templates =
            pods.Count == 0 ? null : await PartAsync("templates of API gateways", TemplatesAsync, cancellationToken);
        return view with
        {
            Pods = pods,
            HasAllPods = all is not null,
            Templates = templates ?? [],
            Unread = [.. unread],
        };
    }

    /// <summary>Returns whether the injector registers a Pod for a Kubernetes Service.</summary>
    /// <param name="only">The only Service that the Pod accepts. Null for any.</param>
    public static bool Registers(JsonElement service, IReadOnlyDictionary<string, string> labels, string? only) =>
        service.Text("metadata", "labels", "consul.hashicorp.com/service-ignore").ToUpperInvariant()
            is not ("1" or "T" or "TRUE")
        && (only is null || only == service.Name())
        && Selects(service, labels);

    private async Task<T?> PartAsync<T>(
        string part,
        Func<CancellationToken, Task<T?>> read,
        CancellationToken cancellationToken
    )
        where T : class
    {
        Fact<T> fact = await ClusterConnection.ReadAsync(read, LongestPart, cancellationToken);
        if (fact.Value is null)
        {
            unread.Add(
                (
                    fact.Failure?.ErrorId == ErrorId.ServerLacksMemory
                        ? $"{part} (the server has too little free memory)"
                        : part,
                    fact.Failure
                )
            );
            cluster.OnDetail?.Invoke($"cannot read {part}: {fact.Failure?.Message ?? "a part can be hidden"}");
        }

        return fact.Value;
    }

    private async Task<List<MeshPod>?> PodsAsync(string? namespaceName, CancellationToken cancellationToken)
    {
        List<MeshPod> pods = await ListAsync(
            KubernetesResource.Pods,
            namespaceName,
            "chart=consul-helm",
            podReader.Read,
            cancellationToken
        );

        // Sidecars keep running while the injector has no Pod.
        if (pods.Count > 0 || workload.IsOfChart)
        {
            pods.AddRange(
                await ListAsync(
                    KubernetesResource.Pods,
                    namespaceName,
                    $"{MeshPodReader.InjectedLabel}=injected",
                    podReader.Read,
                    cancellationToken
                )
            );
            pods.AddRange(
                await ListAsync(
                    KubernetesResource.Pods,
                    namespaceName,
                    $"{MeshPodReader.GatewayLabel}=true",
                    podReader.Read,
                    cancellationToken
                )
            );
        }

        return [.. pods.DistinctBy(static pod => pod.Id)];
    }

    private async Task<List<MeshPod>?> TemplatesAsync(CancellationToken cancellationToken) =>
        await cluster.Api.ServedAsync("apps/v1", "Deployment", cancellationToken) is { } deployments
            ? await ListAsync(
                deployments,
                null,
                $"{MeshPodReader.GatewayLabel}=true",
                podReader.ReadTemplate,
                cancellationToken
            )
            : [];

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
        if (pods.Any(pod => ServiceOf(pod) != workload.ServiceName))
        {
            JsonElement[] services = await ServicesAsync(workload.Namespace, cancellationToken) ?? [];
            string?[] ofSet =
            [
                workload.ServiceName,
                .. services.Where(one => Selects(one, workload.TemplateLabels)).Select(static one => one.Name()),
            ];
            pods.RemoveAll(pod => !ofSet.Contains(ServiceOf(pod)));
        }

        return pods;

        static string ServiceOf(MeshPod pod) => pod.Servers.Split('.')[0];

        void Add(JsonElement item)
        {
            if (
                read(item) is { } pod
                && (pod.Servers.Split('.').ElementAtOrDefault(1) ?? pod.Id.Namespace) == workload.Namespace
            )
            {
                pods.Add(pod);
                if (pods.Count % 1000 == 0)
                {
                    cluster.OnWaiting?.Invoke($"read {Phrases.Count(pods.Count, "Pod")} of the mesh");
                }
            }
        }
    }

    private async Task<MeshTrust?> TrustAsync(CancellationToken cancellationToken) =>
        MeshPodReader.TrustOf(
            await new PetSetCredentials(cluster.Api, workload).CACertificateAsync(cancellationToken) ?? string.Empty,
            $"{workload.Namespace}/{workload.Credentials.CACertificate!.Name}"
        );

    private async Task<string[]> WithOldDomainAsync(CancellationToken cancellationToken)
    {
        ObservedPod[] servers = [.. set.Pods.Where(static pod => pod is { Ready: true, Deleting: false })];
        string? current = await cluster.Agent(set).TrustDomainAsync(cached: false, cancellationToken);
        string?[] cached = await Task.WhenAll(
            servers.Select(pod => cluster.Agent(workload, pod).TrustDomainAsync(cached: true, cancellationToken))
        );
        return current is null
            ? []
            : [.. servers.Where((_, index) => (cached[index] ?? current) != current).Select(static pod => pod.Name)];
    }

    private async Task<MeshView?> AddLoginsAsync(
        MeshView view,
        CatalogEntries catalog,
        CancellationToken cancellationToken
    )
    {
        string[] used = AuthMethods.UsedIn(view);
        IReadOnlyList<JsonElement> methods =
            used.Length == 0 ? [] : await cluster.Agent(set).KubernetesAuthMethodsAsync(cancellationToken);
        var tokens = new List<LoginToken>();
        foreach (
            string method in methods
                .Select(static one => one.Text("Name"))
                .Where(name => used.Contains(name) || !view.HasAllPods)
        )
        {
            tokens.AddRange(await catalog.LoginsAsync(method, cancellationToken));
        }

        return view with
        {
            Tokens = tokens,
            BrokenLogins = await AuthMethods.BrokenAsync(cluster, view, methods, cancellationToken),
        };
    }

    private static async Task<NamedPod[]?> RegisteredAsync(CatalogEntries catalog, CancellationToken cancellationToken)
    {
        IReadOnlyList<VirtualNode> nodes = await catalog.NodesAsync(cancellationToken);
        return catalog.IsComplete
            ?
            [
                .. nodes
                    .SelectMany(static node => node.Instances)
                    .Select(static instance => instance.Pod)
                    .OfType<NamedPod>()
                    .Distinct(),
            ]
            : null;
    }

    private async Task<List<MeshEntry>?> EntriesAsync(CancellationToken cancellationToken)
    {
        var entries = new List<MeshEntry>();
        bool isComplete = await cluster.Agent(set).ReportsHidingAsync(set.Consul!.Members, cancellationToken);
        foreach (ResourceKind kind in ResourceKind.All.TakeWhile(_ => isComplete))
        {
            (JsonObject[]? found, bool isFiltered) = await reader.ReadAsync(
                IsStale ? ReadOrder.First(set) : ReadOrder.Leader(set),
                static sizes => sizes.Entries,
                consul => consul.ConfigEntriesAsync(kind.Entry, null, IsStale, cancellationToken),
                cancellationToken
            );
            isComplete = !isFiltered;
            entries.AddRange((found ?? []).Select(entry => new MeshEntry(kind, entry)));
        }

        return isComplete ? entries : null;
    }

    private async Task<MeshView> AddUnselectedAsync(MeshView view, CancellationToken cancellationToken)
    {
        var faults = MeshFaults.Of(view with { Entries = null });
        IEnumerable<MeshPod> suspects = (view.Registered is null ? faults.WithoutToken : faults.Unregistered).Where(
            static pod => pod.Role == MeshRole.Sidecar
        );
        var unselected = new HashSet<NamedPod>();
        foreach (IGrouping<string, MeshPod> space in suspects.GroupBy(static pod => pod.Id.Namespace))
        {
            if (await ServicesAsync(space.Key, cancellationToken) is { } services)
            {
                unselected.UnionWith(
                    space
                        .Where(pod => !services.Any(service => Registers(service, pod.Labels, pod.Service)))
                        .Select(static pod => pod.Id)
                );
            }
            else if (!FollowsRestore)
            {
                unread.Add(($"whether a Service selects {MeshFaults.Describe([.. space])}, which Consul lacks", null));
                view = view with { Pods = [.. view.Pods.Except(space)] };
            }
        }

        return view with
        {
            Unselected = unselected,
        };
    }

    private Task<JsonElement[]?> ServicesAsync(string namespaceName, CancellationToken cancellationToken) =>
        cluster.ReadOptionalAsync<JsonElement[]>(
            async timeoutToken =>
                [.. await cluster.Api.ListAsync(KubernetesResource.Services, namespaceName, null, null, timeoutToken)],
            cancellationToken
        );

    private static bool Selects(JsonElement service, IReadOnlyDictionary<string, string> labels) =>
        service.Map("spec", "selector") is { Count: > 0 } selector && selector.All(labels.Contains);
}
