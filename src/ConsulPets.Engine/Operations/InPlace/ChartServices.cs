using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Operations;

/// <summary>Gives the Services of HashiCorp's chart a <see cref="TemporarySelector"/>, and restores them.</summary>
internal sealed class ChartServices(ClusterConnection cluster, ObservedWorkload workload)
{
    private static readonly string[] LoadBalancerAnnotations =
    [
        "cloud.google.com/neg-status",
        "alb.ingress.kubernetes.io/target-type",
    ];

    private readonly ChartRelease release = new(cluster, workload);

    /// <summary>Returns the names of the Services whose selector the account can change without harm.</summary>
    public async Task<string[]> FindChangeableAsync(CancellationToken cancellationToken)
    {
        JsonElement[] services = await TryListAsync(release.ListServicesAsync(cancellationToken));
        services = [.. services.Where(CanNarrow)];
        string[] ingressBackends = services.Length == 0 ? [] : await ReadIngressBackendsAsync(cancellationToken);
        JsonElement?[] results = await Task.WhenAll(
            services.Where(service => !ingressBackends.Contains(service.Name())).Select(DryRunAsync)
        );
        return [.. results.OfType<JsonElement>().Select(static service => service.Name())];

        Task<JsonElement?> DryRunAsync(JsonElement service) =>
            cluster.TryAsync($"cannot change the selector of {service.Name()}", () =>
            {
                JsonObject patch = CreatePatch(service, (TemporarySelector.PodNameLabel, $"{workload.Name}-0"));
                return MergeAsync(service, patch, dryRun: true, cancellationToken);
            });
    }

    /// <summary>Adds a label to the selectors. A Service with client agents selects only the agents instead.</summary>
    public async Task NarrowAsync(
        IReadOnlyList<string> names,
        (string Key, string Value) label,
        CancellationToken cancellationToken
    )
    {
        Task<Dictionary<string, string>[]> agentsTask = TryListAsync(
            release.ListReadyAgentLabelsAsync(cancellationToken)
        );
        JsonElement[] services = await TryListAsync(release.ListServicesAsync(cancellationToken));
        Dictionary<string, string>[] agentLabels = await agentsTask;
        await Task.WhenAll(
            from service in services
            where names.Contains(service.Name()) && CanNarrow(service)
            let hasAgents = agentLabels.Any(labels => ServiceSelectors.GetNormal(service).All(labels.Contains))
            select WriteAsync(service, hasAgents ? TemporarySelector.AgentLabel : label, cancellationToken)
        );
    }

    public async Task RestoreAsync(CancellationToken cancellationToken)
    {
        JsonElement[] services = await release.ListServicesAsync(cancellationToken);
        await Task.WhenAll(
            from service in services
            where service.Annotations().ContainsKey(TemporarySelector.Annotation)
            select WriteAsync(service, label: null, cancellationToken)
        );
    }

    // A load balancer needs longer to add a server again than a restart takes. With the policy Local, the nodes of all
    // other servers would stop answering.
    private static bool CanNarrow(JsonElement service) =>
        service.Text("spec", "type") != "LoadBalancer"
        && !LoadBalancerAnnotations.Any(service.Annotations().ContainsKey)
        && service.Text("spec", "externalTrafficPolicy") != "Local"
        && service.Text("spec", "internalTrafficPolicy") != "Local"
        && !ServiceSelectors.GetNormal(service).ContainsKey(ServiceLabel.Name);

    // The controller of an Ingress can follow the Pods minutes late, as Azure's Application Gateway does. If the
    // account cannot list Ingresses, none is assumed, because requests would otherwise fail in every such update.
    private async Task<string[]> ReadIngressBackendsAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement> ingresses = await cluster.TryAsync("cannot list ingresses", () =>
            cluster.Api.ListAsync(KubernetesResource.Ingresses, workload.Namespace, null, null, cancellationToken)
        ) ?? [];
        return
        [
            .. ingresses.Select(static ingress => ingress.Text("spec", "defaultBackend", "service", "name")),
            .. from ingress in ingresses
            from rule in ingress.Items("spec", "rules")
            from path in rule.Items("http", "paths")
            select path.Text("backend", "service", "name"),
        ];
    }

    /// <param name="label">Null for the normal selector.</param>
    private static JsonObject CreatePatch(JsonElement service, (string Key, string Value)? label)
    {
        TemporarySelector currentSelector = ServiceSelectors.FindTemporary(service)
            ?? new TemporarySelector(service.Name(), new Dictionary<string, string>());
        JsonObject patch = currentSelector.CreateRemovalPatch();
        if (label is var (key, value))
        {
            patch["metadata"]!["annotations"]![TemporarySelector.Annotation] = $"{key}={value}";
            patch["spec"]!["selector"]![key] = value;
        }

        return patch;
    }

    private async Task WriteAsync(JsonElement service, (string, string)? label, CancellationToken cancellationToken)
    {
        // A selector is one field, and Helm 4 fails while this module owns it. So a second patch gives it back at once,
        // and neither Ctrl-C nor a conflict must separate the two.
        cancellationToken.ThrowIfCancellationRequested();
        JsonObject patch = CreatePatch(service, label);
        patch["metadata"]!["resourceVersion"] = service.ResourceVersion();
        if (await MergeAsync(service, patch, dryRun: false, CancellationToken.None) is not { } patchedService)
        {
            throw new ConsulPetsException(
                ErrorId.KubernetesConflict,
                $"The Service '{service.Name()}' changed while the command ran.",
                "Retry.",
                $"{workload.Namespace}/{service.Name()}"
            );
        }

        new TemporarySelectorReader(cluster, workload).Remember(patchedService);
        JsonObject ownersPatch = new FieldOwners(patchedService).CreatePatch(new FieldOwners(service).OtherOwners);
        ownersPatch["metadata"]!.AsObject().Remove("resourceVersion");
        await MergeAsync(service, ownersPatch, dryRun: false, CancellationToken.None);
    }

    private Task<JsonElement?> MergeAsync(
        JsonElement service,
        JsonObject patch,
        bool dryRun,
        CancellationToken cancellationToken
    ) =>
        cluster.Api.MergeAsync(
            KubernetesResource.Services,
            workload.Namespace,
            service.Name(),
            patch,
            dryRun,
            cancellationToken
        );

    private async Task<T[]> TryListAsync<T>(Task<T[]> listTask) =>
        await cluster.TryAsync(
            "cannot list the objects of the release",
            () => listTask,
            ErrorId.KubernetesForbidden,
            ErrorId.KubernetesNotFound
        ) ?? [];
}
