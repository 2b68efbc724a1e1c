using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Health;

/// <summary>Replays a healthy installation an hour after HealthyInstallationScenario has recorded it.</summary>
internal sealed partial class RecordedCluster : IAsyncDisposable
{
    private static readonly TimeSpan Age = TimeSpan.FromHours(1);

    private readonly FakeApiServer server;
    private readonly Shell shell;
    private readonly ApiRecording recording;
    private readonly Dictionary<string, JsonNode> bodies;
    private Dictionary<string, string> changedBodies = [];

    private RecordedCluster(FakeApiServer server, string name)
    {
        this.server = server;
        shell = Shell.RentFromPool(server.KubeConfig);
        recording = ApiRecording.Load(name);
        foreach ((string request, ApiResponse response) in recording.Responses.ToArray())
        {
            string body = HeartbeatPattern().Replace(response.Body, $"{recording.Time + Age:O}");
            recording.Responses[request] = response with { Body = body };
        }

        bodies = recording
            .Responses.Where(static pair => pair.Value is { Status: 200, Body: ['{' or '[', ..] })
            .ToDictionary(static pair => pair.Key, static pair => JsonNode.Parse(pair.Value.Body)!);
        server.Interceptor = AnswerAsync;
    }

    public static async Task<RecordedCluster> StartAsync(string name) => new(await FakeApiServer.StartAsync(), name);

    /// <summary>Returns the changes of Consul's responses, and of one object of each kind and role.</summary>
    /// <param name="subjects">A pattern for names such as "Pod/mesh-gateway" and "v1/peerings".</param>
    public IEnumerable<ClusterChange> GenerateChanges(string subjects) =>
        GenerateKubernetesChanges()
            .Concat(GenerateConsulChanges())
            .Where(change => Regex.IsMatch(change.Name, $"^({subjects})"));

    /// <summary>Runs a script, in which $set has the parameters that select the set.</summary>
    public ShellResult Run(string script, ClusterChange? change = null)
    {
        changedBodies = [];
        foreach ((string request, JsonNode body) in bodies)
        {
            if (change?.Apply(request, body) is { } changedBody)
            {
                changedBodies[request] = changedBody.ToJsonString();
            }
        }

        var clock = TestClock.Skipping();
        clock.Freeze(recording.Time + Age - clock.GetUtcNow(), isAsleep: false);
        shell.Host.Clock = clock;
        return shell.Run(
            $"$set = $kube + @{{ PetSet = '{recording.PetSet}'; Namespace = '{recording.Namespace}' }}; {script}"
        );
    }

    public async ValueTask DisposeAsync()
    {
        shell.ReturnToPool();
        await server.DisposeAsync();
    }

    private static JsonNode[] GetObjects(JsonNode body) =>
        body switch
        {
            JsonObject list when list["items"] is JsonArray items => [.. items.OfType<JsonNode>()],
            JsonObject item when item["metadata"] is not null => [item],
            _ => [],
        };

    private static string GetUid(JsonNode item) => $"{item["metadata"]!["uid"]}";

    private static string GetSubject(JsonNode body, JsonNode item)
    {
        string kind = $"{item["kind"] ?? body["kind"]}".Replace("List", string.Empty, StringComparison.Ordinal);
        JsonNode? labels = item["metadata"]!["labels"];
        JsonNode? role = labels?["component"] ?? labels?["app.kubernetes.io/instance"] ?? labels?["app"];
        return role is null ? kind : $"{kind}/{role}";
    }

    // The object is the same in each response that contains it.
    private static JsonNode? ChangeObject(JsonNode body, string uid, StatusChange? change)
    {
        int index = Array.FindIndex(GetObjects(body), item => GetUid(item) == uid);
        if (index < 0)
        {
            return null;
        }

        if (body["items"] is null)
        {
            return change?.ApplyTo(body);
        }

        JsonNode list = body.DeepClone();
        JsonArray items = list["items"]!.AsArray();
        if (change is null)
        {
            items.RemoveAt(index);
        }
        else
        {
            items[index] = change.ApplyTo(items[index]!);
        }

        return list;
    }

    private static string GetEndpoint(string request) => EndpointPattern().Match(request).Value;

    private IEnumerable<ClusterChange> GenerateKubernetesChanges()
    {
        var objects =
            from body in bodies.Values
            from item in GetObjects(body)
            where item["status"] is JsonObject
            select (Subject: GetSubject(body, item), Item: item);
        foreach ((string subject, JsonNode item) in objects.DistinctBy(static pair => pair.Subject))
        {
            string uid = GetUid(item);
            yield return new($"{subject}: is missing", (_, body) => ChangeObject(body, uid, null));
            foreach (StatusChange change in StatusChange.Generate(item["status"], "status"))
            {
                yield return new($"{subject}: {change}", (_, body) => ChangeObject(body, uid, change));
            }
        }
    }

    // Each server gives the same response.
    private IEnumerable<ClusterChange> GenerateConsulChanges() =>
        from pair in bodies.DistinctBy(static pair => GetEndpoint(pair.Key))
        let endpoint = GetEndpoint(pair.Key)
        where endpoint.Length > 0
        from change in StatusChange.Generate(pair.Value)
        select new ClusterChange($"{endpoint}: {change}", (request, body) =>
            GetEndpoint(request) == endpoint ? change.ApplyTo(body) : null
        );

    // Only a fault makes a command read what was not recorded, such as Events. A denied read is no finding.
    private Task AnswerAsync(FakeCall call)
    {
        string request = $"{call.Request.Method} {call.Request.Path}{Uri.UnescapeDataString(call.Request.Query)}";
        request = NodeFilterPattern().Replace(request, string.Empty);
        request = FindRecordedRequest(request);
        if (recording.Responses.TryGetValue(request, out ApiResponse? response))
        {
            return call.AnswerAsync(response.Status, changedBodies.GetValueOrDefault(request, response.Body));
        }

        return GetEndpoint(request).Length > 0
            ? call.TextAsync(403, "Permission denied")
            : call.StatusAsync(403, "Forbidden", "it is forbidden: User \"reader\" cannot get resource");
    }

    // Each server has the same data, so it does not matter which one was asked in the recording.
    private string FindRecordedRequest(string request)
    {
        string endpoint = GetEndpoint(request);
        if (recording.Responses.ContainsKey(request) || endpoint.Length == 0)
        {
            return request;
        }

        return recording.Responses.Keys.FirstOrDefault(other => GetEndpoint(other) == endpoint) ?? request;
    }

    [GeneratedRegex("(?<=/proxy/)v1/.*")]
    private static partial Regex EndpointPattern();

    // One batch has all nodes of a recording, in random order.
    [GeneratedRegex("filter=Node matches [^&]+&")]
    private static partial Regex NodeFilterPattern();

    // These times advance while an installation is healthy.
    [GeneratedRegex("""(?<="(LastSuccess|LastHeartbeat|lastHeartbeatTime)": ?")[^"]+""")]
    private static partial Regex HeartbeatPattern();
}

/// <param name="Name">For example, "Pod/mesh-gateway: status.phase is an unknown word".</param>
/// <param name="Apply">Returns the changed body of the response to a request. Null if it stays.</param>
internal sealed record ClusterChange(string Name, Func<string, JsonNode, JsonNode?> Apply);
