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

    private const int Repeated = 3;

    private static readonly string[] Lines = [SteppedDown, TimedOut, Won];
    private static readonly TimeSpan Calm = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan LongestElection = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Returns whether the logs are worth reading. Each election raises the term, and Autopilot notices a lost contact.
    /// </summary>
    public static bool CanHaveRepeated(PetSetObservation set) =>
        set.Servers.Any(static server => !(server.Log?.Term < RaftLog.FirstTerm + Repeated))
        && set.Consul?.Health?.All(health => set.Taken - health.StableSince > Window) != true;

    public static bool Matters(string line) =>
        Lines.Any(text => line.Contains(text, StringComparison.OrdinalIgnoreCase));

    public static CheckVerdict Run(CheckSubject subject)
    {
        PetSetObservation set = subject.Observation;
        if (set.Servers.Count == 0 || subject.Surroundings.Activity.ElectionLogs is not { } logs)
        {
            return CheckVerdict.Skipped("Cannot read the terms or the logs of the servers.");
        }

        // A leader that was frozen need not notice the loss, and the log level 'warn' hides who has won. So the longer
        // list counts.
        Loss[] noticed = Unexplained(
            from log in logs
            from line in log.Lines
            where Has(line, SteppedDown)
            select new Loss(log.Pod, line.Time)
        );
        Loss[] replaced = Unexplained(logs.SelectMany(log => Replaced(subject, log)));
        Loss[] losses = replaced.Length > noticed.Length ? replaced : noticed;
        if (losses.Length < Repeated)
        {
            return CheckVerdict.Passed("No repeated elections in the last hour, apart from restarts and transfers.");
        }

        string[] leaders = [.. losses.Select(static loss => loss.Leader).Distinct().Order(PetNameOrder.Instance)];
        string minutes = Phrases.Count((int)Math.Ceiling((set.Taken - losses[0].Time).TotalMinutes), "minute");
        string found =
            $"{Phrases.Count(losses.Length, "election")} in {minutes} without a restart, "
            + $"because the leader lost contact: {Phrases.List(leaders)}.";
        return set.Taken - losses[^1].Time > Calm
            ? CheckVerdict.Passed($"{found} There was none in the last half hour.") with
            {
                IsNotable = true,
            }
            : CheckVerdict.Warning(
                $"{found} Writes fail during each election. Check the network between the nodes, "
                    + "and whether the servers lack CPU or wait for their disks.",
                Suggestion.ShowWarnings(subject.Name),
                leaders
            );

        Loss[] Unexplained(IEnumerable<Loss> all) =>
            [.. all.Where(loss => !FollowsStop(set, loss)).OrderBy(static loss => loss.Time)];
    }

    // Kubernetes shows only the last start of a container, so a server that has started since can have been down at
    // that time.
    private static bool FollowsStop(PetSetObservation set, Loss loss)
    {
        ObservedPod[] all = [.. set.Pods, .. set.Neighbors.SelectMany(static neighbor => neighbor.Pods)];
        string[] ran =
        [
            .. all.Where(pod => pod.Running && !(pod.RunningSince > loss.Time)).Select(static pod => pod.Name),
        ];
        return !ran.Contains(loss.Leader) || ran.Length < RaftQuorum.Majority(all.Length);
    }

    // The timeout names the address of the previous leader. If that is no Pod of the set, it can have restarted.
    private static IEnumerable<Loss> Replaced(CheckSubject subject, LogEnd log) =>
        from pair in log.Lines.Zip(log.Lines.Skip(1))
        where Has(pair.First, TimedOut) && Has(pair.Second, Won) && pair.Second.Time - pair.First.Time < LongestElection
        from pod in subject.Observation.Pods
        where pair.First.Text.Split('=', '"', ' ').Contains(subject.Matcher.Peer(subject.Matcher.IdOf(pod))?.Address)
        select new Loss(pod.Name, pair.First.Time);

    private static bool Has(LogLine line, string text) => line.Text.Contains(text, StringComparison.OrdinalIgnoreCase);

    private sealed record Loss(string Leader, DateTimeOffset Time);
}
