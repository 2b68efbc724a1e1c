using System.Globalization;

namespace ConsulPets;

/// <summary>The values of <see cref="ConsulQuorumTest.Answer"/>.</summary>
internal static class QuorumAnswer
{
    /// <summary>The set keeps quorum.</summary>
    public const string Yes = nameof(Yes);

    /// <summary>The set loses quorum, or has lost it already.</summary>
    public const string No = nameof(No);

    /// <summary>The state of Consul is not fully known. Do not stop the servers.</summary>
    public const string Unknown = nameof(Unknown);
}

/// <summary>Whether a pet set keeps quorum without some of its servers.</summary>
public sealed record ConsulQuorumTest : ClusterObject
{
    /// <summary>The pet set's name.</summary>
    public required string PetSet { get; init; }

    /// <summary>The servers that stop.</summary>
    public required TextList Without { get; init; }

    /// <summary>
    /// Whether the servers leave the Raft configuration when they stop. Otherwise they stay in it as failed voters.
    /// </summary>
    public bool Graceful { get; init; }

    /// <summary>Yes, No, or Unknown.</summary>
    public required string Answer { get; init; }

    /// <summary>The current number of voters. Null if unknown.</summary>
    public int? Voters { get; init; }

    /// <summary>The current number of healthy voters. Null if unknown.</summary>
    public int? HealthyVoters { get; init; }

    /// <summary>The number of voters after the servers stopped. Null if unknown.</summary>
    public int? VotersAfter { get; init; }

    /// <summary>The number of healthy voters after the servers stopped. Null if unknown.</summary>
    public int? HealthyVotersAfter { get; init; }

    /// <summary>
    /// The number of voters that can fail after that without losing quorum. Negative if quorum is lost, null if
    /// unknown.
    /// </summary>
    public int? ToleranceAfter { get; init; }

    /// <summary>The reasons for the answer, one sentence each.</summary>
    public required TextList Reasons { get; init; }

    /// <param name="servers">Names of Pods or Consul servers. Duplicates count once.</param>
    internal static ConsulQuorumTest Evaluate(
        PetSetObservation observation,
        IReadOnlyCollection<string> servers,
        bool graceful
    )
    {
        if (ConsulPreconditions.Check(observation) is { } refusal)
        {
            return CreateResult(QuorumAnswer.Unknown, null, null, refusal.Message);
        }

        var matcher = new ServerMatcher(observation);
        HashSet<string> healthyIds = [.. Observing.Voters.FindCounting(observation).Select(static voter => voter.Id)];
        RaftQuorum quorumBefore = Observing.Voters.GetQuorum(observation)!;
        var reasons = new List<string> { quorumBefore.Summary };
        var stoppedIds = new HashSet<string>(StringComparer.Ordinal);
        foreach (string server in servers.Distinct(StringComparer.OrdinalIgnoreCase))
        {
            (string? id, bool isKnown) = FindNodeId(server, observation, matcher);
            if (!isKnown)
            {
                return CreateResult(
                    QuorumAnswer.Unknown,
                    quorumBefore,
                    null,
                    $"'{server}' does not match a known server of '{observation.Workload.Name}'."
                );
            }

            if (matcher.FindPeer(id) is not { IsVoter: true })
            {
                reasons.Add($"{server} is not a voter.");
            }
            else if (!healthyIds.Contains(id!))
            {
                reasons.Add($"{server} is an unhealthy voter.");
            }
            else
            {
                reasons.Add($"{server} is a healthy voter.");
                stoppedIds.Add(id!);
            }
        }

        if (!quorumBefore.HasQuorum)
        {
            return CreateResult(
                QuorumAnswer.No,
                quorumBefore,
                quorumBefore.AfterStop(stoppedIds.Count),
                [.. reasons, "Quorum is already lost."]
            );
        }

        RaftQuorum? quorumAfter = graceful
            ? quorumBefore.AfterLeave(stoppedIds.Count)
            : quorumBefore.AfterStop(stoppedIds.Count);
        string outcome = quorumAfter switch
        {
            null => Invariant($"The remaining servers would lose quorum before all {stoppedIds.Count} have left."),
            { HasQuorum: false } => $"After that, {quorumAfter.Summary}",
            { Tolerance: 0 } => Invariant(
                $"After that, {quorumAfter.HealthyVoters} of {quorumAfter.Voters} are healthy, and no more can fail."
            ),
            _ => string.Create(
                CultureInfo.InvariantCulture,
                $"After that, {quorumAfter.HealthyVoters} of {quorumAfter.Voters} are healthy, "
                    + $"and {quorumAfter.Tolerance} more can fail."
            ),
        };
        string answer = quorumAfter is { HasQuorum: true } ? QuorumAnswer.Yes : QuorumAnswer.No;
        return CreateResult(answer, quorumBefore, quorumAfter, [.. reasons, outcome]);

        ConsulQuorumTest CreateResult(
            string answer,
            RaftQuorum? quorumBefore,
            RaftQuorum? quorumAfter,
            params TextList reasons
        ) =>
            new()
            {
                PetSet = observation.Workload.Name,
                Namespace = observation.Workload.Namespace,
                Context = observation.Context,
                KubeConfig = observation.KubeConfig,
                Without = [.. servers],
                Graceful = graceful,
                Answer = answer,
                Voters = quorumBefore?.Voters,
                HealthyVoters = quorumBefore?.HealthyVoters,
                VotersAfter = quorumAfter?.Voters,
                HealthyVotersAfter = quorumAfter?.HealthyVoters,
                ToleranceAfter = quorumAfter?.Tolerance,
                Reasons = reasons,
            };
    }

    // A Pod that never ran has no server yet, so nothing is lost. A Pod that runs without a known member could be any
    // voter.
    private static (string? Id, bool IsKnown) FindNodeId(
        string server,
        PetSetObservation observation,
        ServerMatcher matcher
    )
    {
        ObservedPod? pod = observation.Pods.FirstOrDefault(pod =>
            string.Equals(pod.Name, server, StringComparison.OrdinalIgnoreCase)
        );
        if (pod is not null)
        {
            string? id = matcher.FindMember(pod)?.NodeId;
            return (id, id is not null || !pod.Running);
        }

        ObservedMember? member = observation.Consul!.Members.FirstOrDefault(member =>
            member.IsServer && string.Equals(member.Name, server, StringComparison.OrdinalIgnoreCase)
        );
        return (member?.NodeId, member?.NodeId is not null);
    }

    private static string Invariant(FormattableString text) => FormattableString.Invariant(text);
}
