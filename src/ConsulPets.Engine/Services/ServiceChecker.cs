using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Engine.Mesh;
using ConsulPets.Leftovers;
using ConsulPets.Mesh;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>
/// Reads what concerns one service or Pod, and runs its checks. Large reads come last, because they end
/// <see cref="ReadAhead"/>.
/// </summary>
internal sealed class ServiceChecker(ClusterConnection cluster)
{
    /// <param name="name">The service. Null to find that of the Pod.</param>
    public async Task<IReadOnlyList<ConsulPetSetCheck>> RunAsync(
        ObservedWorkload workload,
        string? name,
        NamedPod? pod,
        ServiceSource? source,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation set = await cluster.Observer.RepeatAsync(
            () => cluster.Observer.ObserveAsync(workload, new(ToleratesRefusal: true), cancellationToken),
            static observation =>
                observation.Consul is not { HasLeader: true } && WaitRules.CanRecoverSoon(observation),
            cancellationToken
        );
        if (set.Consul is not { HasLeader: true })
        {
            return [await DiagnoseServersAsync(set, set.ConsulRefusal, cancellationToken)];
        }

        var reads = new ServiceReads(cluster, set, cancellationToken);
        ServiceView? view = pod is null ? new(set, name!) : await FindServiceOfPodAsync(reads, set, pod);
        if (view is null)
        {
            CheckVerdict verdict = reads.FailedReads.TryPeek(
                out (ServiceCheckName Link, ObservedFailure Failure) failedRead
            )
                ? CheckVerdict.Unknown(ServiceChecks.Describe(failedRead.Failure, set))
                : CheckVerdict.Failed(
                    $"The Pod {pod!.FullName} does not exist.",
                    new Suggestion.Show($"kubectl get pods --namespace {pod.Namespace}")
                );
            return [ServiceChecks.CreateResult(ServiceCheckName.Pod, verdict, set)];
        }

        Reading<ServiceView> result = await ClusterConnection.ReadAsync<ServiceView>(
            async _ => await ReadAsync(reads, view, source),
            null,
            cancellationToken
        );
        return !result.TryGet(out ServiceView? fullView, out _)
            ? [await DiagnoseServersAsync(set, result.Failure, cancellationToken)]
            : ServiceChecks.Run(fullView);
    }

    private static async Task<ServiceView> ReadAsync(ServiceReads reads, ServiceView view, ServiceSource? source)
    {
        Task<AccessSettings?> settings = reads.ReadConsulAsync(
            null,
            "agent/self",
            "agent:read",
            ServiceJson.ParseSettings
        );
        Task<IReadOnlyList<JsonElement>?> injectors = reads.ListAsync(
            null,
            KubernetesResource.Pods,
            view.Set.Workload.Namespace,
            "component=connect-injector",
            null
        );
        view = await AddInstancesAsync(reads, view);
        view = view with
        {
            Settings = await settings,
            Injectors = [.. (await injectors ?? []).Select(new MeshPodReader().Read).OfType<MeshPod>()],
        };
        view = await AddPodsRoutesAndLoginsAsync(reads, view, source);

        // An application that registers itself can choose any name. Older versions ignore the filter.
        if (
            view is { IsMissing: true, RequestedPod: { IsInjected: false, Address: { } address } }
            && view.HasMinVersion(1, 14)
        )
        {
            string filter = Uri.EscapeDataString($"ServiceAddress == `{address}`");
            string[] names = await reads.ListServiceNamesAsync($"?filter={filter}");
            if (names.Length > 0)
            {
                view = await AddInstancesAsync(reads, view with { Name = names[0] });
                view = await AddPodsRoutesAndLoginsAsync(reads, view, source);
            }
        }

        return view with
        {
            CatalogNames = view is { IsMissing: true, Instances: [] } ? await reads.ListServiceNamesAsync() : [],
            ReadFailures = [.. reads.FailedReads],
        };
    }

    private static async Task<ServiceView> AddPodsRoutesAndLoginsAsync(
        ServiceReads reads,
        ServiceView view,
        ServiceSource? source
    )
    {
        if (view.RequestedPod is null)
        {
            view = await new ServicePodFinder(reads, view).AddAsync();
        }

        view = await new RouteReader(reads, view).AddAsync(source);
        return await new LoginReader(reads).AddAsync(view);
    }

    private static async Task<ServiceView> AddInstancesAsync(ServiceReads reads, ServiceView view)
    {
        Task<CatalogInstance[]?> proxies = reads.FindVisibleInstancesAsync(
            ServiceCheckName.Health,
            view.Name,
            meshOnly: true
        );
        (CatalogInstance[] instances, bool isComplete) = await reads.ReadInstancesAsync(view.Name);
        JsonElement[]? publicInstances = instances is [var firstInstance, ..]
            ? await reads.TryReadAsync(ServiceCheckName.Discovery, cancellationToken =>
                reads.Agent.ReadInstancesAnonymouslyAsync(view.Name, firstInstance.Node, cancellationToken)
            )
            : null;
        await RefreshWorstCheckAsync(reads, view, instances);

        // A virtual service has no instance to hide. Only the request for its proxies shows that the token cannot
        // read it.
        view = view with { Proxies = await proxies };
        bool isDenied =
            instances is []
            && reads.FailedReads.Any(static failedRead =>
                failedRead.Link == ServiceCheckName.Health && failedRead.Failure.IsDenied
            );
        return view with
        {
            Name = instances is [{ Service: { } registeredName }, ..] ? registeredName : view.Name,
            Instances = instances,
            IsComplete = isComplete && !isDenied,
            IsPublic = publicInstances is null ? null : publicInstances.Length > 0,
        };
    }

    // The catalog gets the output of a check minutes after the agent that runs it.
    private static async Task RefreshWorstCheckAsync(ServiceReads reads, ServiceView view, CatalogInstance[] instances)
    {
        if (
            ServiceHealthCheck.FindWorstCheck(view.FilterByRequestedPod(instances))
            is not
            ({ } instance, { } worstCheck)
        )
        {
            return;
        }

        string? output = await ReadCheckOutputAsync(reads, view.Set, instance.Node, worstCheck.Id);
        if (string.IsNullOrEmpty(output))
        {
            return;
        }

        InstanceCheck[] checks =
        [
            .. instance.Checks.Select(check => check == worstCheck ? check with { Output = output } : check),
        ];
        instances[Array.IndexOf(instances, instance)] = instance with { Checks = checks };
    }

    private static async Task<string?> ReadCheckOutputAsync(
        ServiceReads reads,
        PetSetObservation set,
        string node,
        string checkId
    )
    {
        ObservedPod? server = set.Pods.FirstOrDefault(pod =>
            pod.Ready && ServerMatcher.MatchMember(pod, set.Consul!.Members)?.Name == node
        );
        if (server is null)
        {
            return null;
        }

        return await reads.TryReadAsync(null, cancellationToken =>
            reads.Cluster.Agent(set.Workload, server).ReadCheckOutputAsync(checkId, cancellationToken)
        );
    }

    private static async Task<ServiceView?> FindServiceOfPodAsync(
        ServiceReads reads,
        PetSetObservation set,
        NamedPod podId
    )
    {
        IReadOnlyList<JsonElement>? pods = await reads.ListAsync(
            ServiceCheckName.Pod,
            KubernetesResource.Pods,
            podId.Namespace,
            null,
            $"metadata.name={podId.Name}"
        );
        if (pods is not [var json])
        {
            return null;
        }

        IReadOnlyList<JsonElement>? services = await reads.ListAsync(
            ServiceCheckName.Pod,
            KubernetesResource.Services,
            podId.Namespace,
            null,
            null
        );
        ServicePod pod = new ServicePodReader(set.ObservedAt).Read(json, services);
        if (pod is { IsInjected: true, ConsulNames: [], Services: null })
        {
            // Only its Kubernetes Service has its name in Consul. A wrong guess would look like a missing service.
            return null;
        }

        string?[] names =
        [
            set.Pods.Any(server => server.Uid == pod.Id.Uid) ? "consul" : null,
            .. pod.ConsulNames,
            .. pod.Services ?? [],
            .. ServicePodFinder.NameLabels.Select(label => json.TextOrNull("metadata", "labels", label)),
        ];
        string serviceName = names.OfType<string>().FirstOrDefault(podId.Name);
        return new ServiceView(set, serviceName) { RequestedPod = pod, Pods = [pod] };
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
                CheckVerdict.Unknown(ServiceChecks.Describe(failure, set)),
                set
            );
        }

        ReadAhead.DiscardPrefetchedResponses();
        ConsulPetSetCheck firstCheck = (await new PetSetChecker(cluster).RunAsync(set.Workload, cancellationToken))[0];
        string problem = failure?.Message
            ?? (set.Consul is null ? "No server responds." : "The servers have no leader.");
        if (firstCheck.Result == CheckResult.Failed)
        {
            return firstCheck with
            {
                Name = nameof(ServiceCheckName.Servers),
                Detail = $"{problem} {firstCheck.Detail}",
            };
        }

        return ServiceChecks.CreateResult(
            ServiceCheckName.Servers,
            CheckVerdict.Failed(problem, new Suggestion.Show($"Test-ConsulPetSet {set.Workload.Name}")),
            set
        );
    }
}
