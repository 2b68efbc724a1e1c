using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>Finds why a container ends: it runs out of memory, crashes, or is stopped from outside.</summary>
internal static partial class ContainerCauses
{
    /// <summary>How long an OOM kill is reported after the server has recovered.</summary>
    public static readonly TimeSpan OomKillWindow = TimeSpan.FromHours(1);

    /// <summary>How long the end of a container can explain why it is not ready.</summary>
    public static readonly TimeSpan MaxBackOff = TimeSpan.FromMinutes(6);

    public static string DescribeKill(long? memoryLimit) =>
        memoryLimit is { } bytes
            ? $"killed at the memory limit of {Phrases.FormatBytes(bytes)} (OOMKilled)"
            : "killed because the node was out of memory (OOMKilled)";

    public static Cause? FindOutOfMemory(Clues clues)
    {
        bool isStable = WaitRules.Evaluate(WaitCondition.Stable, clues.Set).IsMet;
        PodContainer[] kills = FindContainers(clues, WasKilled);
        if (kills.Length == 0)
        {
            return null;
        }

        (ObservedPod pod, ObservedContainer container) = kills[0];
        if (WasResizedAfterExit(pod, container))
        {
            string subject = DescribeContainers(pod, container, [pod.Name]);
            string earlierKill = $"{subject} was killed before its memory limit changed (OOMKilled).";
            return new Cause(CauseKind.OutOfMemory, "Memory", earlierKill, [pod.Name])
            {
                Remedy = "Kubernetes starts the container with the new limit within five minutes.",
            };
        }

        string[] names = GetPodNames(kills.Where(kill => kill.Container.Name == container.Name));
        string verb = names.Length == 1 ? "was" : "were";
        string detail = $"{DescribeContainers(pod, container, names)} {verb} {DescribeKill(container.MemoryLimit)}.";
        (string remedy, Suggestion? fix) = Remedies.SuggestMoreMemory(clues, pod, container);
        bool isRepeated = kills.Any(kill =>
            kill.Pod.IsFailing(kill.Container, clues.Now) && kill.Container.Restarts >= 2
        );
        return new Cause(CauseKind.OutOfMemory, "Memory", detail, names)
        {
            Remedy =
                container.Name == pod.Container ? $"{CapacityChecks.MeasureDataAdvice} {remedy}".TrimEnd() : remedy,
            Fix = fix,
            Occurrence = isRepeated ? GetLastExitTime(kills) : null,
            CanFollowChange = !isStable && fix is not null,
        };

        bool WasKilled(ObservedPod pod, ObservedContainer container)
        {
            if (!isStable)
            {
                return container.WasOomKilledAfter(clues.Now - MaxBackOff);
            }

            // An earlier kill of Consul explains no other problem, so it counts only for a set that is stable again.
            return container.Name == pod.Container
                && container.WasOomKilledAfter(clues.Now - OomKillWindow)
                && !WasResizedAfterExit(pod, container);
        }
    }

    public static Cause? FindCrash(Clues clues)
    {
        PodContainer[] crashes = FindContainers(clues, (pod, container) =>
            pod.IsFailing(container, clues.Now) && container.Restarts > 0
        );
        if (crashes.Length == 0)
        {
            return null;
        }

        (ObservedPod pod, ObservedContainer container) = crashes[0];
        int exitCode = container.End!.Code;
        string[] names = GetPodNames(
            crashes.Where(crash => crash.Container.Name == container.Name && crash.Container.End!.Code == exitCode)
        );
        IReadOnlyList<LogLine> lines = clues.GetLog(pod, container.Name).Lines;
        ObservedWarning? probeFailure = FindFatalProbeFailure(clues, pod, container, lines);
        string? signal = probeFailure is null ? DescribeSignal(exitCode, lines) : null;
        Suggestion showLog = PodChecks.SuggestLogs(clues.Workload, pod, container.Name);
        LogQuote[] logs = [];
        string problem;
        string remedy = string.Empty;
        if (signal is null)
        {
            string verb = names.Length == 1 ? "exits" : "exit";
            string reason = DescribeExitReason(container, probeFailure, lines);
            if (container.Name != pod.Container && probeFailure is null && lines.Count > 0)
            {
                logs = [new LogQuote(reason.TrimStart(), showLog)];
                reason = string.Empty;
            }

            problem = FormattableString.Invariant($"{verb} with code {exitCode}.{reason}");
        }
        else if (pod.HasStartGuard && exitCode == 137 && lines.LastOrDefault(IsLastPeerQuery) is { } query)
        {
            problem =
                "started empty, and could not ask another server for its data. "
                + "The start guard stops such a server, so that it starts no new cluster. "
                + $"The question failed with: {LogTail.Quote(query.Text.Split("error=")[^1].Trim('"'))}";
            remedy = "Correct that error of the RPC port. Kubernetes restarts the servers within five minutes.";
        }
        else
        {
            problem = names.Length == 1 ? $"was {signal}." : $"were {signal}.";
            remedy =
                "Kubernetes starts the container again within five minutes. "
                + "If this repeats, find out which process on the node sends the signal.";
        }

        bool isRepeated = container.Restarts >= 2;
        bool isVague = signal is null && probeFailure is null;
        return new Cause(CauseKind.Crash, "Pods", $"{DescribeContainers(pod, container, names)} {problem}", names)
        {
            Remedy = remedy,
            Fix = isVague ? Suggestion.ShowFacts(clues.Workload.Name) : showLog,
            Logs = logs,
            // Other containers often wait for something by exiting.
            Occurrence = container.Name == pod.Container && isRepeated ? GetLastExitTime(crashes) : null,
            IsVague = isVague,
            CanFollowChange = signal is null || isRepeated,
        };
    }

    // Returns the Event of a liveness or startup probe that has made Kubernetes stop the container. A probe also fails
    // for a container that exits by itself, so its failure alone proves nothing.
    private static ObservedWarning? FindFatalProbeFailure(
        Clues clues,
        ObservedPod pod,
        ObservedContainer container,
        IReadOnlyList<LogLine> lines
    )
    {
        ContainerTermination end = container.End!;
        bool canFollowSignal = end.Code is 0 or 1 or 137 or 143;
        bool hasStartError = lines.Any(static line => line.Text.Contains("Error starting", StringComparison.Ordinal));
        if (!canFollowSignal || hasStartError)
        {
            return null;
        }

        ObservedWarning? kill = clues.Evidence.Warnings.FirstOrDefault(warning =>
            warning.Subject == pod.Name && warning.IsKillByProbe(container.Name)
        );

        // The kubelet drops Events that repeat often, so the newest one can be about an earlier run.
        DateTimeOffset runStart = end.Finished - end.RunTime;
        bool isKillOfThisRun = kill is not null && (kill.LastTime ?? runStart) >= runStart;
        bool wasSignaled = end.Code == 143 || DescribeSignal(end.Code, lines) is not null;
        if (!isKillOfThisRun && !wasSignaled)
        {
            return null;
        }

        // A startup probe fails a few times at each start.
        bool isStartupKill = kill is not null && kill.Message.Contains("startup probe", StringComparison.Ordinal);
        string probe = isStartupKill ? "Startup" : "Liveness";
        return clues.FindWarning(pod.Name, warning =>
            warning.Reason == "Unhealthy" && warning.Message.StartsWith(probe, StringComparison.Ordinal)
        );
    }

    // The start guard waits for this line. A busy server writes many more before the guard has stopped it.
    private static bool IsLastPeerQuery(LogLine line) =>
        line.Text.Contains("Failed to confirm peer status", StringComparison.Ordinal)
        && line.Text.Contains("32s", StringComparison.Ordinal);

    // No error in the log explains a signal. Consul catches those that it can, and then exits with 0 or 1.
    private static string? DescribeSignal(int exitCode, IReadOnlyList<LogLine> lines)
    {
        if (exitCode == 137)
        {
            return "killed from outside (SIGKILL, exit code 137)";
        }

        bool hasCaughtSignal = lines.Any(static line => CaughtSignalPattern().IsMatch(line.Text));
        return hasCaughtSignal ? "stopped from outside by a signal" : null;
    }

    private static string DescribeExitReason(
        ObservedContainer container,
        ObservedWarning? probeFailure,
        IReadOnlyList<LogLine> lines
    )
    {
        if (probeFailure is not null)
        {
            return $" Kubernetes stops the container because a probe fails: {LogTail.Quote(probeFailure.Message)}";
        }

        LogLine? lastError = lines.LastOrDefault(static line => line.Level == ConsulLogLevel.Error)
            ?? lines.LastOrDefault();
        if (lastError is not null)
        {
            return $" Its last error is: {LogTail.Quote(lastError.Text)}";
        }

        return container.End!.Message is { } message ? $" {LogTail.Quote(message)}" : string.Empty;
    }

    // A Pod that is changed while it runs still shows the kill at its previous limit.
    private static bool WasResizedAfterExit(ObservedPod pod, ObservedContainer container) =>
        pod.ResourcesChanged is { } resizeTime && container.End is { } exit && resizeTime >= exit.Finished;

    private static string DescribeContainers(ObservedPod pod, ObservedContainer container, string[] podNames)
    {
        if (container.Name == pod.Container)
        {
            return Phrases.List(podNames);
        }

        string noun = podNames.Length == 1 ? "container" : "containers";
        return $"The {noun} '{container.Name}' of {Phrases.List(podNames)}";
    }

    private static string[] GetPodNames(IEnumerable<PodContainer> failures) =>
        failures.Select(static failure => failure.Pod).GetNames();

    private static DateTimeOffset GetLastExitTime(PodContainer[] failures) =>
        failures.Max(static failure => failure.Container.End!.Finished);

    private static PodContainer[] FindContainers(Clues clues, Func<ObservedPod, ObservedContainer, bool> filter) =>
        [
            .. from pod in clues.Set.Pods
            where !pod.Deleting
            from container in pod.Containers
            where filter(pod, container)
            select new PodContainer(pod, container),
        ];

    [GeneratedRegex("Graceful shutdown disabled|Gracefully shutting down agent")]
    private static partial Regex CaughtSignalPattern();

    private sealed record PodContainer(ObservedPod Pod, ObservedContainer Container);
}
