using System.Text.Json;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Reads whether NetworkPolicies treat a caller like the short-lived Pod that replaces it.</summary>
internal sealed class NetworkPolicyReader(ClusterConnection cluster)
{
    /// <summary>Returns why the result of that Pod might not apply to the caller. Null if it does.</summary>
    /// <param name="targetNamespaces">The namespaces of the Pods that it connects to.</param>
    public async Task<string?> FindDoubtAsync(
        JsonElement caller,
        IReadOnlyDictionary<string, string> substituteLabels,
        IEnumerable<string> targetNamespaces,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement>?[] lists = await Task.WhenAll(
            targetNamespaces.Prepend(caller.Namespace()).Distinct().Select(ListAsync)
        );
        NetworkPolicy? policy = lists
            .SelectMany(static list => list ?? [])
            .Select(Parse)
            .FirstOrDefault(item => item.CanFavor(substituteLabels, caller.Labels(), caller.Namespace()));
        if (policy is not null)
        {
            return $"the NetworkPolicy {policy} treats the two differently";
        }

        return lists[0] is null ? "the NetworkPolicies of its namespace cannot be read" : null;

        Task<IReadOnlyList<JsonElement>?> ListAsync(string namespaceName) =>
            cluster.ReadOptionalAsync(
                token => cluster.Api.ListAsync(KubernetesResource.NetworkPolicies, namespaceName, null, null, token),
                cancellationToken
            );
    }

    private static NetworkPolicy Parse(JsonElement policy)
    {
        IEnumerable<LabelSelector> sources = policy
            .Items("spec", "ingress")
            .SelectMany(static rule => rule.Items("from"))
            .Select(static peer => peer.Find("podSelector"))
            .OfType<JsonElement>()
            .Select(PlacementReader.ParseSelector);
        return new NetworkPolicy(
            policy.Namespace(),
            policy.Name(),
            PlacementReader.ParseSelector(policy.Find("spec", "podSelector") ?? default),
            LimitsEgress: policy.Texts("spec", "policyTypes").Contains("Egress"),
            [.. sources]
        );
    }
}
