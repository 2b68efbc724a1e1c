using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Hazards;

/// <summary>
/// A healthy set that New-ConsulPetSet has created with TLS and a gossip key, on which every command of
/// <see cref="HazardTable"/> can make its plan. Its methods add one hazard each.
/// </summary>
public sealed class HazardSet : IAsyncDisposable
{
    public const string Image = "hashicorp/consul:1.21.4";
    public const string DistantImage = "hashicorp/consul:2.1.0";

    private const string Namespace = "default";
    private const string ServerSecrets = "consul-server-secrets";
    private static readonly string[] Servers = ["consul-0", "consul-1", "consul-2"];

    private readonly FakeShell fake;
    private FakeApiServer? expiredServer;
    private int revisionCount;

    private HazardSet(FakeShell fake)
    {
        this.fake = fake;
        _ = new FakePortForward(Server, Server.Address);
        Create();
    }

    public Shell Shell => fake.Shell;

    public FakeApiServer Server => fake.Server;

    public FakePetSet Set => fake.Set;

    private FakeApiServer ExpiredServer =>
        expiredServer ??= Task.Run(static () =>
                FakeApiServer.StartAsync(new() { Certificate = FakeServerCertificate.Expired })
            )
            .GetAwaiter()
            .GetResult();

    public static async Task<HazardSet> StartAsync() => new(await FakeShell.StartAsync(replicas: 0));

    /// <summary>The servers use an expired certificate, and their Secret has a valid one.</summary>
    public void RenewCertificate() => _ = new FakePortForward(Server, ExpiredServer.Address);

    public void ExpireCertificate()
    {
        RenewCertificate();
        using X509Certificate2 certificate = ExpiredServer.CA.IssueServerCertificate(FakeServerCertificate.Expired);
        string encoded = Convert.ToBase64String(Encoding.ASCII.GetBytes(certificate.ExportCertificatePem()));
        Set.Cluster.Change(Namespace, "secrets", ServerSecrets, secret => secret["data"]!["tls.crt"] = encoded);
    }

    /// <summary>Lets the certificate expire while the test's clock advances to the present.</summary>
    public void ExpireCertificateSlowly()
    {
        ExpireCertificate();
        var clock = (TestClock)Shell.Host.Clock!;
        clock.Freeze(DateTimeOffset.UtcNow - clock.GetUtcNow(), isAsleep: false);
    }

    /// <summary>The servers run Consul Enterprise, with the license in a Secret.</summary>
    public void AddLicense()
    {
        Set.Cluster.Put(
            "secrets",
            Parse("""{"metadata":{"name":"license","namespace":"default"},"data":{"key":"MDI="}}""")
        );
        JsonNode variable = Parse(
            """{"name":"CONSUL_LICENSE","valueFrom":{"secretKeyRef":{"name":"license","key":"key"}}}"""
        );
        Set.Change(set =>
            set["spec"]!["template"]!["spec"]!["containers"]![0]!["env"]!.AsArray().Add(variable.DeepClone())
        );
        Set.Cluster.Change(Namespace, "controllerrevisions", "consul-r1", revision =>
            revision["data"]!["spec"]!["template"]!["spec"]!["containers"]![0]!["env"]!
                .AsArray()
                .Add(variable.DeepClone())
        );
        for (int index = 0; index < Servers.Length; index++)
        {
            Set.Consul.Members[index] = Set.Consul.Members[index] with { Build = "1.21.4+ent:3f2b4ab1" };
        }
    }

    public void EndLicense() =>
        Server.On(
            "GET",
            ".*/v1/operator/license",
            200,
            """{"License":{"expiration_time":"2020-01-01T00:00:00Z","termination_time":"2020-01-02T00:00:00Z"}}"""
        );

    /// <summary>Another client writes a template that each new Pod gets.</summary>
    public void WriteTemplate(Action<JsonNode> change)
    {
        Set.Change(set =>
        {
            change(set["spec"]!["template"]!);
            set["spec"]!["updateStrategy"] = new JsonObject { ["type"] = "OnDelete" };
        });
        AddRevision();
    }

    public void WriteImage(string image) =>
        WriteTemplate(template => template["spec"]!["containers"]![0]!["image"] = image);

    /// <summary>Another client edits the configuration in place, and Consul rejects it.</summary>
    public void BreakFiles()
    {
        JsonNode owners = Parse(
            """{"all":[{"manager":"helm","time":"2099-01-01T00:00:00Z","fieldsV1":{"f:data":{"f:server.json":{}}}}]}"""
        )["all"]!;
        Set.Cluster.Change(Namespace, "configmaps", "consul-server", map =>
            map["metadata"]!["managedFields"] = owners.DeepClone()
        );
        Server.On("POST", $"/api/v1/namespaces/{Namespace}/pods", call =>
        {
            const string Output =
                @"Consul v1.21.4\nConfig validation failed: failed to parse server.json: invalid config key raft_trailing_log";
            JsonObject pod = call.Json();
            pod["status"] = Parse(
                $$"""{"containerStatuses":[{"name":"task","state":{"terminated":{"exitCode":0,"message":"{{Output}}"} } }]}"""
            );
            return call.AnswerAsync(call.Request.IsDryRun ? pod : Set.Cluster.Put("pods", pod).DeepClone(), 201);
        });
    }

    /// <summary>Adds the set "green", whose two servers have joined through the Service of this one.</summary>
    public void AddOtherSet()
    {
        const string SharedParameters =
            "-GossipKeySecret consul-server-secrets -CASecret consul-ca -ServerConfig @{ retry_join = @('consul') }";
        Shell.Ok($"New-ConsulPetSet green @kube -Image {Image} -Replicas 2 -Force -Insecure {SharedParameters}");
        for (int ordinal = 0; ordinal < 2; ordinal++)
        {
            (string name, string address) = ($"green-{ordinal}", $"10.244.3.{ordinal}");
            JsonObject green = Set.Cluster.Find(Namespace, "statefulsets", "green")!;
            JsonObject pod = Set.Cluster.Find(Namespace, "pods", Servers[0])!;
            pod["metadata"] = CreateMetadata(name, green);
            pod["status"]!["podIP"] = address;
            Set.Cluster.Put("pods", pod);
            Set.Consul.Members.Add(new(name, address, FakePetSet.IdOf(name)));
            Set.Consul.Peers.Add(new(FakePetSet.IdOf(name), name, $"{address}:8300"));
        }

        Set.Consul.GossipKeys[Set.Consul.PrimaryKey] = 5;
    }

    /// <summary>Adds the datacenter "west".</summary>
    public void AddDatacenter(string primary)
    {
        Set.Consul.Settings["PrimaryDatacenter"] = primary;
        Set.Consul.WanMembers.Add(
            new("west-0.west", "10.245.0.1", FakePetSet.IdOf("west-0")) { Datacenter = "west", Port = 8302 }
        );
        var keys = new Dictionary<string, int> { [Set.Consul.PrimaryKey] = 3 };
        var pools = ((string[])["dc1", "west"]).Select(name => new
        {
            WAN = false,
            Datacenter = name,
            Keys = keys,
            PrimaryKeys = keys,
            NumNodes = 3,
        });
        Server.On("GET", ".*/v1/operator/keyring", 200, JsonSerializer.Serialize(pools));
    }

    /// <summary>Argo CD applies the set, and reverts changes by itself.</summary>
    public void AddController()
    {
        Server.On(
            "GET",
            "/apis/argoproj.io/v1alpha1",
            200,
            """{"resources":[{"name":"applications","kind":"Application","namespaced":true}]}"""
        );
        Set.Cluster.Put(
            "applications",
            Parse(
                """
                {
                  "metadata": {"name":"shop","namespace":"argocd"},
                  "spec": {"syncPolicy":{"automated":{"selfHeal":true}},"destination":{"server":"https://kubernetes.default.svc"}},
                  "status": {"resources":[
                    {"kind":"StatefulSet","namespace":"default","name":"consul"},
                    {"kind":"Secret","namespace":"default","name":"consul-server-secrets"}
                  ]}
                }
                """
            )
        );
    }

    /// <summary>Runs Suspend-ConsulPetSet until it has recorded its start, and then stops the servers.</summary>
    public void Suspend()
    {
        Server.FailNext(1, "PUT", ".*/v1/operator/autopilot/configuration", 403, "Permission denied");
        Shell.Run("Suspend-ConsulPetSet consul @kube -Confirm:$false -TimeoutSeconds 1");
        Array.ForEach(Servers, server => Set.Cluster.Remove(Namespace, "pods", server));
        Set.Change(static set =>
        {
            JsonNode state = JsonNode.Parse((string)set["metadata"]!["annotations"]!["consulpets.io/operation"]!)!;
            (set["spec"]!["replicas"], state["written"]!["replicas"]) = (0, 0);
            set["metadata"]!["annotations"]!["consulpets.io/operation"] = state.ToJsonString();
        });
    }

    /// <summary>
    /// Another client deletes the claims, or only the first ones. Kubernetes keeps them while their Pods exist.
    /// </summary>
    public void MarkClaims(int count = 3) =>
        ChangeClaims(count, static claim => claim["metadata"]!["deletionTimestamp"] = "2026-11-22T20:00:00Z");

    public void LetPodsOwnClaims() =>
        ChangeClaims(Servers.Length, static claim =>
            claim["metadata"]!["ownerReferences"] = JsonNode.Parse("""[{"kind":"Pod","uid":"pod"}]""")
        );

    public void DeleteClaims() =>
        Array.ForEach(Servers, server => Set.Cluster.Remove(Namespace, "persistentvolumeclaims", $"data-{server}"));

    /// <summary>The claims are mounted beside the folder into which Consul writes.</summary>
    public void MoveDataOffClaims() =>
        Array.ForEach(Servers, server =>
            Set.Cluster.Change(Namespace, "pods", server, static pod =>
                pod["spec"]!["containers"]![0]!["volumeMounts"]![0]!["mountPath"] = "/data"
            )
        );

    /// <summary>Makes consul-0 the only server.</summary>
    public void KeepOneServer()
    {
        Set.Change(static set => set["spec"]!["replicas"] = 1);
        Array.ForEach(Servers[1..], server => Set.Cluster.Remove(Namespace, "pods", server));
        Set.Consul.Members.RemoveRange(1, 2);
        Set.Consul.WanMembers.RemoveRange(1, 2);
        Set.Consul.Peers.RemoveRange(1, 2);
        Set.Consul.GossipKeys[Set.Consul.PrimaryKey] = 1;
    }

    /// <summary>Removes the set, and keeps its volumes.</summary>
    public void Remove() => Shell.Ok("Remove-ConsulPetSet consul @kube -Confirm:$false");

    /// <summary>Only consul-0 has data, and the others have lost their volumes.</summary>
    public void LoseMajority()
    {
        Set.Consul.Fail(1, 2);
        Server.On("GET", ".*:consul-[12]:.*/v1/status/peers", 200, "[]");
        Server.On("GET", ".*/v1/agent/self", call =>
        {
            string pod = call.Request.Path.Split(':')[1];
            string voters = string.Join(
                ' ',
                Set.Consul.Peers.Select(static peer => $"{{Suffrage:Voter ID:{peer.NodeId} Address:{peer.Address}}}")
            );
            (string id, string index, string configuration) =
                pod == Servers[0]
                    ? (FakePetSet.IdOf(pod), "42", $"[{voters}]")
                    : (FakePetSet.IdOf($"new-{pod}"), "0", "[]");
            var raft = new
            {
                state = "Follower",
                term = "2",
                last_log_index = index,
                last_log_term = "2",
                latest_configuration = configuration,
            };
            var member = new
            {
                Name = pod,
                Addr = $"10.244.1.1{pod[^1]}",
                Tags = new { id, port = "8300" },
            };
            return call.AnswerAsync(200, JsonSerializer.Serialize(new { Member = member, Stats = new { raft } }));
        });
    }

    public async ValueTask DisposeAsync()
    {
        await fake.DisposeAsync();
        await (expiredServer?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    private static JsonObject Parse(string json) => JsonNode.Parse(json)!.AsObject();

    private static JsonObject CreateMetadata(string name, JsonObject owner) =>
        new()
        {
            ["name"] = name,
            ["namespace"] = Namespace,
            ["labels"] = owner["spec"]!["selector"]!["matchLabels"]!.DeepClone(),
            ["ownerReferences"] = new JsonArray(
                new JsonObject { ["uid"] = (string?)owner["metadata"]!["uid"], ["controller"] = true }
            ),
        };

    private void ChangeClaims(int count, Action<JsonObject> change) =>
        Array.ForEach(Servers[..count], server =>
            Set.Cluster.Change(Namespace, "persistentvolumeclaims", $"data-{server}", change)
        );

    private void Create()
    {
        Set.RecreatesPods = false;
        Set.Cluster.Remove(Namespace, "statefulsets", "consul");
        Shell.Ok(
            $"New-ConsulPetSet consul @kube -Image {Image} -Acl:$false -StorageClass standard "
                + "-Annotation @{ team = 'old' }"
        );
        AddRevision();
        Set.Change(static set => set["spec"]!["template"]!["metadata"]!["annotations"]!["team"] = "new");
        AddRevision();
        for (int ordinal = 0; ordinal < Servers.Length; ordinal++)
        {
            Set.AddServer(ordinal);
            Set.Cluster.Change(Namespace, "pods", Servers[ordinal], pod =>
            {
                pod["metadata"]!["labels"]!["controller-revision-hash"] = $"consul-r{revisionCount}";
                pod["spec"]!["containers"]![0]!["ports"]!
                    .AsArray()
                    .Add(new JsonObject { ["name"] = "https", ["containerPort"] = 8501 });
            });
        }

        Set.Consul.Leader = FakePetSet.IdOf(Servers[0]);
        byte[] secrets = Convert.FromBase64String(
            (string)Set.Cluster.Find(Namespace, "secrets", ServerSecrets)!["data"]!["secrets.json"]!
        );
        Set.Consul.PrimaryKey = (string)JsonNode.Parse(secrets)!["encrypt"]!;
        Set.Consul.GossipKeys[Set.Consul.PrimaryKey] = 3;
        Server.On("GET", ".*/v1/catalog/nodes", 200, "[]");

        // The fake cannot run a program in a Pod, so the servers seem not to respond to that.
        Server.On("GET", ".*/exec", static call =>
            call.StatusAsync(503, "ServiceUnavailable", "error dialing backend")
        );
    }

    private void AddRevision()
    {
        string name = $"consul-r{++revisionCount}";
        Set.Change(set => set["status"] = new JsonObject { ["observedGeneration"] = 100, ["updateRevision"] = name });
        JsonObject workload = Set.Workload;
        var data = new JsonObject
        {
            ["spec"] = new JsonObject { ["template"] = workload["spec"]!["template"]!.DeepClone() },
        };
        Set.Cluster.Put(
            "controllerrevisions",
            new()
            {
                ["metadata"] = CreateMetadata(name, workload),
                ["revision"] = revisionCount,
                ["data"] = data,
            }
        );
    }
}
