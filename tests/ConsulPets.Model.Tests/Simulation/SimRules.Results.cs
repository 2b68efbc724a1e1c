using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>The rules for the end of an operation.</summary>
internal sealed partial class SimRules
{
    private void CheckFinalState(OperationRequest operation)
    {
        Check(
            !cluster.Pods.Exists(static pod => pod is { IsOutsideService: true, IsDeleting: false }),
            "the operation ends with a server outside the Service"
        );
        Check(cluster.Service.Selector is null, "the operation ends with a temporary selector");
        Check(
            !cluster.Pods.Exists(static pod => pod is { HasCpuLoan: true, IsDeleting: false }),
            "the operation ends with lent CPU"
        );
        Check(
            cluster.CleansUpDeadServers == scenario.CleansUpDeadServers,
            "the operation ends with another CleanupDeadServers"
        );
        switch (operation.Kind)
        {
            case OperationKind.Update or OperationKind.Undo:
                CheckUpdateResult(operation);
                break;
            case OperationKind.Restart or OperationKind.Reset when cluster.State is { } state:
                CheckRestartResult(operation, state);
                break;
            case OperationKind.Resize:
                CheckResizeResult(operation);
                break;
        }
    }

    private void CheckUpdateResult(OperationRequest operation)
    {
        bool arePodsUpdated = cluster.Pods.TrueForAll(pod =>
            pod.Revision == cluster.Template || cluster.Now - pod.CreatedAt <= NoticeSeconds
        );
        Check(cluster.Template == operation.TemplateHash && arePodsUpdated, "the operation ends with outdated servers");
        foreach (SimPod pod in cluster.Pods.Where(pod => pod.Revision == cluster.Template))
        {
            bool hasUnreadFiles = pod.IsRunning && pod.LoadedTemplate != pod.FilesTemplate;
            Check(
                pod.FilesTemplate == pod.Revision && !hasUnreadFiles,
                "the operation ends with a server that has other settings than its revision"
            );
        }

        bool isStrategyRestored = cluster.OnDelete
            ? scenario.StartsOnDelete || MayKeepOnDelete
            : !scenario.StartsOnDelete && cluster.Partition == 0;
        Check(isStrategyRestored, "the operation ends without restoring the update strategy");
    }

    private void CheckRestartResult(OperationRequest operation, OperationState state)
    {
        Check(
            !cluster.Claims.Keys.Any(ordinal =>
                cluster.Claims[ordinal] && state.InitialClaims.Contains(cluster.ClaimUid(ordinal))
            ),
            "the operation ends with an old volume"
        );
        Check(
            !cluster.Pods.Exists(pod =>
                state.InitialPods.Contains(pod.Uid)
                && pod.Restarted?.Run != state.Run
                && !(operation.NoWait && pod.IsDeleting)
            ),
            "the operation ends before every server was restarted"
        );
        if (operation.NamedServers is null || operation.NoWait || scenario.IsDaemonSet)
        {
            return;
        }

        foreach (string serverName in operation.NamedServers)
        {
            // Or somebody has evicted it at this moment.
            Check(
                cluster.Now - EvictedAt <= NoticeSeconds
                    || (cluster.FindPod(serverName) is { } pod && WasRecentlyHealthy(pod.Server)),
                $"the operation ends before {serverName} is back"
            );
        }
    }

    private void CheckResizeResult(OperationRequest operation)
    {
        Check(
            cluster.Replicas == operation.Replicas && cluster.MinQuorum >= (cluster.Replicas / 2) + 1,
            "the operation ends with another size, or a MinQuorum that does not fit it"
        );
        Check(
            cluster.BootstrapExpect == cluster.Replicas,
            "the operation ends with a bootstrap_expect that does not fit the size"
        );
        Check(
            !cluster.Servers.Exists(server =>
                server.IsInRaft && cluster.FindPodOf(server) is null && cluster.Now - server.LastHealthyAt > 30
            ),
            "the operation ends with a peer that no pod runs"
        );
    }
}
