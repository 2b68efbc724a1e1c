using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Diagnostics;

public class ServingCheckTests
{
    private static readonly string[] Servers = ["consul-0", "consul-1", "consul-2"];
    private static readonly ListedService Headless = new("consul", IsHeadless: true, Servers, []);
    private static readonly ListedService Client = new(
        "consul-client",
        IsHeadless: false,
        Servers,
        [new("http", 8500, IsUdp: false, 8500)]
    );

    private static readonly ObservedServing Fine = new()
    {
        Reads = new Dictionary<string, ObservedReads> { ["consul-0"] = new(ReadResult.Answered) },
        Services = new([Headless, Client]),
        ClientService = Client.Name,
    };

    [Theory]
    [InlineData(
        """error="Post \"https://kubernetes.default.svc/apis\": tls: x509: unknown authority" """,
        "The server"
    )]
    [InlineData("""error="tls: failed to verify certificate: x509: unknown authority" """, null)]
    public void Certificate_error_of_an_outgoing_request_belongs_to_the_server(string text, string? culprit)
    {
        LineMeaning meaning = LineMeanings.Classify(new(ConsulLogLevel.Error, text), LogOrigin.Server);
        Assert.Equal((true, culprit), (meaning.IsHarmful, meaning.Text?[.."The server".Length]));
    }

    [Theory]
    [InlineData(true, false, CheckResult.Passed)]
    [InlineData(false, false, CheckResult.Warning)]
    [InlineData(true, true, CheckResult.Warning)]
    public void Blocked_endpoints_are_a_warning_if_servers_differ_or_answer_nothing(
        bool isEverywhere,
        bool blocksAll,
        CheckResult result
    )
    {
        var blocked = new ObservedReads(ReadResult.Answered) { BlockedEndpoints = ["/v1/kv"], BlocksAll = blocksAll };
        var reads = new Dictionary<string, ObservedReads>
        {
            ["consul-0"] = blocked,
            ["consul-1"] = isEverywhere ? blocked : new(ReadResult.Answered),
        };
        ConsulPetSetCheck check = Check(Fine with { Reads = reads });
        Assert.Equal(result, check.Result);
        Assert.Contains("blocks /v1/kv on consul-0", check.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(nameof(ReadResult.Answered), CheckResult.Passed)]
    [InlineData(nameof(ReadResult.Throttled), CheckResult.Failed)]
    [InlineData(nameof(ReadResult.Failed), CheckResult.Failed)]
    [InlineData(nameof(ReadResult.NoResponse), CheckResult.Warning)]
    public void Error_from_Consul_fails_the_check(string reads, CheckResult result) =>
        Assert.Equal(
            result,
            Check(
                Fine with
                {
                    Reads = new Dictionary<string, ObservedReads>
                    {
                        ["consul-1"] = new(Enum.Parse<ReadResult>(reads), "x"),
                    },
                }
            ).Result
        );

    [Fact]
    public void Missing_Service_of_an_own_set_is_created_again()
    {
        ConsulPetSetCheck check = Check(Fine with { Services = new([Client]) });
        Assert.Equal((CheckResult.Failed, "New-ConsulPetSet consul"), (check.Result, check.Fix));
    }

    [Fact]
    public void Service_that_a_handwritten_set_names_but_does_not_join_can_be_missing() =>
        Assert.Equal(CheckResult.Passed, Check(Fine with { Services = new([]), ClientService = null }).Result);

    [Fact]
    public void Client_Service_can_be_replaced_with_another()
    {
        Assert.Equal(
            CheckResult.Passed,
            Check(Fine with { Services = new([Headless, Client with { Name = "api" }]) }).Result
        );
        Assert.Equal(CheckResult.Warning, Check(Fine with { Services = new([Headless]) }).Result);
    }

    [Theory]
    [InlineData(true, CheckResult.Failed)]
    [InlineData(false, CheckResult.Passed)]
    public void Service_with_a_selector_must_select_a_server(bool hasSelector, CheckResult result)
    {
        Dictionary<string, string> selector = hasSelector ? new() { ["app"] = "other" } : [];
        ListedService client = Client with { Servers = [], Selector = selector };
        Assert.Equal(result, Check(Fine with { Services = new([Headless, client]) }).Result);
    }

    [Fact]
    public void One_port_of_a_kind_must_lead_to_Consul()
    {
        ListedPort off = new("https", 8443, IsUdp: false, 8443);
        Assert.Equal(CheckResult.Passed, With(off, Client.Ports[0]).Result);
        Assert.Equal(CheckResult.Passed, With(off with { IsOfSidecar = true }).Result);
        Assert.EndsWith("Set 'targetPort' to 8500.", With(off).Detail, StringComparison.Ordinal);
        Assert.Equal(CheckResult.Failed, With(new ListedPort("ui", 80, IsUdp: false, null)).Result);

        static ConsulPetSetCheck With(params ListedPort[] ports) =>
            Check(Fine with { Services = new([Headless, Client with { Ports = ports }]) });
    }

    [Fact]
    public void Client_at_the_connection_limit_is_named()
    {
        ConsulPetSetCheck check = Check(
            Fine with
            {
                LimitedClients = [new("consul-0", 8500, "10.0.0.9", 200)],
                Pods = new Dictionary<string, string> { ["10.0.0.9"] = "shop/app" },
            }
        );
        Assert.Matches(
            "^The Pod 'shop/app' holds 200 connections to consul-0.*limits.http_max_conns_per_client",
            check.Detail
        );
    }

    [Theory]
    [InlineData(18, CheckResult.Warning)]
    [InlineData(6, CheckResult.Passed)]
    public void Server_that_is_throttled_most_of_the_time_is_a_warning(int throttled, CheckResult result) =>
        Assert.Equal(
            result,
            Input(Fine with { Throttling = [new("consul-1", 20, throttled)] })
                .WithEvidence(static s => s.With(SetEvidence.Limits, Small))["Serving"]
                .Result
        );

    [Fact]
    public void Throttling_is_the_cause_of_unhealthy_servers()
    {
        var evidence = new Evidence { Throttling = [new("consul-1", 20, 20)], Limits = Small };
        ConsulPetSetCheck first = Input(Fine)
            .WithObservation(static set => set.NotReadyFor(90, "consul-1").Unhealthy("consul-1"))
            .Diagnosed(evidence)
            .Run()[0];

        Assert.Equal(("Serving", "CpuThrottled"), (first.Name, first.Cause));
        Assert.Contains("requests = @{ cpu = '1' }; limits = @{ cpu = '1' }", first.Fix, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(20, 0, CheckResult.Passed)]
    [InlineData(500, 0, CheckResult.Warning)]
    [InlineData(0, 20, CheckResult.Warning)]
    public void Rate_limit_that_refuses_many_requests_is_a_warning(int reads, int writes, CheckResult result) =>
        Assert.Equal(
            result,
            Input(Fine)
                .WithEvidence(s =>
                    s.With(
                        SetEvidence.Loads,
                        new([new("consul-0", 1, 1) { RefusedReads = reads, RefusedWrites = writes }])
                    )
                )["Serving"]
                .Result
        );

    [Fact]
    public void Mesh_without_a_root_fails_with_the_error_of_the_leader()
    {
        ObservedServing log = GivenLog.Of(
            "consul-0",
            "[ERROR] connect.ca: Failed to initialize Connect CA: error=\"unknown CA provider\"",
            100
        );
        ConsulPetSetCheck first = CheckInput
            .Healthy()
            .WithEvidence(s =>
                s.WithResult(SetEvidence.MeshCA, new(new ObservedMeshCA(null, []))).With(SetEvidence.Serving, log)
            )
            .Run()[0];
        Assert.Matches("^MeshCA: Failed: No service can get a mesh certificate.*unknown CA provider", $"{first}");
    }

    [Fact]
    public void Unreachable_primary_comes_first_and_no_check_asks_for_a_token()
    {
        IReadOnlyList<ConsulPetSetCheck> checks = Input(Fine)
            .WithObservation(static set => set with { Consul = set.Consul! with { FilteredByAcls = true } })
            .WithEvidence(static s =>
                s.WithResult(SetEvidence.Replication, new(new ObservedReplication("dc1", "No path to datacenter")))
            )
            .Run();

        Assert.Matches("^Wan: Failed: .*primary datacenter dc1", $"{checks[0]}");
        Assert.DoesNotContain(checks, static check =>
            $"{check.Detail} {check.Fix}".Contains("-Token", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Warning_about_data_comes_before_those_about_settings()
    {
        CheckInput input = Input(Fine)
            .MinQuorum(0)
            .Budgets()
            .WithObservation(static set =>
                set with
                {
                    Claims = [],
                    Pods = [.. set.Pods.Select(static pod => pod with { DataClaim = null, KeepsData = false })],
                }
            )
            .WithObservation(static set => set.Workload(static workload => workload with { ClaimTemplates = [] }));
        Assert.Equal(["Volumes", "MinQuorum", "Budget"], input.Run().Take(3).Select(static check => check.Name));
    }

    private static ObservedLimits Small =>
        new(Resources: JsonNode.Parse("""{"requests":{"cpu":"100m"},"limits":{"cpu":"100m"}}""")!.AsObject())
        {
            CpuLimit = 0.1m,
        };

    [Fact]
    public void Servers_that_block_all_reads_pass_if_applications_have_client_agents()
    {
        var reads = new Dictionary<string, ObservedReads>
        {
            ["consul-0"] = new(ReadResult.Answered) { BlockedEndpoints = ["/v1/kv"], BlocksAll = true },
        };
        CheckInput input = Input(Fine with { Reads = reads })
            .WithObservation(static set =>
                set.Plus(Given.Member("worker-7", ConsulMemberStatus.Alive).Tagged("role", "node"))
            );
        Assert.Equal(CheckResult.Passed, input["Serving"].Result);
    }

    [Theory]
    [InlineData("consul-1", CheckResult.Warning)]
    [InlineData("consul-7", CheckResult.Failed)]
    public void Client_Service_must_select_all_ready_servers(string server, CheckResult result)
    {
        ObservedServing serving = Fine with { Services = new([Headless, Client with { Servers = [server] }]) };

        Assert.Equal(result, Check(serving).Result);
    }

    [Fact]
    public void Services_are_not_called_faultless_during_an_operation()
    {
        ObservedServing serving = Fine with { Services = new([Headless, Client with { Servers = ["consul-1"] }]) };

        ConsulPetSetCheck check = Input(serving).Unfinished(OperationKind.Update, 3, 3)["Serving"];

        Assert.Equal(CheckResult.Passed, check.Result);
        Assert.DoesNotContain("no fault", check.Detail, StringComparison.Ordinal);
        Assert.Contains("whether the Services select all servers", check.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "consul-1", false)]
    [InlineData(true, "consul-7", true)]
    [InlineData(false, "consul-1", true)]
    public void Abandoned_selector_needs_kubectl_only_in_an_outage_or_without_a_rollout(
        bool hasRollout,
        string server,
        bool needsKubectl
    )
    {
        var selector = new TemporarySelector(
            Client.Name,
            new Dictionary<string, string> { [TemporarySelector.PodNameLabel] = server }
        );
        CheckInput input = Input(
            Fine with
            {
                Services = new([Headless, Client with { Servers = [server], Temporary = selector }]),
                Selector = selector,
                IsSelectorAbandoned = true,
            }
        );
        if (hasRollout)
        {
            input = input.Unfinished(OperationKind.Update, 3, 3);
        }

        string fixes = string.Join('\n', input.Run().Select(static check => check.Fix));

        Assert.Equal(needsKubectl, fixes.Contains("kubectl patch", StringComparison.Ordinal));
        Assert.Equal(hasRollout, fixes.Contains("Update-ConsulPetSet", StringComparison.Ordinal));
    }

    [Fact]
    public void Fix_restores_all_Services_that_have_the_same_abandoned_selector()
    {
        var labels = new Dictionary<string, string> { [TemporarySelector.PodNameLabel] = "consul-1" };
        ListedService ui = Client with { Name = "ui", Temporary = new("ui", labels) };
        ListedService dns = Client with { Name = "dns", Temporary = new("dns", labels) };

        ConsulPetSetCheck check = Check(
            Fine with
            {
                Services = new([Headless, Client, dns, ui]),
                Selector = dns.Temporary,
                IsSelectorAbandoned = true,
            }
        );

        Assert.Matches("the Services 'dns', 'ui'", check.Detail);
        Assert.Matches("\"dns\".*\"ui\".*kubectl patch", check.Fix);
    }

    [Theory]
    [InlineData("consul-0", CheckResult.Warning)]
    [InlineData("consul-1", CheckResult.Failed)]
    public void Selected_server_that_answers_reads_slowly_is_not_down(string server, CheckResult result)
    {
        var labels = new Dictionary<string, string> { [TemporarySelector.PodNameLabel] = server };
        var selector = new TemporarySelector(Client.Name, labels);
        ObservedServing serving = Fine with
        {
            Services = new([Headless, Client with { Servers = [server], Temporary = selector }]),
            Selector = selector,
            IsSelectorAbandoned = true,
            Outage = new(selector, [server]),
        };

        Assert.Equal(result, Check(serving).Result);
    }

    [Fact]
    public void Outage_of_a_Service_without_DNS_names_only_that_Service()
    {
        var labels = new Dictionary<string, string> { [TemporarySelector.PodNameLabel] = "consul-1" };
        var selector = new TemporarySelector("ui", labels);
        ListedService ui = Client with { Name = "ui", Ports = [], Servers = ["consul-1"], Temporary = selector };
        ObservedServing serving = Fine with
        {
            Services = new([Headless, Client, ui]),
            Selector = selector,
            Outage = new(selector, ["consul-1"]),
        };

        Assert.Contains("requests to the Service 'ui' fail now", Check(serving).Detail, StringComparison.Ordinal);
    }

    private static ConsulPetSetCheck Check(ObservedServing serving) => Input(serving)["Serving"];

    private static CheckInput Input(ObservedServing serving) =>
        CheckInput
            .Healthy()
            .WithObservation(static set => set.Workload(static workload => workload with { ServiceName = "consul" }))
            .WithObservation(static set =>
                set.Reporting(static _ =>
                    new()
                    {
                        ["HTTPPort"] = "8500",
                        ["HTTPSPort"] = "-1",
                        ["HTTPMaxConnsPerClient"] = "200",
                    }
                )
            )
            .WithEvidence(s => s.With(SetEvidence.Serving, serving));
}
