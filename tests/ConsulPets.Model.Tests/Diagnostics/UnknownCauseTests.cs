using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using static ConsulPets.Model.Tests.Diagnostics.GivenTrouble;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>Advice needs evidence. Without it, a finding has the facts, and the command that shows more.</summary>
public sealed class UnknownCauseTests
{
    private const string Diagnose = "Get-ConsulDiagnostic consul";
    private const string Error = "2026-12-26T03:13:36.031Z [ERROR] agent: ";

    private static readonly PetSetObservation Silent = Given
        .Healthy()
        .NotReadyFor(90, "consul-0", "consul-1", "consul-2")
        .NoConsul();

    [Fact]
    public void Crash_is_not_blamed_on_the_template()
    {
        Cause cause = Given.Healthy().Crashing("consul-1").CauseOf(Log("consul-1", "panic: nil map"))!;

        Assert.Equal((string.Empty, Diagnose), (cause.Remedy, $"{cause.Fix!.ToCommand("consul")}"));
    }

    [Fact]
    public void Server_that_does_not_respond_shows_the_ports_that_it_has_opened()
    {
        Cause cause = Silent.CauseOf(Banner("[0.0.0.0] (HTTP: -1, HTTPS: 8501)"))!;

        Assert.Contains("HTTP: -1, HTTPS: 8501", cause.Text, StringComparison.Ordinal);
        Assert.Equal(Diagnose, $"{cause.Fix!.ToCommand("consul")}");
    }

    [Theory]
    [InlineData("[127.0.0.1]", true)]
    [InlineData("[0.0.0.0]", false)]
    public void Client_address_is_blamed_only_if_it_is_loopback(string address, bool isBlamed)
    {
        Evidence evidence = Banner($"{address} (HTTP: 8500)") with
        {
            LocalApiResponses = new Dictionary<string, string> { ["consul-0"] = "\"10.0.0.1:8300\"" },
        };

        Assert.Equal(isBlamed, Silent.CauseOf(evidence)!.Text.Contains("client_addr", StringComparison.Ordinal));
    }

    [Fact]
    public void Flood_of_symptoms_does_not_bury_an_error_of_the_start()
    {
        string flood = string.Concat(Enumerable.Repeat($"{Error}no vote\n{Error}no snapshot\n", 20));
        LogTail log = Log("consul-1", flood).Logs[0] with
        {
            Start = Log("consul-1", $"{Error}rare problem\n{flood}").Logs[0].Lines,
        };

        Cause cause = Given
            .Healthy()
            .NotReadyFor(90, "consul-1")
            .Unhealthy("consul-1")
            .CauseOf(new() { Logs = [log] })!;

        Assert.Contains("rare problem", cause.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("exceeded quota: compute", true)]
    [InlineData("serviceaccount \"consul\" not found", false)]
    public void Quota_is_blamed_only_if_Kubernetes_names_one(string reason, bool isBlamed)
    {
        PetSetObservation set = Given.Healthy() with { Pods = [] };
        var evidence = new Evidence { Warnings = [new("consul", "FailedCreate", $"create failed error: {reason}")] };

        Assert.Equal(isBlamed, set.CauseOf(evidence)!.Remedy.Contains("quota", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(600, "Restart-ConsulPet consul-1 -PetSet consul -Wait")]
    [InlineData(-5, Diagnose)]
    public void Restart_is_not_suggested_again_if_the_server_has_not_been_healthy_since(int healthySeconds, string fix)
    {
        DateTimeOffset start = Given.Now.AddMinutes(-20);
        PetSetObservation set = Given
            .Healthy()
            .Unhealthy("consul-1")
            .Pod("consul-1", pod => pod with { Containers = [new("consul", true, start, 0, null, null)] })
            .Consul(consul =>
                consul with
                {
                    Health =
                    [
                        .. consul.Health!.Select(health =>
                            health with
                            {
                                StableSince = start.AddSeconds(healthySeconds),
                            }
                        ),
                    ],
                }
            );

        ConsulPetSetCheck finding = CheckInput.Of(set).Diagnosed().Run()[0];

        Assert.Equal(("NotKnown", fix), (finding.Cause, finding.Fix));
        Assert.Contains(Diagnose, $"{finding.Detail} {finding.Fix}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("x509: certificate is valid for server.dc1.consul, not consul-server.default.svc", false)]
    [InlineData("ACLs already bootstrapped but unable to find the bootstrap token", true)]
    public void Token_is_not_called_lost_if_the_Job_has_never_created_it(string error, bool isLost)
    {
        var pod = new PodState("default", "acl-init-1", "uid", "job");
        var job = new ObservedComponent(new("Job", "default", "acl-init"), ObservedComponent.AclJob, [pod])
        {
            Explanation = new(pod, [], [new(new(ConsulLogLevel.Error, error), 9)]),
        };

        ConsulPetSetCheck finding = CheckInput
            .Of(Given.Healthy().Denied() with { TokenProblem = "The Secret is missing." })
            .WithEvidence(around => around.WithResult(SetEvidence.Components, new(new ObservedComponents([job]))))[
            "Consul"
        ];

        Assert.Equal(isLost, finding.Detail.Contains("acl-token.md", StringComparison.Ordinal));
        Assert.Equal(!isLost, finding.Detail.Contains(error, StringComparison.Ordinal));
    }

    [Fact]
    public void Missing_token_is_explained_by_a_pause_of_the_chart()
    {
        var labels = new Dictionary<string, string> { ["chart"] = "consul-helm" };
        PetSetObservation set = Given
            .Healthy()
            .Denied()
            .Workload(workload => workload with { TemplateLabels = labels, Partition = 99 });
        set = set with { TokenProblem = "The Secret is missing." };

        string[] texts = [CheckInput.Of(set)["Consul"].Detail, $"{ConsulPreconditions.Check(set)?.Advice}"];

        Assert.All(texts, static text =>
            Assert.Contains("Rolling out a change yourself", text, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Token_is_not_called_lost_before_there_is_a_leader_to_create_it()
    {
        PetSetObservation set = Given.Healthy().NoLeader().Consul(static view => view with { FilteredByAcls = true });

        ConsulPetSetCheck finding = CheckInput.Of(set with { TokenProblem = "The Secret is missing." })["Consul"];

        Assert.DoesNotContain("acl-token.md", finding.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "acl-token.md")]
    [InlineData(false, "Test-ConsulPetSet consul")]
    public void Error_calls_a_token_lost_only_if_it_has_existed(bool isTokenUnknown, string expected)
    {
        PetSetObservation set = Given.Healthy().Denied().Consul(view => view with { IsTokenUnknown = isTokenUnknown });

        PlanRefusal? refusal = ConsulPreconditions.Check(set with { TokenProblem = "The Secret is of no use." });

        Assert.Contains(expected, $"{refusal?.Advice}", StringComparison.Ordinal);
    }

    private static Evidence Banner(string listeners)
    {
        LogTail log = Log("consul-0", $"==> Starting Consul agent...\n   Client Addr: {listeners}").Logs[0];
        return new() { Logs = [log with { Lines = [], Start = log.Lines }] };
    }
}
