namespace ConsulPets.Diagnostics;

/// <summary>Answers whether each cluster peering has a connection.</summary>
internal static class PeeringsCheck
{
    /// <summary>If peering is off, the request writes an error to the server's log.</summary>
    public static bool CanBeRead(PetSetObservation set) =>
        set is { Consul.HasLeader: true, Servers.Count: > 0 }
        && set.Servers.All(static server => server.Settings.GetValueOrDefault("PeeringEnabled") == "true");

    public static CheckVerdict Run(CheckSubject subject)
    {
        Result<IReadOnlyList<ObservedPeering>> readResult = subject.Read(SetEvidence.Peerings);
        var showPeerings = new Suggestion.Show($"Invoke-ConsulApi peerings {subject.Name}");
        if (readResult.Failure is { } failure)
        {
            string detail = $"Cannot read the peerings. {Phrases.EndWithPeriod(failure.Message)}";
            IReadOnlyList<ObservedLoad> loads = subject.Get(SetEvidence.Loads).Items;
            bool hasPeerings = loads.Any(static load => load.Counts.Peerings is > 0);
            return hasPeerings && failure.ErrorId == ErrorId.ConsulRequestFailed
                ? CheckVerdict.Warning(detail, showPeerings)
                : CheckVerdict.Skipped(detail);
        }

        if (!readResult.TryGet(out IReadOnlyList<ObservedPeering>? peerings, out _))
        {
            bool knowsSettings =
                subject.HasLeader
                && subject.Observation.Servers.Count > 0
                && subject.Observation.Servers.All(static server => server.Settings.Count > 0);
            return CheckVerdict.Skipped(
                knowsSettings ? "No leader reports that peering is on." : "Cannot read whether peering is on."
            );
        }

        if (peerings.Count == 0)
        {
            return CheckVerdict.Skipped("The cluster has no peerings.");
        }

        ObservedPeering[] brokenPeerings = [.. peerings.Where(peering => peering.IsDown(subject.Observation))];
        if (brokenPeerings is [var firstPeering, ..])
        {
            string[] names = [.. brokenPeerings.Select(static peering => peering.Name)];
            string? othersNote = names.Length > 1 ? $" Also without a connection: {Phrases.List(names[1..])}." : null;
            return CheckVerdict.Warning(
                $"The peering '{firstPeering.Name}' is {firstPeering.State}, so it copies no services. "
                    + $"{DescribeReason(subject, firstPeering)}{othersNote}",
                showPeerings,
                names
            );
        }

        const string Excuse = "That is normal while a peering is being deleted, or waits for its peer to connect.";
        IEnumerable<string> states = peerings
            .OrderBy(static peering => peering.State == "ACTIVE" ? 1 : 0)
            .Select(static peering => $"'{peering.Name}' is {peering.State}");
        var verdict = CheckVerdict.Passed($"{Phrases.List(states)}.");
        return peerings.All(static peering => peering.State == "ACTIVE") ? verdict : verdict.AddNote(Excuse);
    }

    private static string DescribeReason(CheckSubject subject, ObservedPeering peering)
    {
        if (peering.State == "TERMINATED")
        {
            return "The peer has deleted it, so Consul has already removed the imported services. Delete it here too, "
                + "which loses only its addresses and metadata. If you still need it, create a new peering.";
        }

        // Only these states say that a connection is missing.
        if (peering.State is not ("FAILING" or "ESTABLISHING" or "PENDING"))
        {
            return "The cause is not known.";
        }

        if (subject.Find(SetEvidence.DeadGateways) is [var gateway, ..])
        {
            return $"It needs a mesh gateway, but no instance of '{gateway}' is healthy. Test-ConsulService shows why.";
        }

        if (peering.Addresses.Count == 0)
        {
            return "The peer opens the connection, so only its leader logs the reason. Run Test-ConsulPetSet there.";
        }

        LogLine? lastErrorLine = subject
            .Get(SetEvidence.Serving)
            .Logs.Items.SelectMany(static log => log.Lines)
            .Where(logLine =>
                logLine.Level == ConsulLogLevel.Error && logLine.Text.Contains(peering.Id, StringComparison.Ordinal)
            )
            .MaxBy(static logLine => logLine.Time);
        string? error = lastErrorLine?.Text.Split(["error=", "desc = "], StringSplitOptions.None)[^1].Trim('"', '\\');
        string reason = error is null ? "The cause is not known." : $"The leader logs: {LogTail.Quote(error)}";
        string[] credentialErrors = ["signed by unknown authority", "invalid peering"];
        string? remedy = credentialErrors.Any(reason.Contains) ? " Establish the peering with a new token." : null;
        return $"{reason} The servers try {Phrases.List(peering.Addresses)}.{remedy}";
    }
}
