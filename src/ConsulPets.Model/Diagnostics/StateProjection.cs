using System.Globalization;
using ConsulPets.Backups;
using static System.FormattableString;

namespace ConsulPets.Diagnostics;

/// <summary>Turns observations into <see cref="ConsulPetSetState"/>.</summary>
internal static class StateProjection
{
    private const int KeptEvents = 50;

    /// <summary>Returns the state, without events. Backups and certificates are null if they cannot be read.</summary>
    public static ConsulPetSetState ToState(
        this PetSetObservation observation,
        IReadOnlyList<ObservedBackups>? backups,
        IReadOnlyList<ObservedCertificate>? certificates
    )
    {
        ConsulPetSet set = observation.ToPetSet();
        ObservedCertificate? next = certificates?.MinBy(static certificate => certificate.NotAfter);
        ConsulPetState[] servers = Servers(observation);

        // Autopilot calls a stopped server healthy for some seconds, which would promise a tolerance that is gone.
        HashSet<string> unhealthy =
        [
            .. servers.Where(static server => server.Healthy == false).Select(static server => server.Name),
        ];
        int stopped = observation
            .ToRaftPeers()
            .Count(peer =>
                peer.IsVoter && observation.Consul!.IsHealthy(peer.NodeId) && unhealthy.Contains(peer.Pod ?? peer.Name)
            );
        return new ConsulPetSetState
        {
            Name = set.Name,
            Namespace = set.Namespace,
            Context = set.Context,
            KubeConfig = set.KubeConfig,
            Time = observation.Taken.LocalDateTime,
            Status = set.Status,
            Message = Printable(set.Message),
            Leader = set.Leader is null ? null : Printable(set.Leader),
            Voters = set.Voters,
            HealthyVoters = set.HealthyVoters - stopped,
            FailureTolerance = set.FailureTolerance is { } tolerance ? Math.Max(tolerance - stopped, 0) : null,
            Operation = set.Operation is null ? null : Printable(set.Operation),
            WaitingFor = set.Operation is not null && WaitingFor(observation) is { } reason ? Printable(reason) : null,
            LastBackup = backups is [var scheduled, ..] ? scheduled.Newest?.Time : null,
            Backup = backups switch
            {
                null => "unknown",
                [] => "not scheduled",
                [{ Schedule.IsDisabled: true } found, ..] => $"Disabled. {found.DescribeNewest(observation.Taken)}",
                [{ Report.Problem: not null } found, ..] =>
                    $"The last run failed. {found.DescribeNewest(observation.Taken)}",
                [var found, ..] => found.DescribeNewest(observation.Taken),
            },
            CertificateExpires = next?.NotAfter.LocalDateTime,
            Certificate =
                next is null
                    ? (
                        certificates is null || observation.Pods.Any(static pod => pod.TlsPort is not null)
                            ? "unknown"
                            : "none"
                    )
                : next.NotAfter < observation.Taken ? Printable($"expired ({next.Owner})")
                : Printable(
                    $"expires in {Phrases.Count((next.NotAfter - observation.Taken).Days, "day")} ({next.Owner})"
                ),
            Servers = servers,
        };
    }

    /// <summary>
    /// Adds the history: the previous one, the Events from Kubernetes, and what has changed since the previous state.
    /// </summary>
    public static ConsulPetSetState After(
        this ConsulPetSetState state,
        ConsulPetSetState? previous,
        IReadOnlyList<ConsulPetSetEvent> recorded
    )
    {
        // A controller repeats its complaint every few seconds, which would push everything else off the screen.
        HashSet<string> repeated = [.. recorded.Select(static item => Printable(item.Message))];
        IReadOnlyList<ConsulPetSetEvent> known = previous?.Events ?? [];
        ConsulPetSetEvent[] added =
        [
            .. recorded
                .Concat(previous is null ? [] : Changes(previous, state))
                .Select(static item => item with { Message = Printable(item.Message) }),
        ];
        return state with
        {
            Events =
            [
                .. known
                    .Where(item => !repeated.Contains(item.Message))
                    .Concat(added)
                    .OrderBy(static item => item.Time)
                    .TakeLast(KeptEvents),
            ],
            NewEvents = added,
        };
    }

    /// <summary>Returns whether a state is worth reporting. The time and the log lag always change.</summary>
    public static bool DiffersFrom(this ConsulPetSetState state, ConsulPetSetState? previous) =>
        previous is null
        || state.NewEvents.Count > 0
        || previous
            != state with
            {
                Time = previous.Time,
                Backup = previous.Backup,
                Servers = previous.Servers,
                Events = previous.Events,
                NewEvents = previous.NewEvents,
            }
        || !state.Servers.Select(WithoutLag).SequenceEqual(previous.Servers.Select(WithoutLag));

    public static ConsulPetState WithoutLag(ConsulPetState server) => server with { LogLag = null };

    /// <summary>Returns text as one line that cannot control a terminal.</summary>
    public static string Printable(string text) =>
        string.Concat(
            text.Select(static one =>
                char.IsControl(one) || char.IsSeparator(one) || char.GetUnicodeCategory(one) == UnicodeCategory.Format
                    ? ' '
                    : one
            )
        );

    private static IEnumerable<ConsulPetSetEvent> Changes(ConsulPetSetState previous, ConsulPetSetState state)
    {
        foreach (ConsulPetState server in state.Servers)
        {
            if (
                server.Healthy is { } healthy
                && healthy != previous.Servers.FirstOrDefault(other => other.Name == server.Name)?.Healthy
            )
            {
                yield return Event(
                    healthy ? $"{server.Name} is healthy" : $"{server.Name} is not healthy: {server.Reason}",
                    !healthy
                );
            }
        }

        if (state.Leader != previous.Leader)
        {
            string lost = state.Status == PetSetStatus.NoLeader ? "There is no leader" : "The leader is unknown";
            string before = previous.Leader is null ? string.Empty : $" (was {previous.Leader})";
            yield return Event(
                (state.Leader is null ? lost : $"{state.Leader} is the leader") + before,
                state.Leader is null
            );
        }

        ConsulPetSetEvent Event(string message, bool isWarning) =>
            new()
            {
                Time = state.Time,
                Message = message,
                IsWarning = isWarning,
            };
    }

    private static ConsulPetState[] Servers(PetSetObservation observation)
    {
        var matcher = new ServerMatcher(observation);
        IReadOnlyList<ConsulPet> pets = observation.ToPets();

        // The leader can belong to another set.
        long? longest = observation.Consul?.Health?.Max(static health => health.LastIndex) ?? pets.Max(IndexOf);
        IEnumerable<ConsulPetState> missing = observation
            .Workload.WantedOrdinals.Where(ordinal => pets.All(pet => pet.Ordinal != ordinal))
            .Select(ordinal => new ConsulPetState
            {
                Name = Invariant($"{observation.Workload.Name}-{ordinal}"),
                Healthy = false,
                Reason = "no Pod",
            });
        return
        [
            .. observation
                .Pods.Zip(pets, Server)
                .Concat(missing)
                .OrderBy(static server => server.Name, PetNameOrder.Instance),
        ];

        long? IndexOf(ConsulPet pet) =>
            matcher.Health(pet.NodeId)?.LastIndex
            ?? observation.Servers.FirstOrDefault(server => server.Pod == pet.Name)?.Log?.Index;

        ConsulPetState Server(ObservedPod pod, ConsulPet pet)
        {
            bool runs = pod is { Running: true, Deleting: false };
            bool? healthy =
                !runs ? false
                : observation.Consul is { Health: not null, FilteredByAcls: false }
                    ? matcher.Health(pet.NodeId)?.Healthy == true
                : null;
            return new ConsulPetState
            {
                Name = pet.Name,
                RaftRole = observation.Consul?.Peers is null ? null : pet.RaftRole,
                LogLag = runs && longest - IndexOf(pet) is { } lag ? Math.Max(lag, 0) : null,
                Healthy = healthy,
                Ready = pet.Ready,
                Reason = (pod, matcher.Member(pod)?.Status) switch
                {
                    ({ Ready: false, PhaseDetail: { } detail }, _) => Printable($"{pod.Phase}: {detail}"),
                    _ when !runs => Printable(pod.Phase),
                    (_, { } status and not ConsulMemberStatus.Alive) => $"{status} in gossip",
                    ({ Ready: false }, _) => "readiness probe has not passed",
                    (_, null) when healthy == false => "not in gossip",
                    _ => healthy == false ? "unhealthy for Autopilot" : null,
                },
                Node = pet.Node,
                Version = pet.Version is null ? null : Printable(pet.Version),
                Restarts = pet.Restarts,
                Image = Printable(pet.Image),
                Volume = pet.Volume,
            };
        }
    }

    private static string? WaitingFor(PetSetObservation observation)
    {
        if (observation.Workload.Operation?.PausedAfter is { } canary)
        {
            return $"paused after {canary}";
        }

        return WaitRules.Judge(WaitCondition.Updated, observation) is { IsMet: false } wait ? wait.Missing : null;
    }
}
