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
        Fact<IReadOnlyList<ObservedPeering>> read = subject.Surroundings.Activity.Peerings;
        var show = new Suggestion.Show($"Invoke-ConsulApi peerings {subject.Name}");
        if (read.Failure is { } failure)
        {
            string detail = $"Cannot read the peerings. {Phrases.Sentence(failure.Message)}";
            bool hasPeerings = subject.Surroundings.Loads.Value?.Any(static load => load.Counts.Peerings > 0) == true;
            return hasPeerings && failure.ErrorId == ErrorId.ConsulRequestFailed
                ? CheckVerdict.Warning(detail, show)
                : CheckVerdict.Skipped(detail);
        }

        if (read.Value is not [_, ..] peerings)
        {
            return CheckVerdict.Skipped(
                read.Value is null ? "No leader reports that peering is on." : "The cluster has no peerings."
            );
        }

        if (peerings.Where(peering => peering.IsDown(subject.Observation)).ToArray() is [var first, ..] down)
        {
            string[] names = [.. down.Select(static peering => peering.Name)];
            string? others = names.Length > 1 ? $" Also without a connection: {Phrases.List(names[1..])}." : null;
            return CheckVerdict.Warning(
                $"The peering '{first.Name}' is {first.State}, so it copies no services. "
                    + $"{Reason(subject, first)}{others}",
                show,
                names
            );
        }

        IEnumerable<string> states = peerings
            .OrderBy(static peering => peering.State == "ACTIVE")
            .Select(static peering => $"'{peering.Name}' is {peering.State}");
        return CheckVerdict.Passed($"{Phrases.List([.. states])}.") with
        {
            IsNotable = peerings.Any(static peering => peering.State != "ACTIVE"),
        };
    }

    private static string Reason(CheckSubject subject, ObservedPeering peering)
    {
        if (subject.Surroundings.Activity.DeadGateways is [var gateway, ..])
        {
            return $"It needs a mesh gateway, but no instance of '{gateway}' is healthy. Test-ConsulService shows why.";
        }

        if (peering.Addresses.Count == 0)
        {
            return "The peer opens the connection, so only its leader logs the reason. Run Test-ConsulPetSet there.";
        }

        LogLine? line = subject
            .Surroundings.Serving.Logs.SelectMany(static log => log.Lines)
            .Where(one => one.Level == ConsulLogLevel.Error && one.Text.Contains(peering.Id, StringComparison.Ordinal))
            .MaxBy(static one => one.Time);
        string? error = line is null
            ? null
            : "The leader logs: "
                + $"{LogEnd.Quote(line.Text.Split(["error=", "desc = "], StringSplitOptions.None)[^1].Trim('"', '\\'))} ";
        return $"{error}Check that the servers reach {Phrases.List(peering.Addresses)}. "
            + "If the peer has changed, establish the peering with a new token.";
    }
}
