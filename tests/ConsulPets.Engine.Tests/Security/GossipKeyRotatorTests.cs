using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Security;
using ConsulPets.Operations;
using ConsulPets.Security;

namespace ConsulPets.Engine.Tests.Security;

public class GossipKeyRotatorTests : FakeClusterTest
{
    private const string First = "Zmlyc3RmaXJzdGZpcnN0Zmlyc3RmaXJzdGZpcnN0ZmkA";
    private static readonly TimeSpan ProgressTimeout = TimeSpan.FromSeconds(10);

    private static readonly string[] Rotation =
    [
        .. Enum.GetNames<GossipKeyRotationStep>()
            .Except([nameof(GossipKeyRotationStep.Correct), nameof(GossipKeyRotationStep.Share)])
            .Select(static step => $"{step} consul"),
    ];

    private const string ChartSecret = "consul-gossip-encryption-key";

    private void StoreKey()
    {
        (Lab.Set.Consul.GossipKeys[First], Lab.Set.Consul.PrimaryKey) = (3, First);
        const string Volumes = """[{"name":"secrets","secret":{"secretName":"consul-server-secrets"}}]""";
        Lab.Set.Change(static set => set["spec"]!["template"]!["spec"]!["volumes"] = JsonNode.Parse(Volumes));
        Lab.Set.PutSecret(
            "consul-server-secrets",
            "secrets.json",
            $$"""{"encrypt":"{{First}}","acl":{"tokens":{"agent":"kept"} } }"""
        );
    }

    // HashiCorp's Helm chart stores the key alone, and passes it as an environment variable.
    private void StoreKeyOfChart()
    {
        (Lab.Set.Consul.GossipKeys[First], Lab.Set.Consul.PrimaryKey) = (3, First);
        const string Variables =
            """[{"name":"GOSSIP_KEY","valueFrom":{"secretKeyRef":{"name":"consul-gossip-encryption-key","key":"key"}}}]""";
        Lab.Set.Change(static set =>
            set["spec"]!["template"]!["spec"]!["containers"]![0]!["env"] = JsonNode.Parse(Variables)
        );
        Lab.Set.PutSecret(ChartSecret, "key", First);
    }

    private JsonObject Data() =>
        Lab.Set.Cluster.Find("default", "secrets", "consul-server-secrets")!["data"]!.AsObject();

    private JsonNode Configuration() =>
        JsonNode.Parse(Encoding.UTF8.GetString(Convert.FromBase64String((string)Data()["secrets.json"]!)))!;

    private string[] Keyring() =>
        JsonSerializer.Deserialize<string[]>(Convert.FromBase64String((string)Data()["gossip-keyring"]!))!;

    private void AssertRotated()
    {
        string key = (string)Configuration()["encrypt"]!;
        Assert.NotEqual(First, key);
        Assert.Equal(32, Convert.FromBase64String(key).Length);
        Assert.Equal("kept", (string)Configuration()["acl"]!["tokens"]!["agent"]!);
        Assert.Equal(["gossip-keyring", "secrets.json"], Data().Select(static entry => entry.Key).Order());
        Assert.Equal([key], Keyring());
        Assert.Equal([key], Lab.Set.Consul.GossipKeys.Keys);
        Assert.Equal(key, Lab.Set.Consul.PrimaryKey);
        Assert.DoesNotContain(Lab.Server.Requests, request =>
            request.PathAndQuery.Contains(key, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_rotation_runs_each_step_once_and_removes_the_old_key()
    {
        StoreKey();
        var written = new List<string>();
        await new GossipKeyRotator(Lab.Cluster with { OnWritten = written.Add }, await Lab.WorkloadAsync()).RunAsync(
            ProgressTimeout,
            Token
        );
        Assert.Equal(Rotation, written);
        AssertRotated();
    }

    [Fact]
    public async Task Plan_asks_again_if_a_member_misses_the_query_for_its_keys()
    {
        StoreKey();
        Lab.Server.FailNext(3, "GET", ".*/v1/operator/keyring", 500, "WAN error: 2/3 nodes reported success");
        Assert.Equal(
            GossipKeyRotationStep.Save,
            (await new GossipKeyRotator(Lab.Cluster, await Lab.WorkloadAsync()).PlanAsync(Token)).First.Step
        );
    }

    [Fact]
    public async Task Key_in_use_is_stored_if_the_Secret_contains_another_one()
    {
        const string Used = "dXNlZHVzZWR1c2VkdXNlZHVzZWR1c2VkdXNlZHVzZWQA";
        StoreKey();
        Lab.Set.Consul.GossipKeys.Clear();
        Lab.Set.Consul.GossipKeys[Used] = 3;
        Lab.Set.Consul.PrimaryKey = Used;
        OperationRequest reset = GivenOperation.Request(OperationKind.Reset) with { NamedServers = ["consul-1"] };
        OperationDecision refused = (await Lab.PrepareAsync(reset)).FirstDecision;
        Assert.Equal(ErrorId.GossipKeyDiffers, refused.Refusal?.ErrorId);
        var written = new List<string>();
        await new GossipKeyRotator(Lab.Cluster with { OnWritten = written.Add }, await Lab.WorkloadAsync()).RunAsync(
            ProgressTimeout,
            Token
        );
        Assert.Equal(["Correct consul"], written);
        Assert.Equal(Used, (string)Configuration()["encrypt"]!);
        Assert.Equal(2, Data().Count);
        Assert.Equal([Used], Keyring());
        Assert.Null((await Lab.PrepareAsync(reset)).FirstDecision.Refusal);
    }

    [Theory]
    [MemberData(nameof(Steps))]
    public async Task An_interrupted_rotation_continues_after_any_step(string last)
    {
        StoreKey();
        using var killed = new CancellationTokenSource();
        var written = new List<string>();
        var rotator = new GossipKeyRotator(
            Lab.Cluster with
            {
                OnWritten = step =>
                {
                    written.Add(step);
                    if (step == last)
                    {
                        killed.Cancel();
                    }
                },
            },
            await Lab.WorkloadAsync()
        );
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => rotator.RunAsync(ProgressTimeout, killed.Token));

        // A new agent must read the messages of the members, and they must read its messages.
        Assert.Contains(Lab.Set.Consul.PrimaryKey, Keyring());
        Assert.Contains(Keyring()[0], Lab.Set.Consul.GossipKeys.Keys);
        if (last != Rotation[^1])
        {
            await new GossipKeyRotator(
                Lab.Cluster with
                {
                    OnWritten = written.Add,
                },
                await Lab.WorkloadAsync()
            ).RunAsync(ProgressTimeout, Token);
        }

        Assert.Equal(Rotation, written);
        AssertRotated();
    }

    public static TheoryData<string> Steps() => [.. Rotation];

    [Fact]
    public async Task The_key_of_a_Helm_release_is_replaced_where_the_chart_reads_it()
    {
        StoreKeyOfChart();
        await new GossipKeyRotator(Lab.Cluster, await Lab.WorkloadAsync()).RunAsync(ProgressTimeout, Token);
        KeyValuePair<string, JsonNode?> entry = Assert.Single(
            Lab.Set.Cluster.Find("default", "secrets", ChartSecret)!["data"]!.AsObject()
        );
        Assert.Equal("key", entry.Key);
        Assert.Equal(
            [Encoding.UTF8.GetString(Convert.FromBase64String((string)entry.Value!))],
            Lab.Set.Consul.GossipKeys.Keys
        );
        Assert.NotEqual(First, Lab.Set.Consul.PrimaryKey);
    }

    [Fact]
    public async Task A_key_that_another_tool_writes_is_not_rotated()
    {
        StoreKeyOfChart();
        Lab.Set.Cluster.Change("default", "secrets", ChartSecret, static secret =>
            secret["metadata"]!["ownerReferences"] = JsonNode.Parse(
                """[{"kind":"ExternalSecret","name":"gossip","controller":true}]"""
            )
        );
        var rotator = new GossipKeyRotator(Lab.Cluster, await Lab.WorkloadAsync());
        ConsulPetsException refused = await FailsAsync(ErrorId.SecretIsManaged, () => rotator.PlanAsync(Token));
        Assert.Contains("ExternalSecret 'gossip'", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_set_without_a_stored_key_is_rejected()
    {
        var rotator = new GossipKeyRotator(Lab.Cluster, await Lab.WorkloadAsync());
        await FailsAsync(ErrorId.GossipNotEncrypted, () => rotator.PlanAsync(Token));
    }
}
