using static System.FormattableString;

namespace ConsulPets.Diagnostics;

/// <summary>The meaning of a line, which the terminal shows as a color.</summary>
internal enum LineStyle
{
    Plain,
    Heading,
    Good,
    Notice,
    Bad,
}

internal sealed record FrameLine(string Text, LineStyle Style = LineStyle.Plain, bool IsChanged = false);

/// <summary>One screen of the live view.</summary>
/// <param name="RecentStates">
/// The states of the last seconds, oldest first. The last one is shown, and what differs in the others stands out.
/// </param>
/// <param name="Problem">Why the state is outdated. Null if it is current.</param>
internal sealed record WatchFrame(IReadOnlyList<ConsulPetSetState> RecentStates, string? Problem)
{
    private const int ReasonWidth = 24;

    private static readonly (string Heading, int MinWindowWidth, Func<ConsulPetState, object?> Value)[] Columns =
    [
        ("Name", 0, static server => server.Name),
        ("RaftRole", 0, static server => server.RaftRole),
        ("LogLag", 0, static server => server.LogLag),
        ("Healthy", 0, static server => server.Healthy),
        ("Ready", 110, static server => server.Ready),
        ("Restarts", 110, static server => server.Restarts),
        ("Version", 110, static server => server.Version),
        ("Image", 160, static server => server.Image),
        ("Node", 70, static server => server.Node),
    ];

    private ConsulPetSetState State => RecentStates[^1];

    /// <summary>
    /// Returns printable lines that fit a window. If it is too low, events are left out first, and servers last.
    /// </summary>
    public IReadOnlyList<FrameLine> Render(int width, int height)
    {
        FrameLine[] table = [.. RenderTable(width)];
        int maxSummaryLines = Math.Max(2, height - table.Length);
        IEnumerable<FrameLine> summary = RenderSummary().SelectMany(line => Wrap(line, width)).Take(maxSummaryLines);
        List<FrameLine> lines = [.. summary, .. table, new(string.Empty)];
        foreach (ConsulPetSetEvent setEvent in State.Events.Reverse().Take(12))
        {
            LineStyle style = setEvent.IsWarning ? LineStyle.Notice : LineStyle.Plain;
            bool isNew = !RecentStates[0].Events.Contains(setEvent);
            var eventLine = new FrameLine(Invariant($"{setEvent.Time:HH:mm:ss}     {setEvent.Message}"), style, isNew);
            lines.AddRange(Wrap(eventLine, width));
        }

        return
        [
            .. lines
                .Take(height)
                .Select(line => line with { Text = Fit((line.IsChanged ? "* " : "  ") + line.Text, width) }),
        ];
    }

    /// <summary>Returns printable text with at most this length.</summary>
    public static string Fit(string text, int width)
    {
        text = StateProjection.ToPrintable(PlainText.Sanitize(text));
        return (text.Length <= width ? text : text[..Math.Max(width - 1, 0)] + "…").TrimEnd();
    }

    private static FrameLine[] Wrap(FrameLine line, int width)
    {
        if (width <= 40 || line.Text.Length <= width - 2)
        {
            return [line];
        }

        int breakIndex = line.Text.LastIndexOf(' ', width - 2);
        if (breakIndex <= 20)
        {
            return [line];
        }

        FrameLine firstLine = line with { Text = line.Text[..breakIndex] };
        FrameLine secondLine = line with { Text = new string(' ', 12) + line.Text[breakIndex..] };
        return [firstLine, secondLine];
    }

    private static string DescribeLeader(ConsulPetSetState state) =>
        state switch
        {
            { Leader: { } leader } => leader,
            { Status: PetSetStatus.Unreachable or PetSetStatus.NoAccess or PetSetStatus.Unknown } => "unknown",
            _ => "none",
        };

    private static string DescribeTolerance(ConsulPetSetState state) =>
        state switch
        {
            { Status: PetSetStatus.NoLeader } => "0 (no leader)",
            { Voters: null } => "unknown",
            _ => Invariant($"{state.FailureTolerance} ({state.HealthyVoters} of {state.Voters} voters are healthy)"),
        };

    private static string DescribeOperation(ConsulPetSetState state)
    {
        string progress = state.WaitingFor ?? "in progress, or interrupted";
        return state.Operation is null ? "none" : $"{state.Operation}: {progress}";
    }

    private IEnumerable<FrameLine> RenderSummary()
    {
        string context = State.Context is null ? string.Empty : $" in {State.Context}";
        yield return new FrameLine(
            Invariant($"{State.Time:HH:mm:ss}     {State.Namespace}/{State.Name}{context}"),
            LineStyle.Heading
        );
        if (Problem is not null)
        {
            yield return new FrameLine($"OUTDATED     {Problem}", LineStyle.Bad);
        }

        LineStyle statusStyle = State.Status switch
        {
            _ when Problem is not null => LineStyle.Plain,
            PetSetStatus.Healthy => LineStyle.Good,
            PetSetStatus.NoLeader or PetSetStatus.Unreachable => LineStyle.Bad,
            _ => LineStyle.Notice,
        };
        yield return RenderField(
            "Status",
            static state => $"{state.Status}: {state.Message}".TrimEnd(' ', ':'),
            statusStyle
        );
        yield return RenderField("Leader", DescribeLeader);
        yield return RenderField("Tolerance", DescribeTolerance);
        yield return RenderField("Operation", DescribeOperation);
        yield return RenderField("Backup", static state => state.Backup);
        yield return RenderField(
            "Certificate",
            static state => state.Certificate,
            State.IsCertificateNearEnd ? LineStyle.Bad : LineStyle.Plain
        );
        yield return new FrameLine(string.Empty);
    }

    private FrameLine RenderField(
        string label,
        Func<ConsulPetSetState, string> getValue,
        LineStyle style = LineStyle.Plain
    ) =>
        new(label.PadRight(13) + getValue(State), style, RecentStates.Any(state => getValue(state) != getValue(State)));

    private IEnumerable<FrameLine> RenderTable(int width)
    {
        string[][] columns =
        [
            .. Columns
                .Where(column => width >= column.MinWindowWidth)
                .Select(column => CreateCells(column.Heading, column.Value)),
        ];
        int[] widths = [.. columns.Select(static cells => cells.Max(static cell => cell.Length))];
        while (widths.Sum() + (2 * widths.Length) + ReasonWidth > width && widths.Max() > 8)
        {
            int widestColumn = Array.LastIndexOf(widths, widths.Max());
            widths[widestColumn]--;
        }

        yield return new FrameLine(FormatRow(0) + "Reason", LineStyle.Heading);
        for (int index = 0; index < State.Servers.Count; index++)
        {
            ConsulPetState server = State.Servers[index];
            LineStyle style = server switch
            {
                { Healthy: false } => LineStyle.Bad,
                { Reason: null } => LineStyle.Plain,
                _ => LineStyle.Notice,
            };
            yield return new FrameLine(FormatRow(index + 1) + server.Reason, style, HasChanged(server));
        }

        string FormatRow(int row) =>
            string.Concat(columns.Zip(widths, (cells, length) => Shorten(cells[row], length).PadRight(length + 2)));
    }

    private string[] CreateCells(string heading, Func<ConsulPetState, object?> getValue) =>
        [heading, .. State.Servers.Select(server => Invariant($"{getValue(server) ?? "-"}"))];

    private bool HasChanged(ConsulPetState server)
    {
        ConsulPetState serverWithoutLag = StateProjection.WithoutLag(server);
        return RecentStates.Any(state => !state.Servers.Select(StateProjection.WithoutLag).Contains(serverWithoutLag));
    }

    // Names differ at their end, except for the domain of a node.
    private static string Shorten(string cell, int length)
    {
        if (cell.Length <= length)
        {
            return cell;
        }

        bool hasDomain = cell.Contains('.', StringComparison.Ordinal) && !cell.Contains(':', StringComparison.Ordinal);
        return hasDomain ? Shorten(cell.Split('.')[0], length) : "…" + cell[^(length - 1)..];
    }
}
