using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Engine.Manifests;
using ConsulPets.Services;
using ConsulPets.Stale;

namespace ConsulPets.Engine.Services;

/// <summary>Tries names and connections in the Pod of an application, or in a <see cref="TrafficPod"/>.</summary>
internal sealed class TrafficProbe(EvidenceStore store, PetSetObservation set)
{
    // A resolver waits up to a minute for three DNS servers that do not respond.
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(90);

    private readonly ClusterConnection cluster = store.Cluster;
    private readonly ObservedWorkload workload = set.Workload;

    public async Task<TrafficResults> RunAsync(
        TrafficRequest request,
        ServiceState service,
        AccessSettings? settings,
        CancellationToken cancellationToken
    )
    {
        ReadAhead.DiscardPrefetchedResponses();
        ServicePod? pod = service.Pods.Requested;
        var plan = TrafficPlan.Create(
            service.Name,
            service.LiveInstances,
            service.Pods.Found,
            settings?.DnsDomain,
            service.Catalog.DnsName
        );
        Result<ObservedTraffic> traffic = await TolerantRead.RunAsync<ObservedTraffic>(async () =>
            await ProbeServiceAsync(request.Caller, plan, service.Pods, cancellationToken)
        );
        if (pod is null || !request.IsDeep)
        {
            return new TrafficResults(plan, traffic, null);
        }

        Result<ConsulAddressTraffic> consul = await TolerantRead.RunAsync<ConsulAddressTraffic>(async () =>
            await ProbeConsulAsync(pod.Id, cancellationToken)
        );
        return new TrafficResults(plan, traffic, consul);
    }

    private static ObservedTraffic CreateEmptyResult(NamedPod? caller) =>
        new(new TrafficOrigin(caller), new Dictionary<TrafficTarget, TrafficResult>());

    private static IEnumerable<JsonElement> GetApplicationContainers(JsonElement pod) =>
        pod.Items("spec", "containers")
            .Concat(pod.Items("spec", "initContainers"))
            .Where(static container => !Sidecars.IsProxy(container));

    // A proxy does not count, because a mesh does not redirect the connections of its user.
    private static IEnumerable<JsonElement> GetRunningContainers(JsonElement pod) =>
        GetApplicationContainers(pod).Where(container => ContainerStatus.Read(pod, container.Text("name")).IsRunning);

    private async Task<ObservedTraffic> ProbeServiceAsync(
        NamedPod? callerId,
        TrafficPlan plan,
        ServicePods pods,
        CancellationToken cancellationToken
    )
    {
        JsonElement? caller = callerId is null ? null : await ReadPodAsync(callerId, cancellationToken);
        if (plan.Targets.Count == 0)
        {
            return CreateEmptyResult(callerId);
        }

        if (caller is null)
        {
            return await RunInTemporaryPodAsync(new TrafficOrigin(Caller: null), null, plan.Targets, cancellationToken);
        }

        Task<NetworkPolicy[]?> policiesRead = NetworkPolicyReader.ReadAsync(
            cluster,
            pods.Found.Select(static pod => pod.Id.Namespace).Prepend(caller.Value.Namespace()),
            cancellationToken
        );
        ObservedTraffic traffic = await RunAsCallerAsync(caller.Value, plan.Targets, cancellationToken);
        NetworkPolicy[]? policies = await policiesRead;
        if (!traffic.Origin.IsTemporary)
        {
            return traffic;
        }

        ServicePod callerPod = new ServicePodReader(set).Read(caller.Value, null);
        IEnumerable<(ServicePod?, int)> targets = plan.Instances.Select(target =>
            (pods.Found.FirstOrDefault(pod => pod.Address == target.Host), target.Port)
        );
        return traffic with { Origin = NetworkPolicy.Evaluate(traffic.Origin, policies, callerPod, targets) };
    }

    private async Task<ConsulAddressTraffic> ProbeConsulAsync(NamedPod podId, CancellationToken cancellationToken)
    {
        JsonElement pod = await ReadPodAsync(podId, cancellationToken);
        ConfiguredAddress? address = await FindConsulAddressAsync(pod, cancellationToken);
        if (address is null)
        {
            return new ConsulAddressTraffic(null, null, CreateEmptyResult(podId));
        }

        List<TrafficTarget> targets = [address.Target, TrafficTarget.ClusterName];
        TrafficTarget? service = await FindServerServiceAsync(cancellationToken);
        if (service is not null)
        {
            targets.Add(service);
        }

        ObservedTraffic traffic = await RunAsCallerAsync(pod, targets, cancellationToken);
        return new ConsulAddressTraffic(address, service, traffic);
    }

    private async Task<ConfiguredAddress?> FindConsulAddressAsync(JsonElement pod, CancellationToken cancellationToken)
    {
        foreach (JsonElement container in GetApplicationContainers(pod))
        {
            if (ConsulAddressFinder.Find(pod, container) is { } address)
            {
                return address;
            }
        }

        // The variable can also come from a ConfigMap, a Secret, or the image.
        const string Variable = ConsulAddressFinder.StandardVariable;
        foreach (JsonElement container in GetRunningContainers(pod))
        {
            (string output, _) = await TryCommandAsync(
                pod,
                container,
                ["sh", "-c", $"echo \"${Variable}\""],
                cancellationToken
            );
            if (ConsulAddressFinder.Parse(Variable, output.Trim()) is { } address)
            {
                return address;
            }
        }

        return null;
    }

    private async Task<TrafficTarget?> FindServerServiceAsync(CancellationToken cancellationToken)
    {
        if (ApplicationsCheck.FindReasonToSkip(set) is not null)
        {
            return null;
        }

        IReadOnlyList<ListedService>? services = await cluster.ReadOptionalAsync(
            token => ServiceLister.ReadAsync(store, workload, token),
            cancellationToken
        );
        ClientEndpoint? endpoint = ClientEndpoints
            .Find(set, services ?? [], [ServiceSelectors.GetClientServiceName(workload.Name)])
            .FirstOrDefault(static endpoint => endpoint.Kind != EndpointKind.Dns);
        return endpoint is null
            ? null
            : new TrafficTarget($"{endpoint.Service.Name}.{workload.Namespace}.svc", endpoint.Number);
    }

    private async Task<JsonElement> ReadPodAsync(NamedPod pod, CancellationToken cancellationToken)
    {
        JsonElement? json = await cluster.Api.FindInListAsync(
            KubernetesResource.Pods,
            pod.Namespace,
            pod.Name,
            cancellationToken
        );
        return json
            ?? throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"The Pod {pod.FullName} does not exist.",
                "Specify an existing Pod as namespace/name.",
                pod.FullName
            );
    }

    // All containers of a Pod have the same network and DNS settings.
    private async Task<ObservedTraffic> RunAsCallerAsync(
        JsonElement caller,
        IReadOnlyList<TrafficTarget> targets,
        CancellationToken cancellationToken
    )
    {
        var id = new NamedPod(caller.Namespace(), caller.Name(), caller.Uid());
        cluster.OnWaiting?.Invoke($"connecting from {id.FullName}");
        string obstacle = "no container of the application runs";
        foreach (JsonElement container in GetRunningContainers(caller))
        {
            (string output, string? error) = await TryCommandAsync(
                caller,
                container,
                TrafficPod.CreateCommand(targets),
                cancellationToken
            );
            if (TrafficPod.ParseResults(output, targets) is { } results)
            {
                return new ObservedTraffic(new TrafficOrigin(id) { HasSidecar = Sidecars.HasProxy(caller) }, results);
            }

            obstacle = error ?? "its output is incomplete";
        }

        bool hasLocalResolver = caller
            .Texts("spec", "dnsConfig", "nameservers")
            .Any(static server => new TrafficTarget(server).IsLoopback);
        var origin = new TrafficOrigin(id, obstacle) { LacksResolver = hasLocalResolver };
        return await RunInTemporaryPodAsync(origin, caller, targets, cancellationToken);
    }

    private async Task<(string Output, string? Error)> TryCommandAsync(
        JsonElement pod,
        JsonElement container,
        List<string> arguments,
        CancellationToken cancellationToken
    )
    {
        using var timeoutSource = new Deadline(CommandTimeout, cancellationToken);
        var command = new PodCommand(cluster.Api.Connection, pod.Namespace(), pod.Name(), container.Text("name"));
        try
        {
            string output = await command.ReadAsync(arguments, timeoutSource.Token);
            return (output, null);
        }
        catch (ConsulPetsException exception)
            when (exception is { ErrorId: ErrorId.PodCommandFailed, RemoteMessage: { } message })
        {
            bool lacksShell = message.Contains("executable file", StringComparison.Ordinal);
            return (
                string.Empty,
                lacksShell ? "the image lacks sh" : ServiceChecks.Quote(message.TrimEnd('.')).TrimEnd('.')
            );
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return (string.Empty, "the command does not finish");
        }
    }

    private async Task<ObservedTraffic> RunInTemporaryPodAsync(
        TrafficOrigin origin,
        JsonElement? caller,
        IReadOnlyList<TrafficTarget> targets,
        CancellationToken cancellationToken
    )
    {
        cluster.OnWaiting?.Invoke("connecting from a short-lived Pod");
        JsonElement template = (await cluster.GetAsync(workload, cancellationToken)).Template();
        string namespaceName = caller?.Namespace() ?? workload.Namespace;
        bool hasAssignedUser = await UserRange.IsAssignedAsync(cluster, namespaceName, cancellationToken);
        JsonObject pod = TrafficPod.Build(workload, template, caller, targets, hasAssignedUser);
        TemporaryPodResult result = await new TemporaryPod(cluster).RunAsync(pod, cancellationToken);
        if (TrafficPod.ParseResults(result.Output, targets) is not { } results)
        {
            throw new ConsulPetsException(
                ErrorId.PodCommandFailed,
                Phrases.EndWithPeriod($"The short-lived Pod has no result: {ServiceChecks.Quote(result.Output)}"),
                "Use -FromPod with a Pod that has sh, getent, and nc or bash.",
                pod.Name()
            );
        }

        // An admission policy can insist on a sidecar.
        return new ObservedTraffic(origin with { HasSidecar = !Sidecars.IsInjectionDisabled(pod) }, results);
    }
}
