using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Services;

/// <content>A check that finds a fault must not pass when one of its reads fails.</content>
public sealed partial class TestConsulServiceTests
{
    private const string RedirectToDb =
        """{"Chain":{"StartNode":"r","Nodes":{"r":{"Resolver":{"Target":"a"}}},"Targets":{"a":{"Service":"db"}}}}""";

    // Each name starts with the check that finds the fault.
    private static readonly Dictionary<string, (string Arguments, Action<TestConsulServiceTests> Arrange)> Faults =
        new()
        {
            ["Servers: unhealthy voter"] = ("web", test => test.Set.Consul.Fail(2)),
            ["Pod: init container fails"] = ("web", test => test.StopInInit()),
            ["Pod: cannot be created"] = ("web", test => test.RejectNewPods()),
            ["Pod: not injected"] = ("-Pod shop/web-1", test => test.NameUninjectedPod()),
            ["Login: no auth method"] = ("web", test => test.Answer("acl/auth-methods", "[]")),
            ["Login: token of another service"] = ("web", test => test.IssueTokenForAnotherService()),
            ["Login: denied request"] = ("web", test => test.LogDenial()),
            ["Registration: no proxy"] = ("web", test => test.Answer("health/connect/web", "[]")),
            ["Registration: Pod is gone"] = ("web", test => test.AddInstanceWithoutPod("worker-2")),
            ["Health: critical proxy"] = ("web", test => test.ChangeInstances("connect", "passing", "critical")),
            ["Discovery: unknown tag"] = ("v2.web.service.consul", _ => { }),
            ["Discovery: empty target"] = ("web", test => test.Answer("discovery-chain/web", RedirectToDb)),
            ["Discovery: resource is not synced"] = ("web", test => test.AddUnsyncedResolver()),
            ["Discovery: DNS omits warnings"] = ("web", test => test.OmitWarningsFromDns()),
            ["Intention: target is denied"] = ("web -From web", test => test.RedirectToDeniedTarget()),
            ["Traffic: refused"] = ("web -FromPod shop/caller", test => test.RefuseConnections()),
            ["Traffic: wrong address for Consul"] = ("-Pod shop/web-1 -Deep -FromPod shop/caller", test =>
                test.MisnameConsul()
            ),
            ["Upstream: no proxy"] = ("db -From web", test => test.Answer("health/service/db", Instances)),
            ["Upstream: no peering"] = ("web -From east/api", test =>
                test.Answer(
                    "config/exported-services/default",
                    """{"Services":[{"Name":"*","Consumers":[{"Peer":"east"}]}]}"""
                )
            ),
        };

    private readonly TestClock clock = TestClock.Skipping();
    private bool isMemoryFull;

    public static TheoryData<string> FaultNames => [.. Faults.Keys];

    [Fact]
    public void Each_check_has_a_fault()
    {
        Type resultType = Shell.Ok("Test-ConsulService web @kube").Output[0].BaseObject.GetType();
        string[] checks = resultType.Assembly.GetType("ConsulPets.Services.ServiceCheckName")!.GetEnumNames();
        Assert.Empty(checks.Except(Faults.Keys.Select(name => name.Split(':')[0])));
    }

    [Theory]
    [MemberData(nameof(FaultNames))]
    [Trait(Tier.Trait, Tier.CI)]
    public void Check_with_a_fault_does_not_pass_when_a_read_fails(string fault)
    {
        string check = fault.Split(':')[0];
        (string arguments, Action<TestConsulServiceTests> arrange) = Faults[fault];
        Shell.Host.Clock = clock;
        LimitMemory(instanceCount: 100_000);
        arrange(this);
        Assert.Matches($"{check}: (Failed|Warning)", Results(arguments));

        string[] allRequests = [.. Server.Requests.Select(request => request.PathAndQuery).Distinct()];
        IEnumerable<string> requests = allRequests.Where(request =>
            ServersPattern().IsMatch(request) == (check == "Servers")
        );

        var falsePasses = new List<string>();
        foreach (string request in requests)
        {
            Run(request, ForbidAsync);
            Run(request, TimeOutAsync);
            if (LargeReadPattern().IsMatch(request))
            {
                Run(request, FillMemory);
            }
        }

        Assert.True(falsePasses.Count == 0, string.Join('\n', falsePasses));

        void Run(string request, Func<FakeCall, Task?> failure)
        {
            isMemoryFull = false;
            Server.Interceptor = call => call.Request.PathAndQuery == request ? failure(call) : null;
            IEnumerable<string> results = Shell
                .Run($"Test-ConsulService {arguments} @kube")
                .Output.Select(static result => $"{result}");
            string? pass = results.FirstOrDefault(result =>
                result.Contains($"{check}: Passed", StringComparison.Ordinal)
            );

            // The reader role cannot list Deployments, so the check judges the Pods and names the rest.
            bool mayPass = failure == ForbidAsync && request.Contains("/deployments", StringComparison.Ordinal);
            if (pass is not null && !(mayPass && pass.Contains("Not checked", StringComparison.Ordinal)))
            {
                falsePasses.Add($"{failure.Method.Name} {request}");
            }
        }
    }

    [Fact]
    public void Full_server_is_not_asked_for_instances()
    {
        LimitMemory(instanceCount: 100_000);
        isMemoryFull = true;
        First("Registration: Unknown: .*too little free memory");
        Assert.DoesNotContain(Server.Requests, request =>
            request.Path.Contains("/v1/health/", StringComparison.Ordinal)
        );
    }

    [Fact]
    public Task Small_catalog_needs_one_round_trip_with_a_memory_limit()
    {
        LimitMemory(instanceCount: 100);
        return Repeated_command_needs_one_round_trip();
    }

    [Fact]
    public void Healthy_service_succeeds_without_logs_and_custom_resources()
    {
        AddInjector();
        Server.On("GET", ".*/log", call => call.StatusAsync(500, "InternalError", "no route to the kubelet"));
        Server.On("GET", "/apis/consul.hashicorp.com/.*", ForbidAsync);
        Assert.DoesNotMatch("Failed|Unknown|Warning", Results("web"));
    }

    [Fact]
    public void Pods_pass_without_the_permission_for_Deployments()
    {
        RejectNewPods();
        Server.On("GET", ".*/deployments", static call => DenyAsync(call, "list", "deployments"));
        Assert.Matches("Pod: Passed: .*Not checked: whether the Deployment", Results("web"));
    }

    private static Task ForbidAsync(FakeCall call) =>
        call.Request.Path.Contains("/proxy/", StringComparison.Ordinal)
            ? call.TextAsync(403, "Permission denied")
            : DenyAsync(call, "list", "objects");

    private static Task DenyAsync(FakeCall call, string verb, string resource) =>
        call.StatusAsync(
            403,
            "Forbidden",
            $"{resource} is forbidden: User \"u\" cannot {verb} resource \"{resource}\""
        );

    private static Task TimeOutAsync(FakeCall call) => call.StatusAsync(504, "Timeout", "the request timed out");

    // The metrics are then due again, so the next large read finds the server full.
    private Task? FillMemory(FakeCall call)
    {
        isMemoryFull = true;
        clock.Freeze(TimeSpan.FromSeconds(3), isAsleep: false);
        return null;
    }

    [GeneratedRegex("/v1/(agent/metrics|health/|catalog/|acl/tokens)")]
    private static partial Regex LargeReadPattern();

    [GeneratedRegex("/apis/apps/(?!.*/deployments)|/v1/(status/|operator/|agent/members)")]
    private static partial Regex ServersPattern();

    // The heap of a full server is so large that no command waits for a garbage collection.
    private void LimitMemory(int instanceCount)
    {
        foreach (FakeMember server in Set.Consul.Members)
        {
            Set.Cluster.Change("default", "pods", server.Name, pod =>
                pod["spec"]!["containers"]![0]!["resources"] = JsonNode.Parse("""{"limits":{"memory":"500Mi"}}""")
            );
        }

        Server.On("GET", ".*/agent/metrics", call =>
            call.AnswerAsync(200, FormatMetrics(isMemoryFull ? 990 << 20 : 100 << 20))
        );

        string FormatMetrics(int bytes) =>
            $$"""
                { "Gauges": [{ "Name": "consul.runtime.alloc_bytes", "Value": {{bytes}} },
                             { "Name": "consul.runtime.sys_bytes", "Value": {{bytes}} },
                             { "Name": "consul.state.service_instances", "Value": {{instanceCount}} },
                             { "Name": "consul.state.nodes", "Value": 20 }] }
                """;
    }

    private void RejectNewPods()
    {
        const string Deployments = """
            { "items": [{ "metadata": { "name": "web", "namespace": "shop" }, "status": { "conditions": [
              { "type": "ReplicaFailure", "status": "True", "reason": "FailedCreate", "message": "quota" }] } }] }
            """;
        ChangePod(static pod =>
        {
            pod["metadata"]!["ownerReferences"] = JsonNode.Parse("""[{"kind":"ReplicaSet","name":"web-abc"}]""");
            pod["metadata"]!["labels"]!["pod-template-hash"] = "abc";
        });
        Server.On("GET", ".*/deployments", 200, Deployments);
    }

    private void IssueTokenForAnotherService()
    {
        Server.On("GET", ".*/acl/tokens", call =>
            call.AnswerAsync(200, call.Parameter("servicename") is null ? Tokens : "[]")
        );
        Answer("acl/token/a", """{"ServiceIdentities":[{"ServiceName":"api"}]}""");
    }

    private void LogDenial() =>
        Server.On("GET", ".*/consul-0/log", call =>
            call.TextAsync(200, "2999-01-01T00:00:00.000Z [ERROR] url=/v1/kv/a from=10.9.0.1:4711 Permission denied")
        );

    private void AddUnsyncedResolver()
    {
        const string Resolvers = """
            { "items": [{ "metadata": { "name": "web", "namespace": "shop" },
                          "status": { "conditions": [{ "type": "Synced", "status": "False" }] } }] }
            """;
        AddInjector();
        Server.On("GET", ".*/serviceresolvers", 200, Resolvers);
    }

    private void OmitWarningsFromDns()
    {
        Answer("agent/self", """{"DebugConfig":{"DNSOnlyPassing":true}}""");
        ChangeInstances("service", "passing", "warning");
    }

    private void RedirectToDeniedTarget()
    {
        Answer("discovery-chain/web", RedirectToDb);
        Answer("connect/intentions/match", """{"web":[{"SourceName":"web","Action":"allow"}]}""");
    }
}
