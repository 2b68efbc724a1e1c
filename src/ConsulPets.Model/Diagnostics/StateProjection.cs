using System.Globalization;
using ConsulPets.Backups;
using static System.FormattableString;

namespace ConsulPets.Diagnostics;

/// <summary>Turns observations into <see cref="ConsulPetSetState"/>.</summary>
internal static class StateProjection
{
    private const int MaxEvents = 50;

    /// <summary>Returns the state, without events. Backups and certificates are null if they cannot be read.</summary>
    public static ConsulPetSetState ToState(
        this PetSetObservation observation,
        IReadOnlyList<ObservedBackups>? backups,
        IReadOnlyList<ObservedCertificate>? certificates
    )
    {
        ConsulPetSet set = observation.ToPetSet();
        ObservedCertificate? nextToExpire = certificates?.MinBy(static certificate => certificate.NotAfter);
        DateTimeOffset now = observation.ObservedAt;
        ObservedCertificate? nearEnd = certificates
            ?.Where(certificate => certificate.IsNearEnd(now, ObservedCertificate.ExpiryWarningPeriod))
            .MinBy(static certificate => certificate.NotAfter);
        ConsulPetState[] servers = CreateServerStates(observation);
        return new ConsulPetSetState
        {
            Name = set.Name,
            Namespace = set.Namespace,
            Context = set.Context,
            KubeConfig = set.KubeConfig,
            Time = observation.ObservedAt.LocalDateTime,
            Status = set.Status,
            Message = ToPrintable(set.Message),
            Leader = set.Leader is null ? null : ToPrintable(set.Leader),
            Voters = set.Voters,
            HealthyVoters = set.HealthyVoters,
            FailureTolerance = set.FailureTolerance,
            Operation = set.Operation is null ? null : ToPrintable(set.Operation),
            WaitingFor =
                set.Operation is not null && DescribeWait(observation) is { } reason ? ToPrintable(reason) : null,
            LastBackup = backups is [var backup, ..] ? backup.NewestTestedBackup?.Time : null,
            Backup = DescribeBackups(backups, observation.ObservedAt),
            CertificateExpires = nextToExpire?.NotAfter.LocalDateTime,
            IsCertificateNearEnd = nearEnd is not null,
            Certificate = DescribeCertificate(
                observation,
                nearEnd ?? nextToExpire,
                isReadable: certificates is not null
            ),
            Servers = servers,
        };
    }

    /// <summary>
    /// Adds the history: the previous one, the Events from Kubernetes, and what has changed since the previous state.
    /// </summary>
    public static ConsulPetSetState WithHistory(
        this ConsulPetSetState state,
        ConsulPetSetState? previousState,
        IReadOnlyList<ConsulPetSetEvent> kubernetesEvents
    )
    {
        // A controller repeats its complaint every few seconds, which would push everything else off the screen.
        HashSet<string> repeatedMessages =
        [
            .. kubernetesEvents.Select(static setEvent => ToPrintable(setEvent.Message)),
        ];
        IReadOnlyList<ConsulPetSetEvent> previousEvents = previousState?.Events ?? [];
        IEnumerable<ConsulPetSetEvent> changes = previousState is null ? [] : DescribeChanges(previousState, state);
        ConsulPetSetEvent[] newEvents =
        [
            .. kubernetesEvents
                .Concat(changes)
                .Select(static setEvent => setEvent with { Message = ToPrintable(setEvent.Message) }),
        ];
        IEnumerable<ConsulPetSetEvent> history = previousEvents
            .Where(setEvent => !repeatedMessages.Contains(setEvent.Message))
            .Concat(newEvents)
            .OrderBy(static setEvent => setEvent.Time)
            .TakeLast(MaxEvents);
        return state with { Events = [.. history], NewEvents = newEvents };
    }

    /// <summary>Returns whether a state is worth reporting. The time and the log lag always change.</summary>
    public static bool DiffersFrom(this ConsulPetSetState state, ConsulPetSetState? previousState)
    {
        if (previousState is null || state.NewEvents.Count > 0)
        {
            return true;
        }

        ConsulPetSetState comparableState = state with
        {
            Time = previousState.Time,
            Backup = previousState.Backup,
            Servers = previousState.Servers,
            Events = previousState.Events,
            NewEvents = previousState.NewEvents,
        };
        bool hasSameServers = state.Servers.Select(WithoutLag).SequenceEqual(previousState.Servers.Select(WithoutLag));
        return comparableState != previousState || !hasSameServers;
    }

    public static ConsulPetState WithoutLag(ConsulPetState server) => server with { LogLag = null };

    /// <summary>Returns text as one line that cannot control a terminal.</summary>
    public static string ToPrintable(string text) =>
        string.Concat(text.Select(static character => IsInvisible(character) ? ' ' : character));

    private static bool IsInvisible(char character) =>
        char.IsControl(character)
        || char.IsSeparator(character)
        || char.GetUnicodeCategory(character) == UnicodeCategory.Format;

    private static string DescribeBackups(IReadOnlyList<ObservedBackups>? backups, DateTimeOffset now) =>
        backups switch
        {
            null => "unknown",
            [] => "not scheduled",
            [{ Schedule.IsDisabled: true } backup, ..] => $"Disabled. {backup.DescribeNewest(now)}",
            [{ Report.Problem: not null } backup, ..] => $"The last run failed. {backup.DescribeNewest(now)}",
            [var backup, ..] => backup.DescribeNewest(now),
        };

    private static string DescribeCertificate(
        PetSetObservation observation,
        ObservedCertificate? certificate,
        bool isReadable
    )
    {
        if (certificate is null)
        {
            bool usesTls = observation.Pods.Any(static pod => pod.TlsPort is not null);
            return !isReadable || usesTls ? "unknown" : "none";
        }

        if (certificate.NotAfter < observation.ObservedAt)
        {
            return ToPrintable($"expired ({certificate.Owner})");
        }

        int remainingDays = (certificate.NotAfter - observation.ObservedAt).Days;
        return ToPrintable($"expires in {Phrases.Count(remainingDays, "day")} ({certificate.Owner})");
    }

    private static IEnumerable<ConsulPetSetEvent> DescribeChanges(
        ConsulPetSetState previousState,
        ConsulPetSetState state
    )
    {
        foreach (ConsulPetState server in state.Servers)
        {
            bool? wasHealthy = previousState
                .Servers.FirstOrDefault(candidate => candidate.Name == server.Name)
                ?.Healthy;
            if (server.Healthy is { } isHealthy && (wasHealthy is null || wasHealthy.Value != isHealthy))
            {
                yield return CreateEvent(
                    isHealthy ? $"{server.Name} is healthy" : $"{server.Name} is not healthy: {server.Reason}",
                    !isHealthy
                );
            }
        }

        if (state.Leader != previousState.Leader)
        {
            string noLeaderMessage =
                state.Status == PetSetStatus.NoLeader ? "There is no leader" : "The leader is unknown";
            string previousLeaderNote = previousState.Leader is null ? string.Empty : $" (was {previousState.Leader})";
            yield return CreateEvent(
                (state.Leader is null ? noLeaderMessage : $"{state.Leader} is the leader") + previousLeaderNote,
                state.Leader is null
            );
        }

        ConsulPetSetEvent CreateEvent(string message, bool isWarning) =>
            new()
            {
                Time = state.Time,
                Message = message,
                IsWarning = isWarning,
            };
    }

    private static ConsulPetState[] CreateServerStates(PetSetObservation observation)
    {
        var matcher = new ServerMatcher(observation);
        IReadOnlyList<ConsulPet> serverInfos = observation.ToPets();

        // The leader can belong to another set.
        long? highestIndex = observation.Consul?.Health?.Max(static health => health.LastIndex)
            ?? serverInfos.Max(FindLastIndex);
        IEnumerable<ConsulPetState> serversWithoutPod = observation
            .Workload.DesiredOrdinals.Where(ordinal => serverInfos.All(serverInfo => serverInfo.Ordinal != ordinal))
            .Select(ordinal => new ConsulPetState
            {
                Name = Invariant($"{observation.Workload.Name}-{ordinal}"),
                Healthy = false,
                Reason = "no Pod",
            });
        return
        [
            .. observation
                .Pods.Zip(serverInfos, CreateServerState)
                .Concat(serversWithoutPod)
                .OrderBy(static server => server.Name, PodNameComparer.Instance),
        ];

        long? FindLastIndex(ConsulPet serverInfo) =>
            matcher.FindHealth(serverInfo.NodeId)?.LastIndex
            ?? observation.Servers.FirstOrDefault(server => server.Pod == serverInfo.Name)?.Log?.Index;

        ConsulPetState CreateServerState(ObservedPod pod, ConsulPet serverInfo)
        {
            bool isRunning = pod is { Running: true, Deleting: false };
            bool? isHealthy = null;
            if (!isRunning)
            {
                isHealthy = false;
            }
            else if (observation.Consul is { Health: not null, FilteredByAcls: false })
            {
                isHealthy = matcher.FindHealth(serverInfo.NodeId) is { Healthy: true };
            }
            return new ConsulPetState
            {
                Name = serverInfo.Name,
                RaftRole = observation.Consul?.Peers is null ? null : serverInfo.RaftRole,
                LogLag = isRunning && highestIndex - FindLastIndex(serverInfo) is { } lag ? Math.Max(lag, 0) : null,
                Healthy = isHealthy,
                Ready = serverInfo.Ready,
                Reason = DescribeProblem(pod, matcher.FindMember(pod), isUnhealthy: isHealthy is false),
                Node = serverInfo.Node,
                Version = serverInfo.Version is null ? null : ToPrintable(serverInfo.Version),
                Restarts = serverInfo.Restarts,
                Image = ToPrintable(serverInfo.Image),
                Volume = serverInfo.Volume,
            };
        }
    }

    private static string? DescribeProblem(ObservedPod pod, ObservedMember? member, bool isUnhealthy)
    {
        if (pod is { Ready: false, PhaseDetail: { } detail })
        {
            return ToPrintable($"{pod.Phase}: {detail}");
        }

        if (!pod.Running || pod.Deleting)
        {
            return ToPrintable(pod.Phase);
        }

        if (member is { Status: not ConsulMemberStatus.Alive })
        {
            return $"{member.Status} in gossip";
        }

        if (!pod.Ready)
        {
            return "readiness probe has not passed";
        }

        if (!isUnhealthy)
        {
            return null;
        }

        return member is null ? "not in gossip" : "unhealthy for Autopilot";
    }

    private static string? DescribeWait(PetSetObservation observation)
    {
        if (observation.Workload.Operation?.PausedAfter is { } canary)
        {
            return $"paused after {canary}";
        }

        return WaitRules.Evaluate(WaitCondition.Updated, observation) is { IsMet: false } wait ? wait.Missing : null;
    }
}
