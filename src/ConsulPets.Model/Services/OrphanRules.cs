using ConsulPets.Diagnostics;

namespace ConsulPets.Services;

/// <summary>Explains the instances that have outlived their Pods.</summary>
internal static class OrphanRules
{
    public static CheckVerdict? Check(ServiceView view)
    {
        bool isFromThisCluster = view.RequireOrphans().Any(static orphan => orphan.IsFromThisCluster);
        CatalogInstance[] orphans =
        [
            .. view.RequireOrphans()
                .Where(orphan => orphan.IsFromThisCluster == isFromThisCluster)
                .Select(static orphan => orphan.Instance)
                .OrderBy(GetReportOrder),
        ];
        if (orphans.Length == 0)
        {
            return null;
        }

        CatalogInstance orphan = orphans[0];
        string[] ids = [.. orphans.Select(static instance => instance.Id)];
        string effect = orphan.IsCritical ? "is still in the catalog" : "still receives traffic";
        string? othersNote = ids.Length > 1 ? $" The same applies to {Phrases.List(ids[1..])}." : null;
        if (orphan.SyncOrigin is { } origin)
        {
            return Warn(
                $"this cluster has no Pod {origin.Namespace}/{origin.PodName}",
                "Unless it runs in another Kubernetes cluster, check the log of catalog sync."
            );
        }

        if (CheckServerRegistrations(view, orphans) is { } serverVerdict)
        {
            return serverVerdict;
        }

        if (orphan.Pod is null)
        {
            return Warn(
                $"no Pod has its address {orphan.Address}",
                $"Unless it runs outside this cluster, deregister it at the agent '{orphan.Node}'."
            );
        }

        ShellCommand findStale = $"Find-StalePet {view.Set.Workload.Name} -Kind Service";
        if (!isFromThisCluster)
        {
            return Warn(
                $"neither its Pod {orphan.Pod.FullName} nor its node was found",
                "Unless it runs in another Kubernetes cluster, pipe the results of Find-StalePet to Remove-StalePet.",
                new Suggestion.Show($"{findStale} -SingleCluster")
            );
        }

        bool isHarmless = orphan.IsCritical && view.Instances.Count > orphans.Length;
        CheckVerdict verdict = Warn(
            $"its Pod {orphan.Pod.FullName} is gone",
            "Pipe the results of Find-StalePet to Remove-StalePet.",
            new Suggestion.Show(findStale)
        );
        return isHarmless ? verdict : verdict with { Result = CheckResult.Failed };

        CheckVerdict Warn(string reason, string remedy, Suggestion? fix = null)
        {
            string detail = $"The instance '{orphan.Id}' {effect}, but {reason}.{othersNote} {remedy}";
            return CheckVerdict.Warning(detail, fix ?? view.SuggestListInstances(), ids);
        }
    }

    // A Pod name is better evidence than an address, and an instance that is not critical still gets traffic.
    private static int GetReportOrder(CatalogInstance orphan) =>
        orphan switch
        {
            { Pod: not null, IsCritical: false } => 0,
            { Pod: not null } => 1,
            { IsCritical: false } => 2,
            _ => 3,
        };

    // An agent puts an instance back that someone has removed from the catalog. Machines can share the network of the
    // Pods, so the fix needs a failed check, and other instances of the service in Pods.
    private static CheckVerdict? CheckServerRegistrations(ServiceView view, CatalogInstance[] orphans)
    {
        if (!view.RequirePods().Any(pod => view.Instances.Any(pod.Owns)))
        {
            return null;
        }

        var steps = new List<Suggestion>();
        foreach (CatalogInstance orphan in orphans)
        {
            if (orphan.Pod is not null || !HasFailed(orphan) || orphan.FindServer(view.Set) is not { } server)
            {
                return null;
            }

            // A proxy could turn such an ID into another path.
            if (orphan.Id.AsSpan().ContainsAny("/%") || orphan.Id.Trim('.').Length == 0)
            {
                return null;
            }

            string path = $"agent/service/deregister/{Uri.EscapeDataString(orphan.Id)}";
            steps.Add(
                new Suggestion.Configure(
                    $"Invoke-ConsulApi {path} {view.Set.Workload.Name} -Method Put -Server {server.Name}"
                )
            );
        }

        string[] ids = [.. orphans.Select(static orphan => orphan.Id)];
        return CheckVerdict.Warning(
            $"No Pod has the address of {Phrases.Count(ids.Length, "instance")} with a failing check: "
                + $"{Phrases.List(ids, maxNames: 2)}. Only the server at which an instance was registered can remove "
                + "it, and a Service can choose another one. Use client agents, or set "
                + "'DeregisterCriticalServiceAfter'. Unless they run elsewhere, deregister them with the fix.",
            new Suggestion.Sequence(steps),
            ids
        );

        static bool HasFailed(CatalogInstance instance) =>
            instance.Checks.Any(static check => check is { IsCritical: true, IsNodeCheck: false })
            && !instance.Checks.Any(static check => check.IsMaintenance);
    }
}
