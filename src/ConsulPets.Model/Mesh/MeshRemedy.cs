namespace ConsulPets.Mesh;

/// <summary>The commands that repair a mesh. The user runs them, because the module restarts no application.</summary>
internal static class MeshRemedy
{
    public const string LeaseNote =
        "A new injector waits up to two minutes for the Lease of the previous one before it writes to Consul.";

    /// <summary>
    /// Returns the restarts in their order. The injector comes first, because a new Pod gets its CAs and its instance
    /// from the injector.
    /// </summary>
    public static IEnumerable<ShellCommand> GetRestartCommands(MeshFaults faults, bool withInjector)
    {
        // Without an injector, a new Pod is rejected or gets no sidecar.
        if (!faults.View.Injectors.Any() && faults.View.Pods.Any(static pod => pod.Role != MeshRole.Component))
        {
            return [];
        }

        IEnumerable<MeshPod> injectors = withInjector ? faults.View.Injectors : [];
        MeshPod[] otherPods =
        [
            .. faults.PodsWithoutToken.Concat(faults.PodsWithoutCA).Where(static pod => pod.Role != MeshRole.Injector),
        ];
        return
        [
            .. CreateRolloutCommands("restart", injectors),
            .. CreateRolloutCommands("status", injectors),
            .. CreateRolloutCommands("restart", otherPods),
            .. CreateRolloutCommands("status", otherPods),
        ];
    }

    /// <summary>Returns the sentence for the Pods that have no command, if there are any.</summary>
    public static IEnumerable<string> DescribeManualRestarts(MeshFaults faults)
    {
        bool hasInjector = faults.View.Injectors.Any();
        MeshPod[] pods =
        [
            .. faults
                .PodsWithoutToken.Union(faults.PodsWithoutCA)
                .Where(pod => !pod.Workload.CanRestart || !hasInjector),
        ];
        return pods.Length == 0 ? [] : [$"When the injector works, replace {MeshFaults.Describe(pods)} yourself."];
    }

    /// <summary>Returns how to run the chart's job for ACLs, which writes the auth methods.</summary>
    public static (string Advice, ShellCommand? Command) SuggestLoginRepair(ObservedWorkload set)
    {
        if (ReleaseAdvice.FindRelease(set) is { } release)
        {
            return (ReleaseAdvice.ChartVariables, ReleaseAdvice.CreateJobCommand(set, release));
        }

        return (
            "First complete any rollout of the servers, and apply the chart of the injector again, without a pause.",
            null
        );
    }

    private static IEnumerable<ShellCommand> CreateRolloutCommands(string verb, IEnumerable<MeshPod> pods) =>
        CreateRolloutCommands(verb, pods.Select(static pod => pod.Workload));

    /// <summary>Returns one command of 'kubectl rollout' for each namespace and kind that it supports.</summary>
    public static IEnumerable<ShellCommand> CreateRolloutCommands(string verb, IEnumerable<MeshWorkload> workloads)
    {
        IEnumerable<MeshWorkload> supported = workloads.Where(static workload => workload.CanRestart).Distinct();
        foreach (var group in supported.GroupBy(static workload => (workload.Namespace, workload.Kind)))
        {
            string kind = group.Key.Kind.ToLowerInvariant();
            IEnumerable<ShellCommand> names = group.Select(static workload => ShellCommand.Create($" {workload.Name}"));
            yield return ShellCommand.Create($"kubectl rollout {verb} {kind}{names} --namespace {group.Key.Namespace}");
        }
    }
}
