using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Mesh;
using ConsulPets.Mesh;

namespace ConsulPets.Engine.Tests.Mesh;

/// <summary>
/// Serves what consul-k8s 2.0.3 and Consul 2.1 had for a healthy mesh with the resources of MeshScenario.
/// </summary>
public abstract class RecordedMeshTest() : FakeClusterTest(TestClock.Skipping())
{
    private protected const string Healthy = @"^Found no fault of the mesh in 4 Pods and 11 custom resources\.$";

    private bool isServing;

    private protected Dictionary<string, JsonNode> Pods { get; } =
        "injector gateway web edge".Split(' ').ToDictionary(static name => name, static name => Load($"pod-{name}"));

    private protected List<JsonNode> Tokens { get; } = LoadItems("tokens");

    private protected List<JsonNode> Instances { get; } = LoadItems("instances");

    private protected List<JsonNode> Resources { get; } = LoadItems("resources");

    private protected List<JsonNode> Entries { get; } = LoadItems("entries");

    private protected JsonNode Sidecar => Pods["web"]["status"]!["containerStatuses"]![0]!;

    private protected static bool Has(JsonNode item, string text) =>
        item.ToJsonString().Contains(text, StringComparison.Ordinal);

    private protected JsonNode Entry(string kind, string name) =>
        Entries.Single(entry => $"{entry["Kind"]}/{entry["Name"]}" == $"{kind}/{name}");

    private protected void Answer(string path, int status, string body)
    {
        Serve();
        Lab.Server.On("GET", path, status, body);
    }

    private protected async Task<MeshFaults> FindFaultsAsync(PetSetObservation? set = null)
    {
        Serve();
        return await new MeshChecker(Lab.Cluster).FindFaultsAsync(set ?? await Lab.ObserveAsync(), Token);
    }

    /// <param name="minutes">How long the injector has been running.</param>
    private protected async Task<CheckVerdict> AssertAsync(CheckResult result, string detail)
    {
        CheckVerdict verdict = await CheckAsync();
        Assert.Matches(detail, verdict.Detail);
        Assert.Equal(result, verdict.Result);
        return verdict;
    }

    private protected async Task<CheckVerdict> CheckAsync(int minutes = 60)
    {
        MeshFaults faults = await FindFaultsAsync();
        DateTimeOffset now = faults.View.Injectors.FirstOrDefault()?.Started?.AddMinutes(minutes) ?? faults.View.Taken;
        faults = faults with { View = faults.View with { Taken = now } };
        return MeshCheck.Run(new(await Lab.ObserveAsync(), CollectedEvidence.Empty.With(SetEvidence.Mesh, faults)));
    }

    private static JsonNode Load(string name) =>
        JsonNode.Parse(
            File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Recorded", "consul-k8s", $"{name}.json"))
                .Replace("consul-server.chart.svc", "consul.default.svc", StringComparison.Ordinal)
        )!;

    private static List<JsonNode> LoadItems(string name) => [.. Load(name).AsArray().OfType<JsonNode>()];

    private static string ToJsonArray(IEnumerable<JsonNode> items) => $"[{string.Join(',', items)}]";

    private void Serve()
    {
        if (isServing)
        {
            return;
        }

        isServing = true;
        On("/api/v1/pods", () => $$"""{"items":{{ToJsonArray(Pods.Values)}}}""");
        On("/apis/apps/v1", static () => """{"resources":[{"name":"deployments","kind":"Deployment"}]}""");
        On("/apis/apps/v1/deployments", static () => $$"""{"items":[{{Load("deployment-edge")}}]}""");
        On("/api/v1/namespaces/chart-app/services", static () => """{"items":[{"spec":{"selector":{"app":"web"}}}]}""");
        On(".*/v1/acl/token/self", static () =>
            """{"AccessorID":"a","Policies":[{"ID":"00000000-0000-0000-0000-000000000001"}]}"""
        );
        On(".*/connect/ca/roots", static () => """{"TrustDomain":"recorded.consul"}""");
        On(".*/v1/acl/tokens", () => ToJsonArray(Tokens));
        On(".*/v1/catalog/nodes", static () => """[{"Node":"node-virtual"}]""");
        On(".*/v1/catalog/node-services/node-virtual", () => $$"""{"Node":{},"Services":{{ToJsonArray(Instances)}}}""");
        On(".*/v1/acl/auth-methods", static () => ToJsonArray(LoadItems("auth-methods")));
        LoadItems("auth-methods").ForEach(method => On($".*/v1/acl/auth-method/{method["Name"]}", method.ToString));
        IEnumerable<JsonNode> apiResources = ResourceKind.All.Select(static kind => new JsonObject
        {
            ["name"] = kind.Plural,
            ["kind"] = kind.Name,
        });
        On("/apis/consul.hashicorp.com/v1alpha1", () => $$"""{"resources":{{ToJsonArray(apiResources)}}}""");
        foreach (ResourceKind kind in ResourceKind.All)
        {
            On($".*/v1alpha1/{kind.Plural}", () =>
                $$"""{"items":{{ToJsonArray(Resources.Where(item => (string?)item["kind"] == kind.Name))}}}"""
            );
            On($".*/v1/config/{kind.Entry}", () =>
                ToJsonArray(Entries.Where(item => (string?)item["Kind"] == kind.Entry))
            );
        }

        void On(string path, Func<string> body) => Lab.Server.On("GET", path, call =>
            {
                // A JsonNode builds its children when it is first read.
                lock (Pods)
                {
                    return call.AnswerAsync(200, body());
                }
            });
    }
}
