using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public class RepeatedLineTests
{
    private const string Unknown = "[ERROR] agent.server.future: failed to frob: id=# error=\"widget # is stuck\"";
    private const string Denied =
        "error=\"Permission denied: token with AccessorID '7af55061-83a2-90e6-1d1a-513d3e6a26a3' "
        + "lacks permission 'x'\"";

    private static readonly int[] Steady = [45, 35, 25, 15, 5];

    [Fact]
    public void Unknown_error_in_the_work_of_a_server_is_a_warning_with_how_often_and_since_when()
    {
        ConsulPetSetCheck check = Check(GivenLog.Of("consul-1", Unknown, Steady));

        Assert.Equal((CheckResult.Warning, "consul-1"), (check.Result, check.Target.Single()));
        Assert.StartsWith(
            "consul-1 logged this 5 times between 45 seconds ago and 5 seconds ago: \"agent.server.future: failed",
            check.Detail,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(
        "[ERROR] agent.http: Request error: method=GET url=/v1/kv/a# from=10.0.0.1:4# error=\"Permission denied\"",
        CheckResult.Passed
    )]
    [InlineData(
        "[ERROR] agent.server.memberlist.lan: memberlist: Received invalid msgType (71) from=10.0.0.1:4#",
        CheckResult.Passed
    )]
    [InlineData(
        "[ERROR] agent.server.rpc: failed to read byte: conn=from=10.0.0.1:4# error=\"connection reset by peer\"",
        CheckResult.Passed
    )]
    [InlineData("[WARN]  agent: Check is now critical: check=service:web-#", CheckResult.Passed)]
    [InlineData(
        "[ERROR] agent.server.rpc: failed to read byte: conn=from=10.0.0.1:4# error=\"remote error: "
            + "tls: bad certificate\"",
        CheckResult.Warning
    )]
    [InlineData(
        "[ERROR] agent.dns: recurse failed: error=\"read udp 10.0.0.1:4#->10.9.9.9:53: i/o timeout\"",
        CheckResult.Warning
    )]
    [InlineData(
        "[ERROR] agent.http: Request error: method=PUT url=/v1/kv/a error=\"Request body(53400# bytes) too large\"",
        CheckResult.Warning
    )]
    [InlineData(
        "[ERROR] agent.http: Request error: method=PUT url=/v1/agent/check/pass/a error=\"Unknown check ID\"",
        CheckResult.Warning
    )]
    [InlineData($"[ERROR] agent.http: Request error: method=PUT url=/v1/session/create {Denied}", CheckResult.Warning)]
    [InlineData($"[ERROR] agent.http: Request error: method=GET url=/v1/kv/a {Denied}", CheckResult.Passed)]
    [InlineData(
        "[WARN]  agent.server.rpc: Non-TLS connection attempted with VerifyIncoming set: conn=from=10.0.0.1:4#",
        CheckResult.Warning
    )]
    [InlineData(
        "[ERROR] agent.http: Request error: method=POST url=/v1/acl/login from=10.0.0.1:4# error=Unauthorized",
        CheckResult.Warning
    )]
    public void Line_that_a_client_causes_is_a_warning_only_if_it_shows_harm(string line, CheckResult result)
    {
        IReadOnlyList<ConsulPetSetCheck> checks = CheckInput
            .Healthy()
            .WithEvidence(s => s.With(SetEvidence.Serving, GivenLog.Of("consul-1", line, Steady)))
            .Run();

        Assert.Equal(("Serving", result), (checks[0].Name, checks[0].Result));
        Assert.Contains("logged this 5 times", checks[0].Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(110, 100, 90, 80, 70)]
    [InlineData(8, 7, 6, 5, 4)]
    [InlineData(40, 5)]
    [InlineData(100, 99, 98, 30, 29)]
    public void Series_that_has_ended_or_is_only_a_burst_is_not_shown(params int[] secondsAgo) =>
        Assert.DoesNotContain(
            "frob",
            Check(GivenLog.Of("consul-1", Unknown, secondsAgo)).Detail,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData(
        "[ERROR] agent.http: Request error: method=GET url=/v1/config/proxy-defaults/global?dc=dc1 "
            + "error=\"Config entry not found for x\""
    )]
    [InlineData("[WARN]  agent.auto_config: bootstrap_expect > 0: expecting 3 servers")]
    public void Line_of_normal_work_is_not_shown(string line) =>
        Assert.DoesNotContain(
            "logged this",
            Check(GivenLog.Of("consul-1", line, Steady)).Detail,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("agent.server.raft: failed to heartbeat to: error=\"x509: certificate has expired\"")]
    [InlineData("agent.http: Request error: url=/v1/acl/login error=\"Post https://a/tokenreviews: i/o timeout\"")]
    [InlineData("agent.http: Request error: url=/v1/agent/token/agent error=\"write /a: no space left on device\"")]
    public void Error_that_does_not_show_its_cure_is_only_quoted(string line)
    {
        ConsulPetSetCheck check = Check(GivenLog.Of("consul-1", $"[ERROR] {line}", Steady));

        Assert.Equal(CheckResult.Warning, check.Result);
        Assert.EndsWith("\".", check.Detail, StringComparison.Ordinal);
        Assert.StartsWith("Get-ConsulDiagnostic", check.Fix, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Unknown, CheckResult.Warning)]
    [InlineData($"[ERROR] agent.http: Request error: method=PUT url=/v1/kv/a {Denied}", CheckResult.Passed)]
    public void Error_of_each_minute_is_a_warning_only_in_the_own_work_of_a_server(string line, CheckResult result) =>
        Assert.Equal(result, Check(GivenLog.Of("consul-1", line, 270, 210, 150, 90, 30)).Result);

    [Fact]
    public void Agents_that_try_to_join_twice_a_minute_are_named()
    {
        const string Line =
            "[ERROR] agent.server.memberlist.lan: memberlist: failed to receive: "
            + "No installed keys could decrypt the message from=10.0.0.9:4#";
        ObservedServing log = GivenLog.Of("consul-1", Line, 51, 50, 21, 20) with
        {
            Pods = new Dictionary<string, string> { ["10.0.0.9"] = "shop/app" },
        };
        Assert.Matches("The sender is the Pod 'shop/app'.*gossip key", Check(log).Detail);
    }

    [Fact]
    public void Errors_about_a_server_that_has_just_returned_are_not_a_warning()
    {
        CheckInput input = CheckInput
            .Healthy()
            .WithObservation(static set =>
                set.Pod("consul-2", static pod => pod with { ReadyChanged = Given.Now.AddSeconds(-4) })
            )
            .WithEvidence(static s =>
                s.With(
                    SetEvidence.Serving,
                    GivenLog.Of(
                        "consul-1",
                        "[ERROR] agent.server.raft: failed to heartbeat to: peer=10.0.0.1:8300",
                        Steady
                    )
                )
            );
        Assert.Equal(CheckResult.Skipped, input["Serving"].Result);
    }

    [Fact]
    public void Errors_before_the_last_election_do_not_count()
    {
        IEnumerable<(int, string)> lines = Steady
            .Select(static seconds => (seconds, Unknown))
            .Append((3, "[INFO]  agent.server: New leader elected: payload=a"));
        Assert.Equal(CheckResult.Passed, Check(GivenLog.Of("consul-1", lines)).Result);
    }

    [Fact]
    public void Lines_with_different_errors_are_not_one_series()
    {
        string[] errors = ["disk", "network", "clock", "quota", "lock"];
        IEnumerable<(int, string)> lines = Steady.Zip(errors, static (seconds, error) =>
            (seconds, $"[ERROR] agent.leader: failed: error=\"{error}\"")
        );
        Assert.Equal(CheckResult.Passed, Check(GivenLog.Of("consul-1", lines)).Result);
    }

    private static ConsulPetSetCheck Check(ObservedServing serving) =>
        CheckInput.Healthy().WithEvidence(s => s.With(SetEvidence.Serving, serving))["Serving"];
}
