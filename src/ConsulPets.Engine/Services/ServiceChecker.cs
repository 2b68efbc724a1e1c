using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Mesh;
using ConsulPets.Services;
using ConsulPets.Stale;

namespace ConsulPets.Engine.Services;

/// <summary>Reads what concerns one service or Pod, and runs its checks.</summary>
internal sealed class ServiceChecker(ClusterConnection cluster)
{
    /// <summary>Null to run nothing in a Pod.</summary>
    public TrafficRequest? Traffic { get; init; }

    private bool IsRetry { get; init; }

    /// <param name="name">The service. Null to find that of the Pod.</param>
    public async Task<IReadOnlyList<ConsulPetSetCheck>> RunAsync(
        ObservedWorkload workload,
        string? name,
        NamedPod? pod,
        ServiceSource? source,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation set = await ObserveAsync(workload, cancellationToken);
        if (set.Consul is not { HasLeader: true })
        {
            return [await DiagnoseServersAsync(set, set.ConsulRefusal, cancellationToken)];
        }

        using var reads = new ServiceReads(cluster, set, cancellationToken, asksLeader: true);
        return pod is null
            ? await CheckServiceAsync(reads, name!, null, source, cancellationToken)
            : await CheckPodAsync(reads, pod, source, cancellationToken);
    }

    public async Task<ServiceSelection> SelectAsync(
        ObservedWorkload workload,
        ServicePattern pattern,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation set = await ObserveAsync(workload, cancellationToken);
        if (set.Consul is not { HasLeader: true })
        {
            return new ServiceSelection([], await DiagnoseServersAsync(set, set.ConsulRefusal, cancellationToken));
        }

        using var reads = new ServiceReads(cluster, set, cancellationToken, asksLeader: true);
        return await new ServiceSelectionReader(reads, pattern).ReadAsync();
    }

    private Task<PetSetObservation> ObserveAsync(ObservedWorkload workload, CancellationToken cancellationToken) =>
        cluster.Observer.RepeatAsync(
            () => cluster.Observer.ObserveAsync(workload, new(ToleratesRefusal: true), cancellationToken),
            static observation =>
                observation.Consul is not { HasLeader: true } && WaitRules.CanRecoverSoon(observation),
            cancellationToken
        );

    private async Task<IReadOnlyList<ConsulPetSetCheck>> CheckPodAsync(
        ServiceReads reads,
        NamedPod podId,
        ServiceSource? source,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation set = reads.Set;
        Result<IReadOnlyList<JsonElement>> podList = await reads.ListAsync(
            KubernetesResource.Pods,
            podId.Namespace,
            null,
            $"metadata.name={podId.Name}"
        );
        if (!podList.TryGet(out IReadOnlyList<JsonElement>? pods, out ObservedFailure? failure))
        {
            return Report(CheckVerdict.Unknown(CheckEvidence.Describe(failure, set)));
        }

        if (pods is not [var json])
        {
            var listPods = new Suggestion.Show($"kubectl get pods --namespace {podId.Namespace}");
            return Report(CheckVerdict.Failed($"The Pod {podId.FullName} does not exist.", listPods));
        }

        Result<IReadOnlyList<JsonElement>> services = await reads.ListAsync(
            KubernetesResource.Services,
            podId.Namespace,
            null,
            null
        );
        ServicePod pod = new ServicePodReader(set).Read(json, services.IfRead());
        pod = pod with
        {
            IsInfrastructure = !pod.IsInjected && new ComponentDetector(set.Workload).IsInfrastructure(json),
        };
        if (!services.TryGet(out _, out failure) && pod is { IsInjected: true, ConsulNames: [] })
        {
            // Only its Kubernetes Service has its name in Consul. A wrong guess would look like a missing service.
            return Report(CheckVerdict.Unknown(CheckEvidence.Describe(failure, set)));
        }

        if (ServicePodCheck.CheckAnnotatedNames(pod) is { } nameFault)
        {
            return Report(nameFault);
        }

        string?[] names =
        [
            set.Pods.Any(server => server.Uid == pod.Id.Uid) ? "consul" : null,
            pod.IsInfrastructure ? podId.Name : null,
            .. pod.ConsulNames,
            .. pod.Services ?? [],
            .. ServicePodFinder.NameLabels.Select(label => json.TextOrNull("metadata", "labels", label)),
        ];
        string name = names.OfType<string>().FirstOrDefault(podId.Name);
        return await CheckServiceAsync(
            reads,
            name,
            ServicePods.FromRequestedPod(pod, failure),
            source,
            cancellationToken
        );

        ConsulPetSetCheck[] Report(CheckVerdict verdict) =>
            [ServiceChecks.CreateResult(ServiceCheckName.Pod, verdict, set)];
    }

    /// <param name="pods">Null to search for the Pods.</param>
    private async Task<IReadOnlyList<ConsulPetSetCheck>> CheckServiceAsync(
        ServiceReads reads,
        string name,
        ServicePods? pods,
        ServiceSource? source,
        CancellationToken cancellationToken
    )
    {
        Task<Result<MeshPod[]>> injectorsRead = new InjectorReader(reads).ReadPodsAsync();
        Result<ServiceCatalog> result = await new ServiceCatalogReader(reads, pods?.Requested).ReadAsync(name);
        Result<MeshPod[]> injectors = await injectorsRead;
        if (!result.TryGet(out ServiceCatalog? catalog, out ObservedFailure? failure))
        {
            return
            [
                ServiceChecks.ExplainUnreadCatalog(failure, reads.Set)
                    ?? await DiagnoseServersAsync(reads.Set, failure, cancellationToken),
            ];
        }

        if (catalog.DnsName?.CheckDatacenter(reads.Set.Consul!.Datacenter) is { } otherDatacenter)
        {
            return [ServiceChecks.CreateResult(ServiceCheckName.Discovery, otherDatacenter, reads.Set)];
        }

        pods ??= await new ServicePodFinder(reads, catalog).FindAsync();
        ServiceResults results = await ReadAsync(reads, catalog, pods, injectors, source);
        if (Traffic is not null)
        {
            TrafficResults traffic = await new TrafficProbe(cluster, reads.Set).RunAsync(
                Traffic,
                results,
                cancellationToken
            );
            results = results with { Traffic = traffic };
        }

        // A rollout can replace a Pod while the probe starts.
        if (
            !IsRetry
            && ServiceTrafficCheck.HasFault(results)
            && await HaveInstancesChangedAsync(reads, results.Service)
        )
        {
            var checker = new ServiceChecker(cluster) { Traffic = Traffic, IsRetry = true };
            return await checker.RunAsync(reads.Set.Workload, name, pods.Requested?.Id, source, cancellationToken);
        }

        return ServiceChecks.Run(results);
    }

    private static async Task<bool> HaveInstancesChangedAsync(ServiceReads reads, ServiceState service)
    {
        Result<InstanceList> result = await reads.ReadInstancesAsync(service.Name);
        if (result.IfRead() is not { } instances)
        {
            return false;
        }

        ServiceCatalog catalog = service.Catalog with { Instances = instances.Items };
        ServicePods pods = service.Pods.Requested is null
            ? await new ServicePodFinder(reads, catalog).FindAsync()
            : service.Pods;
        return !service.HasSameInstances(service with { Catalog = catalog, Pods = pods });
    }

    private static async Task<ServiceResults> ReadAsync(
        ServiceReads reads,
        ServiceCatalog catalog,
        ServicePods pods,
        Result<MeshPod[]> injectors,
        ServiceSource? sourceId
    )
    {
        var resources = new InjectorReader(reads).ReadResourcesAsync(
            catalog.Name,
            pods,
            injectors,
            withIntentions: sourceId is not null
        );
        var sourceReader = new SourceReader(reads, catalog.Name);
        ObservedSource? source = sourceId is null ? null : await sourceReader.ReadAsync(sourceId);
        ServiceRouting routing = await new RouteReader(reads, catalog, catalog.IsInMesh(pods)).ReadAsync(source);
        SourceAccess? access = source is null ? null : await sourceReader.ReadAccessAsync(source, routing);
        var service = new ServiceState(reads.Set, catalog, pods, routing);

        Task<Result<CreationFailure[]>[]> creationFailures = new CreationFailureReader(reads).ReadAsync(service);
        var updateStrategies = new UpdateStrategyReader(reads).ReadAsync(pods.Found);
        Task<Result<ObservedComponents>> components = service.LacksRegistration
            ? reads.Components
            : Task.FromResult(new Result<ObservedComponents>(ObservedFailure.NotApplicable));
        Task<InjectionFacts> injection = new InjectorReader(reads).ReadInjectionAsync(service);
        Result<AccessSettings> settings = await reads.Settings;
        bool areAclsOff = settings.IfRead() is { HasAcls: false };
        ServiceLogs logs = await new ServiceLogReader(reads).ReadAsync(service, areAclsOff);
        string[] names = service.IsMissing && catalog.Instances.Count == 0 ? await reads.ListServiceNamesAsync() : [];
        MeshNames meshNames = await new MeshNameReader(reads).ReadAsync(service, source);

        // The logins come last, because the list of all tokens ends ReadAhead.
        ServiceLogins logins = areAclsOff ? ServiceLogins.None : await new LoginReader(reads, service).ReadAsync(logs);
        return new ServiceResults(service, settings, injectors, await resources, logs, logins, access, names)
        {
            CreationFailures = await creationFailures,
            UpdateStrategies = await updateStrategies,
            Components = await components,
            MeshNames = meshNames,
            Injection = await injection,
        };
    }

    private async Task<ConsulPetSetCheck> DiagnoseServersAsync(
        PetSetObservation set,
        ObservedFailure? failure,
        CancellationToken cancellationToken
    )
    {
        if (failure is { IsDenied: true })
        {
            return ServiceChecks.CreateResult(
                ServiceCheckName.Servers,
                CheckVerdict.Unknown(CheckEvidence.Describe(failure, set)),
                set
            );
        }

        ReadAhead.DiscardPrefetchedResponses();
        ConsulPetSetCheck firstCheck = (await new PetSetChecker(cluster).RunAsync(set.Workload, cancellationToken))[0];
        string problem = failure?.Message
            ?? (set.Consul is null ? "No server responds." : "The servers have no leader.");
        if (firstCheck.Result == CheckResult.Failed)
        {
            // The check 'Consul' already says that no server responds, or why.
            bool isSaid = failure is null && set.Consul is null && firstCheck.Name == "Consul";
            string? prefix = isSaid ? null : $"{problem} ";
            return firstCheck with
            {
                Name = nameof(ServiceCheckName.Servers),
                Detail = $"{prefix}{firstCheck.Detail}",
                ReportDetail = $"{prefix}{firstCheck.ReportDetail}",
            };
        }

        return ServiceChecks.CreateResult(
            ServiceCheckName.Servers,
            CheckVerdict.Failed(problem, new Suggestion.Show($"Test-ConsulPetSet {set.Workload.Name}")),
            set
        );
    }
}
