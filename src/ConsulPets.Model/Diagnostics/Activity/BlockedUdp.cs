using System.Globalization;
using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>Finds members whose gossip works only over TCP. No API reports that.</summary>
internal static partial class BlockedUdp
{
    // A busy server misses some probes too, but not most of them for a minute.
    private const int FewestLines = 12;

    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(15);

    /// <summary>Returns the warning for a set whose members are all alive. Null if their probes work.</summary>
    public static CheckVerdict? Find(CheckSubject subject)
    {
        PetSetObservation set = subject.Observation;
        ObservedServing serving = subject.Surroundings.Serving;
        (string From, string To, TimeSpan Age)[] probes =
        [
            .. from log in serving.Logs
            from line in log.Lines
            let match = FailedProbe().Match(line.Text)
            where
                match.Success
                && set.Taken - line.Time < Window
                && !line.Component.EndsWith(".wan", StringComparison.Ordinal)
            select (log.Pod, match.Groups["member"].Value, set.Taken - line.Time),
        ];
        string[][] pairs =
        [
            .. from probe in probes
            group probe by probe.From into server
            where
                server.Count() >= FewestLines
                && server.Min(static one => one.Age) < LongestPause
                && server.Max(static one => one.Age) > Window / 2
            from probe in server
            select new[] { probe.From, probe.To },
        ];
        if (pairs.Length == 0 || LimitRules.Cpu(set, serving.Throttling, subject.Surroundings.Limits) is not null)
        {
            return null;
        }

        // A member that receives no UDP gets no answers either, so it is a part of each pair.
        string[] members = [.. pairs.SelectMany(static pair => pair).Distinct().Order(PetNameOrder.Instance)];
        string[] common = [.. members.Where(member => pairs.All(pair => pair.Contains(member)))];
        int port = set.Servers.Max(static server => server.Number("SerfPortLAN")) ?? 8301;
        return CheckVerdict.Warning(
            (
                common is [var only]
                    ? $"UDP is blocked between {only} and the other members"
                    : $"UDP is blocked between {Phrases.List(members)}"
            )
                + string.Create(
                    CultureInfo.InvariantCulture,
                    $", so gossip falls back to TCP and spreads news late. "
                        + $"Allow UDP on port {port} in NetworkPolicies and firewalls."
                ),
            null,
            common.Length == 1 ? common : members
        );
    }

    [GeneratedRegex(
        @"Was able to connect to (?<member>\S+) (over TCP but UDP|but other) probes failed",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex FailedProbe();
}
