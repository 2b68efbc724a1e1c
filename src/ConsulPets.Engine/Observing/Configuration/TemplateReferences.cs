using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <param name="Entry">The name of an entry that the object must have. Null if any content is enough.</param>
internal readonly record struct RequiredEntry(KubernetesResource Resource, string Name, string? Entry);

/// <summary>The objects that a workload's Pods reference, and those that select the Pods.</summary>
internal sealed class TemplateReferences(JsonElement workload)
{
    private readonly JsonElement podSpec = workload.PodSpec();
    private readonly Dictionary<string, string> labels = workload.Template().Labels();

    /// <summary>The ServiceAccount; null for the default one of the namespace.</summary>
    public string? ServiceAccount => podSpec.TextOrNull("serviceAccountName");

    public IReadOnlyList<string> ConfigMaps =>
        Names(
            [.. Sources.Select(static source => source.TextOrNull("configMap", "name"))],
            "configMapKeyRef",
            "configMapRef"
        );

    /// <summary>The Secrets, except those for pulling images.</summary>
    public IReadOnlyList<string> Secrets =>
        Names(
            [
                .. Sources.Select(static source =>
                    source.TextOrNull("secret", "secretName") ?? source.TextOrNull("secret", "name")
                ),
            ],
            "secretKeyRef",
            "secretRef"
        );

    /// <summary>The Secrets and ConfigMaps without which the Pods do not start.</summary>
    public IEnumerable<RequiredEntry> Required =>
        Sources
            .Concat(
                Containers
                    .SelectMany(static container => container.Items("env"))
                    .Select(static variable => variable.Find("valueFrom") ?? default)
            )
            .Concat(Containers.SelectMany(static container => container.Items("envFrom")))
            .SelectMany(static source =>
                Entries(KubernetesResource.Secrets, source, "secret", "secretKeyRef", "secretRef")
                    .Concat(
                        Entries(KubernetesResource.ConfigMaps, source, "configMap", "configMapKeyRef", "configMapRef")
                    )
            );

    /// <summary>Returns whether an object from a manifest belongs to the Pods.</summary>
    /// <param name="kind">The kind of an item of a list, which does not contain it.</param>
    public bool Include(JsonElement item, string? kind = null)
    {
        string name = item.Name();
        return (kind ?? item.Text("kind")) switch
        {
            "ServiceAccount" => name == ServiceAccount,
            "ConfigMap" => ConfigMaps.Contains(name),
            "Service" => IsServedBy(item),
            "PodDisruptionBudget" => IsProtectedBy(item, "v1"),
            _ => false,
        };
    }

    public bool IsServedBy(JsonElement service) =>
        service.Name() == workload.TextOrNull("spec", "serviceName")
        || (
            ServiceSelectors.Normal(service) is { Count: > 0 } selector
            && selector.All(label => labels.GetValueOrDefault(label.Key) == label.Value)
        );

    /// <summary>
    /// Returns whether a disruption budget selects the Pods and no others, as far as its selector shows.
    /// </summary>
    public bool IsProtectedBy(JsonElement budget, string policyVersion) =>
        PlacementReader.Budget(budget, policyVersion).Selector is { IsEmpty: false }
        && IsLimitedBy(budget, policyVersion);

    /// <summary>
    /// Returns whether a disruption budget selects the Pods. Kubernetes evicts no Pod that two budgets select.
    /// </summary>
    public bool IsLimitedBy(JsonElement budget, string policyVersion) =>
        PlacementReader.Budget(budget, policyVersion).Selector is { } selector && selector.Fits(labels);

    private IEnumerable<JsonElement> Sources =>
        podSpec.Items("volumes").SelectMany(static volume => volume.Items("projected", "sources").Append(volume));

    private IEnumerable<JsonElement> Containers => podSpec.Items("initContainers").Concat(podSpec.Items("containers"));

    private static IEnumerable<RequiredEntry> Entries(
        KubernetesResource resource,
        JsonElement source,
        params string[] fields
    ) =>
        from field in fields
        let reference = source.Find(field) ?? default
        let name = reference.TextOrNull("secretName") ?? reference.TextOrNull("name")
        where name is not null && !reference.Is("optional")
        from entry in reference
            .Items("items")
            .Select(static item => item.TextOrNull("key"))
            .DefaultIfEmpty(reference.TextOrNull("key"))
        select new RequiredEntry(resource, name, entry);

    private IReadOnlyList<string> Names(IEnumerable<string?> mounted, string variableSource, string environmentSource)
    {
        JsonElement[] containers = [.. Containers];
        return
        [
            .. mounted
                .Concat(
                    containers
                        .SelectMany(static container => container.Items("env"))
                        .Select(variable => variable.TextOrNull("valueFrom", variableSource, "name"))
                )
                .Concat(
                    containers
                        .SelectMany(static container => container.Items("envFrom"))
                        .Select(source => source.TextOrNull(environmentSource, "name"))
                )
                .OfType<string>()
                .Distinct(),
        ];
    }
}
