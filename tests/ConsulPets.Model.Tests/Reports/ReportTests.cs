using System.Xml.Linq;
using ConsulPets.Reports;

namespace ConsulPets.Model.Tests.Reports;

public sealed class ReportTests
{
    private const string Markup =
        "<img src=x> [a](https://a) `b` |c\r\n"
        + "::stop-commands::d ###vso[e] ##[f] [[ATTACHMENT|g]] %0A \u001b\0\uffff\ud800";

    [Fact]
    public void Text_from_the_cluster_is_neither_markup_nor_a_command()
    {
        var state = new ConsulPetSetState
        {
            Name = Markup,
            Context = Markup,
            Time = default,
            Status = PetSetStatus.Degraded,
            Message = Markup,
            Leader = Markup,
            Backup = Markup,
            Certificate = Markup,
            Servers =
            [
                new ConsulPetState
                {
                    Name = Markup,
                    Node = Markup,
                    Reason = Markup,
                    Version = Markup,
                    Volume = Markup,
                },
            ],
        };
        Report report = Of(new ReportedSet(Markup, [Check(CheckResult.Failed) with { Detail = Markup }], state));

        XElement body = XElement.Parse(HtmlReport.Render(report)).Element("body")!;
        Assert.Matches("^<img src=x>", body.Descendants("h4").Single().Value);
        Assert.DoesNotContain(body.Descendants(), static element => element.IsEmpty || element.Name == "img");
        Assert.DoesNotMatch(@"[<\[`]|://|\|c|\n::", MarkdownReport.Render(report));
        Assert.DoesNotMatch(@"\[\[ATTACHMENT", XElement.Parse(JUnitReport.Render(report)).Value);
        Assert.All(Enum.GetValues<CISystem>().SelectMany(system => JobLog.RenderLines(report, system)), static line =>
            Assert.DoesNotMatch(@"\p{Cc}|.##(vso)?\[", line)
        );
        Assert.Matches("%250A", JobLog.RenderLines(report, CISystem.GitHub).First());
        Assert.Matches("%AZP250A", JobLog.RenderLines(report, CISystem.Azure).First());
    }

    [Fact]
    public void Annotations_stay_within_the_limits_and_name_each_set()
    {
        Report report = Of(
            new ReportedSet(
                "first",
                [
                    .. Enumerable.Repeat(Check(CheckResult.Failed), 12),
                    .. Enumerable.Repeat(Check(CheckResult.Warning), 12),
                ],
                null
            ),
            new ReportedSet("last", [Check(CheckResult.Failed) with { Detail = new string('x', 5000) }], null)
        );
        ILookup<string, string> lines = JobLog
            .RenderLines(report, CISystem.GitHub)
            .ToLookup(static line => line.Split(' ')[0]);
        Assert.Equal(
            (9, 9, 6, 4),
            (lines["::error"].Count(), lines["::warning"].Count(), lines["Failed:"].Count(), lines["Warning:"].Count())
        );
        Assert.Matches("of last: See the log.*5 more findings", string.Concat(lines["::error"]));
    }

    // The rules of JUnit.xsd in windyroad/JUnit-Schema, which allows no other attributes or elements.
    [Fact]
    public void JUnit_file_follows_the_schema()
    {
        CheckResult[] results =
        [
            CheckResult.Failed,
            CheckResult.Unknown,
            CheckResult.Warning,
            CheckResult.Passed,
            CheckResult.Skipped,
        ];
        var root = XElement.Parse(JUnitReport.Render(Of(new ReportedSet("a/b", [.. results.Select(Check)], null))));
        const string Case = "testcase(classname name time)";
        Assert.Equal(
            "testsuites()[testsuite(id package name hostname timestamp time tests failures errors "
                + $"skipped)[properties()[] {Case}[failure(message type)[]] {Case}[error(message type)[]] {Case}[] "
                + $"{Case}[] {Case}[skipped(message)[]] system-out()[] system-err()[]]]",
            Shape(root)
        );
        Assert.Equal(
            "0 ConsulPets ConsulPets localhost 1970-01-01T00:00:00 1.500 5 1 1 1",
            string.Join(' ', root.Elements().Attributes().Select(static item => item.Value))
        );

        static string Shape(XElement element) =>
            $"{element.Name}({string.Join(' ', element.Attributes().Select(static item => item.Name))})[{string.Join(' ', element.Elements().Select(Shape))}]";
    }

    private static Report Of(params ReportedSet[] sets) =>
        new(sets, DateTimeOffset.UnixEpoch, TimeSpan.FromSeconds(1.5), false);

    private static ConsulPetSetCheck Check(CheckResult result) =>
        new()
        {
            PetSet = "consul",
            Name = "Pods",
            Result = result,
            Detail = "A detail.",
        };
}
