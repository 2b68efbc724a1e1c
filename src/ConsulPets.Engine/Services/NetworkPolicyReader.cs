using System.Text.Json;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

internal static class NetworkPolicyReader
{
    /// <summary>Returns the policies of some namespaces. Null if one of them cannot be read.</summary>
    public static async Task<NetworkPolicy[]?> ReadAsync(EvidenceStore store, IEnumerable<string> namespaces)
    {
        IReadOnlyList<JsonElement>?[] lists = await Task.WhenAll(
            namespaces.Distinct().Select(name => store.ListOptionalAsync(KubernetesResource.NetworkPolicies, name))
        );
        return lists.Contains(null) ? null : [.. lists.SelectMany(static list => list!).Select(Parse)];
    }

    private static NetworkPolicy Parse(JsonElement policy)
    {
        return new NetworkPolicy(
            policy.Namespace(),
            policy.Name(),
            NetworkFacts.GetPodSelector(policy),
            ParseRules("Ingress", "ingress", "from"),
            ParseRules("Egress", "egress", "to")
        );

        NetworkRule[]? ParseRules(string type, string field, string peerField) =>
            policy.Texts("spec", "policyTypes").Contains(type)
                ? [.. policy.Items("spec", field).Select(rule => ParseRule(rule, peerField))]
                : null;
    }

    private static NetworkRule ParseRule(JsonElement rule, string peerField)
    {
        JsonElement?[] selectors = [.. rule.Items(peerField).Select(static peer => peer.Find("podSelector"))];
        long?[] ports = [.. rule.Items("ports").Select(FindSinglePort)];
        bool needsLabels = selectors.Length > 0 && selectors.All(static selector => selector is not null);
        bool needsPorts = ports.Length > 0 && !ports.Contains(null);
        return new NetworkRule(
            needsLabels ? [.. selectors.OfType<JsonElement>().Select(PlacementReader.ParseSelector)] : null,
            needsPorts ? [.. ports.OfType<long>()] : null
        );

        static long? FindSinglePort(JsonElement port) =>
            port.Find("endPort") is null && port.Find("port") is { ValueKind: JsonValueKind.Number } number
                ? number.GetInt64()
                : null;
    }
}
