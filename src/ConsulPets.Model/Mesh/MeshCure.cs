namespace ConsulPets.Mesh;

/// <summary>The commands that heal a mesh. The user runs them, because the module restarts no application.</summary>
internal static class MeshCure
{
    public const string LeaseNote =
        "A new injector waits up to two minutes for the Lease of the previous one before it writes to Consul.";

    /// <summary>
    /// Returns the restarts in their order. The injector comes first, because a new Pod gets its CAs and its instance
    /// from the injector.
    /// </summary>
    public static IEnumerable<ShellCommand> Restarts(MeshFaults faults, bool withInjector)
    {
        // Without an injector, a new Pod is rejected or gets no sidecar.
        if (!faults.View.Injectors.Any() && faults.View.Pods.Any(static pod => pod.Role != MeshRole.Component))
        {
            return [];
        }

        IEnumerable<MeshPod> injectors = withInjector ? faults.View.Injectors : [];
        MeshPod[] others =
        [
            .. faults.WithoutToken.Concat(faults.WithoutCA).Where(static pod => pod.Role != MeshRole.Injector),
        ];
        return
        [
            .. Rollouts("restart", injectors),
            .. Rollouts("status", injectors),
            .. Rollouts("restart", others),
            .. Rollouts("status", others),
        ];
    }

    /// <summary>Returns the sentence for the Pods that have no command, if there are any.</summary>
    public static IEnumerable<string> Unrestartable(MeshFaults faults) =>
        faults
            .WithoutToken.Union(faults.WithoutCA)
            .Where(pod => !pod.Workload.CanRestart || !faults.View.Injectors.Any())
            .ToArray()
            is [_, ..] pods
            ? [$"When the injector works, replace {MeshFaults.Describe(pods)} yourself."]
            : [];

    /// <summary>
    /// Returns how to run the chart's job for ACLs, which writes the auth methods. A paused release has no such job.
    /// </summary>
    public static (string Advice, ShellCommand? Command) RepairLogins(ObservedWorkload set)
    {
        // The end of a pause would let Kubernetes replace outdated servers.
        if (set.Release is null || !(set.IsRolledOut || set.IsOnDelete))
        {
            return (
                "First complete any rollout of the servers, and apply the chart of the injector again, "
                    + "with server.updatePartition=0.",
                null
            );
        }

        // Without a version, Helm would install the newest chart.
        ShellCommand upgrade =
            $"helm upgrade {set.Release} $chart --version ($version ?? 'unset') --reuse-values --set "
            + $"server.updatePartition=0";
        return ("Set $chart to the chart of the release, and $version to its installed version.", upgrade);
    }

    private static IEnumerable<ShellCommand> Rollouts(string verb, IEnumerable<MeshPod> pods)
    {
        IEnumerable<MeshWorkload> workloads = pods.Select(static pod => pod.Workload)
            .Where(static workload => workload.CanRestart)
            .Distinct();
        return from space in workloads.GroupBy(static workload => (workload.Namespace, workload.Kind))
            let names = space.Select(static workload => ShellCommand.Of($" {workload.Name}"))
            select ShellCommand.Of(
                $"kubectl rollout {verb} {space.Key.Kind.ToLowerInvariant()}{names} --namespace {space.Key.Namespace}"
            );
    }
}
