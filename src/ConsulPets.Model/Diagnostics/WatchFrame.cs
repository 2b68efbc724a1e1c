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
/// <param name="Recent">
/// The states of the last seconds, oldest first. The last one is shown, and what differs in the others stands out.
/// </param>
/// <param name="Problem">Why the state is outdated. Null if it is current.</param>
internal sealed record WatchFrame(IReadOnlyList<ConsulPetSetState> Recent, string? Problem)
{
    private const int ReasonWidth = 24;

    // Each column has the smallest window that shows it.
    private static readonly (string Heading, int From, Func<ConsulPetState, object?> Value)[] Columns =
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

    private ConsulPetSetState State => Recent[^1];

    /// <summary>
    /// Returns printable lines that fit a window. If it is too low, events are left out first, and servers last.
    /// </summary>
    public IReadOnlyList<FrameLine> Lines(int width, int height)
    {
        FrameLine[] table = [.. Table(width)];
        List<FrameLine> lines =
        [
            .. Summary().SelectMany(line => Wrap(line, width)).Take(Math.Max(2, height - table.Length)),
            .. table,
            new(string.Empty),
        ];
        foreach (ConsulPetSetEvent item in State.Events.Reverse().Take(12))
        {
            LineStyle style = item.IsWarning ? LineStyle.Notice : LineStyle.Plain;
            lines.AddRange(
                Wrap(
                    new(Invariant($"{item.Time:HH:mm:ss}     {item.Message}"), style, !Recent[0].Events.Contains(item)),
                    width
                )
            );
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
        text = StateProjection.Printable(PlainText.Of(text));
        return (text.Length <= width ? text : text[..Math.Max(width - 1, 0)] + "…").TrimEnd();
    }

    private static FrameLine[] Wrap(FrameLine line, int width) =>
        width > 40 && line.Text.Length > width - 2 && line.Text.LastIndexOf(' ', width - 2) is > 20 and var space
            ? [line with { Text = line.Text[..space] }, line with { Text = new string(' ', 12) + line.Text[space..] }]
            : [line];

    private IEnumerable<FrameLine> Summary()
    {
        string context = State.Context is null ? string.Empty : $" in {State.Context}";
        yield return new(
            Invariant($"{State.Time:HH:mm:ss}     {State.Namespace}/{State.Name}{context}"),
            LineStyle.Heading
        );
        if (Problem is not null)
        {
            yield return new($"OUTDATED     {Problem}", LineStyle.Bad);
        }

        LineStyle status = State.Status switch
        {
            _ when Problem is not null => LineStyle.Plain,
            PetSetStatus.Healthy => LineStyle.Good,
            PetSetStatus.NoLeader or PetSetStatus.Unreachable => LineStyle.Bad,
            _ => LineStyle.Notice,
        };
        yield return Field("Status", static state => $"{state.Status}: {state.Message}".TrimEnd(' ', ':'), status);
        yield return Field("Leader", static state =>
            state.Leader ?? (state.Status is PetSetStatus.Unreachable or PetSetStatus.Unknown ? "unknown" : "none")
        );
        yield return Field("Tolerance", static state => state.Status == PetSetStatus.NoLeader ? "0 (no leader)"
            : state.Voters is null ? "unknown"
            : Invariant($"{state.FailureTolerance} ({state.HealthyVoters} of {state.Voters} voters are healthy)"));
        yield return Field("Operation", static state =>
            state.Operation is null ? "none" : $"{state.Operation}: {state.WaitingFor ?? "in progress, or interrupted"}"
        );
        yield return Field("Backup", static state => state.Backup);
        yield return Field(
            "Certificate",
            static state => state.Certificate,
            State.CertificateExpires < State.Time.AddDays(30) ? LineStyle.Bad : LineStyle.Plain
        );
        yield return new(string.Empty);
    }

    private FrameLine Field(string label, Func<ConsulPetSetState, string> value, LineStyle style = LineStyle.Plain) =>
        new(label.PadRight(13) + value(State), style, Recent.Any(state => value(state) != value(State)));

    private IEnumerable<FrameLine> Table(int width)
    {
        string[][] columns =
        [
            .. Columns
                .Where(column => width >= column.From)
                .Select(column =>
                    State
                        .Servers.Select(server => Invariant($"{column.Value(server) ?? "-"}"))
                        .Prepend(column.Heading)
                        .ToArray()
                ),
        ];
        int[] widths = [.. columns.Select(static cells => cells.Max(static cell => cell.Length))];
        while (widths.Sum() + (2 * widths.Length) + ReasonWidth > width && widths.Max() > 8)
        {
            widths[Array.LastIndexOf(widths, widths.Max())]--;
        }

        return State
            .Servers.Select(
                (server, index) =>
                    new FrameLine(
                        Row(index + 1) + server.Reason,
                        server.Healthy == false ? LineStyle.Bad
                            : server.Reason is null ? LineStyle.Plain
                            : LineStyle.Notice,
                        Recent.Any(state =>
                            !state
                                .Servers.Select(StateProjection.WithoutLag)
                                .Contains(StateProjection.WithoutLag(server))
                        )
                    )
            )
            .Prepend(new(Row(0) + "Reason", LineStyle.Heading));

        string Row(int row) =>
            string.Concat(columns.Zip(widths, (cells, length) => Shorten(cells[row], length).PadRight(length + 2)));

        // Names differ at their end, except for the domain of a node.
        static string Shorten(string cell, int length) =>
            cell.Length <= length ? cell
            : cell.Contains('.', StringComparison.Ordinal) && !cell.Contains(':', StringComparison.Ordinal)
                ? Shorten(cell.Split('.')[0], length)
            : "…" + cell[^(length - 1)..];
    }
}
