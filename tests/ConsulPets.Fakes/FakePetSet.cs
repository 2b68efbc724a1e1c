using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;

namespace ConsulPets.Fakes;

/// <summary>
/// A healthy StatefulSet of Consul servers behind a <see cref="FakeApiServer"/>, with Consul behind the Pod proxy. A
/// deleted Pod is created again with another UID and address, and is the same member.
/// </summary>
public sealed class FakePetSet
{
    private readonly FakeApiServer server;

    public FakePetSet(FakeApiServer server, int replicas = 3, string name = "consul", string namespaceName = "default")
    {
        ArgumentNullException.ThrowIfNull(server);
        this.server = server;
        Name = name;
        Namespace = namespaceName;
        Cluster = new FakeCluster(server) { OnDeleted = OnDeleted };
        server.On(
            "*",
            "/api/v1/namespaces/(?<ns>[^/]+)/pods/(?<scheme>https?):(?<pod>[^:/]+):(?<port>[0-9]+)/proxy/v1/(?<path>.+)",
            ProxyAsync
        );
        Cluster.Put("namespaces", CreateObject("v1", "Namespace", namespaceName, null));
        Cluster.Put("storageclasses", CreateObject("storage.k8s.io/v1", "StorageClass", "standard", null));
        for (int node = 1; node <= 3; node++)
        {
            Cluster.Put("nodes", CreateNode(string.Create(CultureInfo.InvariantCulture, $"worker-{node}")));
        }

        Cluster.Put("statefulsets", CreateStatefulSet(replicas));
        for (int ordinal = 0; ordinal < replicas; ordinal++)
        {
            AddServer(ordinal);
        }

        Consul.Leader = replicas > 0 ? IdOf(PodName(0)) : null;
    }

    public string Name { get; }

    public string Namespace { get; }

    public FakeCluster Cluster { get; }

    public FakeConsul Consul { get; } = new();

    /// <summary>The Pods whose Consul does not respond.</summary>
    public HashSet<string> DeadPods { get; } = [];

    /// <summary>Whether the account has no right to use the Pod proxy.</summary>
    public bool ProxyIsForbidden { get; set; }

    /// <summary>Whether a controller creates deleted Pods again.</summary>
    public bool RecreatesPods { get; set; } = true;

    /// <summary>A copy of the StatefulSet.</summary>
    public JsonObject Workload => Cluster.Find(Namespace, "statefulsets", Name)!;

    public string Uid => (string)Workload["metadata"]!["uid"]!;

    public static string LostPeer => IdOf("lost");

    public static string IdOf(string name) => "00000000-0000-4000-8000-" + name.PadLeft(12, '0');

    public string PodName(int ordinal) => string.Create(CultureInfo.InvariantCulture, $"{Name}-{ordinal}");

    /// <summary>Changes the StatefulSet, and sends the event.</summary>
    public void Change(Action<JsonObject> change) => Cluster.Change(Namespace, "statefulsets", Name, change);

    /// <summary>Adds or replaces a Secret with one entry.</summary>
    public void PutSecret(string name, string key, string value)
    {
        JsonObject secret = CreateObject("v1", "Secret", name, Namespace);
        secret["data"] = new JsonObject { [key] = Convert.ToBase64String(Encoding.UTF8.GetBytes(value)) };
        Cluster.Put("secrets", secret);
    }

    /// <summary>Adds a voter without a member or a Pod. Its ID is <see cref="LostPeer"/>.</summary>
    public void AddLostPeer() =>
        Consul.Peers.Add(new FakePeer(LostPeer, "(unknown)", "10.244.9.9:8300") { IsHealthy = false });

    /// <summary>Adds a Pod with its PersistentVolumeClaim, member, and Raft peer.</summary>
    public void AddServer(int ordinal)
    {
        string pod = PodName(ordinal);
        string ip = string.Create(CultureInfo.InvariantCulture, $"10.244.1.{ordinal + 10}");
        Cluster.Put("pods", CreatePod(pod, ip));
        AddClaim(ordinal);
        Consul.Members.Add(new FakeMember(pod, ip, IdOf(pod)));
        Consul.WanMembers.Add(new FakeMember($"{pod}.dc1", ip, IdOf(pod)) { Port = 8302 });
        Consul.Peers.Add(new FakePeer(IdOf(pod), pod, $"{ip}:8300"));
    }

    public void AddClaim(int ordinal)
    {
        JsonObject claim = CreateObject("v1", "PersistentVolumeClaim", $"data-{PodName(ordinal)}", Namespace);
        claim["metadata"]!["labels"] = CreateLabels();
        claim["spec"] = CreateClaimSpec();
        claim["status"] = new JsonObject { ["phase"] = "Bound" };
        Cluster.Put("persistentvolumeclaims", claim);
    }

    /// <summary>Adds a disruption budget for the set's Pods.</summary>
    public void AddBudget(string name = "consul", JsonNode? maxUnavailable = null)
    {
        JsonObject budget = CreateObject("policy/v1", "PodDisruptionBudget", name, Namespace);
        budget["spec"] = new JsonObject
        {
            ["maxUnavailable"] = maxUnavailable ?? 1,
            ["selector"] = new JsonObject { ["matchLabels"] = CreateLabels() },
        };
        Cluster.Put("poddisruptionbudgets", budget);
    }

    /// <summary>Adds the headless Service and the client Service, without ports.</summary>
    public void AddServices()
    {
        foreach (string name in (string[])["consul", "consul-client"])
        {
            JsonObject service = CreateObject("v1", "Service", name, Namespace);
            service["spec"] = new JsonObject
            {
                ["selector"] = CreateLabels(),
                ["clusterIP"] = name == "consul" ? "None" : "10.96.0.7",
            };
            Cluster.Put("services", service);
        }
    }

    /// <summary>Adds a stale member without a Pod.</summary>
    public FakeMember AddStaleMember(int ordinal, int status = 4, bool isPeer = false)
    {
        string name = PodName(ordinal);
        var member = new FakeMember(name, "10.244.9.9", IdOf(name), status);
        Consul.Members.Add(member);
        if (isPeer)
        {
            Consul.Peers.Add(new FakePeer(member.NodeId, name, "10.244.9.9:8300") { IsHealthy = false });
        }

        return member;
    }

    /// <summary>Sets a node name and an advertised address that differ from the Pod's.</summary>
    public void Rename(string pod, string member, string address) =>
        Consul.Change(consul =>
        {
            int index = consul.Members.FindIndex(candidate => candidate.Name == pod);
            consul.Members[index] = consul.Members[index] with { Name = member, Address = address };
            consul.NodeIds[pod] = consul.Members[index].NodeId;
            int peerIndex = consul.Peers.FindIndex(candidate => candidate.Name == pod);
            consul.Peers[peerIndex] = consul.Peers[peerIndex] with { Name = member, Address = $"{address}:8300" };
        });

    /// <summary>Changes whether a Pod is ready, and sends the event.</summary>
    public void SetReady(string pod, bool isReady) =>
        Cluster.Change(Namespace, "pods", pod, item => item["status"]!["conditions"] = CreateConditions(isReady));

    private static JsonObject CreateObject(string apiVersion, string kind, string name, string? namespaceName)
    {
        var metadata = new JsonObject { ["name"] = name };
        if (namespaceName is not null)
        {
            metadata["namespace"] = namespaceName;
        }

        return new JsonObject
        {
            ["apiVersion"] = apiVersion,
            ["kind"] = kind,
            ["metadata"] = metadata,
        };
    }

    private static JsonObject CreateNode(string name)
    {
        JsonObject node = CreateObject("v1", "Node", name, null);
        node["metadata"]!["labels"] = new JsonObject { ["kubernetes.io/hostname"] = name };
        node["spec"] = new JsonObject();
        node["status"] = new JsonObject { ["conditions"] = CreateConditions(true) };
        return node;
    }

    private static JsonArray CreateConditions(bool isReady) =>
        new(new JsonObject { ["type"] = "Ready", ["status"] = isReady ? "True" : "False" });

    private static JsonObject CreateContainer() =>
        new()
        {
            ["volumeMounts"] = new JsonArray(new JsonObject { ["name"] = "data", ["mountPath"] = "/consul/data" }),
            ["name"] = "consul",
            ["image"] = "hashicorp/consul:1.21.4",
            ["args"] = new JsonArray("agent", "-server"),
            ["ports"] = new JsonArray(new JsonObject { ["name"] = "http", ["containerPort"] = 8500 }),
        };

    private JsonObject CreateLabels() =>
        new()
        {
            ["app.kubernetes.io/name"] = "consul",
            ["app.kubernetes.io/instance"] = Name,
            ["app.kubernetes.io/component"] = "server",
        };

    private static JsonObject CreateClaimSpec() =>
        new() { ["resources"] = new JsonObject { ["requests"] = new JsonObject { ["storage"] = "10Gi" } } };

    private JsonObject CreateStatefulSet(int replicas)
    {
        JsonObject set = CreateObject("apps/v1", "StatefulSet", Name, Namespace);
        set["metadata"]!["labels"] = CreateLabels();
        set["metadata"]!["creationTimestamp"] = "2026-11-01T00:00:00Z";
        set["spec"] = new JsonObject
        {
            ["replicas"] = replicas,
            ["serviceName"] = Name,
            ["selector"] = new JsonObject { ["matchLabels"] = CreateLabels() },
            ["template"] = new JsonObject
            {
                ["metadata"] = new JsonObject { ["labels"] = CreateLabels() },
                ["spec"] = new JsonObject
                {
                    ["containers"] = new JsonArray(CreateContainer()),
                    ["terminationGracePeriodSeconds"] = 30,
                },
            },
            ["volumeClaimTemplates"] = new JsonArray(
                new JsonObject
                {
                    ["metadata"] = new JsonObject { ["name"] = "data" },
                    ["spec"] = CreateClaimSpec(),
                }
            ),
        };
        set["status"] = new JsonObject
        {
            ["observedGeneration"] = 1,
            ["replicas"] = replicas,
            ["updateRevision"] = $"{Name}-r1",
            ["currentRevision"] = $"{Name}-r1",
        };
        return set;
    }

    private JsonObject CreatePod(string name, string ip)
    {
        JsonObject pod = CreateObject("v1", "Pod", name, Namespace);
        JsonObject labels = CreateLabels();
        labels["controller-revision-hash"] = $"{Name}-r1";
        pod["metadata"]!["labels"] = labels;
        pod["metadata"]!["ownerReferences"] = new JsonArray(
            new JsonObject
            {
                ["kind"] = "StatefulSet",
                ["name"] = Name,
                ["uid"] = Uid,
                ["controller"] = true,
            }
        );
        pod["spec"] = new JsonObject
        {
            ["nodeName"] = "worker-1",
            ["containers"] = new JsonArray(CreateContainer()),
            ["volumes"] = new JsonArray(
                new JsonObject
                {
                    ["name"] = "data",
                    ["persistentVolumeClaim"] = new JsonObject { ["claimName"] = $"data-{name}" },
                }
            ),
        };
        pod["status"] = new JsonObject
        {
            ["phase"] = "Running",
            ["podIP"] = ip,
            ["hostIP"] = "172.18.0.2",
            ["conditions"] = CreateConditions(true),
            ["containerStatuses"] = new JsonArray(
                new JsonObject
                {
                    ["name"] = "consul",
                    ["restartCount"] = 0,
                    ["state"] = new JsonObject { ["running"] = new JsonObject() },
                }
            ),
        };
        return pod;
    }

    /// <summary>Deletes the StatefulSet without its Pods.</summary>
    public void OrphanPods()
    {
        Cluster.Remove(Namespace, "statefulsets", Name);
        foreach (JsonObject pod in Cluster.All("pods"))
        {
            pod["metadata"]!.AsObject().Remove("ownerReferences");
            Cluster.Put("pods", pod);
        }
    }

    private void OnDeleted(string plural, JsonObject item)
    {
        string name = (string)item["metadata"]!["name"]!;
        if (plural == "pods" && RecreatesPods && Cluster.Find(Namespace, "statefulsets", Name) is not null)
        {
            Cluster.Put("pods", CreatePod(name, "10.244.2." + name[^1]), announce: true);
        }
    }

    private Task ProxyAsync(FakeCall call)
    {
        string pod = call["pod"];
        if (ProxyIsForbidden)
        {
            return call.StatusAsync(
                403,
                "Forbidden",
                $"pods \"{pod}\" is forbidden: User \"fake-user\" cannot get resource \"pods/proxy\" in API "
                    + $"group \"\" in the namespace \"{call["ns"]}\""
            );
        }

        if (Cluster.Find(call["ns"], "pods", pod) is null)
        {
            return call.StatusAsync(404, "NotFound", $"pods \"{pod}\" not found");
        }

        return DeadPods.Contains(pod)
            ? call.StatusAsync(
                503,
                "ServiceUnavailable",
                $"error trying to reach the service: dial tcp 10.244.1.10:{call["port"]}: connect: connection refused"
            )
            : Consul.AnswerAsync(pod, call["path"], call);
    }
}
