using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class PodExplanationTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly PodState Pod = new("demo", "a", "uid", "main")
    {
        Since = Start,
        Address = "10.9.0.1",
        NodeAddress = "172.18.0.2",
    };

    [Fact]
    public void Help_of_a_program_is_omitted() =>
        Assert.EndsWith(
            "says: \"unknown flag: -x\".",
            Explain(Pod, "unknown flag: -x", "Usage: tool", "-quiet hides each error"),
            StringComparison.Ordinal
        );

    [Fact]
    public void Rare_line_comes_before_its_symptom()
    {
        string[] symptoms = [.. Enumerable.Range(10, 20).Select(static number => $"request {number} failed")];

        Assert.EndsWith(
            "says: \"invalid key\". \"request 29 failed\" (40 times).",
            Explain(Pod, ["started", .. symptoms, "invalid key", .. symptoms]),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Errors_that_have_stopped_are_dropped()
    {
        string[] current = [.. Enumerable.Repeat("login failed: error=no such method", 20)];

        Assert.EndsWith(
            "says: \"login failed: error=no such method\" (20 times).",
            Explain(Pod, ["lookup failed", "lookup failed", "login failed: error=connection lost", .. current]),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Quotation_has_the_reason_but_no_secret()
    {
        const string Token = "3f2b8c1e-9d4a-4b7e-8a61-5c0d2e7f9a13";
        string words = string.Join(' ', Enumerable.Repeat("wrapped error", 90));

        string finding = Explain(Pod, $"error /v1/kv?token={Token} {words} refused", $"other {words}");

        Assert.DoesNotContain(Token, finding, StringComparison.Ordinal);
        Finding.AssertShort(finding);
        Assert.Matches("refused\"\\.$", Explain(Pod, $"{words} refused"));
    }

    [Fact]
    public void Line_with_a_known_meaning_is_the_only_quotation() =>
        Assert.Matches(
            "Set its 'datacenter' to 'dc1'. The log says: \"Failed to join: [^\"]*\" .2 times..$",
            Explain(
                Pod with
                {
                    IsLostAgent = true,
                },
                "Failed to join: Member 'consul-0' part of wrong datacenter",
                "Failed to join: Member 'consul-0' part of wrong datacenter",
                "failed to sync remote state"
            )
        );

    [Fact]
    public void Lost_agent_with_an_unknown_error_gets_no_advice() =>
        Assert.Matches(
            "^It is not ready. The log says",
            Explain(Pod with { IsLostAgent = true }, "error: something new")
        );

    [Theory]
    [InlineData("Put 'http://127.0.0.1:8500/v1/kv': connection refused", "this Pod has no agent. Run client agents")]
    [InlineData("Error: connect ECONNREFUSED 10.9.0.1:8500", "this Pod has no agent")]
    [InlineData("Pool(host='localhost', port=8500): Connection refused", "this Pod has no agent")]
    [InlineData("error: dial tcp 172.18.0.2:8501: i/o timeout", "its node, where no agent runs")]
    [InlineData("dial tcp 127.0.0.1:5432: connection refused", "^It is not ready. The log says")]
    [InlineData("error: 127.0.0.1:8500 returns 403", "^It is not ready. The log says")]
    [InlineData("dial tcp 10.96.0.7:8500: connection refused", "^It is not ready. The log says")]
    public void Owner_of_an_address_for_Consul_is_named(string line, string expected) =>
        Assert.Matches(expected, Explain(Pod, line));

    [Fact]
    public void Address_does_not_hide_another_error() =>
        Assert.Matches(
            "no agent.*no database",
            Explain(Pod, "localhost:8501: connection refused", "fatal: no database")
        );

    [Fact]
    public void Full_Event_is_preferred_to_its_short_repetitions()
    {
        ObservedWarning[] events =
        [
            new("a", "Failed", "Error: ErrImagePull"),
            new("a", "Failed", "Failed to pull image: not found"),
        ];

        Assert.Contains("not found", Explain(Pod, events, []), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Readiness probe failed", "login failed", false)]
    [InlineData("Readiness probe failed", "listening", true)]
    [InlineData("Liveness probe failed", "login failed", true)]
    public void Probe_is_quoted_unless_the_log_explains_it(string report, string line, bool isQuoted) =>
        Assert.Equal(isQuoted, Explain(Pod, [new("a", "Unhealthy", report)], [line]).Contains(report));

    [Theory]
    [InlineData("Stopping container main", false)]
    [InlineData("Container main failed liveness probe, will be restarted", true)]
    public void Probe_explains_a_crash_only_if_it_has_stopped_the_container(string kill, bool isQuoted)
    {
        PodState pod = Pod with { Crash = new("main", 1, 3, IsRepeated: true) };
        ObservedWarning[] events = [new("a", "Unhealthy", "Liveness probe failed"), new("a", "Killing", kill, true)];

        Assert.Equal(isQuoted, Explain(pod, events, ["login failed"]).Contains("Liveness"));
    }

    [Fact]
    public void Last_error_of_a_run_that_has_ended_comes_first() =>
        Assert.Matches(
            "says: \"cannot sync\"",
            Explain(Pod with { HasRestarted = true }, "no license, failed", "cannot sync", "cannot sync", "bye")
        );

    [Fact]
    public void Errors_of_a_shutdown_do_not_hide_the_error_that_began_it()
    {
        string[] lines =
        [
            "2026-01-01T12:00:00.000Z\tINFO\tsetup\tUnable to validate the license",
            "2026-01-01T12:00:00.000Z\tERROR\tCould not wait for the cache",
            "example.org/controller.(*Controller).Start",
            "\texample.org/controller.go:12",
            .. "abcd".Select(static kind => $"2026-01-01T12:00:00.000Z\tERROR\tcannot fetch {kind}: canceled"),
        ];
        IReadOnlyList<LogLine> log = LogTail.Parse(lines.Select(static line => (Start, line)));

        Complaint complaint = Assert.Single(LogExcerpt.FindComplaints(log, Start, endsWithExit: true));

        Assert.Equal("\"Could not wait for the cache\".", LogExcerpt.Quote(complaint.Line.Text));
    }

    private static string Explain(PodState pod, params string[] lines) => Explain(pod, [], lines);

    // The lines are ten seconds apart.
    private static string Explain(PodState pod, ObservedWarning[] events, string[] lines)
    {
        IReadOnlyList<LogLine> log = LogTail.Parse(
            lines.Select(static (line, index) => (Start.AddSeconds(10 * index), line))
        );
        string finding = PodExplanation
            .Create(pod, events, log, Given.Healthy())
            .AddTo(CheckVerdict.Failed("It is not ready.", null))
            .DescribeWithLogs();
        Finding.AssertShort(finding);
        return finding;
    }
}
