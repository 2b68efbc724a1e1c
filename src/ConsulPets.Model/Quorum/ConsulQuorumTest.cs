using System.Globalization;

namespace ConsulPets;

/// <summary>The values of <see cref="ConsulQuorumTest.Answer"/>.</summary>
public static class QuorumAnswer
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
    internal static ConsulQuorumTest Of(
        PetSetObservation observation,
        IReadOnlyCollection<string> servers,
        bool graceful
    )
    {
        if (ConsulPreconditions.Refusal(observation) is { } refusal)
        {
            return Result(QuorumAnswer.Unknown, null, null, refusal.Message);
        }

        var matcher = new ServerMatcher(observation);
        HashSet<string> healthy = HealthyVoterIds(observation, matcher);
        var before = new RaftQuorum(observation.Consul!.Quorum!.Voters, healthy.Count);
        var reasons = new List<string> { before.Summary };
        var stopped = new HashSet<string>(StringComparer.Ordinal);
        foreach (string server in servers.Distinct(StringComparer.OrdinalIgnoreCase))
        {
            (string? id, bool isKnown) = Find(server, observation, matcher);
            if (!isKnown)
            {
                return Result(
                    QuorumAnswer.Unknown,
                    before,
                    null,
                    $"'{server}' does not match a known server of '{observation.Workload.Name}'."
                );
            }

            if (matcher.Peer(id) is not { IsVoter: true })
            {
                reasons.Add($"{server} is not a voter.");
            }
            else if (!healthy.Contains(id!))
            {
                reasons.Add($"{server} is an unhealthy voter.");
            }
            else
            {
                reasons.Add($"{server} is a healthy voter.");
                stopped.Add(id!);
            }
        }

        if (!before.HasQuorum)
        {
            return Result(
                QuorumAnswer.No,
                before,
                before.AfterStop(stopped.Count),
                [.. reasons, "Quorum is already lost."]
            );
        }

        RaftQuorum? after = graceful ? before.AfterLeave(stopped.Count) : before.AfterStop(stopped.Count);
        reasons.Add(
            after switch
            {
                null => Invariant($"The remaining servers would lose quorum before all {stopped.Count} have left."),
                { HasQuorum: false } => $"After that, {after.Summary}",
                { Tolerance: 0 } => Invariant(
                    $"After that, {after.HealthyVoters} of {after.Voters} are healthy, and no more can fail."
                ),
                _ => string.Create(
                    CultureInfo.InvariantCulture,
                    $"After that, {after.HealthyVoters} of {after.Voters} are healthy, "
                        + $"and {after.Tolerance} more can fail."
                ),
            }
        );
        return Result(after is { HasQuorum: true } ? QuorumAnswer.Yes : QuorumAnswer.No, before, after, [.. reasons]);

        ConsulQuorumTest Result(string answer, RaftQuorum? before, RaftQuorum? after, params TextList reasons) =>
            new()
            {
                PetSet = observation.Workload.Name,
                Namespace = observation.Workload.Namespace,
                Context = observation.Context,
                KubeConfig = observation.KubeConfig,
                Without = [.. servers],
                Graceful = graceful,
                Answer = answer,
                Voters = before?.Voters,
                HealthyVoters = before?.HealthyVoters,
                VotersAfter = after?.Voters,
                HealthyVotersAfter = after?.HealthyVoters,
                ToleranceAfter = after?.Tolerance,
                Reasons = reasons,
            };
    }

    // Gossip and Autopilot notice a stopped Pod some seconds later.
    private static HashSet<string> HealthyVoterIds(PetSetObservation observation, ServerMatcher matcher)
    {
        ObservedConsul consul = observation.Consul!;
        IEnumerable<string?> stopping = observation
            .Pods.Where(static pod => pod.Deleting || !pod.Running)
            .Select(pod => matcher.Member(pod)?.NodeId);
        return
        [
            .. consul
                .Peers!.Where(peer => peer.IsVoter && consul.IsHealthy(peer.Id))
                .Select(static peer => peer.Id)
                .Except(stopping.OfType<string>()),
        ];
    }

    // A Pod that never ran has no server yet, so nothing is lost. A Pod that runs without a known member could be any
    // voter.
    private static (string? Id, bool IsKnown) Find(string server, PetSetObservation observation, ServerMatcher matcher)
    {
        if (
            observation.Pods.FirstOrDefault(pod =>
                string.Equals(pod.Name, server, StringComparison.OrdinalIgnoreCase)
            ) is
            { } pod
        )
        {
            string? id = matcher.Member(pod)?.NodeId;
            return (id, id is not null || !pod.Running);
        }

        ObservedMember? member = observation.Consul!.Members.FirstOrDefault(member =>
            member.IsServer && string.Equals(member.Name, server, StringComparison.OrdinalIgnoreCase)
        );
        return (member?.NodeId, member?.NodeId is not null);
    }

    private static string Invariant(FormattableString text) => FormattableString.Invariant(text);
}
