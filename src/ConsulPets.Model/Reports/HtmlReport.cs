using System.Xml.Linq;
using static System.FormattableString;

namespace ConsulPets.Reports;

/// <summary>
/// A page that loads nothing and runs no script. It is built as a tree, so text cannot become markup.
/// </summary>
internal static class HtmlReport
{
    // The default of Autopilot's MaxTrailingLogs.
    private const long FullLagBar = 250;

    public static string Render(Report report)
    {
        string title = report.Sets is [var only]
            ? $"{only.Name}: {only.Status}"
            : Phrases.Count(report.Sets.Count, "pet set");
        XElement? index =
            report.Sets.Count < 2
                ? null
                : Tag(
                    "nav",
                    null,
                    report.WorstFirst.Select(
                        (set, number) =>
                            Tag(
                                "a",
                                $"badge {report.ResultOf(set)}",
                                new XAttribute("href", Invariant($"#set{number}")),
                                $"{set.Name}: {set.Status}"
                            )
                    )
                );
        return $"""
            <!DOCTYPE html>
            <html lang="en">
            <head>
            <meta charset="utf-8" />
            <meta name="viewport" content="width=device-width, initial-scale=1" />
            <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'" />
            {Tag("title", null, title)}
            <style>
            {HtmlStyle.Text}
            </style>
            </head>
            {Tag(
                "body",
                null,
                index,
                Tag("main", null, report.WorstFirst.Select((set, number) => Set(report, set, number)))
            )}
            </html>

            """;
    }

    private static XElement Set(Report report, ReportedSet set, int number)
    {
        ConsulPetSetCheck[] others = [.. set.Checks.Except(set.Findings)];
        return Tag(
            "article",
            null,
            new XAttribute("id", Invariant($"set{number}")),
            Tag(
                "header",
                report.ResultOf(set),
                Tag("p", "note", Join("Consul servers", set.State?.Context, report.Time)),
                Tag(
                    "h1",
                    null,
                    $"{set.Name} ",
                    Tag("span", set.Status == PetSetStatus.Healthy ? "badge Passed" : "badge", set.Status)
                ),
                set.State is null ? null : Folded(null, set.State.Message, ". "),
                Tag("a", "state", new XAttribute("href", Invariant($"#checks{number}")), set.Counts)
            ),
            Tag(
                "dl",
                "facts",
                set.Facts.Select(fact =>
                    Tag(
                        "div",
                        set.Findings.FirstOrDefault(check => check.Name == fact.Check)?.Result,
                        Tag("dt", "note", fact.Name),
                        Tag("dd", null, fact.Value)
                    )
                )
            ),
            set.State is { } state ? Picture(set, state) : null,
            Tag("div", null, new XAttribute("id", Invariant($"checks{number}"))),
            set.Findings.Any() ? Tag("section", null, Tag("h2", null, "Findings"), set.Findings.Select(Check)) : null,
            others.Length > 0
                ? Tag(
                    "details",
                    null,
                    Tag("summary", null, $"{Phrases.Count(others.Length, "check")} without a finding"),
                    others.Select(Check)
                )
                : null
        );
    }

    private static XElement Picture(ReportedSet set, ConsulPetSetState state)
    {
        string[] unused =
        [
            .. set
                .Claims.Select(static claim => claim.Name)
                .Where(name => state.Servers.All(server => server.Volume != name)),
        ];
        return Tag(
            "section",
            null,
            Tag("h2", null, "Servers"),
            state.Servers.Count == 0 ? Tag("p", "note", "The pet set has no servers.") : null,
            Tag(
                "div",
                "nodes",
                state.Servers.GroupBy(static server => server.Node).Select(servers => Node(set, servers))
            ),
            unused.Length > 0
                ? Tag(
                    "div",
                    "unused",
                    Tag("p", "note", "Other volumes of the set"),
                    unused.Select(name => Volume(set, name))
                )
                : null
        );
    }

    private static XElement Node(ReportedSet set, IGrouping<string?, ConsulPetState> servers)
    {
        ObservedNode? node = set.Nodes.FirstOrDefault(candidate => candidate.Name == servers.Key);
        return Tag(
            "div",
            servers.Key is null ? "node absent" : "node",
            new XAttribute("style", Invariant($"--servers: {servers.Count()}")),
            Tag(
                "h3",
                "note",
                servers.Key is null
                    ? "Not on a node"
                    : Join($"Node {servers.Key}", node?.Labels.GetValueOrDefault("topology.kubernetes.io/zone")),
                node is { Ready: false } ? Tag("span", "state Failed", " · not ready") : null,
                node is { Cordoned: true } ? Tag("span", "state Warning", " · cordoned") : null
            ),
            Tag(
                "div",
                "servers",
                servers.Select(server => Tag("div", "stack", Server(server), Volume(set, server.Volume)))
            )
        );
    }

    private static XElement Server(ConsulPetState server)
    {
        (string result, string sign) = server switch
        {
            { Healthy: false } => (CheckResult.Failed, "✕"),
            { Reason: not null } => (CheckResult.Warning, "!"),
            { Healthy: true } => (CheckResult.Passed, "✓"),
            _ => (CheckResult.Unknown, "?"),
        };
        bool leads = server.RaftRole == RaftRole.Leader;
        long percent = (long)Math.Ceiling(100.0 * Math.Min(server.LogLag ?? 0, FullLagBar) / FullLagBar);
        return Tag(
            "div",
            $"server {result}",
            Tag(
                "div",
                "row",
                Tag("span", "sign", sign),
                Tag("h4", null, server.Name),
                Tag("span", leads ? "badge leader" : "badge Skipped", leads ? "★ " : null, ReportText.Role(server))
            ),
            Folded("state", ReportText.Health(server), ": "),
            Tag("p", "note", server.Image),
            Tag(
                "p",
                "note",
                Join(
                    server.Version is null ? null : $"Consul {server.Version}",
                    server.Restarts is { } count ? Phrases.Count(count, "restart") : null
                )
            ),
            Tag("p", "row lag", Tag("span", "note", "Raft log"), Tag("span", null, ReportText.Lag(server))),
            Tag(
                "div",
                "bar",
                server.LogLag is null
                    ? null
                    : Tag("div", null, new XAttribute("style", Invariant($"width: {100 - percent}%")))
            )
        );
    }

    private static XElement Volume(ReportedSet set, string? name)
    {
        ObservedClaim? claim = set.Claims.FirstOrDefault(candidate => candidate.Name == name);
        string? phase = claim is { Deleting: true } ? "Terminating" : claim?.Phase;
        return Tag(
            "div",
            name is null ? "volume absent" : "volume",
            Tag("p", null, name ?? "No claim in use"),
            Tag("p", phase == "Bound" ? "note" : "state Warning", phase)
        );
    }

    private static XElement Check(ConsulPetSetCheck check) =>
        Tag(
            "div",
            $"check {check.Result}",
            Tag("h3", null, Tag("span", "badge", check.Result), $" {check.Name}"),
            Tag("div", null, Tag("p", null, check.Detail), check.Fix is null ? null : Tag("code", null, check.Fix))
        );

    // A message from Kubernetes can fill a screen.
    private static XElement Folded(string? classes, string text, string separator) =>
        text.Split(separator, 2) is [var start, { Length: > 60 } rest]
            ? Tag("details", null, Tag("summary", classes, start), Tag("p", "note", rest))
            : Tag("p", classes, text);

    private static string Join(params string?[] parts) => string.Join(" · ", parts.OfType<string>());

    private static XElement Tag(string name, string? classes, params object?[] content)
    {
        var element = new XElement(
            name,
            content.Select(static item => item is string text ? ReportText.Line(text) : item)
        );
        element.SetAttributeValue("class", classes);

        // Browsers do not read <div /> as a closed element.
        element.Add(element.IsEmpty ? string.Empty : null);
        return element;
    }
}
