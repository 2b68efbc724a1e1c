using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Describes Services and NetworkPolicies.</summary>
internal static class NetworkFacts
{
    public static bool Selects(JsonElement service, IReadOnlyDictionary<string, string> podLabels) =>
        GetSelector(service) is { IsEmpty: false } selector && selector.Matches(podLabels);

    public static LabelSelector GetSelector(JsonElement service) => new(service.Map("spec", "selector"), []);

    public static LabelSelector GetPodSelector(JsonElement policy) =>
        PlacementReader.ParseSelector(policy.Find("spec", "podSelector") ?? default);

    public static Fact DescribeService(JsonElement service, IEnumerable<InstalledPod> pods)
    {
        int podCount = pods.Count(pod =>
            pod.State.Namespace == service.Namespace() && Selects(service, pod.Json.Labels())
        );
        string? selector = podCount == 0 ? $" with {GetSelector(service)}" : null;
        string?[] parts =
        [
            service.Text("spec", "clusterIP") == "None" ? "headless" : service.Text("spec", "clusterIP"),
            service.Text("spec", "type") is "ClusterIP" ? null : service.Text("spec", "type"),
            service.Is("spec", "publishNotReadyAddresses") ? "publishNotReadyAddresses" : null,
            .. service.Items("spec", "ports").Select(FormatPort).Distinct(),
        ];
        return new Fact(
            PageSection.Network,
            null,
            $"Service {service.Name()}: {string.Join(' ', parts.OfType<string>())}, "
                + $"selects {podCount} of these Pods{selector}",
            podCount == 0 ? FactPriority.High : FactPriority.Normal
        );
    }

    public static Fact DescribePolicy(JsonElement policy)
    {
        IEnumerable<string> directions = policy
            .Texts("spec", "policyTypes")
            .Select(type => $"{type} {DescribeRules([.. policy.Items("spec", type.ToLowerInvariant())])}");
        string selector = FormatSelector(policy.Find("spec", "podSelector") ?? default);
        string name = $"{policy.Namespace()}/{policy.Name()}";
        string text = $"NetworkPolicy {name} for Pods({selector}): {string.Join(". ", directions)}";
        return new Fact(PageSection.Network, null, text, FactPriority.High);
    }

    private static string DescribeRules(JsonElement[] rules) =>
        rules.Length == 0 ? "allows nothing" : $"allows {string.Join(", and ", rules.Select(DescribeRule))}";

    private static string DescribeRule(JsonElement rule)
    {
        IEnumerable<string> ports = rule.Items("ports")
            .Select(static port =>
                $"{port.Find("port")}{(port.Find("endPort") is { } end ? $"-{end}" : null)}/{port.Text("protocol")}"
            );
        IEnumerable<string> peers = rule.Items("from").Concat(rule.Items("to")).Select(DescribePeer);
        return $"{string.Join(' ', ports.DefaultIfEmpty("all ports"))} with "
            + string.Join(" or ", peers.DefaultIfEmpty("anyone"));
    }

    private static string DescribePeer(JsonElement peer)
    {
        string? namespaces = peer.Find("namespaceSelector") is { } item ? $"namespaces({FormatSelector(item)})" : null;
        string? pods = peer.Find("podSelector") is { } selector ? $"Pods({FormatSelector(selector)})" : null;
        return peer.TextOrNull("ipBlock", "cidr") ?? $"{namespaces}{pods}";
    }

    private static string FormatSelector(JsonElement json) =>
        PlacementReader.ParseSelector(json) is { IsEmpty: false } selector ? $"{selector}" : "all";

    private static string FormatPort(JsonElement port)
    {
        string number = $"{port.Find("port")}";
        string target = $"{port.Find("targetPort")}";
        return target == number || target.Length == 0 ? number : $"{number}->{target}";
    }
}
