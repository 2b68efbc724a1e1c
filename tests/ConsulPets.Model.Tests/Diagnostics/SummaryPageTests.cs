using ConsulPets.Diagnostics;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class SummaryPageTests
{
    [Theory]
    [InlineData(1, 5000, 30)]
    [InlineData(5000, 1, 30)]
    [InlineData(70, 70, 1)]
    [InlineData(3, 3, 5000)]
    public void Page_has_at_most_1500_words_at_any_size(int subjects, int lines, int words)
    {
        string text = string.Join(' ', Enumerable.Repeat("a", words));
        IEnumerable<Fact> facts =
            from section in Enum.GetValues<PageSection>()
            from subject in Enumerable.Range(0, subjects)
            from line in Enumerable.Range(0, lines)
            select new Fact(section, $"Pod {subject}", $"{line} {text}", FactPriority.High);

        string page = Render(facts);

        Assert.InRange(page.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Length, 1000, 1500);
        Assert.Matches(@"\(Left out: \d+ lines\)", page);
    }

    [Fact]
    public void Long_log_leaves_room_for_another_log_and_for_what_was_not_read()
    {
        IEnumerable<Fact> flood = Enumerable.Range(0, 1000).Select(static index => Log("servers", $"error {index}"));

        string page = Render([.. flood, Log("injector", "the cause"), Fact.Unread("Helm values", "forbidden")]);

        Assert.Contains("    injector\n      the cause\n", page, StringComparison.Ordinal);
        Assert.Contains("Helm values: forbidden", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Broken_workload_stays_among_many_healthy_ones()
    {
        IEnumerable<Fact> healthy = Enumerable
            .Range(0, 1000)
            .Select(static index => new Fact(PageSection.Workloads, $"app-{index}", "ready", FactPriority.Normal));

        string page = Render([.. healthy, new Fact(PageSection.Workloads, "last", "crashes", FactPriority.High)]);

        Assert.Contains("crashes", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Quoted_text_cannot_leave_its_code_block()
    {
        const string Text = "```\n\n# Title\r<img src=x>\u2028[link](x)\e[2J ##vso[task.complete]";

        string[] lines = Render([Log(Text, Text)]).Split("## Distinct errors in logs\n\n")[1].TrimEnd().Split('\n');

        Assert.Equal(2, lines.Length);
        Assert.All(lines, static line => Assert.Matches(@"^    [^\p{Cc}\p{Zl}]+$", line));
        Assert.All(lines, static line => Assert.DoesNotContain("##vso[", line, StringComparison.Ordinal));
    }

    [Fact]
    public void Long_line_keeps_its_end_and_no_part_of_a_secret()
    {
        var filter = new SecretFilter();
        filter.AddSecret("sesame-and-more");
        string text = $"{new string('.', 272)} sesame-and-more {new string('.', 900)} the reason";

        string page = SummaryPage.Render("Title", [Log("servers", text)], filter);

        Assert.EndsWith("the reason\n", page, StringComparison.Ordinal);
        Assert.DoesNotContain("sesame", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Hidden_value_does_not_hide_the_word_that_shows_a_secret()
    {
        var filter = new SecretFilter();
        filter.Learn([new Setting("gossipEncryption.secretKey", "password")]);

        Assert.DoesNotContain("sesame", filter.Clean("cannot connect: password=sesame"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("consul.hashicorp.com/connect-service", "web")]
    [InlineData("consul.hashicorp.com/connect-note", "[hidden]")]
    public void Only_known_annotations_of_the_injector_are_visible(string name, string expected) =>
        Assert.Equal(expected, SecretFilter.HideAnnotation(name, "web"));

    [Fact]
    public void Advice_about_a_token_stays_readable() =>
        Assert.Contains("Use -Token to specify", Render([Log("a", "Use -Token to specify")]), StringComparison.Ordinal);

    [Fact]
    public void Equal_Pods_share_an_entry_and_another_Pod_shows_only_its_differences()
    {
        PodFact[] usual = [new("state", "ready"), new("ports", "8500"), new("DNS", "ClusterFirst")];
        PodFacts[] pods = [new("a", usual), new("b", [new("state", "crashes"), usual[1]]), new("c", usual)];

        string page = Render(PodFacts.Describe(PageSection.Workloads, "agents", pods));

        Assert.EndsWith(
            """
                agents: a, c
                  state: ready
                  ports: 8500
                  DNS: ClusterFirst
                agents: b differs in
                  state: crashes
                  DNS: none

            """.ReplaceLineEndings("\n"),
            page,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Checks_with_the_same_reason_share_a_line_that_quotes_no_application()
    {
        var passed = new ConsulPetSetCheck
        {
            PetSet = "consul",
            Name = "Pods",
            Result = CheckResult.Passed,
            Detail = "It logs: sesame",
            ReportDetail = "No server responds.",
        };
        ConsulPetSetCheck unknown = passed with { Name = "Leader", Result = CheckResult.Unknown };

        Fact fact = Assert.Single(FindingFacts.Describe("Test", [passed, unknown, unknown with { Name = "Quorum" }]));

        Assert.Equal("Unknown (Leader, Quorum): No server responds.", fact.Text);
    }

    private static Fact Log(string subject, string text) => new(PageSection.Logs, subject, text, FactPriority.High);

    private static string Render(IEnumerable<Fact> facts) =>
        SummaryPage.Render("Consul in a/b at 2026-01-01 00:00:00Z", facts, new SecretFilter());
}
