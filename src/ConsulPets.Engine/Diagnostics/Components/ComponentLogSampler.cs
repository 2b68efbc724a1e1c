using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads the recent errors of a few working Pods of each component.</summary>
internal sealed class ComponentLogSampler(ClusterConnection cluster, PetSetObservation set)
{
    // With three Pods for each, this covers all parts of HashiCorp's chart. Agents can have any number of workloads.
    private const int MaxComponents = 8;

    private readonly PodExplainer explainer = new(cluster);

    public async Task<ObservedComponents> AddErrorsAsync(
        ObservedComponents components,
        CancellationToken cancellationToken
    )
    {
        ObservedComponent[] sampledComponents =
        [
            .. components
                .Items.Where(static item => GetCandidates(item).Length > 0)
                .OrderBy(static item => item.Role == ObservedComponent.Client ? 1 : 0)
                .ThenByDescending(static item => item.Pods.Count)
                .Take(MaxComponents),
        ];
        LogTail[][] logs = await Task.WhenAll(components.Items.Select(ReadLogsAsync));
        int candidateCount = components.Items.Sum(static item => GetCandidates(item).Length);
        return components with
        {
            Items = [.. components.Items.Zip(logs, AddError)],
            UnreadLogCount = candidateCount - logs.Sum(static list => list.Length),
        };

        ObservedComponent AddError(ObservedComponent component, LogTail[] componentLogs) =>
            componentLogs.Length == 0
                ? component
                : component with
                {
                    Error = ComponentError.Find(component, componentLogs, components.Items, set),
                };

        async Task<LogTail[]> ReadLogsAsync(ObservedComponent component)
        {
            PodState[] pods = sampledComponents.Contains(component) ? GetCandidates(component) : [];

            // The oldest and the newest Pod can have different templates and tokens.
            PodState[] sample = pods.Length > 3 ? [pods[0], pods[pods.Length / 2], pods[^1]] : pods;
            LogTail?[] tails = await Task.WhenAll(sample.Select(ReadLogAsync));
            return [.. tails.OfType<LogTail>()];
        }

        async Task<LogTail?> ReadLogAsync(PodState pod)
        {
            Result<LogTail> log = await cluster.ReadEvidenceAsync<LogTail>(
                async token => await explainer.ReadRecentErrorsAsync(pod, token),
                cancellationToken,
                EvidenceStore.ShortTimeout
            );
            return log.IfRead();
        }
    }

    // A gateway logs the traffic of applications.
    private static PodState[] GetCandidates(ObservedComponent component) =>
        component.IsJob || component.Role.EndsWith("gateway", StringComparison.Ordinal)
            ? []
            :
            [
                .. component
                    .Pods.Where(static pod => pod.IsWorking && !pod.IsApplication)
                    .OrderBy(static pod => pod.Created),
            ];
}
