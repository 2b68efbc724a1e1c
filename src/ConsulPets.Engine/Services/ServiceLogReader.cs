using System.Globalization;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Reads the end of the last hour of the logs of the servers, and of a few Pods with a problem.</summary>
internal sealed class ServiceLogReader(ServiceReads reads)
{
    private const int MaxPods = 3;

    // These limit the download from a busy server. Older lines can be about a problem that is already fixed.
    private const int MaxLogSeconds = 3600;
    private const int MaxLogLines = 2000;

    public async Task<ServiceLogs> ReadAsync(ServiceState service, bool areAclsOff)
    {
        IEnumerable<ObservedPod> servers = reads.Set.Pods.Where(pod => pod.Running && pod.Ready && !areAclsOff);
        Task<Result<Denial[]>[]> serverDenials = Task.WhenAll(servers.Select(ReadDenialsAsync));
        ServicePod[] pods =
        [
            .. service
                .Pods.Found.Where(static pod => pod is { Problem: not null, IsTerminating: false })
                .Union(service.UnregisteredPods)
                .Take(MaxPods),
        ];
        Task<PodExplanation?> explanation = ExplainUnreadyPodAsync(service);
        Result<List<Line>>[] logs = await Task.WhenAll(
            pods.Select(pod =>
                reads.Store.TryAsync(token => ReadLinesAsync(pod.Id.Namespace, pod.Id.Name, pod.Container, token))
            )
        );
        var podDenials = new List<Denial>();

        foreach ((ServicePod pod, Result<List<Line>> log) in pods.Zip(logs))
        {
            if (log.IfRead() is not { Count: > 0 } lines)
            {
                continue;
            }

            // The servers do not log what a client agent denies. In an application's log, "Permission denied" alone can
            // be about a file.
            IEnumerable<Denial> denials = ParseDenials(lines)
                .Where(denial => !pod.IsInjected && (denial.Permission is not null || denial.IsTokenUnknown));
            podDenials.AddRange(denials.Select(denial => denial with { Sender = pod.Address }));
        }

        return new ServiceLogs(await serverDenials, podDenials, await explanation);
    }

    private async Task<PodExplanation?> ExplainUnreadyPodAsync(ServiceState service)
    {
        ServicePod[] livePods = [.. service.Pods.Found.Where(static pod => !pod.IsTerminating)];
        IEnumerable<ServicePod> pods = livePods.Where(static pod => pod.Problem is not null);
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

    private static Denial[] ParseDenials(List<Line> lines) =>
        [.. lines.Select(static line => Denial.Parse(line.Text, line.Time)).OfType<Denial>()];

    private Task<Result<Denial[]>> ReadDenialsAsync(ObservedPod server) =>
        reads.Store.TryAsync(async token =>
            ParseDenials(await ReadLinesAsync(reads.Set.Workload.Namespace, server.Name, server.Container, token))
        );

    private async Task<List<Line>> ReadLinesAsync(
        string namespaceName,
        string pod,
        string container,
        CancellationToken cancellationToken
    )
    {
        var lines = new List<Line>();
        (string, string?)[] options =
        [
            ("container", container),
            ("timestamps", "true"),
            ("sinceSeconds", MaxLogSeconds.ToString(CultureInfo.InvariantCulture)),
            ("tailLines", MaxLogLines.ToString(CultureInfo.InvariantCulture)),
        ];
        await foreach (string line in reads.Cluster.Api.ReadLogAsync(namespaceName, pod, options, cancellationToken))
        {
            if (line.Split(' ', 2) is [var timestamp, var text] && LogParser.ParseTime(timestamp) is { } time)
            {
                lines.Add(new Line(time, text));
            }
        }

        return lines;
    }

    private sealed record Line(DateTimeOffset Time, string Text);
}
