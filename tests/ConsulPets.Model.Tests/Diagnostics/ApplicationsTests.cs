using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class ApplicationsTests
{
    private static readonly ListedPort Api = new("http", 80, IsUdp: false, 8500);
    private static readonly ListedPort Udp = new("dns-udp", 53, IsUdp: true, 8600);
    private static readonly ListedService Client = new("consul-client", IsHeadless: false, ["consul-0"], [Api, Udp]);
    private static readonly ClientEndpoint Http = new(Client, Api, EndpointKind.Http, 8500);
    private static readonly ClientEndpoint Dns = new(Client, Udp, EndpointKind.Dns, 8600);

    private static readonly Dictionary<string, ObservedApplications> Findings = new()
    {
        ["Failed: .*does not exist"] = Seen() with { Services = [] },
        ["Failed: .*no port for Consul's HTTP API"] = Seen(new EndpointResult(Dns, EndpointOutcome.Answered)),
        ["Failed: A Pod cannot connect.*selects no server"] = Seen(
            Refused(Http with { Service = Client with { Servers = [] } })
        ),
        ["Failed: .*leads to port 80, and HTTP is at port 8500"] = Seen(
            Refused(Http with { Port = Api with { Target = 80 } })
        ),
        ["Failed: .*do not offer HTTP"] = Seen(Refused(Http with { ListeningPort = null })),
        ["Failed: .*cannot connect.*The cause is not known"] = Seen(Refused(Http)),
        ["Unknown: .*cause is not known.*NetworkPolicy 'deny'"] = Seen(Refused(Http)) with { Policies = ["deny"] },
        ["Failed: A Pod cannot resolve.*DNS of the cluster"] = Seen(
            new EndpointResult(Http, EndpointOutcome.NotResolved)
        ),
        ["Failed: .*status 429.*limits"] = Seen(new EndpointResult(Http, EndpointOutcome.Throttled, "status 429")),
        ["Failed: A Pod cannot read.*status 500"] = Seen(
            new EndpointResult(Http, EndpointOutcome.Rejected, "status 500")
        ),
        ["Failed: A DNS query"] = Seen(new(Http, EndpointOutcome.Answered), Refused(Dns)),
        ["Unknown: The check did not run, because no node has room"] = Seen() with { Obstacle = "no node has room" },
        ["Passed: .*consul-client:80. DNS answers"] = Seen(
            new(Http, EndpointOutcome.Answered),
            new(Dns, EndpointOutcome.Answered)
        ),
        ["Passed: .*DNS was not asked"] = Seen(new(Http, EndpointOutcome.Answered), new(Dns, EndpointOutcome.NotAsked)),
        ["Passed: .*consul-client:80"] = Seen(new EndpointResult(Http, EndpointOutcome.Answered)) with
        {
            PublishedService = "replaced",
        },
        ["Skipped: No Service"] = new([]),
    };

    public static TheoryData<string> Patterns => [.. Findings.Keys];

    [Theory]
    [MemberData(nameof(Patterns))]
    public void Result_names_the_step_and_the_cause(string pattern) =>
        Assert.Matches($"^Applications: {pattern}", $"{Check(Findings[pattern])}");

    [Fact]
    public void Service_without_a_healthy_instance_and_an_endless_session_come_first_and_pass()
    {
        var discovery = new ObservedDiscovery
        {
            Unavailable = new([new("orders", "service:orders-a", "no such host")]),
            Sessions = new([
                new("a", "leader", "consul-0", true),
                new("b", "vault", "consul-0", true) { HasTtlOrCustomCheck = true },
                new("c", "app", "agent-1", true),
            ]),
        };
        ObservedApplications applications = Seen(new EndpointResult(Http, EndpointOutcome.Answered));

        ConsulPetSetCheck first = CheckInput
            .Healthy()
            .WithEvidence(around =>
                around
                    .WithDeep()
                    .WithResult(SetEvidence.Applications, new(applications))
                    .With(SetEvidence.Discovery, discovery)
            )
            .Run()
            .First(static check => check.Result == CheckResult.Passed);

        Assert.Matches(
            "^Applications: Passed: No instance of 'orders' is healthy.*no such host.*Test-ConsulService "
                + "orders.* the session 'leader' outlive",
            $"{first}"
        );
    }

    [Fact]
    public void Check_without_permission_fails_the_gate()
    {
        CheckInput input = CheckInput
            .Healthy()
            .WithEvidence(static around =>
                around.WithDeep().WithResult(SetEvidence.Applications, new(CheckInput.Forbidden))
            );

        Assert.False(PetSetChecks.IsSuccess([input["Applications"]]));
    }

    [Theory]
    [InlineData("true", "Passed: .*harmless unless.*-For Dns")]
    [InlineData("false", "Warning: .*ACLs are off")]
    public void Empty_DNS_answer_is_a_fault_only_without_ACLs(string acls, string pattern)
    {
        ObservedApplications applications = Seen(
            new(Http, EndpointOutcome.Answered),
            new(Dns, EndpointOutcome.NotFound)
        );

        Assert.Matches(pattern, $"{Check(applications, Running("ACLsEnabled", acls))}");
    }

    [Fact]
    public void Certificate_must_have_the_name_only_if_the_creator_of_the_set_promises_it()
    {
        ObservedApplications applications = Seen(
            new EndpointResult(Http with { Kind = EndpointKind.Https }, EndpointOutcome.Answered) { LacksName = true }
        );
        CheckInput ours = CheckInput
            .Healthy()
            .Tls(100, 100)
            .WithObservation(static set =>
                set.Workload(static workload => workload with { CAConfigMap = "consul-ca" })
            );

        Assert.Equal(CheckResult.Failed, Check(applications, ours).Result);
        Assert.Equal(CheckResult.Passed, Check(applications with { PublishedService = null }, ours).Result);
    }

    [Theory]
    [InlineData("8600", "consul-client:80 headless:8500 consul-client:53")]
    [InlineData("-1", "consul-client:80 headless:8500")]
    public void Only_ports_that_lead_to_the_API_or_to_DNS_are_tried(string dnsPort, string tried)
    {
        ListedService[] services =
        [
            Client with
            {
                Name = "headless",
                IsHeadless = true,
                Ports = [Api, new("gossip", 8301, IsUdp: true, 8301)],
            },
            Client with
            {
                Name = "of-others",
                Servers = [],
            },
            Client,
        ];

        Assert.Equal(
            tried,
            string.Join(' ', ClientEndpoints.Find(Running("DNSPort", dnsPort).Observation, services, [Client.Name]))
        );
    }

    private static CheckInput Running(string setting, string value) =>
        CheckInput
            .Healthy()
            .WithObservation(set =>
                set with
                {
                    Servers =
                    [
                        new()
                        {
                            Pod = "consul-0",
                            Peers = 3,
                            Settings = new Dictionary<string, string> { [setting] = value },
                        },
                    ],
                }
            );

    private static EndpointResult Refused(ClientEndpoint entrance) => new(entrance, EndpointOutcome.NotConnected);

    private static ObservedApplications Seen(params EndpointResult[] results) =>
        new([Client]) { PublishedService = Client.Name, Results = results };

    private static ConsulPetSetCheck Check(ObservedApplications applications, CheckInput? input = null) =>
        (input ?? CheckInput.Healthy()).WithEvidence(around =>
            around.WithDeep().WithResult(SetEvidence.Applications, new(applications))
        )["Applications"];
}
