using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Stale;

namespace ConsulPets.Engine.Stale;

/// <summary>Reads which Pods and nodes exist.</summary>
internal sealed class InventoryReader(ClusterConnection cluster)
{
    private const string InactivePodSelector = "status.phase!=Running,status.phase!=Pending";

    private static readonly KubernetesResource AccessReviews = new(
        "authorization.k8s.io",
        "v1",
        "selfsubjectaccessreviews",
        "SelfSubjectAccessReview",
        IsNamespaced: false
    );

    /// <param name="withAgents">Whether to read whole objects, which only failed clients need.</param>
    public async Task<Inventory> ReadAsync(bool withAgents, CancellationToken cancellationToken)
    {
        HashSet<string> nodes = [];
        List<IPNetwork> networks = [];
        List<string> addresses = [];
        Dictionary<string, string> pods = [];
        List<AgentPod> agents = [];
        HashSet<string> endedPodUids = [];
        try
        {
            await cluster.Api.ForEachAsync(
                KubernetesResource.Nodes,
                null,
                null,
                null,
                !withAgents,
                AddNode,
                cancellationToken
            );
            await cluster.Api.ForEachAsync(
                KubernetesResource.Pods,
                null,
                null,
                null,
                !withAgents,
                AddPod,
                cancellationToken
            );

            // Metadata has no phase, and whole objects of all Pods would be too much.
            await cluster.Api.ForEachAsync(
                KubernetesResource.Pods,
                null,
                null,
                InactivePodSelector,
                false,
                AddEndedPod,
                cancellationToken
            );
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesForbidden)
        {
            Advice advice =
                exception.Advice + " The ClusterRole in module/rights/cleaner.yaml has the required permissions.";
            throw new ConsulPetsException(exception.ErrorId, exception.Message, advice, exception.Target, exception);
        }

        return new Inventory(pods, nodes)
        {
            EndedPodUids = endedPodUids,
            Agents = agents,
            PodNetworks = networks,
            NodeAddresses = addresses,
        };

        void AddNode(JsonElement node)
        {
            nodes.Add(node.Name());
            networks.AddRange(
                node.Texts("spec", "podCIDRs")
                    .Where(static text => IPNetwork.TryParse(text, out _))
                    .Select(IPNetwork.Parse)
            );
            addresses.AddRange(node.Items("status", "addresses").Select(static address => address.Text("address")));
        }

        void AddPod(JsonElement pod)
        {
            pods[$"{pod.Namespace()}/{pod.Name()}"] = pod.Uid();
            if (withAgents && RunsConsul(pod))
            {
                agents.Add(new(pod.Name(), pod.TextOrNull("spec", "nodeName"), pod.TextOrNull("status", "podIP")));
            }

            if (pods.Count % 1000 == 0)
            {
                cluster.OnWaiting?.Invoke($"read {Phrases.Count(pods.Count, "Pod")}");
            }
        }

        void AddEndedPod(JsonElement pod)
        {
            if (HasEnded(pod))
            {
                endedPodUids.Add(pod.Uid());
            }
        }
    }

    /// <summary>Returns an inventory with only this Pod, or an empty inventory if the Pod does not exist.</summary>
    public async Task<Inventory> ReadAsync(NamedPod pod, CancellationToken cancellationToken)
    {
        JsonElement? podJson = await FindAsync(KubernetesResource.Pods, pod.Namespace, pod.Name, cancellationToken);
        if (podJson is not { } item)
        {
            return new Inventory(new Dictionary<string, string>(), new HashSet<string>());
        }

        var pods = new Dictionary<string, string> { [pod.FullName] = item.Uid() };
        HashSet<string> endedPodUids = HasEnded(item) ? [item.Uid()] : [];
        return new Inventory(pods, new HashSet<string>()) { EndedPodUids = endedPodUids };
    }

    /// <summary>
    /// Returns a Pod or a node. It is missing only if both a list and a request for it say so: any proxy can respond
    /// with "not found", and Teleport removes from a list what an account may not see.
    /// </summary>
    public async Task<JsonElement?> FindAsync(
        KubernetesResource resource,
        string? namespaceName,
        string name,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> items = await cluster.Api.ListAsync(
            resource,
            namespaceName,
            null,
            $"metadata.name={name}",
            cancellationToken
        );
        if (items.Count > 0)
        {
            return items[0];
        }

        try
        {
            return await cluster.Api.FindAsync(resource, namespaceName, name, cancellationToken);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesForbidden)
        {
            if (await LacksGetPermissionAsync(resource, namespaceName, name, cancellationToken))
            {
                return null;
            }

            throw new ConsulPetsException(
                exception.ErrorId,
                $"Cannot prove that the {resource.Kind} '{name}' is gone, "
                    + $"because this account might not be allowed to see it. {exception.Message}",
                "Use an account that can get all Pods and nodes, "
                    + "as with the ClusterRole in module/rights/cleaner.yaml.",
                name,
                exception
            );
        }
    }

    // The role of version 0.4 lacks the verb "get". RBAC then has no opinion, whereas a proxy that hides an object
    // allows or denies the request.
    private async Task<bool> LacksGetPermissionAsync(
        KubernetesResource resource,
        string? namespaceName,
        string name,
        CancellationToken cancellationToken
    )
    {
        JsonObject review = JsonSerializer
            .SerializeToNode(
                new
                {
                    apiVersion = AccessReviews.ApiVersion,
                    kind = AccessReviews.Kind,
                    metadata = new { },
                    spec = new
                    {
                        resourceAttributes = new
                        {
                            verb = "get",
                            resource = resource.Plural,
                            @namespace = namespaceName,
                            name,
                        },
                    },
                }
            )!
            .AsObject();
        JsonElement? result = await cluster.TryAsync("cannot check the permission", () =>
            cluster.Api.DryRunCreateAsync(AccessReviews, review, cancellationToken)
        );
        return result?.Find("status") is { } status && !status.Is("allowed") && !status.Is("denied");
    }

    private static bool RunsConsul(JsonElement pod) =>
        pod.Items("spec", "containers")
            .Any(static container => ConsulDetector.Score(container) >= ConsulDetector.ConclusiveScore);

    // consul-k8s removes the entries of a terminating Pod itself.
    private static bool HasEnded(JsonElement pod) =>
        pod.Text("status", "phase") is "Succeeded" or "Failed" && !pod.IsDeleting();
}
