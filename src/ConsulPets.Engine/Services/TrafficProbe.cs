using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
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

    public async Task<TrafficResults> RunAsync(TrafficRequest request, ServiceState service)
    {
        ReadAhead.DiscardPrefetchedResponses();
        ServicePod? pod = service.Pods.Requested;
        AccessSettings? settings = await store.FindAsync(ServiceEvidence.Settings);
        var plan = TrafficPlan.Create(
            service.Name,
            service.LiveInstances,
            service.Pods.Found,
            settings?.DnsDomain,
            service.Catalog.DnsName
        );
        Result<ObservedTraffic> traffic = await TolerantRead.RunAsync<ObservedTraffic>(async () =>
            await ProbeServiceAsync(request.Caller, plan, service.Pods)
        );
        if (pod is null || !request.IsDeep)
        {
            return new TrafficResults(plan, traffic, null);
        }

        Result<ConsulAddressTraffic> consul = await TolerantRead.RunAsync<ConsulAddressTraffic>(async () =>
            await ProbeConsulAsync(pod.Id)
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

    private async Task<ObservedTraffic> ProbeServiceAsync(NamedPod? callerId, TrafficPlan plan, ServicePods pods)
    {
        JsonElement? caller = callerId is null ? null : await ReadPodAsync(callerId);
        if (plan.Targets.Count == 0)
        {
            return CreateEmptyResult(callerId);
        }

        if (caller is null)
        {
            return await RunInTemporaryPodAsync(new TrafficOrigin(Caller: null), null, plan.Targets);
        }

        IEnumerable<string> namespaces = pods.Found.Select(static pod => pod.Id.Namespace);
        var policiesRead = NetworkPolicyReader.ReadAsync(store, namespaces.Prepend(caller.Value.Namespace()));
        ObservedTraffic traffic = await RunAsCallerAsync(caller.Value, plan.Targets);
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

    private async Task<ConsulAddressTraffic> ProbeConsulAsync(NamedPod podId)
    {
        JsonElement pod = await ReadPodAsync(podId);
        ConfiguredAddress? address = await FindConsulAddressAsync(pod);
        if (address is null)
        {
            return new ConsulAddressTraffic(null, null, CreateEmptyResult(podId));
        }

        List<TrafficTarget> targets = [address.Target, TrafficTarget.ClusterName];
        TrafficTarget? service = await FindServerServiceAsync();
        if (service is not null)
        {
            targets.Add(service);
        }

        ObservedTraffic traffic = await RunAsCallerAsync(pod, targets);
        return new ConsulAddressTraffic(address, service, traffic);
    }

    private async Task<ConfiguredAddress?> FindConsulAddressAsync(JsonElement pod)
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
            (string output, _) = await TryCommandAsync(pod, container, ["sh", "-c", $"echo \"${Variable}\""]);
            if (ConsulAddressFinder.Parse(Variable, output.Trim()) is { } address)
            {
                return address;
            }
        }

        return null;
    }

    private async Task<TrafficTarget?> FindServerServiceAsync()
    {
        if (ApplicationsCheck.FindReasonToSkip(set) is not null)
        {
            return null;
        }

        IReadOnlyList<ListedService>? services = await store.ReadOptionalAsync(token =>
            ServiceLister.ReadAsync(store, workload, token)
        );
        ClientEndpoint? endpoint = ClientEndpoints
            .Find(set, services ?? [], [ServiceSelectors.GetClientServiceName(workload.Name)])
            .FirstOrDefault(static endpoint => endpoint.Kind != EndpointKind.Dns);
        return endpoint is null
            ? null
            : new TrafficTarget($"{endpoint.Service.Name}.{workload.Namespace}.svc", endpoint.Number);
    }

    private async Task<JsonElement> ReadPodAsync(NamedPod pod) =>
        await cluster.Api.FindInListAsync(KubernetesResource.Pods, pod.Namespace, pod.Name, store.StopToken)
        ?? throw new ConsulPetsException(
            ErrorId.InvalidArgument,
            $"The Pod {pod.FullName} does not exist.",
            "Specify an existing Pod as namespace/name.",
            pod.FullName
        );

    // All containers of a Pod have the same network and DNS settings.
    private async Task<ObservedTraffic> RunAsCallerAsync(JsonElement caller, IReadOnlyList<TrafficTarget> targets)
    {
        var id = new NamedPod(caller.Namespace(), caller.Name(), caller.Uid());
        cluster.OnWaiting?.Invoke($"connecting from {id.FullName}");
        List<string> command = TrafficPod.CreateCommand(targets);
        string obstacle = "no container of the application runs";
        foreach (JsonElement container in GetRunningContainers(caller))
        {
            (string output, string? error) = await TryCommandAsync(caller, container, command);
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
        return await RunInTemporaryPodAsync(origin, caller, targets);
    }

    private async Task<(string Output, string? Error)> TryCommandAsync(
        JsonElement pod,
        JsonElement container,
        List<string> arguments
    )
    {
        using var timeoutSource = new Deadline(CommandTimeout, store.StopToken);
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
            string error = lacksShell ? "the image lacks sh" : ServiceChecks.Quote(message.TrimEnd('.')).TrimEnd('.');
            return (string.Empty, error);
        }
        catch (OperationCanceledException) when (!store.StopToken.IsCancellationRequested)
        {
            return (string.Empty, "the command does not finish");
        }
    }

    private async Task<ObservedTraffic> RunInTemporaryPodAsync(
        TrafficOrigin origin,
        JsonElement? caller,
        IReadOnlyList<TrafficTarget> targets
    )
    {
        cluster.OnWaiting?.Invoke("connecting from a short-lived Pod");
        JsonElement template = (await store.GetWorkloadAsync(workload, store.StopToken)).Template();
        JsonObject pod = TrafficPod.Build(workload, template, caller, targets);
        TemporaryPodResult result = await ApplicationPod.RunAsync(store, pod, caller ?? template);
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
