using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Tests.Observing;

/// <summary>The lists were recorded from servers of Consul 2.1.0 and 1.8.7 that have an item of each kind.</summary>
public sealed class DataSurveyTests() : FakeClusterTest(TestClock.Skipping())
{
    private const string Lists =
        ".*/http:(?<pod>[^:/]+):8500/proxy/v1/(?<path>(internal|config|catalog|health|session|query|connect|kv|acl/(?!token/)|operator/autopilot/conf).*)";

    private Dictionary<string, JsonNode> servers = [];

    [Theory]
    [InlineData("2.1")]
    [InlineData("1.8")]
    public async Task Equal_servers_have_no_gap_and_take_no_snapshot(string version)
    {
        Use(version);

        DataSurvey survey = await SurveyAsync();

        Assert.Equal(
            (3, 0, null),
            (survey.Comparison.ComparedServers.Count, survey.Comparison.Gaps.Count, survey.Failure)
        );
        Assert.DoesNotContain(Lab.Server.Requests, static request =>
            request.IsWrite || request.Path.EndsWith("/snapshot", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("2.1", "service-intentions 'db'")]
    [InlineData("1.8", "intention 'default/web/default/db'")]
    public async Task Each_kind_is_compared_and_no_secret_is_named(string version, string intention)
    {
        Use(version);
        JsonNode whole = servers["consul-0"];
        servers["consul-2"] = new JsonObject();

        DataComparison data = (await SurveyAsync()).Comparison;

        Assert.Equal(["consul-2"], data.IncompleteServers);
        string text = string.Join('\n', data.Gaps.Select(static gap => gap.Item));
        string[] items =
        [
            intention,
            "proxy-defaults 'global'",
            "node 'virtual'",
            "service 'virtual/web'",
            "check 'virtual/alive'",
            "session 's1/lock #",
            "prepared query '#",
            "the configuration of Autopilot",
            "token with the accessor",
            "policy 'app'",
            "role 'app'",
            "binding rule",
            "auth method 'login'",
            "CA root",
            "the configuration of the mesh CA",
            "federation state 'dc1'",
            "key 'app/password'",
            "key 'app/semaphore/<ID>'",
        ];
        Assert.All(items, item => Assert.Contains(item, text, StringComparison.Ordinal));
        Assert.All(
            (string[])
                [$"{whole["session/list"]![0]!["ID"]}", $"{whole["query"]![0]!["ID"]}", "11111111-2222", "hunter2"],
            secret => Assert.DoesNotContain(secret, text, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("kv/", "Value", 0, true)]
    [InlineData("kv/", "Session", 0, true)]
    [InlineData("acl/policies", "Hash", 1, true)]
    [InlineData("acl/tokens", "SecretID", 1, true)]
    [InlineData("internal/ui/nodes", "Status", 1, true)]
    [InlineData("acl/auth-methods", null, 1, true)]
    [InlineData("kv/", null, 1, false)]
    [InlineData("catalog/nodes", null, 1, false)]
    [InlineData("internal/ui/nodes", "ServiceTags", 1, false)]
    [InlineData("session/list", "FieldOfNewVersion", 0, false)]
    public async Task Other_content_is_a_gap_and_other_indexes_are_not(
        string list,
        string? field,
        int older,
        bool isGap
    )
    {
        Use("2.1");
        JsonNode item = servers["consul-2"][list]![0]!;
        item = item["Checks"]?[0] ?? item;
        item["ModifyIndex"] = (int)item["ModifyIndex"]! - older;
        item[field ?? "Empty"] = field is null ? new JsonArray() : "other";

        Assert.Equal(isGap ? ["consul-2"] : [], (await SurveyAsync()).Comparison.IncompleteServers);
    }

    [Fact]
    public async Task Token_that_has_expired_only_by_the_clock_of_one_server_is_not_a_gap()
    {
        Use("2.1");
        servers["consul-2"]["acl/tokens"]!
            .AsArray()
            .Add(new JsonObject { ["AccessorID"] = "short", ["ExpirationTime"] = DateTimeOffset.UtcNow });

        Assert.Empty((await SurveyAsync()).Comparison.Gaps);
    }

    [Fact]
    public async Task Write_that_a_stalled_server_applies_after_two_readings_is_not_a_gap()
    {
        Use("2.1");
        int readings = 0;
        Lab.Server.On("GET", ".*/http:consul-2:.*/v1/query", call =>
            call.AnswerAsync(readings++ < 2 ? new JsonArray() : servers["consul-2"]["query"]!)
        );

        Assert.Empty((await SurveyAsync()).Comparison.Gaps);
    }

    [Theory]
    [InlineData(403, "Permission denied", ErrorId.ConsulPermissionDenied)]
    [InlineData(404, "not found", ErrorId.ConsulRequestFailed)]
    [InlineData(200, """[{"AccessorID":"a","SecretID":"hunter2""", ErrorId.ConsulRequestFailed)]
    public async Task List_that_cannot_be_read_proves_nothing(int status, string body, ErrorId error)
    {
        Use("2.1");
        Lab.Server.On("GET", ".*/http:consul-2:.*/acl/tokens", call => call.TextAsync(status, body));

        DataSurvey survey = await SurveyAsync();

        Assert.Equal((error, 0), (survey.Failure?.ErrorId, survey.Comparison.Gaps.Count));
        Assert.DoesNotContain("hunter2", survey.Failure!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Key_whose_name_Consul_rejects_is_compared_by_its_name()
    {
        Use("2.1");
        JsonNode[] keys = [.. Enumerable.Range(0, 11).Select(static key => new JsonObject { ["Key"] = $"a%20{key}" })];
        Array.ForEach([.. servers.Values], server => server["kv/"] = JsonSerializer.SerializeToNode(keys));
        servers["consul-2"]["kv/"]!.AsArray().RemoveAt(0);
        Lab.Server.On("GET", ".*/v1/kv/.+", static call => call.TextAsync(500, "invalid key name"));

        DataSurvey survey = await SurveyAsync();

        Assert.Equal("key 'a%200'", $"{Assert.Single(survey.Comparison.Gaps).Item}");
        Assert.StartsWith("For 11 keys, only the name", Assert.Single(survey.OmissionNotes), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keys_of_Consul_Enterprise_are_read_by_namespace()
    {
        Use("2.1");
        Lab.Server.On("GET", ".*/proxy/v1/namespaces", 200, """[{"Name":"default"},{"Name":"shop"}]""");
        for (int server = 0; server < 3; server++)
        {
            Lab.Set.Consul.Members[server] = Lab.Set.Consul.Members[server] with { Build = "2.1.0+ent:abc" };
        }

        Assert.Null((await SurveyAsync()).Failure);
        Assert.Equal(
            ["?recurse&stale&ns=default", "?recurse&stale&ns=shop"],
            Lab.Server.Requests.Select(static request => request.Query)
                .Where(static query => query.Contains("recurse", StringComparison.Ordinal))
                .Distinct()
        );
    }

    [Fact]
    public async Task Secondary_datacenter_without_tokens_is_not_asked_for_auth_methods()
    {
        Use("2.1");
        (Lab.Set.Consul.Settings["Datacenter"], Lab.Set.Consul.Settings["PrimaryDatacenter"]) = ("dc2", "dc1");
        Lab.Server.On("GET", ".*/acl/(auth-methods|binding-rules)", static call =>
            call.TextAsync(500, "Token replication is required")
        );

        Assert.Null((await SurveyAsync()).Failure);
    }

    [Fact]
    public async Task Token_that_only_reads_compares_all_but_the_settings_of_the_CA()
    {
        Use("2.1");
        Lab.Server.On("GET", ".*/connect/ca/configuration", static call => call.TextAsync(403, "Permission denied"));

        DataSurvey survey = await SurveyAsync();

        Assert.Equal((null, 1), (survey.Failure, survey.OmissionNotes.Count));
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(20_000, 7)]
    [InlineData(5, 600_000)]
    public async Task List_is_split_into_its_items_whatever_their_size(int count, int bytes)
    {
        var items = Enumerable
            .Range(0, count)
            .Select(number => new { Number = number, Text = new string('x', bytes) })
            .ToArray();
        var found = new List<string>();

        await JsonList.ReadAsync(
            new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(items)),
            json => found.Add(Encoding.UTF8.GetString(json.Span)),
            Token
        );

        Assert.Equal(items.Select(static item => JsonSerializer.Serialize(item)), found);
    }

    private void Use(string version)
    {
        string json = File.ReadAllText(
            Path.Combine(AppContext.BaseDirectory, "Recorded", $"consul-{version}", "every-kind.json")
        );
        FakeConsul consul = Lab.Set.Consul;
        servers = consul.Members.ToDictionary(static member => member.Name, _ => JsonNode.Parse(json)!);
        consul.Members[0] = consul.Members[0] with { Build = $"{version}.0:abc" };
        (consul.Settings["ACLsEnabled"], consul.Settings["ConnectEnabled"]) = (true, true);
        Lab.Server.On("GET", Lists, call =>
        {
            Assert.NotNull(call.Parameter("stale"));
            JsonNode list = servers[call["pod"]][call["path"]] ?? new JsonArray();
            return call.AnswerAsync(
                call.Parameter("keys") is null
                    ? list
                    : new JsonArray([.. list.AsArray().Select(static key => key!["Key"]!.DeepClone())])
            );
        });
    }

    private async Task<DataSurvey> SurveyAsync() =>
        await new DataSurveyor(Lab.Cluster, await Lab.ObserveAsync()).SurveyAsync(Token);
}
