namespace ConsulPets.Diagnostics;

/// <summary>
/// Counts how often a leader has lost its followers although they ran. A transfer of leadership causes none of the
/// lines below.
/// </summary>
internal static class ElectionsCheck
{
    public static readonly TimeSpan Window = TimeSpan.FromHours(1);

    private const string SteppedDown = "failed to contact quorum of nodes, stepping down";
    private const string TimedOut = "heartbeat timeout reached";
    private const string Won = "election won";

    // A single failure can cause one or two elections.
    private const int MinElections = 3;

    private static readonly string[] ElectionMessages = [SteppedDown, TimedOut, Won];

    // After this time without an election, the problem is probably over, so the check passes with a note.
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromMinutes(30);

    private static readonly TimeSpan MaxElectionTime = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Returns whether the logs are worth reading. Each election raises the term, and Autopilot notices a lost contact.
    /// </summary>
    public static bool CanHaveRepeatedElections(PetSetObservation set)
    {
        bool canHaveEnoughTerms = set.Servers.Any(static server =>
            server.Log is null || server.Log.Value.Term >= RaftLog.FirstTerm + MinElections
        );
        bool areAllStable = set.Consul?.Health is { } servers && servers.All(WasStableThroughout);
        return canHaveEnoughTerms && !areAllStable;

        bool WasStableThroughout(ObservedServerHealth health) =>
            health.StableSince is { } stableSince && set.ObservedAt - stableSince > Window;
    }

    public static bool IsElectionLine(string line) =>
        ElectionMessages.Any(text => line.Contains(text, StringComparison.OrdinalIgnoreCase));

    public static CheckVerdict Run(CheckSubject subject)
    {
        PetSetObservation set = subject.Observation;
        if (set.Servers.Count == 0)
        {
            return CheckVerdict.Skipped("Cannot read the terms of the servers.");
        }

        ServerResults<LogTail> logs = subject.Get(SetEvidence.ElectionLogs);
        CheckVerdict verdict = CountElections(subject, logs.Items);
        if (verdict.Result != CheckResult.Passed)
        {
            return verdict;
        }

        var coverage = new LogCoverage(set, logs);
        return coverage.CheckAnyShowsWarnings()
            ?? coverage
                .NameGaps(verdict)
                .NameUnread("the won elections, which are below the 'log_level'", coverage.ServersWithOnlyWarnings);
    }

    private static CheckVerdict CountElections(CheckSubject subject, IReadOnlyList<LogTail> logs)
    {
        PetSetObservation set = subject.Observation;

        // A leader that was frozen need not notice the loss, and the log level 'warn' hides who has won. So the longer
        // list counts.
        LostLeadership[] stepDowns = ExcludeRestarts(
            from log in logs
            from line in log.Lines
            where HasText(line, SteppedDown)
            select new LostLeadership(log.Pod, line.Time)
        );
        LostLeadership[] replacements = ExcludeRestarts(logs.SelectMany(log => FindReplacedLeaders(subject, log)));
        LostLeadership[] losses = replacements.Length > stepDowns.Length ? replacements : stepDowns;
        if (losses.Length < MinElections)
        {
            return CheckVerdict.Passed("No repeated elections in the last hour, apart from restarts and transfers.");
        }

        string[] leaders = [.. losses.Select(static loss => loss.Leader).Distinct().Order(PodNameComparer.Instance)];
        string minutes = Phrases.Count((int)Math.Ceiling((set.ObservedAt - losses[0].Time).TotalMinutes), "minute");
        string detail =
            $"{Phrases.Count(losses.Length, "election")} in {minutes} without a restart, "
            + $"because the leader lost contact: {Phrases.List(leaders)}.";
        if (set.ObservedAt - losses[^1].Time > QuietPeriod)
        {
            return CheckVerdict.Passed(detail).AddNote("There was none in the last half hour.");
        }

        return CheckVerdict.Warning(
            $"{detail} Writes fail during each election. The cause is not known.",
            Suggestion.ShowFacts(subject.Name),
            leaders
        );

        LostLeadership[] ExcludeRestarts(IEnumerable<LostLeadership> candidates) =>
            [.. candidates.Where(loss => !CanBeCausedByRestart(set, loss)).OrderBy(static loss => loss.Time)];
    }

    // Kubernetes shows only the last start of a container, so a server that has started since can have been down at
    // that time.
    private static bool CanBeCausedByRestart(PetSetObservation set, LostLeadership loss)
    {
        ObservedPod[] allPods = [.. set.PodsWithNeighbors];
        string[] serversRunningThen = allPods
            .Where(pod => pod.Running && (pod.RunningSince is null || pod.RunningSince.Value <= loss.Time))
            .GetNames();
        return !serversRunningThen.Contains(loss.Leader)
            || serversRunningThen.Length < RaftQuorum.Majority(allPods.Length);
    }

    // The timeout names the address of the previous leader. A leader outside the set is ignored, because it can have
    // restarted.
    private static IEnumerable<LostLeadership> FindReplacedLeaders(CheckSubject subject, LogTail log)
    {
        foreach ((LogLine line, LogLine nextLine) in log.Lines.Zip(log.Lines.Skip(1)))
        {
            bool hasWonAfterTimeout =
                HasText(line, TimedOut) && HasText(nextLine, Won) && nextLine.Time - line.Time < MaxElectionTime;
            if (!hasWonAfterTimeout)
            {
                continue;
            }

            string[] words = line.Text.Split('=', '"', ' ');
            foreach (ObservedPod pod in subject.Observation.Pods)
            {
                ObservedPeer? peer = subject.Matcher.FindPeer(subject.Matcher.FindRaftId(pod));
                if (peer is not null && words.Contains(peer.Address))
                {
                    yield return new LostLeadership(pod.Name, line.Time);
                }
            }
        }
    }

    private static bool HasText(LogLine line, string text) =>
        line.Text.Contains(text, StringComparison.OrdinalIgnoreCase);

    private sealed record LostLeadership(string Leader, DateTimeOffset Time);
}
