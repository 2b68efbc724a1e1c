using ConsulPets.Diagnostics;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class LogParserTests
{
    private static readonly ConsulPetLogEntry Previous = new()
    {
        PetSet = "consul",
        Pet = "consul-0",
        Container = "consul",
        Level = ConsulLogLevel.Warning,
        Component = "before",
    };

    [Theory]
    [InlineData("    2020/01/28 17:50:41 [ERR] consul: no leader", "Error|consul|no leader")]
    [InlineData(
        "2026-01-02T03:04:05.678+0200 [INFO]  agent.server: elected: term=2",
        "Info|agent.server|elected: term=2"
    )]
    [InlineData(
        """{"@level":"debug","@message":"elected","@module":"agent","term":2}""",
        "Debug|agent|elected: term=2"
    )]
    [InlineData("""{"@message":"cut""", """Warning|before|{"@message":"cut""")]
    [InlineData("\tmain.go:12", "Warning|before|\tmain.go:12")]
    [InlineData("==> Starting Consul agent...", "Info||==> Starting Consul agent...")]
    [InlineData("==> data_dir cannot be empty", "Error||==> data_dir cannot be empty")]
    [InlineData("\u001b[31mpanic: \alog not found", "Error||panic: log not found")]
    [InlineData("+ consul agent -encrypt=abc -server", "Warning|before|+ consul agent -encrypt=[hidden] -server")]
    public void Each_format_is_read(string line, string expected)
    {
        ConsulPetLogEntry entry = LogParser.Parse(Previous, line, null);
        Assert.Equal(expected, $"{entry.Level}|{entry.Component}|{entry.Message}");
    }

    [Fact]
    public void Time_of_the_line_counts_with_its_zone() =>
        Assert.Equal(
            1,
            LogParser.Parse(Previous, "2026-01-02T03:04:05.678+0200 [INFO]  agent: x", null).Time.ToUniversalTime().Hour
        );

    [Fact]
    public void Position_advances_with_lines_of_the_same_or_an_earlier_time()
    {
        LogPosition position = default;
        foreach (int second in (int[])[1, 2, 2, 1, 3])
        {
            LogPosition next = position.Advance(DateTimeOffset.UnixEpoch.AddSeconds(second));
            Assert.Equal((true, false, false), (next.IsAfter(position), position.IsAfter(next), next.IsAfter(next)));
            position = next;
        }
    }

    // With quadratic time, this test takes many minutes.
    [Fact]
    [Trait(Tier.Trait, Tier.CI)]
    public void Long_line_of_any_repeated_fragment_is_read()
    {
        string[] pieces =
        [
            .. "token|tokens|password|_KEY|TOKEN_A|-|--|=|:|: | |\t|\"|'|\\|\\\"|{|}|[|Z|X-|eyJ|.|hvs.|://|@| -u ".Split(
                '|'
            ),
            .. "a|A|1|$(|/a|>|;|header|http:/|\e[|-----BEGIN PRIVATE KEY-----".Split('|'),
        ];
        var random = new Random(7);
        string[] fragments =
        [
            .. pieces,
            .. Enumerable.Range(0, 20).Select(_ => string.Concat(random.GetItems(pieces, random.Next(2, 5)))),
        ];

        Assert.All(fragments, fragment =>
        {
            string line =
                random.GetItems(pieces, 1)[0]
                + string.Concat(Enumerable.Repeat(fragment, 100_000 / fragment.Length))
                + " token=sesame";
            Assert.DoesNotContain("sesame", LogParser.Parse(Previous, line, null).Message, StringComparison.Ordinal);
            Assert.DoesNotContain("sesame", new SecretFilter().Clean(line), StringComparison.Ordinal);
        });
    }
}
