using System.Text.Json;
using ConsulPets.Stale;

namespace ConsulPets.Engine.Stale;

/// <summary>
/// Reads what consul-k8s writes to Consul (hashicorp/consul-k8s, endpoints_controller.go and
/// api-gateway/binding/registration.go). Catalog sync and agents have other nodes, so their entries are never read.
/// </summary>
/// <param name="stale">
/// True to read a follower's own copy, which spares the leader. A removal needs the leader's answer.
/// </param>
internal sealed class CatalogEntries(ClusterConnection cluster, PetSetObservation set, LargeReader reader, bool stale)
{
    private const string LoginPrefix = "token created via login: ";

    private readonly ConsulClient agent = cluster.Agent(set);
    private readonly ObservedPod server = stale ? ReadOrder.PreferFollower(set) : ReadOrder.PreferLeader(set);
    private bool? reportsAclFiltering;

    /// <summary>Whether Consul has reported that ACLs hide entries.</summary>
    public bool IsFiltered { get; private set; }

    /// <summary>Whether ACLs are known to hide none of the nodes and instances that were read.</summary>
    public bool IsComplete => reportsAclFiltering == true && !IsFiltered;

    public async Task<IReadOnlyList<VirtualNode>> ReadNodesAsync(CancellationToken cancellationToken)
    {
        reportsAclFiltering ??= await agent.CanDetectFilteringAsync(set.Consul!.Members, cancellationToken);
        (JsonElement list, bool isFiltered) = await reader.ReadAsync(
            server,
            static sizes => sizes.Nodes,
            consul => consul.ReadVirtualNodesAsync(stale, cancellationToken),
            cancellationToken
        );
        IsFiltered |= isFiltered;
        string[] names =
        [
            .. list.Items()
                .Select(static node => node.Text("Node"))
                .Where(static name => name.EndsWith(VirtualNode.Suffix, StringComparison.Ordinal)),
        ];
        var nodes = new List<VirtualNode?>();
        long maxNodeBytes = 0;
        while (nodes.Count < names.Length)
        {
            // The first node shows how many of them fit into a batch.
            int count =
                nodes.Count == 0
                    ? 1
                    : (int)Math.Clamp(ReadSize.BatchBytes / (maxNodeBytes + 1), 1, LargeReader.ParallelRequests);
            string[] batch = [.. names.Skip(nodes.Count).Take(count)];
            VirtualNode?[] batchNodes = await reader.ReadAsync(
                server,
                sizes => batch.Length * Math.Max(sizes.Catalog / names.Length, maxNodeBytes),
                consul => Task.WhenAll(batch.Select(name => FindNodeAsync(consul, name, cancellationToken))),
                cancellationToken
            );
            nodes.AddRange(batchNodes);
            maxNodeBytes = Math.Max(maxNodeBytes, reader.ReceivedBytes / batch.Length);
            cluster.OnWaiting?.Invoke(
                FormattableString.Invariant($"read the services of {nodes.Count} of {names.Length} nodes")
            );
        }

        return [.. nodes.OfType<VirtualNode>()];
    }

    /// <returns>Null if the node does not exist.</returns>
    public async Task<VirtualNode?> FindNodeAsync(string name, CancellationToken cancellationToken)
    {
        reportsAclFiltering ??= await agent.CanDetectFilteringAsync(set.Consul!.Members, cancellationToken);
        return await reader.ReadAsync(
            server,
            static sizes => sizes.Node,
            consul => FindNodeAsync(consul, name, cancellationToken),
            cancellationToken
        );
    }

    private async Task<VirtualNode?> FindNodeAsync(
        ConsulClient consul,
        string name,
        CancellationToken cancellationToken
    )
    {
        bool isEnterprise = set.Consul!.Members.Any(static member => member is { IsServer: true, IsEnterprise: true });
        (JsonElement list, bool isFiltered) = await consul.ReadNodeServicesAsync(
            name,
            isEnterprise,
            stale,
            cancellationToken
        );
        if (isFiltered)
        {
            IsFiltered = true;
        }

        if (list.Find("Node") is not { } node)
        {
            return null;
        }

        bool isComplete = reportsAclFiltering is true && !isFiltered;
        return new VirtualNode(
            name,
            node.Text("Address"),
            node.Number("ModifyIndex") ?? 0,
            [.. list.Items("Services").Select(ParseInstance)],
            isComplete
        );
    }

    /// <summary>Returns the tokens that Pods of this cluster got by a login.</summary>
    public async Task<IReadOnlyList<LoginToken>> ReadPodTokensAsync(CancellationToken cancellationToken)
    {
        var tokens = new List<LoginToken>();
        foreach (JsonElement authMethod in await agent.ReadKubernetesAuthMethodsAsync(cancellationToken))
        {
            string method = authMethod.Text("Name");
            string host = authMethod.Text("Config", "Host");
            string ca = authMethod.Text("Config", "CACert");
            if (!await IsThisClusterAsync(host, ca, cancellationToken))
            {
                cluster.OnVerbose?.Invoke($"the auth method '{method}' is for another cluster: {host}");
                continue;
            }

            // A global token can come from a method with the same name in another datacenter.
            IEnumerable<LoginToken> methodTokens = await ReadLoginTokensAsync(method, cancellationToken);
            tokens.AddRange(methodTokens.Where(static token => token is { IsGlobal: false, IsShared: false }));
        }

        return tokens;
    }

    /// <summary>Returns the tokens of an auth method that name a Pod, an API gateway, or a component.</summary>
    public async Task<IEnumerable<LoginToken>> ReadLoginTokensAsync(string method, CancellationToken cancellationToken)
    {
        cluster.OnWaiting?.Invoke($"reading the tokens of the auth method '{method}'");
        (IReadOnlyList<AclToken> entries, DateTimeOffset now) = await reader.ReadAsync(
            server,
            static sizes => sizes.UncountedList,
            consul => consul.ReadTokensAsync($"authmethod={Uri.EscapeDataString(method)}", stale, cancellationToken),
            cancellationToken
        );
        return entries.Select(entry => ParseLoginToken(entry, now)).OfType<LoginToken>();
    }

    public static ServiceInstance ParseInstance(JsonElement service)
    {
        JsonElement meta = service.Find("Meta") ?? default;
        bool belongsToPod =
            meta.Text("managed-by") == "consul-k8s-endpoints-controller"
            || meta.Text("external-source") == "consul-api-gateway";
        return new ServiceInstance(
            service.Text("ID"),
            service.Text("Service"),
            service.Text("Address"),
            service.Number("ModifyIndex") ?? 0,
            belongsToPod
                ? NamedPod.Parse($"{meta.Text("k8s-namespace")}/{meta.Text("pod-name")}", meta.Text("pod-uid"))
                : null,
            service.TextOrNull("Proxy", "DestinationServiceID"),
            service.TextOrNull("Namespace")
        );
    }

    /// <summary>Returns null unless the token names a Pod, an API gateway, or a component.</summary>
    public static LoginToken? ParseLoginToken(AclToken entry, DateTimeOffset now)
    {
        try
        {
            JsonElement meta = default;
            if (entry.Description is not null && entry.Description.StartsWith(LoginPrefix, StringComparison.Ordinal))
            {
                meta = JsonSerializer.Deserialize<JsonElement>(entry.Description[LoginPrefix.Length..]);
            }

            NamedPod? pod = NamedPod.Parse(meta.Text("pod"), meta.Text("pod-uid"));
            NamedPod? gateway = NamedPod.Parse(meta.Text("gateway"), null);
            NamedPod? owner = pod ?? gateway ?? NamedPod.FromComponent(meta.Text("component"));
            if (owner is null)
            {
                return null;
            }

            return new LoginToken(entry.AccessorID, now - entry.CreateTime, owner)
            {
                Created = entry.CreateTime,
                IsShared = pod is null,
                IsGlobal = !entry.Local,
            };
        }
        catch (JsonException)
        {
            return null;
        }
    }

    // Every cluster has the name kubernetes.default for itself, and servers of one Consul can run in several. So the CA
    // must match too.
    private async Task<bool> IsThisClusterAsync(string host, string ca, CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate(host, UriKind.Absolute, out Uri? address))
        {
            return false;
        }

        if (!$"{address.Host}.".StartsWith("kubernetes.default.", StringComparison.Ordinal))
        {
            return address == cluster.Api.Connection.Server;
        }

        JsonElement? configMap = await cluster.Api.FindAsync(
            KubernetesResource.ConfigMaps,
            set.Workload.Namespace,
            "kube-root-ca.crt",
            cancellationToken
        );
        string clusterCA = configMap?.Text("data", "ca.crt") ?? string.Empty;
        return PemText.Split(clusterCA).Intersect(PemText.Split(ca)).Any();
    }
}
