using System.Net;
using ConsulPets.Diagnostics;

namespace ConsulPets.Services;

/// <summary>Answers whether each Pod has an instance, and each instance leads to a Pod.</summary>
internal static class RegistrationLink
{
    public static CheckVerdict Run(ServiceView view)
    {
        if (view.IsVirtual)
        {
            return CheckVerdict.Skipped($"'{view.Name}' needs no instance here, because its requests go elsewhere.");
        }

        CatalogInstance[] instances = [.. view.Concerned(view.Instances)];
        const string Permissions =
            "Use -Token to specify a token with service:read for this service, and node:read for all nodes.";
        if (instances.Length == 0 && !view.IsComplete)
        {
            return CheckVerdict.Unknown(
                $"Cannot tell whether '{view.Name}' is registered, because ACLs can hide it from your token. "
                    + $"{Permissions}"
            );
        }

        if (view.Instances.Count == 0)
        {
            return Missing(view);
        }

        // An instance with a wrong address belongs to no Pod, so it can be that of the Pod in question.
        IEnumerable<CatalogInstance> suspects =
            instances.Length > 0 ? instances : view.Instances.Where(static instance => instance.Pod is null);
        CheckVerdict?[] faults =
        [
            Dead(view),
            .. suspects.Select(instance => Misplaced(view, instance)),
            Unregistered(view),
            Duplicate(view, instances),
        ];
        string found =
            $"{Phrases.Count(instances.Length, "instance")}: "
            + $"{Phrases.List([.. instances.Select(static instance => $"{instance.Address}:{instance.Port}")])}.";
        return faults.OfType<CheckVerdict>().MinBy(static fault => fault.Result != CheckResult.Failed)
            ?? CheckVerdict.Passed(view.IsComplete ? found : $"{found} ACLs can hide more. {Permissions}");
    }

    private static CheckVerdict Missing(ServiceView view)
    {
        string missing = $"The catalog has no service '{view.Name}'{(view.Asked is { } pod ? $" for {pod}" : null)}.";
        if (view.Set.Consul!.Members.Any(static member => member is { IsServer: true, IsEnterprise: true }))
        {
            return CheckVerdict.Unknown(
                $"{missing} It can be in another namespace or partition of Consul Enterprise, "
                    + "which this command does not read."
            );
        }

        if (view.Pods.Any(static one => one.IsInjected))
        {
            return CheckVerdict.Failed($"{missing} The injector has not registered its Pods.", view.TestMesh());
        }

        string similar = Spelling.DidYouMean(
            view.Name,
            view.OtherNames.Where(static name => !name.EndsWith("-sidecar-proxy", StringComparison.Ordinal))
        );
        string advice = view.Logins.Denials.FirstOrDefault(static one =>
            one is { IsRegistration: true, Permission: null }
        )
            is { } denial
            ? $" Consul has denied a registration from {denial.Sender}, without logging its name. "
                + "Check that the application's token has service:write."
            : " The application, the injector, or catalog sync must register it. "
                + "An instance also ends with its agent, or by 'DeregisterCriticalServiceAfter'.";
        return CheckVerdict.Failed(missing + (similar.Length > 0 ? similar : advice), view.ShowApi("catalog/services"));
    }

    private static CheckVerdict? Dead(ServiceView view)
    {
        if (
            view
                .WithoutPod.OrderBy(static instance => instance.Pod is null)
                .ThenBy(static instance => instance.IsCritical)
                .ToArray()
            is not [var first, ..] dead
        )
        {
            return null;
        }

        string[] ids = [.. dead.Select(static instance => instance.Id)];
        string harm = first.IsCritical ? "is still in the catalog" : "still receives traffic";
        string? others = ids.Length > 1 ? $" The same applies to {Phrases.List(ids[1..])}." : null;
        if (first.Pod is null)
        {
            return CheckVerdict.Warning(
                $"The instance '{first.Id}' {harm}, but no Pod has its address {first.Address}.{others} "
                    + $"Unless it runs outside this cluster, deregister it from the node '{first.Node}'.",
                view.ShowInstances(),
                ids
            );
        }

        return new(
            first.IsCritical && view.Instances.Count > dead.Length ? CheckResult.Warning : CheckResult.Failed,
            $"The instance '{first.Id}' {harm}, but its Pod {first.Pod.FullName} is gone.{others} If no other "
                + "Kubernetes cluster uses these servers, pipe the results of Find-StalePet to Remove-StalePet.",
            new Suggestion.Show($"Find-StalePet {view.Set.Workload.Name} -Kind Service -SingleCluster"),
            ids
        );
    }

    private static CheckVerdict? Misplaced(ServiceView view, CatalogInstance instance)
    {
        // The servers register themselves.
        if (view.Name == "consul")
        {
            return null;
        }

        ServicePod? pod = view.Pods.FirstOrDefault(one => !one.IsEnding && one.Owns(instance));
        bool hasProxy = view.Proxies?.Any(proxy => proxy.SidecarOf == instance.Id) != false;
        bool isLocal =
            instance.Address is "localhost" or "0.0.0.0"
            || (IPAddress.TryParse(instance.Address, out IPAddress? ip) && IPAddress.IsLoopback(ip));
        if (instance.UsesNodeAddress && view.IsOnServer(instance) && pod?.Ports.Contains(instance.Port) != true)
        {
            return Failed(
                $"has no address, so clients get that of the server '{instance.Node}'. "
                    + "Register it with the IP address of its Pod."
            );
        }

        if (instance is { Port: 0, Kind: "" } && view.Source is not null && pod is { IsInjected: true })
        {
            return Failed(
                "has no port, so its sidecar cannot reach it. "
                    + "Declare the port in its container and its Kubernetes Service."
            );
        }

        if (pod is null)
        {
            return isLocal && !hasProxy
                ? Failed(
                    $"has the address {instance.Address}, which no other Pod reaches. "
                        + "Register the IP address of its Pod."
                )
                : null;
        }

        if (instance.Address == pod.Id.Name)
        {
            return Failed(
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
            return Failed(
                $"has the address {instance.Address}, but {pod} has {pod.Address}. The injector has not updated it."
            ) with
            {
                Fix = view.TestMesh(),
            };
        }

        if (pod is { IsInjected: true, IsReady: true } && instance.Kind.Length == 0 && !hasProxy && view.IsComplete)
        {
            return Failed("has no sidecar proxy in the catalog, so the mesh cannot reach it. Replace its Pod.");
        }

        // A container need not declare its ports, and a service that only calls others needs none.
        if (instance.Kind.Length > 0 || pod.Ports.Count == 0 || pod.Ports.Contains(instance.Port))
        {
            return null;
        }

        CheckVerdict port = Failed(
            $"has the port {instance.Port}, but {pod} declares {string.Join(", ", pod.Ports)}. "
                + "Register the port of the container."
        );
        bool isUnreachable = instance.Checks.Any(static check =>
            check is { IsCritical: true, IsOfNode: false, Type: "http" or "tcp" or "grpc" }
        );
        return isUnreachable ? port : port with { Result = CheckResult.Warning };

        CheckVerdict Failed(string text) =>
            CheckVerdict.Failed($"The instance '{instance.Id}' {text}", view.ShowInstances(), instance.Id);
    }

    private static CheckVerdict? Unregistered(ServiceView view)
    {
        if (view.Unregistered.Where(pod => pod.IsReady || view.Asked is not null).ToArray() is not [var first, ..] pods)
        {
            return null;
        }

        string[] names = [.. pods.Select(static pod => $"{pod}")];
        string detail = $"'{view.Name}' has no instance for {Phrases.List(names)}.";
        if (first.IsInjected)
        {
            return CheckVerdict.Failed($"{detail} The injector must register each Pod.", view.TestMesh(), names);
        }

        // These are the default IDs of Consul and of Spring Cloud.
        CatalogInstance? shared = view.Instances.FirstOrDefault(instance =>
            instance.Id == view.Name || instance.Id == $"{view.Name}-{instance.Port}"
        );
        string cure = shared is null
            ? "Check that each Pod registers its own address, with an ID that no other Pod uses."
            : $"Pods that register the same ID '{shared.Id}' on the node '{shared.Node}' overwrite each other. "
                + "Add the name of the Pod to the ID.";
        return CheckVerdict.Failed($"{detail} {cure}", view.ShowInstances(), names);
    }

    private static CheckVerdict? Duplicate(ServiceView view, CatalogInstance[] instances) =>
        instances
            .Where(view.IsOnServer)
            .GroupBy(static instance => (instance.Id, instance.Address, instance.Port))
            .FirstOrDefault(static same => same.Count() > 1)
            is { } copies
            ? CheckVerdict.Warning(
                $"The instance '{copies.Key.Id}' is registered on "
                    + $"{Phrases.List([.. copies.Select(static instance => instance.Node)])}. A deregistration or a "
                    + "TTL update reaches only one of these servers. Let the application always use the same agent.",
                view.ShowInstances(),
                copies.Key.Id
            )
            : null;
}
