using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>Finds members whose gossip works only over TCP. No API reports that.</summary>
internal static partial class BlockedUdp
{
    // A busy server misses some probes too, but not most of them for a minute.
    private const int MinFailedProbes = 12;

    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxTimeSinceFailure = TimeSpan.FromSeconds(15);

    /// <summary>Returns the warning for a set whose members are all alive. Null if their probes work.</summary>
    public static CheckVerdict? Find(CheckSubject subject)
    {
        PetSetObservation set = subject.Observation;
        (string From, string To, TimeSpan Age)[] failedProbes =
        [
            .. from log in subject.Get(SetEvidence.Serving).Logs.Items
            from line in log.Lines
            let match = FailedProbePattern().Match(line.Text)
            where
                match.Success
                && set.ObservedAt - line.Time < Window
                && !line.Component.EndsWith(".wan", StringComparison.Ordinal)
            select (log.Pod, match.Groups["member"].Value, set.ObservedAt - line.Time),
        ];
        string[][] pairs =
        [
            .. from probe in failedProbes
            group probe by probe.From into serverProbes
            let newestAge = serverProbes.Min(static probe => probe.Age)
            let oldestAge = serverProbes.Max(static probe => probe.Age)
            where serverProbes.Count() >= MinFailedProbes && newestAge < MaxTimeSinceFailure && oldestAge > Window / 2
            from probe in serverProbes
            select new[] { probe.From, probe.To },
        ];
        if (pairs.Length == 0 || LimitRules.FindCpuThrottling(subject) is not null)
        {
            return null;
        }

        // A member that receives no UDP gets no answers either, so it is a part of each pair.
        string[] members = [.. pairs.SelectMany(static pair => pair).Distinct().Order(PodNameComparer.Instance)];
        string[] membersInAllPairs = [.. members.Where(member => pairs.All(pair => pair.Contains(member)))];
        int port = set.Servers.Max(static server => server.FindIntegerSetting("SerfPortLAN")) ?? 8301;
        string problem = membersInAllPairs is [var blockedMember]
            ? $"UDP is blocked between {blockedMember} and the other members"
            : $"UDP is blocked between {Phrases.List(members)}";
        return CheckVerdict.Warning(
            $"{problem}, so gossip falls back to TCP and spreads news late. "
                + $"Allow UDP on port {port} in NetworkPolicies and firewalls.",
            null,
            membersInAllPairs.Length == 1 ? membersInAllPairs : members
        );
    }

    [GeneratedRegex(@"Was able to connect to (?<member>\S+) (over TCP but UDP|but other) probes failed")]
    private static partial Regex FailedProbePattern();
}
