using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Tests.Mesh;

/// <summary>Login tokens into which consul-k8s fails to write the name of their Pod.</summary>
public class NamelessTokenTests : RecordedMeshTest
{
    [Theory]
    [InlineData("sync-catalog", "2099-01-01T00:00:00Z", CheckResult.Passed)]
    [InlineData("sync-catalog", "2020-01-01T00:00:00Z", CheckResult.Failed)]
    [InlineData("other", "2099-01-01T00:00:00Z", CheckResult.Failed)]
    public async Task Catalog_sync_needs_a_current_token_of_its_component(
        string component,
        string time,
        CheckResult result
    )
    {
        string pod = $"{Pods["injector"]}".Replace("connect-injector", "sync-catalog", StringComparison.Ordinal);
        Pods["sync"] = JsonNode.Parse(pod)!;
        JsonNode token = Tokens.Single(token => Has(token, "connect-injector")).DeepClone();
        token["Description"] = Login(new() { ["component"] = component, ["pod"] = "$(NAMESPACE)/$(POD_NAME)" });
        token["CreateTime"] = time;
        Tokens.Add(token);

        Assert.Equal(result, (await CheckAsync()).Result);
    }

    [Fact]
    public async Task Token_of_another_Pod_of_the_component_does_not_count()
    {
        Pods["injector"]["metadata"]!["name"] = "consul-connect-injector-other";

        Assert.Contains("has no valid token", (await CheckAsync()).Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sidecar_of_an_early_chart_passes_with_a_note()
    {
        JsonNode sidecar = Pods["web"]["spec"]!["containers"]![0]!;
        sidecar["env"] = new JsonArray();
        sidecar["args"]!.AsArray().Add("-login-meta=pod=chart-app/");
        Tokens.Single(token => Has(token, "chart-app/web"))["Description"] = Login(new() { ["pod"] = "chart-app/" });

        CheckVerdict verdict = await CheckAsync();

        Assert.Equal(CheckResult.Passed, verdict.Result);
        Assert.Contains("1 Pod of chart-app/web were not checked", verdict.Detail, StringComparison.Ordinal);
    }

    private static string Login(JsonObject metadata) => $"token created via login: {metadata.ToJsonString()}";
}
