using ConsulPets.Diagnostics;
using ConsulPets.Services;

namespace ConsulPets.Model.Tests.Services;

public class TrafficRulesTests
{
    private static readonly TrafficOrigin Caller = new(Caller: new("shop", "web-1", "uid"));
    private static readonly TrafficPlan Plan = new(new("db.service.consul"), "consul", []);
    private static readonly DnsExpectation Catalog = new(["10.0.0.1"]);

    private static readonly Dictionary<string, TrafficOrigin> Origins = new()
    {
        ["caller"] = Caller,
        ["sidecar"] = Caller with { HasSidecar = true },
        ["replaced"] = Caller with { Obstacle = "the image lacks sh" },
        ["blocked"] = Caller with
        {
            Obstacle = "the image lacks sh",
            BlockingPolicy = new("shop", "deny", Select("web"), [], []),
        },
        ["unread"] = Caller with { Obstacle = "the image lacks sh", HasUncheckedPolicies = true },
        ["temporary"] = new(Caller: null),
    };

    [Theory]
    [InlineData("caller", false, "Connected Connected", "Passed")]
    [InlineData("caller", false, "Connected Refused", "Warning: 1 of 2 .*refused")]
    [InlineData("caller", false, "TimedOut", "Failed: .*times out")]
    [InlineData("caller", false, "Unreachable", "Failed: .*no route")]
    [InlineData("temporary", false, "Unreachable", "Warning: .*no route.*NetworkPolicy.*-FromPod")]
    [InlineData("replaced", false, "Connected", "Passed")]
    [InlineData("blocked", false, "Connected", "Unknown: .*NetworkPolicy shop/deny does not allow")]
    [InlineData("unread", false, "Connected", "Skipped: .*Not checked")]
    [InlineData("caller", false, "Unknown", "Unknown")]
    [InlineData("temporary", false, "TimedOut", "Warning: .*times out.*-FromPod")]
    [InlineData("temporary", false, "TimedOut Refused", "Failed: .*loopback.*NetworkPolicies.*-FromPod")]
    [InlineData("replaced", false, "TimedOut", "Warning: .*times out")]
    [InlineData("sidecar", false, "Connected", "Skipped: .*proves nothing")]
    [InlineData("caller", true, "Connected", "Skipped: .*proves nothing")]
    [InlineData("temporary", true, "Refused TimedOut", "Skipped: .*normal in a mesh")]
    public void Connection_proves_only_what_its_origin_can_show(
        string origin,
        bool isInMesh,
        string outcomes,
        string expected
    )
    {
        var results = new Dictionary<TrafficTarget, TrafficResult>();
        foreach (string outcome in outcomes.Split(' '))
        {
            results[new("10.0.0.1", 80 + results.Count)] = new(Enum.Parse<TrafficOutcome>(outcome), []);
        }

        AssertVerdict(
            expected,
            ConnectionRules.CheckInstances([.. results.Keys], new(Origins[origin], results), isInMesh, [])
        );
    }

    [Theory]
    [InlineData("10.0.0.1,,,", "Passed")]
    [InlineData("10.0.0.9,10.0.0.1,,", "Failed: Wrong answer.*final dot")]
    [InlineData("10.0.0.9,10.0.0.9,,", "Failed: Wrong answer.*not known")]
    [InlineData(",10.0.0.1,,", "Failed: .*search path")]
    [InlineData(",,10.0.0.9,", "Failed: .*do reach Consul")]
    [InlineData(",,,10.96.0.1", "Warning: .*does not forward")]
    [InlineData(",,,", "Failed: .*Neither does kubernetes")]
    public void Other_names_explain_an_answer(string answers, string expected) =>
        AssertVerdict(expected, CheckDns(answers, Catalog));

    [Fact]
    public void Missing_forwarding_fails_a_name_in_DNS() =>
        AssertVerdict("Failed: .*does not forward", CheckDns(",,,10.96.0.1", Catalog with { IsRequired = true }));

    [Fact]
    public void Missing_route_fails_an_address_that_no_Pod_has()
    {
        var target = new TrafficTarget("10.0.0.1", 80);
        var results = new Dictionary<TrafficTarget, TrafficResult> { [target] = new(TrafficOutcome.Unreachable, []) };

        AssertVerdict(
            "Failed: .*no Pod has this address",
            ConnectionRules.CheckInstances([target], new(Origins["temporary"], results), false, [target.Host])
        );
    }

    [Fact]
    public void Instance_that_Consul_checks_over_UDP_is_not_tried()
    {
        var instance = new CatalogInstance("statsd", "node", "10.0.0.1", 8125)
        {
            Checks = [new("check", "check", "passing", string.Empty, Type: "udp")],
        };

        Assert.Empty(TrafficPlan.Create("statsd", [instance], [], null).Instances);
    }

    [Theory]
    [InlineData("web", "db", 5432, false)]
    [InlineData("web", "db", 53, true)]
    [InlineData("web", "dns", 5432, true)]
    [InlineData("db", "web", 5432, false)]
    [InlineData("db", "admin", 5432, true)]
    [InlineData("other", "admin", 53, false)]
    public void Policy_blocks_a_connection_that_no_rule_can_allow(string selected, string peer, int port, bool blocks)
    {
        NetworkRule[] rules = [new([Select(peer)], [port])];
        NetworkPolicy[] policies =
        [
            new("shop", "allow", Select(selected), rules, rules),
            new("shop", "deny", Select(selected), [], []),
        ];

        Assert.Equal(blocks, NetworkPolicy.FindBlocking(policies, Pod("web"), Pod("db"), 5432) is not null);
    }

    [Fact]
    public void Policy_counts_only_if_it_treats_the_caller_differently()
    {
        var denyAll = new NetworkPolicy("shop", "deny", new(new Dictionary<string, string>(), []), [], null);
        var denyCaller = new NetworkPolicy("shop", "deny", Select("web"), null, []);

        Assert.True(Evaluate(denyAll) is { BlockingPolicy: null, HasUncheckedPolicies: false });
        Assert.NotNull(Evaluate(denyCaller).BlockingPolicy);
        Assert.True(
            Evaluate(denyCaller with { Egress = [new(null, null)] })
                is { BlockingPolicy: null, HasUncheckedPolicies: true }
        );

        static TrafficOrigin Evaluate(NetworkPolicy policy) =>
            NetworkPolicy.Evaluate(Origins["replaced"], [policy], Pod("web"), [(Pod("db"), 5432)]);
    }

    [Fact]
    public void Egress_rule_for_only_the_short_lived_Pod_proves_nothing_about_the_caller()
    {
        var labels = new Dictionary<string, string> { ["app.kubernetes.io/managed-by"] = "consulpets" };
        var policy = new NetworkPolicy("shop", "probes", new(labels, []), null, [new(null, null)]);

        TrafficOrigin origin = NetworkPolicy.Evaluate(Origins["replaced"], [policy], Pod("web"), [(Pod("db"), 5432)]);

        Assert.True(origin.HasUncheckedPolicies);
    }

    [Fact]
    public void Dns_is_not_blamed_without_evidence()
    {
        AssertVerdict("Skipped", CheckDns(",,,10.96.0.1", Catalog with { IsOptional = true }));
        AssertVerdict("Skipped", CheckDns(",,,10.96.0.1", Catalog with { IsDomainKnown = false }));
        AssertVerdict("Warning: .*ACLs hide", CheckDns(",,,10.96.0.1", Catalog with { IsHidden = true }));
        AssertVerdict("Failed: .*ACLs hide.*token", CheckDns(",,10.0.0.5,", Catalog with { IsHidden = true }));
        AssertVerdict("Failed: .*do reach Consul. The cause is not known.$", CheckDns(",,10.0.0.5,", Catalog));
        AssertVerdict("Skipped", CheckDns("10.0.0.9,,,", Catalog with { IsComplete = false }));
        AssertVerdict("Skipped", CheckDns("10.0.0.9,,,", new DnsExpectation(["db.example"])));
        AssertVerdict("Skipped", CheckDns(",,,", Catalog, Origins["replaced"] with { LacksResolver = true }));
    }

    [Theory]
    [InlineData("caller", "localhost", "Refused", "Failed: .*nothing in the Pod listens")]
    [InlineData("replaced", "localhost", "Refused", "Skipped")]
    [InlineData("sidecar", "localhost", "Connected", "Passed")]
    [InlineData("sidecar", "consul", "Connected", "Skipped")]
    public void Address_for_Consul_depends_on_the_origin(string origin, string host, string outcome, string expected)
    {
        var target = new TrafficTarget(host, 8500);
        var results = new Dictionary<TrafficTarget, TrafficResult>
        {
            [target] = new(Enum.Parse<TrafficOutcome>(outcome), []),
        };
        var consul = new ConsulAddressTraffic(new("CONSUL_HTTP_ADDR", target), null, new(Origins[origin], results));
        AssertVerdict(expected, ConnectionRules.CheckConsulAddress(consul));
    }

    [Fact]
    public void Plan_has_three_instances_with_usable_addresses()
    {
        string[] addresses = ["-e", "a b", "$(HOME)", "a/b", "", "127.0.0.1", "10.0.0.1", "fd00::1", "db", "db-2"];
        var plan = TrafficPlan.Create(
            "my db",
            addresses.Select(static address => new CatalogInstance("db", "node", address, 80)),
            [],
            null
        );
        Assert.Equal("10.0.0.1:80 [fd00::1]:80 db:80", string.Join(' ', plan.Targets));
    }

    private static ServicePod Pod(string app) =>
        new(new("shop", app, "uid", app), "default") { Labels = Select(app).Labels };

    private static LabelSelector Select(string app) => new(new Dictionary<string, string> { ["app"] = app }, []);

    /// <param name="answers">An address or nothing for each target of the plan.</param>
    private static CheckVerdict CheckDns(string answers, DnsExpectation expectation, TrafficOrigin? origin = null)
    {
        IEnumerable<TrafficResult> results = answers
            .Split(',')
            .Select(static address =>
                address.Length == 0
                    ? new TrafficResult(TrafficOutcome.NotResolved, [])
                    : new TrafficResult(TrafficOutcome.Resolved, [address])
            );
        return DnsAnswerRules.Check(Plan, new(origin ?? Caller, Plan.Targets.Zip(results).ToDictionary()), expectation);
    }

    private static void AssertVerdict(string pattern, CheckVerdict verdict) =>
        Assert.Matches($"^{pattern}", $"{verdict.Result}: {verdict.Detail}");
}
