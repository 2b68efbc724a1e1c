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
            return [await ServersAsync(set, set.ConsulRefusal, cancellationToken)];
        }

        var reads = new ServiceReads(cluster, set, cancellationToken);
        ServiceView? view = pod is null ? new(set, name!) : await OfPodAsync(reads, set, pod);
        if (view is null)
        {
            CheckVerdict verdict = reads.Unread.TryPeek(out (ServiceLink Link, ObservedFailure Failure) unread)
                ? CheckVerdict.Unknown(ServiceChecks.Describe(unread.Failure, set))
                : CheckVerdict.Failed(
                    $"The Pod {pod!.FullName} does not exist.",
                    new Suggestion.Show($"kubectl get pods --namespace {pod.Namespace}")
                );
            return [ServiceChecks.Result(ServiceLink.Pod, verdict, set)];
        }

        Fact<ServiceView> whole = await ClusterConnection.ReadAsync<ServiceView>(
            async _ => await ReadAsync(reads, view, source),
            null,
            cancellationToken
        );
        return whole.Value is null
            ? [await ServersAsync(set, whole.Failure, cancellationToken)]
            : ServiceChecks.Run(whole.Value);
    }

    private static async Task<ServiceView> ReadAsync(ServiceReads reads, ServiceView view, ServiceSource? source)
    {
        Task<AccessSettings?> settings = reads.ConsulAsync(null, "agent/self", "agent:read", ServiceJson.Settings);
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
        view = await AddRestAsync(reads, view, source);

        // An application that registers itself can choose any name. Older versions ignore the filter.
        if (view is { IsMissing: true, Asked: { IsInjected: false, Address: { } address } } && view.HasVersion(1, 14))
        {
            if (
                await reads.NamesAsync($"?filter={Uri.EscapeDataString($"ServiceAddress == `{address}`")}")
                is [var name, ..]
            )
            {
                view = await AddRestAsync(reads, await AddInstancesAsync(reads, view with { Name = name }), source);
            }
        }

        return view with
        {
            OtherNames = view is { IsMissing: true, Instances: [] } ? await reads.NamesAsync() : [],
            Unread = [.. reads.Unread],
        };
    }

    private static async Task<ServiceView> AddRestAsync(ServiceReads reads, ServiceView view, ServiceSource? source)
    {
        view = view.Asked is null ? await new ServicePodFinder(reads, view).AddAsync() : view;
        view = await new RouteReader(reads, view).AddAsync(source);
        return await new LoginReader(reads).AddAsync(view);
    }

    private static async Task<ServiceView> AddInstancesAsync(ServiceReads reads, ServiceView view)
    {
        Task<CatalogInstance[]?> proxies = reads.VisibleAsync(ServiceLink.Health, view.Name, ofMesh: true);
        (CatalogInstance[] instances, bool isComplete) = await reads.InstancesAsync(view.Name);
        JsonElement[]? visible = instances is [var first, ..]
            ? await reads.TryAsync(ServiceLink.Discovery, cancellationToken =>
                reads.Agent.PublicInstancesAsync(view.Name, first.Node, cancellationToken)
            )
            : null;
        if (
            HealthLink.Worst(view.Concerned(instances)) is ({ } instance, { } check)
            && await OutputAsync(reads, view.Set, instance.Node, check.Id) is [_, ..] output
        )
        {
            InstanceCheck[] checks =
            [
                .. instance.Checks.Select(one => one == check ? one with { Output = output } : one),
            ];
            instances[Array.IndexOf(instances, instance)] = instance with { Checks = checks };
        }

        // A name that only routes has no instance to hide. Only the request for its proxies shows that the token cannot
        // read it.
        view = view with { Proxies = await proxies };
        bool isDenied =
            instances is [] && reads.Unread.Any(static one => one.Link == ServiceLink.Health && one.Failure.IsDenied);
        return view with
        {
            Name = instances is [{ Service: { } registered }, ..] ? registered : view.Name,
            Instances = instances,
            IsComplete = isComplete && !isDenied,
            IsPublic = visible is null ? null : visible.Length > 0,
        };
    }

    // The catalog gets the output of a check minutes after the agent that runs it.
    private static async Task<string?> OutputAsync(
        ServiceReads reads,
        PetSetObservation set,
        string node,
        string check
    ) =>
        set.Pods.FirstOrDefault(pod => pod.Ready && ServerMatcher.MemberFor(pod, set.Consul!.Members)?.Name == node)
            is { } server
            ? await reads.TryAsync(null, cancellationToken =>
                reads.Cluster.Agent(set.Workload, server).CheckOutputAsync(check, cancellationToken)
            )
            : null;

    private static async Task<ServiceView?> OfPodAsync(ServiceReads reads, PetSetObservation set, NamedPod named)
    {
        if (
            await reads.ListAsync(
                ServiceLink.Pod,
                KubernetesResource.Pods,
                named.Namespace,
                null,
                $"metadata.name={named.Name}"
            )
            is not [var json]
        )
        {
            return null;
        }

        IReadOnlyList<JsonElement>? services = await reads.ListAsync(
            ServiceLink.Pod,
            KubernetesResource.Services,
            named.Namespace,
            null,
            null
        );
        ServicePod pod = new ServicePodReader(set.Taken).Read(json, services);
        if (pod is { IsInjected: true, Names: [], Services: null })
        {
            // Only its Kubernetes Service has its name in Consul. A wrong guess would look like a missing service.
            return null;
        }

        string?[] names =
        [
            set.Pods.Any(server => server.Uid == pod.Id.Uid) ? "consul" : null,
            .. pod.Names,
            .. pod.Services ?? [],
            .. ServicePodFinder.NameLabels.Select(label => json.TextOrNull("metadata", "labels", label)),
        ];
        return new(set, names.OfType<string>().FirstOrDefault(named.Name)) { Asked = pod, Pods = [pod] };
    }

    private async Task<ConsulPetSetCheck> ServersAsync(
        PetSetObservation set,
        ObservedFailure? failure,
        CancellationToken cancellationToken
    )
    {
        if (failure is { IsDenied: true })
        {
            return ServiceChecks.Result(
                ServiceLink.Servers,
                CheckVerdict.Unknown(ServiceChecks.Describe(failure, set)),
                set
            );
        }

        ReadAhead.End();
        ConsulPetSetCheck first = (await new PetSetChecker(cluster).RunAsync(set.Workload, cancellationToken))[0];
        string problem = failure?.Message
            ?? (set.Consul is null ? "No server responds." : "The servers have no leader.");
        return first.Result == CheckResult.Failed
            ? first with
            {
                Name = nameof(ServiceLink.Servers),
                Detail = $"{problem} {first.Detail}",
            }
            : ServiceChecks.Result(
                ServiceLink.Servers,
                CheckVerdict.Failed(problem, new Suggestion.Show($"Test-ConsulPetSet {set.Workload.Name}")),
                set
            );
    }
}
