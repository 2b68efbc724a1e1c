using System.Text.Json;

namespace ConsulPets.Engine.Manifests;

/// <summary>An object in the cluster.</summary>
internal sealed record LiveObject(KubernetesResource Resource, JsonElement Json)
{
    public string Name => Json.Name();
}

/// <summary>A set's workload and the objects that belong to it.</summary>
/// <param name="Objects">The objects in the order in which to apply them. The workload is the last.</param>
/// <param name="Secrets">The names of all Secrets that the set needs, including those that were not read.</param>
internal sealed record PetSetObjects(IReadOnlyList<LiveObject> Objects, IReadOnlyList<string> Secrets)
{
    public LiveObject Workload => Objects[^1];

    /// <summary>
    /// Whether a disruption budget selects the Pods, also one for all Pods of the namespace. With a second one,
    /// Kubernetes evicts no Pod.
    /// </summary>
    public bool HasBudget { get; init; }

    /// <summary>
    /// The Services that have a temporary selector, as they are. In <see cref="Objects"/>, they have their normal
    /// selector.
    /// </summary>
    public IReadOnlyList<LiveObject> ServicesWithTemporarySelector { get; init; } = [];

    public LiveObject? Find(string kind, string name) =>
        Objects.FirstOrDefault(item => item.Resource.Kind == kind && item.Name == name);
}

/// <summary>
/// Finds the objects of a set by the references in its Pod template and by the selectors that match its Pods. So it
/// finds those of Helm and of hand-written manifests too.
/// </summary>
internal sealed class PetSetObjectReader(ClusterConnection cluster)
{
    // Every namespace has its own copy.
    private const string ClusterCA = "kube-root-ca.crt";

    private readonly KubernetesApi api = cluster.Api;

    public async Task<PetSetObjects> ReadAsync(
        ObservedWorkload workload,
        bool withSecrets,
        CancellationToken cancellationToken
    )
    {
        KubernetesResource kind = KubernetesResource.FromKind(workload.Kind);
        JsonElement item = await api.FindAsync(kind, workload.Namespace, workload.Name, cancellationToken)
            ?? throw PetSetObserver.CreateNotFoundError(workload.Namespace, workload.Name);
        var references = new TemplateReferences(item);
        Task<IReadOnlyList<LiveObject>> services = ReadServicesAsync(workload.Namespace, references, cancellationToken);
        Task<(IReadOnlyList<LiveObject> Own, bool HasAny)> budgets = ReadBudgetsAsync(
            workload.Namespace,
            references,
            cancellationToken
        );
        Task<IReadOnlyList<LiveObject>> accounts = ReadServiceAccountsAsync(
            workload,
            references.ServiceAccount,
            cancellationToken
        );
        Task<IReadOnlyList<LiveObject>> configMaps = ReadByNameAsync(
            KubernetesResource.ConfigMaps,
            workload.Namespace,
            [.. references.ConfigMaps.Append(workload.CAConfigMap).OfType<string>()],
            cancellationToken
        );
        string[] secretNames =
        [
            .. references.Secrets.Concat(GetUnmountedSecrets(workload)).Distinct().Order(StringComparer.Ordinal),
        ];
        Task<IReadOnlyList<LiveObject>> secrets = ReadByNameAsync(
            KubernetesResource.Secrets,
            workload.Namespace,
            withSecrets ? secretNames : [],
            cancellationToken
        );
        IReadOnlyList<LiveObject>[] referencedObjects = await Task.WhenAll(accounts, secrets, configMaps);
        IReadOnlyList<LiveObject> liveServices = await services;
        IEnumerable<LiveObject> restoredServices = liveServices.Select(static service =>
            service with
            {
                Json = ServiceSelectors.WithNormalSelector(service.Json),
            }
        );
        (IReadOnlyList<LiveObject> ownBudgets, bool hasBudget) = await budgets;
        return new PetSetObjects(
            [
                .. referencedObjects.SelectMany(static objects => objects),
                .. restoredServices,
                .. ownBudgets,
                new LiveObject(kind, item),
            ],
            secretNames
        )
        {
            HasBudget = hasBudget,
            ServicesWithTemporarySelector =
            [
                .. liveServices.Where(static service => ServiceSelectors.FindTemporary(service.Json) is not null),
            ],
        };
    }

    // No Pod mounts these. The Secret with the CA's key has the name of the ConfigMap with its certificate.
    private static IEnumerable<string> GetUnmountedSecrets(ObservedWorkload workload)
    {
        if (workload.TokenSecret is not null)
        {
            yield return workload.TokenSecret;
        }

        if (
            workload.CAConfigMap is { } ca
            && (ca == SecretNames.CA(workload.Name) || ca == SecretNames.LegacyCA(workload.Name))
        )
        {
            yield return ca;
        }
    }

    private async Task<IReadOnlyList<LiveObject>> ReadServicesAsync(
        string namespaceName,
        TemplateReferences references,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> allServices = await api.ListAsync(
            KubernetesResource.Services,
            namespaceName,
            null,
            null,
            cancellationToken
        );
        return ToLiveObjects(KubernetesResource.Services, allServices.Where(references.IsServedBy));
    }

    // A budget for all Pods of the namespace does not belong to the set.
    private async Task<(IReadOnlyList<LiveObject> Own, bool HasAny)> ReadBudgetsAsync(
        string namespaceName,
        TemplateReferences references,
        CancellationToken cancellationToken
    )
    {
        if (await api.FindBudgetResourceAsync(cancellationToken) is not { } budgets)
        {
            return ([], false);
        }

        IReadOnlyList<JsonElement> allBudgets = await api.ListAsync(
            budgets,
            namespaceName,
            null,
            null,
            cancellationToken
        );
        return (
            ToLiveObjects(budgets, allBudgets.Where(budget => references.IsProtectedBy(budget, budgets.Version))),
            allBudgets.Any(budget => references.IsLimitedBy(budget, budgets.Version))
        );
    }

    private async Task<IReadOnlyList<LiveObject>> ReadServiceAccountsAsync(
        ObservedWorkload workload,
        string? name,
        CancellationToken cancellationToken
    )
    {
        if (name is null or "default")
        {
            return [];
        }

        JsonElement? account = await api.FindInListAsync(
            KubernetesResource.ServiceAccounts,
            workload.Namespace,
            name,
            cancellationToken
        );
        return account is null ? [] : ToLiveObjects(KubernetesResource.ServiceAccounts, [account.Value]);
    }

    private async Task<IReadOnlyList<LiveObject>> ReadByNameAsync(
        KubernetesResource resource,
        string namespaceName,
        IEnumerable<string> names,
        CancellationToken cancellationToken
    )
    {
        JsonElement?[] items = await Task.WhenAll(
            names
                .Distinct()
                .Where(static name => name != ClusterCA)
                .Select(name => api.FindAsync(resource, namespaceName, name, cancellationToken))
        );
        return ToLiveObjects(resource, items.OfType<JsonElement>());
    }

    private static IReadOnlyList<LiveObject> ToLiveObjects(
        KubernetesResource resource,
        IEnumerable<JsonElement> items
    ) =>
        [
            .. items
                .Select(item => new LiveObject(resource, item))
                .OrderBy(static item => item.Name, StringComparer.Ordinal),
        ];
}
