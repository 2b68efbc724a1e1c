using System.Net;
using ConsulPets.Diagnostics;

namespace ConsulPets.Services;

/// <summary>Answers whether each Pod has an instance, and each instance leads to a Pod.</summary>
internal static class ServiceRegistrationCheck
{
    public static CheckVerdict Run(ServiceView view)
    {
        if (view.NeedsNoRegistration)
        {
            return CheckVerdict.Skipped(
                view.RequestedPod!.IsInfrastructure
                    ? "The Pod is a part of Consul, and needs no registration."
                    : "The Pod has no sidecar, no Kubernetes Service, and no port. "
                        + "If it should register a service, specify the name of that service."
            );
        }

        if (view.IsVirtual)
        {
            return CheckVerdict.Skipped($"'{view.Name}' needs no instance here, because its requests go elsewhere.");
        }

        CatalogInstance[] instances = [.. view.FilterByRequestedPod(view.Instances)];
        const string PermissionAdvice =
            "Use -Token to specify a token with service:read for this service, and node:read for all nodes.";
        if (instances.Length == 0 && !view.IsComplete)
        {
            return CheckVerdict.Unknown(
                $"Cannot tell whether '{view.Name}' is registered, because ACLs can hide it from your token. "
                    + $"{PermissionAdvice}"
            );
        }

        if (view.CanBeInOtherNamespace)
        {
            return ServiceChecks.DescribeOtherNamespace($"'{view.Name}' was not found. It");
        }

        if (view.Instances.Count == 0)
        {
            return DescribeMissingService(view);
        }

        // An instance with a wrong address belongs to no Pod, so it can be that of the Pod in question.
        IEnumerable<CatalogInstance> suspects =
            instances.Length > 0 ? instances : view.Instances.Where(static instance => instance.Pod is null);
        CheckVerdict?[] faults =
        [
            OrphanRules.Check(view),
            .. suspects.Select(instance => CheckEndpoint(view, instance)),
            CheckUnregisteredPods(view),
            CheckLoneSidecars(view),
            CheckDuplicates(view, instances),
        ];
        if (ServiceChecks.FindMostSevere(faults) is { } fault)
        {
            return fault;
        }

        string[] endpoints =
        [
            .. instances.Select(static instance => NetworkAddress.Join(instance.Address, instance.Port)),
        ];
        string summary = $"{Phrases.Count(instances.Length, "instance")}: {Phrases.List(endpoints)}.";
        return view.IsComplete
            ? CheckVerdict.Passed(summary)
            : CheckVerdict.Skipped($"{summary} ACLs can hide more. {PermissionAdvice}");
    }

    private static CheckVerdict DescribeMissingService(ServiceView view)
    {
        string? podSuffix = view.RequestedPod is null ? null : $" for {view.RequestedPod}";
        string detail = $"The catalog has no service '{view.Name}'{podSuffix}.";
        if (view.RequestedPod is null && !view.TryRequireRouting())
        {
            return CheckVerdict.Unknown($"{detail} A config entry can send its requests elsewhere.");
        }

        if (view.RequestedPod is null && view.RequirePods().Count == 0 && CheckLoneSidecars(view) is { } sidecar)
        {
            return sidecar with { Result = CheckResult.Failed, Detail = $"{detail} {sidecar.Detail}" };
        }

        if (view.SyncedName is { } syncedName && !view.IsInMesh)
        {
            return CheckVerdict.Failed(
                $"{detail} Did you mean '{syncedName}'? Catalog sync appends the namespace to the name.",
                view.SuggestServiceTest(syncedName)
            );
        }

        if (view.RequirePods().Any(static pod => pod.IsInjected))
        {
            return ExplainByPath(view, CheckVerdict.Failed(detail, null))
                ?? CheckVerdict.Failed($"{detail} The injector has not registered its Pods.", view.SuggestMeshTest());
        }

        IEnumerable<string> serviceNames = view.CatalogNames.Where(static name =>
            !name.EndsWith("-sidecar-proxy", StringComparison.Ordinal)
        );
        string spellingHint = Spelling.DidYouMean(view.Name, serviceNames);
        ServicePod? pod = view.RequirePods().FirstOrDefault();
        if (spellingHint.Length > 0 && pod is null)
        {
            return CheckVerdict.Failed(detail + spellingHint, view.SuggestApiCall("catalog/services"));
        }

        // The check 'Login' has the cause.
        CheckVerdict symptom = CheckVerdict.Failed(detail + spellingHint, null);
        if (view.RequireRelevantDenial() is ({ IsRegistration: true } or { IsLogin: true }, IsCause: true))
        {
            return symptom;
        }

        return ExplainByPath(view, symptom)
            ?? CheckVerdict.Failed($"{symptom.Detail} {DescribeUnknownCause(view, pod)}", view.SuggestFacts(pod));
    }

    private static string DescribeUnknownCause(ServiceView view, ServicePod? pod)
    {
        if (pod is { WantsInjection: null } && view.RequireInjectors() is [_, ..])
        {
            return $"The Pod {pod} has no sidecar and no annotation '{ServicePodCheck.InjectAnnotation}', "
                + "so the injector does not register it. No other cause is known.";
        }

        // Without a Pod, any sender can be the application.
        Denial? denial = view.RequireDenials()
            .FirstOrDefault(static denial => denial is { IsRegistration: true, Permission: null });
        return pod is null && denial is not null
            ? $"Consul has denied a registration from {denial.Sender}, without logging its name."
            : "The cause is not known.";
    }

    // Returns the finding if a part between the Pod and the servers is down, or has been replaced.
    private static CheckVerdict? ExplainByPath(ServiceView view, CheckVerdict symptom)
    {
        // The check 'Pod' has the cause.
        if (view.PodWithBrokenAgent is not null)
        {
            return symptom;
        }

        if (view.Registrar.Explain(symptom) is { } verdict)
        {
            return ServicePodCheck.Run(view).ExplainsRegistrar ? symptom : verdict;
        }

        string? cause = view.Registrar.DescribeReplacedAgent();
        return cause is null ? null : symptom with { Detail = $"{symptom.Detail} {cause}" };
    }

    private static CheckVerdict? CheckEndpoint(ServiceView view, CatalogInstance instance)
    {
        // The servers register themselves.
        if (view.Name == "consul")
        {
            return null;
        }

        ServicePod? pod = view.RequirePods()
            .FirstOrDefault(candidate => !candidate.IsTerminating && candidate.Owns(instance));
        bool hasPodAddress = pod is not null && pod.Address == instance.Address;
        if (instance.SyncOrigin is not null && !hasPodAddress)
        {
            // The address and the port are those of a node or a load balancer.
            return null;
        }

        bool mayHaveProxy =
            view.RequireProxies() is not { } proxies
            || proxies.Any(proxy => proxy.SidecarOf == instance.Id && proxy.Node == instance.Node);
        bool isLocal =
            instance.Address is "localhost" or "0.0.0.0"
            || (IPAddress.TryParse(instance.Address, out IPAddress? ip) && IPAddress.IsLoopback(ip));
        bool isPortOfPod = pod is not null && pod.Ports.Contains(instance.Port);
        if (instance.UsesNodeAddress && view.IsOnServer(instance) && !isPortOfPod)
        {
            return CreateFailure(
                $"has no address, so clients get that of the server '{instance.Node}'. "
                    + "Register it with the IP address of its Pod."
            );
        }

        if (instance is { Port: 0, Kind: "" } && view.Source is not null && pod is { IsInjected: true })
        {
            return CreateFailure(
                "has no port, so its sidecar cannot reach it. "
                    + "Declare the port in its container and its Kubernetes Service."
            );
        }

        if (pod is null)
        {
            return isLocal && !mayHaveProxy
                ? CreateFailure(
                    $"has the address {instance.Address}, which no other Pod reaches. "
                        + "Register the IP address of its Pod."
                )
                : null;
        }

        if (instance.Address == pod.Id.Name)
        {
            return CreateFailure(
                $"has the host name of {pod} as its address, which no other Pod can resolve. "
                    + "Register the IP address of the Pod."
            );
        }

        if (
            instance is { Pod: not null, IsGateway: false }
            && pod.Address is not null
            && pod.Address != instance.Address
        )
        {
            return CreateFailure(
                $"has the address {instance.Address}, but {pod} has {pod.Address}. The injector has not updated it."
            ) with
            {
                Fix = view.SuggestMeshTest(),
            };
        }

        bool needsProxy = pod is { IsInjected: true, IsReady: true } && instance is { Kind: "", SyncOrigin: null };
        if (needsProxy && !mayHaveProxy && view.IsComplete && view.MeshNames.Destination is null)
        {
            string remedy = instance.Pod is null
                ? "Unless its Pod is in the mesh under another name, replace the Pod."
                : "Replace its Pod.";
            string detail = $"{SidecarPairs.DescribeLoneInstance(instance)} {remedy}";
            return CheckVerdict.Failed(detail, view.SuggestListInstances(), instance.Id);
        }

        // A container need not declare its ports, and a service that only calls others needs none.
        if (instance.Kind.Length > 0 || pod.Ports.Count == 0 || pod.Ports.Contains(instance.Port))
        {
            return null;
        }

        string mismatch = $"has the port {instance.Port}, but {pod} declares {string.Join(", ", pod.Ports)}.";
        bool isUnreachable = instance.Checks.Any(static check =>
            check is { IsCritical: true, IsNodeCheck: false, Type: "http" or "tcp" or "grpc" }
        );
        CheckVerdict portFault = CreateFailure(
            isUnreachable ? $"{mismatch} Register the port of the container." : mismatch
        );
        return isUnreachable ? portFault : portFault with { Result = CheckResult.Warning };

        CheckVerdict CreateFailure(string text) =>
            CheckVerdict.Failed($"The instance '{instance.Id}' {text}", view.SuggestListInstances(), instance.Id);
    }

    private static CheckVerdict? CheckUnregisteredPods(ServiceView view)
    {
        ServicePod[] pods =
        [
            .. view.RequireUnregisteredPods().Where(pod => pod.IsReady || view.RequestedPod is not null),
        ];
        if (pods.Length == 0)
        {
            return null;
        }

        string[] names = [.. pods.Select(static pod => $"{pod}")];
        string detail = $"'{view.Name}' has no instance for {Phrases.List(names)}.";
        if (view.Name == "consul")
        {
            string owner = $"Only the servers of '{view.Set.Workload.Name}' register this service.";
            return CheckVerdict.Failed($"{detail} {owner}", null, names);
        }

        if (ExplainByPath(view, CheckVerdict.Failed(detail, null, names)) is { } explained)
        {
            return explained;
        }

        if (pods[0].IsInjected)
        {
            return CheckVerdict.Failed($"{detail} The injector must register each Pod.", view.SuggestMeshTest(), names);
        }

        if (view.IsSynced)
        {
            return CheckVerdict.Failed(
                $"{detail} Catalog sync must register each ready Pod, and the cause is not known.",
                view.SuggestFacts(pods[0]),
                names
            );
        }

        // The check 'Pod' says why it is not ready. An application can register only after its start.
        if (!pods[0].IsReady)
        {
            return CheckVerdict.Failed(detail, null, names);
        }

        // These are the default IDs of Consul and of Spring Cloud.
        CatalogInstance? defaultIdInstance = view
            .Instances.Where(instance => instance.Id == view.Name || instance.Id == $"{view.Name}-{instance.Port}")
            .FirstOrDefault(IsFromOtherPod);
        if (defaultIdInstance is null)
        {
            return CheckVerdict.Failed($"{detail} The cause is not known.", view.SuggestFacts(pods[0]), names);
        }

        return CheckVerdict.Failed(
            $"{detail} Pods that register the same ID '{defaultIdInstance.Id}' on the node '{defaultIdInstance.Node}' "
                + "overwrite each other. Add the name of the Pod to the ID.",
            view.SuggestListInstances(),
            names
        );

        // With -Pod, the other Pods are not read.
        bool IsFromOtherPod(CatalogInstance instance) =>
            view.RequirePods().Any(pod => pod.Owns(instance))
            || (
                NetworkAddress.Parse(instance.Address) is { } address
                && address.IsInSameNetwork(NetworkAddress.Parse(pods[0].Address))
            );
    }

    private static CheckVerdict? CheckLoneSidecars(ServiceView view)
    {
        IEnumerable<CatalogInstance> proxies = view.FilterByRequestedPod(view.RequireProxies() ?? []);
        CatalogInstance[] sidecars = [.. SidecarPairs.FindLoneSidecars(proxies, view.Instances)];
        if (sidecars.Length == 0 || !view.IsComplete)
        {
            return null;
        }

        return CheckVerdict.Warning(
            $"{SidecarPairs.DescribeLoneSidecar(sidecars[0])} The mesh sends requests to a sidecar while its checks "
                + "pass. Register the instance again, or deregister the sidecar.",
            view.SuggestApiCall($"health/connect/{Uri.EscapeDataString(view.Name)}"),
            [.. sidecars.Select(static sidecar => sidecar.Id)]
        );
    }

    private static CheckVerdict? CheckDuplicates(ServiceView view, CatalogInstance[] instances)
    {
        var copies = instances
            .Where(view.IsOnServer)
            .GroupBy(static instance => (instance.Id, instance.Address, instance.Port))
            .FirstOrDefault(static group => group.Count() > 1);
        if (copies is null)
        {
            return null;
        }

        string[] nodes = [.. copies.Select(static instance => instance.Node)];
        return CheckVerdict.Warning(
            $"The instance '{copies.Key.Id}' is registered on {Phrases.List(nodes)}. A deregistration or a "
                + "TTL update reaches only one of these servers. Let the application always use the same agent.",
            view.SuggestListInstances(),
            copies.Key.Id
        );
    }
}
