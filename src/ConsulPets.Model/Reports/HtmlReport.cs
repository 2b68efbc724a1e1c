using System.Xml.Linq;
using static System.FormattableString;

namespace ConsulPets.Reports;

/// <summary>
/// A page that loads nothing and runs no script. It is built as a tree, so text cannot become markup.
/// </summary>
internal static class HtmlReport
{
    // The default of Autopilot's MaxTrailingLogs.
    private const long MaxDisplayedLag = 250;

    public static string Render(Report report)
    {
        string title = report.Sets is [var onlySet] ? $"{onlySet.Name}: {onlySet.Status}" : CountSubjects(report);
        XElement? navigation = report.Sets.Count < 2 ? null : RenderNavigation(report);
        IEnumerable<XElement> articles = report.WorstFirst.Select((set, index) => RenderSet(report, set, index));
        XElement body = Tag("body", null, navigation, Tag("main", null, articles));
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
            {body}
            </html>

            """;
    }

    private static string CountSubjects(Report report)
    {
        var groups = report.Sets.GroupBy(static set => set.IsService ? "service" : "pet set");
        return string.Join(", ", groups.Select(static group => Phrases.Count(group.Count(), group.Key)));
    }

    private static XElement RenderNavigation(Report report)
    {
        return Tag("nav", null, report.WorstFirst.Select(RenderLink));

        XElement RenderLink(ReportedSet set, int index)
        {
            var target = new XAttribute("href", Invariant($"#set{index}"));
            return Tag("a", $"badge {report.GetResult(set)}", target, $"{set.Name}: {set.Status}");
        }
    }

    private static XElement RenderSet(Report report, ReportedSet set, int index)
    {
        var id = new XAttribute("id", Invariant($"set{index}"));
        XElement article = Tag(
            "article",
            null,
            id,
            RenderHeader(report, set, index),
            Tag("dl", "facts", RenderFacts(set))
        );
        if (set.State is { } state)
        {
            article.Add(RenderServers(set, state));
        }

        article.Add(Tag("div", null, new XAttribute("id", Invariant($"checks{index}"))));
        if (set.Findings.Any())
        {
            article.Add(Tag("section", null, Tag("h2", null, "Findings"), set.Findings.Select(RenderCheck)));
        }

        ConsulPetSetCheck[] otherChecks = [.. set.Checks.Except(set.Findings)];
        if (otherChecks.Length > 0)
        {
            XElement summary = Tag("summary", null, $"{Phrases.Count(otherChecks.Length, "check")} without a finding");
            article.Add(Tag("details", null, summary, otherChecks.Select(RenderCheck)));
        }

        return article;
    }

    private static XElement RenderHeader(Report report, ReportedSet set, int index)
    {
        string subject = set.IsService ? "Consul service" : "Consul servers";
        XElement caption = Tag("p", "note", Join(subject, set.Context, report.Time));
        string badgeClasses = set.Status is PetSetStatus.Healthy or nameof(CheckResult.Passed)
            ? "badge Passed"
            : "badge";
        XElement heading = Tag("h1", null, $"{set.Name} ", Tag("span", badgeClasses, set.Status));
        XElement? message = set.State is null ? null : RenderCollapsible(null, set.State.Message, ". ");
        XElement checksLink = Tag("a", "state", new XAttribute("href", Invariant($"#checks{index}")), set.Counts);
        return Tag("header", report.GetResult(set).ToString(), caption, heading, message, checksLink);
    }

    private static IEnumerable<XElement> RenderFacts(ReportedSet set)
    {
        foreach ((string name, string checkName, string value) in set.Facts)
        {
            ConsulPetSetCheck? finding = set.Findings.FirstOrDefault(check => check.Name == checkName);
            yield return Tag("div", finding?.Result.ToString(), Tag("dt", "note", name), Tag("dd", null, value));
        }
    }

    private static XElement RenderServers(ReportedSet set, ConsulPetSetState state)
    {
        string[] unusedClaims =
        [
            .. set
                .Claims.Select(static claim => claim.Name)
                .Where(name => state.Servers.All(server => server.Volume != name)),
        ];
        XElement section = Tag("section", null, Tag("h2", null, "Servers"));
        if (state.Servers.Count == 0)
        {
            section.Add(Tag("p", "note", "The pet set has no servers."));
        }

        IEnumerable<XElement> nodes = state
            .Servers.GroupBy(static server => server.Node)
            .Select(servers => RenderNode(set, servers));
        section.Add(Tag("div", "nodes", nodes));
        if (unusedClaims.Length > 0)
        {
            IEnumerable<XElement> volumes = unusedClaims.Select(name => RenderVolume(set, name));
            section.Add(Tag("div", "unused", Tag("p", "note", "Other volumes of the set"), volumes));
        }

        return section;
    }

    private static XElement RenderNode(ReportedSet set, IGrouping<string?, ConsulPetState> servers)
    {
        ObservedNode? node = set.Nodes.FirstOrDefault(candidate => candidate.Name == servers.Key);
        string? zone = node?.Labels.GetValueOrDefault("topology.kubernetes.io/zone");
        string title = servers.Key is null ? "Not on a node" : Join($"Node {servers.Key}", zone);
        XElement? notReadyMark = node is { Ready: false } ? Tag("span", "state Failed", " · not ready") : null;
        XElement? cordonedMark = node is { Cordoned: true } ? Tag("span", "state Warning", " · cordoned") : null;
        XElement heading = Tag("h3", "note", title, notReadyMark, cordonedMark);

        IEnumerable<XElement> stacks = servers.Select(server =>
            Tag("div", "stack", RenderServer(server), RenderVolume(set, server.Volume))
        );
        string classes = servers.Key is null ? "node absent" : "node";
        var style = new XAttribute("style", Invariant($"--servers: {servers.Count()}"));
        return Tag("div", classes, style, heading, Tag("div", "servers", stacks));
    }

    private static XElement RenderServer(ConsulPetState server)
    {
        (CheckResult result, string sign) = server switch
        {
            { Healthy: false } => (CheckResult.Failed, "✕"),
            { Reason: not null } => (CheckResult.Warning, "!"),
            { Healthy: true } => (CheckResult.Passed, "✓"),
            _ => (CheckResult.Unknown, "?"),
        };
        XElement roleBadge =
            server.RaftRole == RaftRole.Leader
                ? Tag("span", "badge leader", "★ ", ReportText.DescribeRole(server))
                : Tag("span", "badge Skipped", ReportText.DescribeRole(server));
        string? version = server.Version is null ? null : $"Consul {server.Version}";
        string? restarts = server.Restarts is { } count ? Phrases.Count(count, "restart") : null;
        return Tag(
            "div",
            $"server {result}",
            Tag("div", "row", Tag("span", "sign", sign), Tag("h4", null, server.Name), roleBadge),
            RenderCollapsible("state", ReportText.DescribeHealth(server), ": "),
            Tag("p", "note", server.Image),
            Tag("p", "note", Join(version, restarts)),
            Tag("p", "row lag", Tag("span", "note", "Raft log"), Tag("span", null, ReportText.DescribeLag(server))),
            RenderLagBar(server)
        );
    }

    private static XElement RenderLagBar(ConsulPetState server)
    {
        if (server.LogLag is not { } lag)
        {
            return Tag("div", "bar");
        }

        long percent = (long)Math.Ceiling(100.0 * Math.Min(lag, MaxDisplayedLag) / MaxDisplayedLag);
        var style = new XAttribute("style", Invariant($"width: {100 - percent}%"));
        return Tag("div", "bar", Tag("div", null, style));
    }

    private static XElement RenderVolume(ReportedSet set, string? name)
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

    private static XElement RenderCheck(ConsulPetSetCheck check) =>
        Tag(
            "div",
            $"check {check.Result}",
            Tag("h3", null, Tag("span", "badge", check.Result.ToString()), $" {check.Name}"),
            Tag("div", null, Tag("p", null, check.Detail), check.Fix is null ? null : Tag("code", null, check.Fix))
        );

    // A message from Kubernetes can fill a screen.
    private static XElement RenderCollapsible(string? classes, string text, string separator) =>
        text.Split(separator, 2) is [var summary, { Length: > 60 } details]
            ? Tag("details", null, Tag("summary", classes, summary), Tag("p", "note", details))
            : Tag("p", classes, text);

    private static string Join(params string?[] parts) => string.Join(" · ", parts.OfType<string>());

    private static XElement Tag(string name, string? classes, params object?[] content)
    {
        var element = new XElement(
            name,
            content.Select(static item => item is string text ? ReportText.Sanitize(text) : item)
        );
        element.SetAttributeValue("class", classes);

        // Browsers do not read <div /> as a closed element.
        if (element.IsEmpty)
        {
            element.Add(string.Empty);
        }

        return element;
    }
}
