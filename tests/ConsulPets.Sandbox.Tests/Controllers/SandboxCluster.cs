using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Controllers;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Tests.Controllers;

/// <summary>
/// Runs all controllers, and a node that marks Pods as running without starting a process. Pods with the image
/// <c>broken</c> stay pending.
/// </summary>
internal sealed class SandboxCluster : IAsyncDisposable
{
    public const string Namespace = "pets";

    private static readonly TimeSpan ProgressTimeout = TimeSpan.FromSeconds(60);

    private readonly CancellationTokenSource stopSource = new();
    private readonly string folder = Directory.CreateTempSubdirectory("sandbox-volumes-").FullName;
    private readonly Task[] tasks;

    public SandboxCluster()
    {
        Registry = new ObjectRegistry(new ObjectStore(), new StoppedClock());
        Context = new ControllerContext
        {
            Registry = Registry,
            Events = new EventRecorder(Registry),
            CaPem = "-----BEGIN CERTIFICATE-----\n",
            VolumeFolder = folder,
            Log = Problems.Enqueue,
        };
        Bootstrap.CreateInitialObjects(Context);
        Registry.Create(
            ResourceKinds.Namespaces,
            string.Empty,
            Parse($$"""{ "metadata": { "name": "{{Namespace}}" } }"""),
            WriteRequest.Controller
        );
        tasks =
        [
            .. Context
                .CreateControllers()
                .Append(new FakeKubelet(this))
                .Select(controller => Task.Run(() => controller.RunAsync(stopSource.Token))),
        ];
    }

    public ObjectRegistry Registry { get; }

    public ControllerContext Context { get; }

    public ConcurrentQueue<string> Problems { get; } = new();

    /// <summary>The Pods that were started, in order.</summary>
    public ConcurrentQueue<string> Started { get; } = new();

    /// <summary>A node that does nothing.</summary>
    public string? DeadNode { get; set; }

    public string[] Folders => [.. Directory.GetDirectories(folder)];

    public static JsonObject Parse(string json) => (JsonObject)JsonNode.Parse(json)!;

    public static JsonObject Workload(string kind, string image = "consul:1", string more = "") =>
        Parse(
            $$$"""
            {
              "apiVersion": "apps/v1", "kind": "{{{kind}}}", "metadata": { "name": "consul" },
              "spec": {
                {{{more}}}
                "selector": { "matchLabels": { "app": "consul" } },
                "template": {
                  "metadata": { "labels": { "app": "consul" } },
                  "spec": { "containers": [ { "name": "consul", "image": "{{{image}}}", "ports": [ { "name": "http", "containerPort": 8500 } ] } ] }
                }
              }
            }
            """
        );

    /// <summary>Returns a StatefulSet of three Pods with claims.</summary>
    public static JsonObject StatefulSet(string image = "consul:1", string more = "") =>
        Workload(
            "StatefulSet",
            image,
            $$"""
            {{more}} "replicas": 3, "serviceName": "consul",
            "volumeClaimTemplates": [
              { "metadata": { "name": "data" }, "spec": { "accessModes": [ "ReadWriteOnce" ], "resources": { "requests": { "storage": "1Gi" } } } }
            ],
            """
        );

    public static void SetImage(JsonObject set, string image) =>
        set.GetObjects("spec", "template", "spec", "containers").First()["image"] = image;

    public static void SetPartition(JsonObject set, int partition) =>
        set.GetOrAddObject("spec", "updateStrategy", "rollingUpdate")["partition"] = partition;

    public StoredObject? Find(ResourceKind kind, string name) => Registry.Find(kind, Namespace, name);

    public JsonObject Get(ResourceKind kind, string name = "consul") => Find(kind, name)!.Json;

    public IReadOnlyList<StoredObject> List(ResourceKind kind) => Registry.List(kind, Namespace);

    public StoredObject Create(ResourceKind kind, JsonObject json) =>
        Registry.Create(kind, Namespace, json, new WriteRequest("test"));

    public StoredObject Create(ResourceKind kind, string json) => Create(kind, Parse(json));

    public void Delete(ResourceKind kind, string name = "consul", string? propagation = null) =>
        Registry.Delete(kind, Namespace, name, new DeleteRequest(Propagation: propagation));

    public void Change(ResourceKind kind, string name, Action<JsonObject> change, string? subresource = null) =>
        Registry.Update(
            kind,
            Namespace,
            name,
            json =>
            {
                change(json);
                return json;
            },
            new WriteRequest("test", Subresource: subresource)
        );

    public string[] Events(string objectName) =>
        [
            .. List(ResourceKinds.Events)
                .Where(item => item.Json.GetString("involvedObject", "name") == objectName)
                .Select(static item => $"{item.Json.GetString("reason")}: {item.Json.GetString("message")}"),
        ];

    public string? Image(string pod) =>
        Find(ResourceKinds.Pods, pod)?.Json.GetObjects("spec", "containers").First().GetString("image");

    public Task UntilRolledOut() =>
        Until(() => IsRolledOut(Get(ResourceKinds.StatefulSets)), "the StatefulSet is rolled out");

    private static bool IsRolledOut(JsonObject set) =>
        set.GetNumber("status", "observedGeneration") == set.GetNumber("metadata", "generation")
        && set.GetNumber("status", "updatedReplicas") == set.GetNumber("spec", "replicas")
        && set.GetNumber("status", "availableReplicas") == set.GetNumber("spec", "replicas")
        && set.GetString("status", "currentRevision") == set.GetString("status", "updateRevision");

    /// <summary>Waits until a condition holds. Checks it after each change.</summary>
    public async Task Until(Func<bool> condition, string description)
    {
        using StoreWatch watch = Registry.Store.Watch(static _ => true);
        using var timeoutSource = new CancellationTokenSource(ProgressTimeout);
        while (!condition())
        {
            try
            {
                await watch.Changes.ReadAsync(timeoutSource.Token);
            }
            catch (OperationCanceledException)
            {
                IEnumerable<string> pods = List(ResourceKinds.Pods).Select(static pod => $"{pod} {pod.Json["status"]}");
                Assert.Fail(
                    $"Timed out: {description}.\n{string.Join('\n', Problems.Distinct().Take(10).Concat(pods))}"
                );
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await stopSource.CancelAsync();
        await Task.WhenAll(tasks);
        stopSource.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>Keeps the heartbeats of nodes from growing old on a slow machine. Its timers are real.</summary>
    private sealed class StoppedClock : TimeProvider
    {
        private readonly DateTimeOffset now = DateTimeOffset.UtcNow;

        public override DateTimeOffset GetUtcNow() => now;
    }

    private sealed class FakeKubelet(SandboxCluster cluster)
        : Controller(cluster.Context, "kubelet", ResourceKinds.Pods)
    {
        protected override void BeginRound() =>
            Assert.All(Registry.List(ResourceKinds.Nodes).Where(node => node.Name != cluster.DeadNode), node =>
                NodeController.RecordHeartbeat(Registry, node.Name)
            );

        protected override TimeSpan? Sync(StoredObject item)
        {
            if (PodState.GetNodeName(item.Json) is not { } node || node == cluster.DeadNode)
            {
                return null;
            }

            if (item.IsBeingDeleted)
            {
                Registry.Delete(ResourceKinds.Pods, item.Namespace, item.Name, new DeleteRequest(0, Uid: item.Uid));
            }
            else if (PodState.GetPhase(item.Json) == "Pending" && cluster.Image(item.Name) != "broken")
            {
                cluster.Started.Enqueue(item.Name);
                Registry.Update(ResourceKinds.Pods, item.Namespace, item.Name, MarkRunning, WriteRequest.NodeStatus);
            }

            return TimeSpan.FromSeconds(10);
        }

        private JsonObject MarkRunning(JsonObject json)
        {
            json.GetOrAddObject("status")["phase"] = "Running";
            json.GetOrAddObject("status")["podIP"] = "10.244.0.1";
            PodState.SetCondition(json, "Ready", "True", Now);
            return json;
        }
    }
}
