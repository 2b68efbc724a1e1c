using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Services;
using ConsulPets.Stale;

namespace ConsulPets.Engine.Services;

/// <summary>Reads what concerns one service or Pod, and runs its checks.</summary>
internal sealed class ServiceChecker(ClusterConnection cluster, ObservedWorkload workload, CancellationToken stopToken)
{
    /// <summary>Null to run nothing in a Pod.</summary>
    public TrafficRequest? Traffic { get; init; }

    private bool IsRetry { get; init; }

    /// <param name="name">The service. Null to find that of the Pod.</param>
    public async Task<IReadOnlyList<ConsulPetSetCheck>> RunAsync(string? name, NamedPod? pod, ServiceSource? source)
    {
        PetSetObservation set = await ObserveAsync();
        if (set.Consul is not { HasLeader: true })
        {
            return [await DiagnoseServersAsync(set, set.ConsulRefusal)];
        }

        using var reads = new ServiceReads(cluster, set, stopToken, asksLeader: true);
        return pod is null
            ? await CheckServiceAsync(reads, name!, null, source)
            : await CheckPodAsync(reads, pod, source);
    }

    public async Task<ServiceSelection> SelectAsync(ServicePattern pattern)
    {
        PetSetObservation set = await ObserveAsync();
        if (set.Consul is not { HasLeader: true })
        {
            return new ServiceSelection([], await DiagnoseServersAsync(set, set.ConsulRefusal));
        }

        using var reads = new ServiceReads(cluster, set, stopToken, asksLeader: true);
        return await new ServiceSelectionReader(reads, pattern).ReadAsync();
    }

    private Task<PetSetObservation> ObserveAsync() =>
        cluster.Observer.RepeatAsync(
            () => cluster.Observer.ObserveAsync(workload, new(ToleratesRefusal: true), stopToken),
            static observation =>
                observation.Consul is not { HasLeader: true } && WaitRules.CanRecoverSoon(observation),
            stopToken
        );

    private async Task<IReadOnlyList<ConsulPetSetCheck>> CheckPodAsync(
        ServiceReads reads,
        NamedPod podId,
        ServiceSource? source
    )
    {
        PetSetObservation set = reads.Set;
        var podList = await reads.Store.ListNamedAsync(KubernetesResource.Pods, podId.Namespace, podId.Name);
        if (!podList.TryGet(out IReadOnlyList<JsonElement>? pods, out ObservedFailure? failure))
        {
            return Report(CheckVerdict.Unknown(CheckEvidence.Describe(failure, set)));
        }

        if (pods is not [var json])
        {
            var listPods = new Suggestion.Show($"kubectl get pods --namespace {podId.Namespace}");
            return Report(CheckVerdict.Failed($"The Pod {podId.FullName} does not exist.", listPods));
        }

        var services = await reads.Store.ListAsync(KubernetesResource.Services, podId.Namespace);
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

        string name = pod.IsInfrastructure ? podId.Name : pod.ServiceName;
        if (set.Pods.Any(server => server.Uid == pod.Id.Uid))
        {
            name = "consul";
        }

        return await CheckServiceAsync(reads, name, ServicePods.FromRequestedPod(pod, failure), source);

        ConsulPetSetCheck[] Report(CheckVerdict verdict) =>
            [ServiceChecks.CreateResult(ServiceCheckName.Pod, verdict, set)];
    }

    /// <param name="pods">Null to search for the Pods.</param>
    private async Task<IReadOnlyList<ConsulPetSetCheck>> CheckServiceAsync(
        ServiceReads reads,
        string name,
        ServicePods? pods,
        ServiceSource? source
    )
    {
        var readers = new ServiceReaders(reads);
        Task injectorsRead = readers.ReadInjectorsAsync();
        Result<ServiceCatalog> result = await new ServiceCatalogReader(reads, pods?.Requested).ReadAsync(name);
        await injectorsRead;
        if (!result.TryGet(out ServiceCatalog? catalog, out ObservedFailure? failure))
        {
            ConsulPetSetCheck? explanation = ServiceChecks.ExplainUnreadCatalog(failure, reads.Set);
            return [explanation ?? await DiagnoseServersAsync(reads.Set, failure)];
        }

        if (catalog.DnsName?.CheckDatacenter(reads.Set.Consul!.Datacenter) is { } otherDatacenter)
        {
            return [ServiceChecks.CreateResult(ServiceCheckName.Discovery, otherDatacenter, reads.Set)];
        }

        pods ??= await new ServicePodFinder(reads, catalog).FindAsync();
        ServiceResults results = await readers.ReadAsync(catalog, pods, source, Traffic);

        // A rollout can replace a Pod while the probe starts.
        if (!IsRetry && ServiceTrafficCheck.HasFault(results) && await HasChangedAsync(results.Service))
        {
            var checker = new ServiceChecker(cluster, reads.Set.Workload, stopToken)
            {
                Traffic = Traffic,
                IsRetry = true,
            };
            return await checker.RunAsync(name, pods.Requested?.Id, source);
        }

        return ServiceChecks.Run(results);
    }

    // A store never reads again, so this needs a new one.
    private async Task<bool> HasChangedAsync(ServiceState service)
    {
        using var reads = new ServiceReads(cluster, service.Set, stopToken, asksLeader: true);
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

    private async Task<ConsulPetSetCheck> DiagnoseServersAsync(PetSetObservation set, ObservedFailure? failure)
    {
        if (failure is { IsDenied: true })
        {
            return Report(CheckVerdict.Unknown(CheckEvidence.Describe(failure, set)));
        }

        ReadAhead.DiscardPrefetchedResponses();
        ConsulPetSetCheck firstCheck = (await new PetSetChecker(cluster).RunAsync(set.Workload, stopToken))[0];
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

        return Report(CheckVerdict.Failed(problem, new Suggestion.Show($"Test-ConsulPetSet {set.Workload.Name}")));

        ConsulPetSetCheck Report(CheckVerdict verdict) =>
            ServiceChecks.CreateResult(ServiceCheckName.Servers, verdict, set);
    }
}
