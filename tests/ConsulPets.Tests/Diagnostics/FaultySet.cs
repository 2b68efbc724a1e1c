using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Fakes;
using ConsulPets.Tests.Hazards;

namespace ConsulPets.Tests.Diagnostics;

/// <summary>A set that answers every read of the checks. A fault of a single server is always on consul-0.</summary>
internal sealed class FaultySet
{
    private const string Namespace = "default";
    private const string ServerSecrets = "consul-server-secrets";

    private readonly HazardSet hazards;
    private readonly TestClock clock = TestClock.Skipping();

    public FaultySet(HazardSet hazards)
    {
        this.hazards = hazards;
        hazards.Shell.Host.Clock = clock;
        clock.Freeze(DateTimeOffset.UtcNow.AddMinutes(5) - clock.GetUtcNow(), isAsleep: false);
        Set.Consul.Settings["LogLevel"] = "INFO";
        Answer(".*/log", string.Empty);
        Answer(".*/agent/metrics", CreateMetrics());
        Answer(".*/v1/(session/list|query|kv/|health/state/critical)", "[]");
        Server.On("GET", ".*/exec", static call => ReportDiskAsync(call, free: 9_000_000));
    }

    public FakePetSet Set => hazards.Set;

    public FakeApiServer Server => hazards.Server;

    public static string CreateMetrics(double heap = 1e7, int writes = 10, int? commitTime = 3) =>
        JsonSerializer.Serialize(
            new
            {
                Gauges = new[]
                {
                    new { Name = "consul.runtime.alloc_bytes", Value = heap },
                    new { Name = "consul.runtime.sys_bytes", Value = heap },
                },
                Counters = new[] { new { Name = "consul.raft.apply", Sum = writes } },
                Samples = commitTime is null
                    ? []
                    : new[]
                    {
                        new
                        {
                            Name = "consul.raft.commitTime",
                            Count = 1,
                            Sum = commitTime,
                        },
                    },
            }
        );

    public void Answer(string path, string body) => Server.On("GET", path, 200, body);

    public void Misconfigure()
    {
        Set.Cluster.Remove(Namespace, "poddisruptionbudgets", "consul");
        Set.Cluster.Remove(Namespace, "services", "consul-client");
        Set.Cluster.Remove(string.Empty, "nodes", "worker-3");
        Set.AddClaim(7);
        Set.Consul.SetMinQuorum(1);
        Set.Consul.Members[0] = Set.Consul.Members[0] with { Build = "1.20.1:abc" };
        Set.Consul.Settings["RetryJoinWAN"] = new JsonArray("west");
        Set.Cluster.Change(Namespace, "secrets", ServerSecrets, static secret =>
            secret["data"]!["gossip-next"] = "b2xk"
        );
        Set.Cluster.Change(Namespace, "secrets", "consul-ca", static secret =>
            secret["data"]!["previous.crt"] = "b2xk"
        );
        Set.Change(static set => set["metadata"]!["annotations"]!["consulpets.io/token-secret"] = "token");
        Set.PutSecret("token", "token", "secret");
        Set.Change(static set => set["spec"]!["updateStrategy"] = Parse("""{"type":"OnDelete"}"""));
        Set.Cluster.Change(Namespace, "configmaps", "consul-server", static map =>
        {
            map["data"]!["server.json"] = """{"bootstrap_expect":5,"acl":{"enabled":false}}""";
            map["metadata"]!["managedFields"] = JsonNode.Parse(
                """[{"manager":"argocd","time":"2099-01-01T00:00:00Z","fieldsV1":{"f:data":{"f:server.json":{}}}}]"""
            );
        });
    }

    public void Overload()
    {
        Server.On("GET", ".*/consul-0/exec", static call => ReportDiskAsync(call, free: 5000));
        Answer(".*:consul-0:.*/agent/metrics", CreateMetrics(heap: 2e9, writes: 5000, commitTime: 900));
        LimitMemory();
        Server.On("GET", ".*/connect/ca/roots", 500, "no provider");
        Set.Consul.Settings["PeeringEnabled"] = true;
        Answer(".*/v1/peerings", """[{"ID":"a1","Name":"east","State":"FAILING"}]""");
        Set.Cluster.Change(Namespace, "secrets", ServerSecrets, static secret =>
            secret["metadata"]!["annotations"] = new JsonObject { ["consulpets.io/certificate-rotation"] = "true" }
        );
    }

    public void LogErrors()
    {
        string[] messages =
        [
            "[WARN]  agent.server.raft: failed to contact quorum of nodes, stepping down",
            "[WARN]  agent: Coordinate update blocked by ACLs: accessorID=\"anonymous token\"",
            "[WARN]  agent.server.memberlist.lan: Was able to connect to consul-1 over TCP but UDP probes failed",
        ];
        Set.Change(static set => set["metadata"]!["annotations"]!["consulpets.io/token-secret"] = "token");
        Set.PutSecret("token", "token", "secret");
        Server.On("GET", ".*/consul-0/log", call =>
        {
            IEnumerable<string> lines =
                from index in Enumerable.Range(0, 13)
                let time = clock.GetUtcNow().AddSeconds((3 * index) - 40).UtcDateTime
                from message in messages
                select $"{time:O} 2026-01-01T00:00:00.000Z {message}\n";
            return call.TextAsync(200, string.Concat(lines));
        });
    }

    public void ChangeWithOtherTools()
    {
        Set.Cluster.Groups["batch"] = ["v1"];
        Answer("/apis/batch/v1", """{"resources":[{"name":"cronjobs","kind":"CronJob","namespaced":true}]}""");
        hazards.Shell.Ok("Enable-ConsulBackup consul @kube -Confirm:$false");
        hazards.AddController();
        hazards.RenewCertificate();
        Set.Change(static set =>
        {
            set["metadata"]!["annotations"]!["argocd.argoproj.io/tracking-id"] = "shop:apps/StatefulSet";
            set["metadata"]!["managedFields"] = JsonNode.Parse(
                """[{"manager":"consulpets","operation":"Update","fieldsV1":{"f:spec":{"f:replicas":{}}}}]"""
            );
        });
    }

    public void LoseServer()
    {
        Set.AddLostPeer();
        Set.Consul.Members.Add(new FakeMember("copy", "10.244.9.1", FakePetSet.IdOf("consul-0")) { Role = "node" });
        Answer(".*:consul-0:.*/agent/self", """{"Member":{"Name":"consul-1","Addr":"10.244.1.10"}}""");
        Set.SetReady("consul-2", isReady: false);
        Set.Cluster.Change(Namespace, "pods", "consul-2", static pod =>
            pod["status"]!["containerStatuses"]![0]!["state"] = Parse("""{"waiting":{"reason":"ErrImagePull"}}""")
        );
    }

    public void LoseAgent() =>
        Set.Cluster.Put(
            "pods",
            Parse(
                """
                { "metadata": {"name":"agent","namespace":"default"},
                  "spec": {"containers":[{"name":"consul","command":["consul","agent","-retry-join=consul"]}]},
                  "status": {"containerStatuses":[{"name":"consul","ready":true,"state":{"running":{}}}]} }
                """
            )
        );

    public void LoseLeader() => Set.Consul.Fail(1, 2);

    public void InterruptRepair()
    {
        Set.Change(static set => set["metadata"]!["annotations"]!["consulpets.io/quorum-repair"] = "consul-0");
        Set.Change(static set => set["spec"]!["replicas"] = 0);
        for (int ordinal = 0; ordinal < 3; ordinal++)
        {
            Set.Cluster.Remove(Namespace, "pods", Set.PodName(ordinal));
        }
    }

    public void HideFaultsFromQuickChecks()
    {
        LimitMemory();
        Set.Cluster.Remove(Namespace, "services", "consul-client");
        Set.Cluster.Change(Namespace, "secrets", ServerSecrets, static secret => secret["data"]!["tls.crt"] = "b2xk");
        Server.On("POST", ".*/pods", call =>
        {
            JsonObject pod = call.Json();
            string output = $"{pod["metadata"]!["name"]}".EndsWith("-dns", StringComparison.Ordinal)
                ? ""
                : "Consul v1.21.4";
            pod["status"] = Parse(
                $$"""{"containerStatuses":[{"name":"task","state":{"terminated":{"exitCode":0,"message":"{{output}}"} } }]}"""
            );
            return call.AnswerAsync(call.Request.IsDryRun ? pod : Set.Cluster.Put("pods", pod).DeepClone(), 201);
        });
        Answer(".*:consul-[12]:.*/v1/config/", """[{"Kind":"service-defaults","Name":"web"}]""");
        Answer(".*/v1/acl/auth-methods", """[{"Name":"k8s","Type":"kubernetes"}]""");
        Answer(".*/v1/acl/auth-method/k8s", """{"Name":"k8s"}""");
        Answer(".*/v1/acl/tokens", "[]");
        Set.Cluster.Put(
            "pods",
            Parse(
                """
                {
                  "metadata": {"name":"injector","namespace":"mesh",
                    "labels":{"chart":"consul-helm","component":"connect-injector"}},
                  "spec": {"containers":[{"name":"main","args":[
                    "-addresses=consul.default.svc","-login-auth-method=k8s","-login-meta=pod=mesh/injector"]}]},
                  "status": {"containerStatuses":[
                    {"name":"main","ready":true,"state":{"running":{"startedAt":"2026-01-01T00:00:00Z"}}}]}
                }
                """
            )
        );
    }

    private void LimitMemory()
    {
        foreach (JsonObject pod in Set.Cluster.All("pods"))
        {
            pod["spec"]!["containers"]![0]!["resources"] = Parse("""{"limits":{"memory":"2G"}}""");
            Set.Cluster.Put("pods", pod);
        }
    }

    private static JsonObject Parse(string json) => JsonNode.Parse(json)!.AsObject();

    private static async Task ReportDiskAsync(FakeCall call, int free)
    {
        using WebSocket socket = await call.Context.WebSockets.AcceptWebSocketAsync("v4.channel.k8s.io");
        string[] messages = [$"\u0001/dev/sda 10000000 1 {free} 1% /consul/data\n", "\u0003{\"status\":\"Success\"}"];
        foreach (string message in messages)
        {
            await socket.SendAsync(Encoding.UTF8.GetBytes(message), WebSocketMessageType.Binary, true, default);
        }

        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, default);
    }
}
