using System.Text.Json;

namespace ConsulPets.Engine.Changing;

/// <summary>Reads the <see cref="InjectorExemption"/> of a namespace. That needs no cluster-wide permission.</summary>
internal sealed class InjectorExemptionReader(ClusterConnection cluster, string namespaceName)
{
    /// <summary>Returns the exemption for a Pod that an injector has rejected, also from another namespace.</summary>
    public async Task<InjectorExemption> ReadAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement> services = await ListAsync(KubernetesResource.Services, cancellationToken);
        string value = FindValue(services) ?? InjectorExemption.DefaultValue;
        return new InjectorExemption(value, await ReadSelectionsAsync(services, cancellationToken));
    }

    /// <summary>Returns the value of the label. Null if the namespace has no injector.</summary>
    public async Task<string?> FindValueAsync(CancellationToken cancellationToken) =>
        FindValue(await ListAsync(KubernetesResource.Services, cancellationToken));

    /// <summary>Returns the exemption for Pods that keep it, which also considers NetworkPolicies.</summary>
    public async Task<InjectorExemption> ReadPermanentAsync(string value, CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement> services = await ListAsync(KubernetesResource.Services, cancellationToken);
        List<PodSelection> selections = await ReadSelectionsAsync(services, cancellationToken);
        KubernetesResource policies = KubernetesResource.NetworkPolicies;
        foreach (JsonElement policy in await ListAsync(policies, cancellationToken))
        {
            selections.Add(Parse(policies, policy, policy.Find("spec", "podSelector")));
        }

        return new InjectorExemption(value, selections);
    }

    private static string? FindValue(IEnumerable<JsonElement> services) =>
        services
            .Select(static service => service.Labels())
            .Where(static labels => labels.GetValueOrDefault("component") == "connect-injector")
            .Select(static labels => labels.GetValueOrDefault(InjectorExemption.Key))
            .FirstOrDefault();

    // The ReplicaSets of a Deployment also select the hash of their template, so they never adopt other Pods.
    private async Task<List<PodSelection>> ReadSelectionsAsync(
        IEnumerable<JsonElement> services,
        CancellationToken cancellationToken
    )
    {
        List<PodSelection> selections =
        [
            .. from service in services
            let selector = new LabelSelector(ServiceSelectors.GetNormal(service), [])
            select new PodSelection(KubernetesResource.Services.Kind, service.Name(), selector),
        ];
        KubernetesResource?[] resources =
        [
            KubernetesResource.StatefulSets,
            KubernetesResource.DaemonSets,
            await cluster.Api.FindBudgetResourceAsync(cancellationToken),
        ];
        foreach (KubernetesResource resource in resources.OfType<KubernetesResource>())
        {
            foreach (JsonElement item in await ListAsync(resource, cancellationToken))
            {
                selections.AddRange(GetSelectors(item).Select(selector => Parse(resource, item, selector)));
            }
        }

        return selections;
    }

    // A Pod that the placement rules of a workload count could keep a server off its node.
    private static IEnumerable<JsonElement?> GetSelectors(JsonElement item)
    {
        JsonElement spec = item.Find("spec", "template", "spec") ?? default;
        IEnumerable<JsonElement> spreads = spec.Items("topologySpreadConstraints")
            .Where(static spread => spread.Text("whenUnsatisfiable") == "DoNotSchedule");
        return spec.Items("affinity", "podAntiAffinity", "requiredDuringSchedulingIgnoredDuringExecution")
            .Concat(spreads)
            .Select(static rule => rule.Find("labelSelector"))
            .Append(item.Find("spec", "selector"));
    }

    private static PodSelection Parse(KubernetesResource resource, JsonElement item, JsonElement? selector) =>
        new(resource.Kind, item.Name(), PlacementReader.ParseSelector(selector ?? default));

    private Task<IReadOnlyList<JsonElement>> ListAsync(
        KubernetesResource resource,
        CancellationToken cancellationToken
    ) => cluster.Api.ListAsync(resource, namespaceName, null, null, cancellationToken);
}
