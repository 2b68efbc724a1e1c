using ConsulPets.Diagnostics;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class LogDigestTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Lines_that_differ_in_addresses_and_IDs_are_one_kind_in_all_Pods()
    {
        ContainerLines first = Log(
            "consul-0",
            Error("no route to 10.0.0.1:8300 id=abcdefab-1111-2222-3333-444444444444")
        );
        ContainerLines second = Log(
            "consul-1",
            Error("no route to 10.0.0.25:8300 id=12345678-abcd-abcd-abcd-abcdefabcdef"),
            Error("no route to 10.0.0.3:8300 id=12345678-abcd-abcd-abcd-abcdefabcdef")
        );

        string line = Assert.Single(FindErrors(first, second));

        Assert.StartsWith(
            "(consul-1+1, x3, 2s-1s ago) agent: no route to 10.0.0.3:8300",
            line,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void First_rare_and_newest_errors_come_before_a_flood_of_symptoms()
    {
        string[] symptoms = [.. "abcdefghijklmnopqrstuvwxyz".Select(static letter => Error($"symptom {letter}"))];
        string[] flood = [.. symptoms, .. symptoms];
        ContainerLines log = Log(
            "consul-0",
            [Error("first"), Error("first"), .. flood, Error("rare"), .. flood, Error("newest"), Error("newest")]
        );

        IEnumerable<string> lines = FindErrors(log).Take(3);

        Assert.Equal(["first", "newest", "rare"], lines.Select(static line => line.Split(' ')[^1]));
    }

    [Fact]
    public void Error_that_has_stopped_long_ago_comes_last_unless_the_Pod_has_a_fault()
    {
        var log = new ContainerLines("consul-0", [(Now.AddDays(-3), Error("old")), (Now, Error("current"))]);

        Assert.Equal(["(0s ago) agent: current", "(3d ago) agent: old"], FindErrors(log));
        Assert.Equal("(3d ago) agent: old", FindErrors(log with { IsPodFaulty = true }).First());
    }

    [Fact]
    public void Error_keeps_its_next_lines_but_not_a_whole_stack_trace()
    {
        string[] trace = [.. Enumerable.Repeat("main.go:1 error", 100)];
        ContainerLines log = Log("consul-0", ["panic: log not found", string.Empty, "raft.NewRaft()", .. trace]);

        string line = Assert.Single(FindErrors(log));

        Assert.Matches(@"panic: log not found\nraft.NewRaft\(\)(\nmain.go:1 error){3}\n\.\.\.$", line);
    }

    [Fact]
    public void Long_error_ends_with_its_reason_and_not_with_its_stack_trace()
    {
        ContainerLines log = Log("injector", Error($"{new string('x', 300)} the reason"), "main.go:1", "main.go:2");

        Assert.EndsWith("the reason\n...", Assert.Single(FindErrors(log)), StringComparison.Ordinal);
    }

    [Fact]
    public void Last_line_of_a_failed_program_counts_without_a_known_word_and_without_its_help()
    {
        ContainerLines log = Log("job", "starting", "-x must be set", "Usage: program", "-y  error level");

        string line = Assert.Single(FindErrors(log with { HasFailed = true }));

        Assert.Contains("-x must be set", line, StringComparison.Ordinal);
    }

    [Fact]
    public void Error_after_the_help_of_another_program_counts()
    {
        ContainerLines log = Log("agent", "Usage: sleep N", "N is invalid below zero", Error("cannot join"));

        Assert.EndsWith("cannot join", Assert.Single(FindErrors(log)), StringComparison.Ordinal);
    }

    [Fact]
    public void Information_and_debug_output_are_not_errors()
    {
        ContainerLines log = Log(
            "consul-0",
            "2026-01-01T00:00:00.000Z [INFO]  agent: Synced node info",
            "2026-01-01T00:00:00.000Z [DEBUG] agent.http: Request finished: url=/v1/kv/error"
        );

        Assert.Empty(FindErrors(log));
    }

    [Theory]
    [InlineData("{0}")]
    [InlineData("""{{"@level":"info","@message":"{0}","@module":"agent"}}""")]
    public void Banner_is_read_from_text_and_from_JSON(string format)
    {
        string[] lines = ["==> Starting Consul agent...", "  Node ID: 'x'", "  Client Addr: [0.0.0.0] (HTTP: -1)"];

        IEnumerable<PodFact> banner = LogDigest.FindBanner(
            Log("consul-0", [.. lines.Select(line => string.Format(null, format, line))])
        );

        Assert.Equal([new PodFact("Client Addr", "[0.0.0.0] (HTTP: -1)")], banner);
    }

    [Theory]
    [InlineData("2026-01-01T00:00:00.000Z [ERROR] consul-dataplane: connection error", true)]
    [InlineData("2026-01-01T00:00:00.000Z+00:00 [warning] envoy.config(14) stream closed", true)]
    [InlineData("2026-01-01T00:00:00.000Z+00:00 [debug] envoy.http(14) request headers complete", false)]
    [InlineData("""{"@timestamp":"2026-01-01T00:00:00Z","@module":"envoy.main","@level":"critical"}""", true)]
    [InlineData("""{"@timestamp":"2026-01-01T00:00:00Z","@module":"envoy.http","@level":"debug"}""", false)]
    [InlineData("'cookie', 'session=error'", false)]
    [InlineData("""{"path":"/orders/error","response_code":500}""", false)]
    public void Proxy_is_quoted_only_about_itself(string line, bool expected) =>
        Assert.Equal(expected, LogDigest.IsProxyMessage(line));

    private static IEnumerable<string> FindErrors(params ContainerLines[] logs) =>
        LogDigest.FindErrors(logs, Now).Select(static error => error.Text);

    private static string Error(string message) => $"2026-01-01T00:00:00.000Z [ERROR] agent: {message}";

    private static ContainerLines Log(string pod, params string[] lines) =>
        new(pod, [.. lines.Select((line, index) => (Now.AddSeconds(index - lines.Length), line))]);
}
