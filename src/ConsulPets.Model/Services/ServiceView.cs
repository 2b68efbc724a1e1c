using ConsulPets.Diagnostics;
using ConsulPets.Mesh;
using ConsulPets.Stale;

namespace ConsulPets.Services;

/// <summary>
/// The only access of a check to the <see cref="ServiceResults"/>. Reading a property has no effect. A check states
/// what it needs by calling a method with "Require" in its name. If that value could not be read, the check gets null
/// or the part that was read, and can no longer pass.
/// </summary>
internal sealed class ServiceView(ServiceState service, CheckEvidence evidence)
{
    public CheckEvidence Evidence => evidence;

    public PetSetObservation Set => service.Set;

    public string Name => service.Name;

    public ServiceDnsName? DnsName => service.Catalog.DnsName;

    public IReadOnlyList<CatalogInstance> Instances => service.Catalog.Instances;

    /// <summary>Whether ACLs are known to hide no instance.</summary>
    public bool IsComplete => service.Catalog.IsComplete;

    public ServicePod? RequestedPod => service.Pods.Requested;

    /// <summary>Null without -From.</summary>
    public SourceView? Source => evidence.Find(ServiceEvidence.Access) is { } access ? new(access, evidence) : null;

    /// <summary>The reader role cannot list Deployments, which does not keep a check from passing.</summary>
    public bool AreDeploymentsDenied =>
        evidence.Get(ServiceEvidence.CreationFailures).Any(static result => result.Failure is { IsDenied: true });

    public bool IsInMesh => service.Catalog.IsInMesh(service.Pods);

    public ServicePod? PodWithBrokenAgent => service.PodWithBrokenAgent;

    /// <summary>It only explains a fault.</summary>
    public ServiceRegistrar Registrar => new(service, evidence.Find(SetEvidence.Components) ?? new([]), IsSynced);

    public bool HasInjectedPod => service.Pods.Found.Any(static pod => pod.IsInjected);

    public bool NeedsNoRegistration => service.NeedsNoRegistration;

    public bool IsVirtual => service.IsVirtual;

    public bool IsMissing => service.IsMissing;

    public bool IsEnterprise =>
        Set.Consul!.Members.Any(static member => member is { IsServer: true, IsEnterprise: true });

    /// <summary>
    /// Whether the service can be in a namespace or partition of Consul Enterprise that was not read.
    /// </summary>
    public bool CanBeInOtherNamespace =>
        RequestedPod is { IsInOtherConsulNamespace: true } || (IsEnterprise && Instances.Count == 0 && !IsVirtual);

    /// <summary>The name that catalog sync has given a Kubernetes Service with the requested name.</summary>
    public string? SyncedName =>
        service.Pods.Found.Select(pod => $"{Name}-{pod.Id.Namespace}").FirstOrDefault(CatalogNames.Contains);

    /// <summary>Whether catalog sync registers the Pods, so that they need neither a sidecar nor a token.</summary>
    public bool IsSynced =>
        (SyncedName is not null && !IsInMesh) || Instances.Any(static instance => instance.SyncOrigin is not null);

    public MeshNames MeshNames => evidence.Find(ServiceEvidence.Names) ?? new(null, null);

    /// <summary>Whether the tokens of the sidecars must be for this service, and not for another name.</summary>
    public bool NeedsServiceIdentity => !IsSynced && MeshNames.Destination is null;

    public IReadOnlyList<string> CatalogNames => evidence.Find(ServiceEvidence.CatalogNames) ?? [];

    public bool HasDnsToken => evidence.Find(ServiceEvidence.DnsToken) is not null;

    public bool HasDnsAnswered =>
        evidence.Find(ServiceEvidence.Traffic) is { Plan.Name: { } name } traffic
        && traffic.Service.Shows(results => results.Resolves(name));

    /// <summary>False if the settings were not read, so that the check tests everything.</summary>
    public bool AreAclsOff => evidence.Find(ServiceEvidence.Settings) is { HasAcls: false };

    /// <summary>
    /// What applies if no intention matches. Null if it was not read, which only matters in that case.
    /// </summary>
    public bool? AllowsByDefault => evidence.Find(ServiceEvidence.Settings)?.AllowsConnections;

    /// <summary>These only explain a result, because Consul applies its own intentions.</summary>
    public IReadOnlyList<MeshResource> IntentionResources =>
        evidence.Get(ServiceEvidence.Resources).GetValueOrDefault(ResourceKind.Intentions)?.IfRead() ?? [];

    private ServiceLogs Logs => evidence.Get(ServiceEvidence.Logs);

    private ServiceLogins Logins => evidence.Get(ServiceEvidence.Logins);

    /// <summary>Runs one check, and returns the verdict that its evidence supports.</summary>
    public static CheckVerdict Evaluate(ServiceResults results, Func<ServiceView, CheckVerdict> runCheck)
    {
        var evidence = new CheckEvidence(results.Service.Set, results.Evidence);
        return evidence.Run(() => runCheck(new ServiceView(results.Service, evidence)));
    }

    public IReadOnlyList<CatalogInstance>? RequireProxies() => evidence.Require(service.Catalog.Proxies);

    /// <summary>Returns whether a request without a token finds an instance.</summary>
    public bool? RequireIsPublic() => evidence.Require(service.Catalog.PublicIds) is { } ids ? ids.Length > 0 : null;

    public IReadOnlyList<ServicePod> RequirePods() => RequirePodSearch().Pods.Found;

    public IReadOnlyList<OrphanedInstance> RequireOrphans() => RequirePodSearch().Pods.Orphans;

    public IEnumerable<ServicePod> RequireUnregisteredPods()
    {
        bool hasPodWithoutInstance = RequirePods().Any(pod => !pod.IsTerminating && !Instances.Any(pod.Owns));
        if (hasPodWithoutInstance && !IsComplete)
        {
            evidence.AddFailure(ServiceCatalog.DescribeHidden("instances", Name));
        }

        return service.UnregisteredPods;
    }

    public IReadOnlyList<MeshPod>? RequireInjectors() => evidence.RequireOrSkip(ServiceEvidence.Injectors);

    public AccessSettings? RequireSettings() => evidence.RequireOrSkip(ServiceEvidence.Settings);

    public LoginMethods? RequireLoginMethods() => evidence.Require(Logins.Methods);

    public IReadOnlyList<LoginToken>? RequireTokens() => evidence.Require(Logins.Tokens);

    public IEnumerable<Denial> RequireDenials() => RequireLogs().Denials;

    public bool RequireIsPermissive() => evidence.Require(service.Routing.Defaults) is { IsPermissive: true };

    public ObservedTraffic? RequireTraffic() =>
        evidence.Find(ServiceEvidence.Traffic) is { } traffic ? evidence.RequireProbe(traffic.Service) : null;

    public ConsulAddressTraffic? RequireConsulTraffic() =>
        evidence.Find(ServiceEvidence.Traffic)?.Consul is { } consul ? evidence.RequireProbe(consul) : null;

    public IReadOnlyList<ServiceRoute> RequireRoutes()
    {
        ServiceRoute[] routes = evidence.Require(service.Routing.Routes) ?? [];
        foreach (RouteTarget target in routes.SelectMany(static route => route.AllTargets))
        {
            if (target.Instances is not null)
            {
                evidence.Require(target.Instances);
            }
        }

        return routes;
    }

    public IReadOnlyList<MeshResource> RequireRoutingResources() =>
        [
            .. from pair in evidence.Get(ServiceEvidence.Resources)
            where pair.Key != ResourceKind.Intentions
            from resource in evidence.RequireOrSkip(pair.Value) ?? []
            where resource.Entry == Name
            select resource,
        ];

    /// <summary>Returns whether all config entries were read that can send requests elsewhere.</summary>
    public bool TryRequireRouting() =>
        evidence.Require(service.Routing.Routes) is not null && evidence.Require(service.Routing.Defaults) is not null;

    public (Denial? Denial, bool IsCause) RequireRelevantDenial() => RequireLogs().FindDenial(service);

    public TokenGrants? RequireGrants(string accessorId) =>
        Logins.Grants.TryGetValue(accessorId, out Result<TokenGrants>? grants) ? evidence.RequireOrSkip(grants) : null;

    public string? RequirePeeringState(RouteTarget target) =>
        target.PeeringState is null ? null : evidence.Require(target.PeeringState);

    /// <summary>Returns a finding about a Pod with its cure, Event, and log lines, if they were read.</summary>
    public CheckVerdict Explain(PodState pod, CheckVerdict verdict)
    {
        if (pod.Kill is { IsCurrent: true } kill)
        {
            return verdict with { Detail = $"{verdict.Detail} {ComponentFaults.SuggestMoreMemory(kill)}" };
        }

        if (Logs.Explanation is not { } explanation || explanation.Pod != pod)
        {
            return verdict;
        }

        // The page of facts has no log of an application, so the command for that log stays.
        CheckVerdict explained = explanation.AddTo(verdict);
        bool quotesApplication =
            explained.Logs.Count > 0 && !pod.Container.StartsWith("consul", StringComparison.Ordinal);
        return quotesApplication
            ? explained with
            {
                LacksCause = false,
            }
            : explained.SuggestFactsIfUnexplained(Set.Workload, $"{pod.Namespace}/{pod.Name}");
    }

    /// <summary>Returns the errors in the log of a Pod that does not work. They only explain a fault.</summary>
    public IReadOnlyList<Complaint> GetComplaints(PodState pod) =>
        Logs.Explanation is { } explanation && explanation.Pod == pod ? explanation.Complaints : [];

    /// <summary>Returns what decides whether a Pod gets a sidecar.</summary>
    public InjectionScope GetInjectionScope(ServicePod pod)
    {
        MeshPod? injector = evidence
            .Find(ServiceEvidence.Injectors)
            ?.Where(static item => !item.IsTerminating)
            .MaxBy(static item => item.Started);
        WebhookMatch? webhook =
            pod == service.PodWithoutSidecar ? evidence.Find(ServiceEvidence.Injection)?.Webhook : null;
        return new InjectionScope(pod.Id.Namespace, injector?.InjectorSettings, webhook);
    }

    /// <summary>Returns the services that the catalog has for a Pod whose init container waits.</summary>
    public IReadOnlyList<string> FindRegisteredNames(ServicePod pod) =>
        pod == service.WaitingPod ? evidence.Find(ServiceEvidence.Injection)?.RegisteredNames ?? [] : [];

    public CreationFailure? RequireCreationFailure() =>
        evidence
            .Get(ServiceEvidence.CreationFailures)
            .Where(static result => result.Failure is not { IsDenied: true })
            .SelectMany(result => evidence.RequireOrSkip(result) ?? [])
            .FirstOrDefault();

    public RolloutStrategy? RequireUpdateStrategy(WorkloadId workload) =>
        evidence.RequireOrSkip(evidence.Get(ServiceEvidence.Strategies)[workload]);

    public ServicePod? FindUnreadyPod(CatalogInstance instance) =>
        service.Pods.Found.FirstOrDefault(pod => !pod.IsReady && pod.Owns(instance));

    /// <summary>Returns the instances that the user has asked about.</summary>
    public IEnumerable<CatalogInstance> FilterByRequestedPod(IEnumerable<CatalogInstance> instances) =>
        instances.Where(instance => RequestedPod is null || RequestedPod.Owns(instance));

    public bool IsOnServer(CatalogInstance instance) =>
        Set.Consul!.Members.Any(member => member.IsServer && member.Name == instance.Node);

    public Suggestion SuggestApiCall(string path) =>
        new Suggestion.Show($"Invoke-ConsulApi {path} {Set.Workload.Name}");

    public Suggestion SuggestListInstances() => SuggestApiCall($"health/service/{Uri.EscapeDataString(Name)}");

    public Suggestion SuggestServiceTest(string name) =>
        new Suggestion.Show($"Test-ConsulService {name} -PetSet {Set.Workload.Name}");

    public Suggestion SuggestFacts(ServicePod? pod) => Suggestion.ShowFacts(Set.Workload.Name, pod?.Id.FullName);

    public Suggestion SuggestMeshTest() => new Suggestion.Show($"Test-ConsulPetSet {Set.Workload.Name} -Deep");

    private ServiceState RequirePodSearch()
    {
        foreach (ObservedFailure failure in service.Pods.Failures)
        {
            evidence.AddFailure(failure);
        }

        return service;
    }

    private ServiceLogs RequireLogs()
    {
        foreach (Result<Denial[]> log in Logs.ServerDenials)
        {
            evidence.RequireOrSkip(log);
        }

        return Logs;
    }
}

/// <summary>The part of a <see cref="ServiceView"/> for the service of -From.</summary>
internal sealed class SourceView(SourceAccess access, CheckEvidence evidence)
{
    public string Name => access.Source.Id.Name;

    public string? Peer => access.Source.Id.Peer;

    public bool HasIntentions => access.Intentions is not null;

    public IReadOnlyList<CatalogInstance>? RequireInstances() =>
        access.Source is LocalSource source ? evidence.Require(source.Instances) : null;

    public IReadOnlyList<CatalogInstance>? RequireProxies() =>
        access.Source is LocalSource source ? evidence.Require(source.Proxies) : null;

    public string? RequirePeeringState() =>
        access.Source is PeerSource source ? evidence.Require(source.PeeringState) : null;

    public bool? RequireIsExported() =>
        access.Source is PeerSource source ? evidence.Require(source.Consumers)?.Contains(Peer) : null;

    public IReadOnlyDictionary<string, Intention[]>? RequireIntentions() =>
        access.Intentions is null ? null : evidence.Require(access.Intentions);

    public override string ToString() => access.Source.Id.ToString();
}
