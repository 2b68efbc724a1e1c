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
        CollectNames(
            [.. VolumeSources.Select(static source => source.TextOrNull("configMap", "name"))],
            "configMapKeyRef",
            "configMapRef"
        );

    /// <summary>The Secrets, except those for pulling images.</summary>
    public IReadOnlyList<string> Secrets =>
        CollectNames(
            [
                .. VolumeSources.Select(static source =>
                    source.TextOrNull("secret", "secretName") ?? source.TextOrNull("secret", "name")
                ),
            ],
            "secretKeyRef",
            "secretRef"
        );

    /// <summary>The Secrets and ConfigMaps without which the Pods do not start.</summary>
    public IEnumerable<RequiredEntry> RequiredEntries =>
        VolumeSources.Concat(VariableSources).Concat(EnvFromSources).SelectMany(GetRequiredEntries);

    /// <summary>Returns whether an object from a manifest belongs to the Pods.</summary>
    /// <param name="kind">The kind of an item of a list, which does not contain it.</param>
    public bool Includes(JsonElement item, string? kind = null)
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

    public bool IsServedBy(JsonElement service)
    {
        // The client Service that the module has created stays a part of the set if someone changes its selector.
        bool isClientService =
            service.Name() == ServiceSelectors.GetClientServiceName(workload.Name())
            && service.Labels().GetValueOrDefault(PetSetLabels.ManagedBy) == PetSetLabels.Manager
            && service.Text("spec", "clusterIP") != "None";
        if (isClientService || service.Name() == workload.TextOrNull("spec", "serviceName"))
        {
            return true;
        }

        Dictionary<string, string> selector = ServiceSelectors.GetNormal(service);
        return selector.Count > 0 && selector.All(label => labels.GetValueOrDefault(label.Key) == label.Value);
    }

    /// <summary>
    /// Returns whether a disruption budget selects the Pods and no others, as far as its selector shows.
    /// </summary>
    public bool IsProtectedBy(JsonElement budget, string policyVersion) =>
        PlacementReader.ParseBudget(budget, policyVersion).Selector is { IsEmpty: false }
        && IsLimitedBy(budget, policyVersion);

    /// <summary>
    /// Returns whether a disruption budget selects the Pods. Kubernetes evicts no Pod that two budgets select.
    /// </summary>
    public bool IsLimitedBy(JsonElement budget, string policyVersion) =>
        PlacementReader.ParseBudget(budget, policyVersion).Selector is { } selector && selector.Matches(labels);

    private IEnumerable<JsonElement> VolumeSources =>
        podSpec.Items("volumes").SelectMany(static volume => volume.Items("projected", "sources").Append(volume));

    private IEnumerable<JsonElement> Containers => podSpec.Items("initContainers").Concat(podSpec.Items("containers"));

    private IEnumerable<JsonElement> VariableSources =>
        Containers
            .SelectMany(static container => container.Items("env"))
            .Select(static variable => variable.Find("valueFrom") ?? default);

    private IEnumerable<JsonElement> EnvFromSources =>
        Containers.SelectMany(static container => container.Items("envFrom"));

    private static IEnumerable<RequiredEntry> GetRequiredEntries(JsonElement source) =>
        GetEntries(KubernetesResource.Secrets, source, "secret", "secretKeyRef", "secretRef")
            .Concat(GetEntries(KubernetesResource.ConfigMaps, source, "configMap", "configMapKeyRef", "configMapRef"));

    private static IEnumerable<RequiredEntry> GetEntries(
        KubernetesResource resource,
        JsonElement source,
        params string[] fields
    )
    {
        foreach (string field in fields)
        {
            JsonElement reference = source.Find(field) ?? default;
            string? name = reference.TextOrNull("secretName") ?? reference.TextOrNull("name");
            if (name is null || reference.Is("optional"))
            {
                continue;
            }

            IEnumerable<string?> keys = reference
                .Items("items")
                .Select(static item => item.TextOrNull("key"))
                .DefaultIfEmpty(reference.TextOrNull("key"));
            foreach (string? key in keys)
            {
                yield return new RequiredEntry(resource, name, key);
            }
        }
    }

    private IReadOnlyList<string> CollectNames(
        IEnumerable<string?> mountedNames,
        string variableField,
        string envFromField
    )
    {
        IEnumerable<string?> namesInVariables = VariableSources.Select(source =>
            source.TextOrNull(variableField, "name")
        );
        IEnumerable<string?> namesInEnvFrom = EnvFromSources.Select(source => source.TextOrNull(envFromField, "name"));
        return [.. mountedNames.Concat(namesInVariables).Concat(namesInEnvFrom).OfType<string>().Distinct()];
    }
}
