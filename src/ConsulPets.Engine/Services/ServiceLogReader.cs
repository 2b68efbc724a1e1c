using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Reads the end of the last hour of the logs of the servers, and of a few Pods with a problem.</summary>
internal sealed class ServiceLogReader(ServiceReads reads)
{
    private const int MaxPods = 3;

    // These limit the download from a busy server. Older lines can be about a problem that is already fixed.
    private const int MaxLogLines = 2000;
    private static readonly TimeSpan LogWindow = TimeSpan.FromHours(1);

    public async Task<ServiceLogs> ReadAsync(ServiceState service, bool areAclsOff)
    {
        IEnumerable<ObservedPod> servers = reads.Set.Pods.Where(pod => pod.Running && pod.Ready && !areAclsOff);
        Task<Result<Denial[]>[]> serverDenials = Task.WhenAll(
            servers.Select(server => ReadDenialsAsync(reads.Set.Workload.Namespace, server.Name, server.Container))
        );
        IEnumerable<ServicePod> pods = service
            .Pods.Found.Where(static pod => pod is { State.Problem: not null, IsTerminating: false })
            .Union(service.UnregisteredPods)
            .Where(static pod => !pod.IsInjected)
            .Take(MaxPods);
        Task<PodExplanation?> explanation = ExplainUnreadyPodAsync(service);
        IEnumerable<Denial>[] podDenials = await Task.WhenAll(pods.Select(pod => ReadOwnDenialsAsync(pod.State)));
        return new ServiceLogs(await serverDenials, [.. podDenials.SelectMany(static list => list)], await explanation);
    }

    // The servers do not log what a client agent denies. In an application's log, "Permission denied" alone can be
    // about a file.
    private async Task<IEnumerable<Denial>> ReadOwnDenialsAsync(PodState pod)
    {
        Result<Denial[]> denials = await ReadDenialsAsync(pod.Namespace, pod.Name, pod.Container);
        return (denials.IfRead() ?? [])
            .Where(static denial => denial.Permission is not null || denial.IsTokenUnknown)
            .Select(denial => denial with { Sender = pod.Address });
    }

    private async Task<PodExplanation?> ExplainUnreadyPodAsync(ServiceState service)
    {
        ServicePod[] livePods = [.. service.Pods.Found.Where(static pod => !pod.IsTerminating)];
        IEnumerable<ServicePod> pods = livePods.Where(static pod => pod.State.Problem is not null);
        if (!livePods.Any(static pod => pod.IsReady))
        {
            pods = pods.Union(livePods);
        }

        // The check 'Pod' reports only its first finding.
        PodState? state = service.PodWithBrokenAgent?.AgentFault ?? pods.FirstOrDefault()?.State;
        return state is null
            ? null
            : await new PodExplainer(reads.Cluster).ExplainAsync(state, reads.Set, reads.StopToken);
    }

    private async Task<Result<Denial[]>> ReadDenialsAsync(string namespaceName, string pod, string container)
    {
        var request = new LogRequest(namespaceName, pod, container, Since: LogWindow, MaxLines: MaxLogLines);
        Result<LogEnd> result = await reads.Store.TryAsync(token =>
            LogEnd.ReadAsync(reads.Cluster.Api, request, token)
        );
        return result.Select(static log =>
            log.Entries.Select(static line => Denial.Parse(line.Text, line.Time)).OfType<Denial>().ToArray()
        );
    }
}
