using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Mesh;

namespace ConsulPets.Engine.Tests.Mesh;

/// <summary>Custom resources that are not synced, and gateways and sidecars that are not ready.</summary>
public class MeshHealthTests : RecordedMeshTest
{
    private DateTimeOffset InjectorStart =>
        Pods["injector"]["status"]!["containerStatuses"]![0]!["state"]!["running"]![
            "startedAt"
        ]!.GetValue<DateTimeOffset>();

    [Fact]
    public Task Resource_whose_restored_entry_has_no_owner_gets_a_cure()
    {
        Resources[0]["status"] = JsonNode.Parse(
            """{"conditions":[{"type":"Synced","status":"False","reason":"ExternallyManagedConfigError"}]}"""
        );
        Entry(Resources[0]).Remove("Meta");
        return AssertAsync(CheckResult.Warning, "its rules do not apply.*elete the entry");
    }

    [Theory]
    [InlineData("True", false)]
    [InlineData("False", true)]
    public async Task Peering_is_judged_only_by_its_condition(string status, bool isNamed)
    {
        JsonNode peering = Resources[0].DeepClone();
        peering["kind"] = "PeeringDialer";
        peering["status"] = JsonNode.Parse($$"""{"conditions":[{"type":"Synced","status":"{{status}}"}]}""");
        Resources.Add(peering);

        CheckVerdict verdict = await CheckAsync(minutes: 1_000_000);

        Assert.Equal(
            isNamed,
            verdict.Result == CheckResult.Warning && verdict.Detail.Contains("PeeringDialer", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Resource_that_is_not_synced_yet_does_not_hide_an_unread_part()
    {
        Resources[0]["status"] = JsonNode.Parse(
            """{"conditions":[{"type":"Synced","status":"False","reason":"ConsulAgentError"}]}"""
        );
        Answer(".*/v1/acl/auth-methods", 403, "Permission denied");
        Assert.Matches("check again. Not checked: login tokens", (await CheckAsync(minutes: 1)).Detail);
    }

    [Fact]
    public Task Resource_that_another_datacenter_applies_is_no_fault()
    {
        Resources[0]["status"] = JsonNode.Parse(
            """{"conditions":[{"type":"Synced","status":"False","reason":"ExternallyManagedConfigError"}]}"""
        );
        Entry(Resources[0])["Meta"]!["consul.hashicorp.com/source-datacenter"] = "dc2";
        return AssertAsync(CheckResult.Passed, Healthy);
    }

    [Fact]
    public Task Gateway_that_another_datacenter_manages_is_not_compared()
    {
        JsonNode gateway = Resources.First(static resource => $"{resource["kind"]}" == "TerminatingGateway");
        gateway["status"] = JsonNode.Parse(
            """{"conditions":[{"type":"Synced","status":"False","reason":"ExternallyManagedConfigError"}]}"""
        );
        Entry(gateway)["Meta"]!["consul.hashicorp.com/source-datacenter"] = "dc2";
        return AssertAsync(CheckResult.Skipped, "Not checked: whether it applies the same rules");
    }

    [Theory]
    [InlineData(1, CheckResult.Skipped)]
    [InlineData(1_000_000, CheckResult.Warning)]
    public async Task Rejected_resource_counts_after_the_start_of_the_injector(int minutes, CheckResult expected)
    {
        Resources[0]["status"] = JsonNode.Parse(
            """{"conditions":[{"type":"Synced","status":"False","reason":"ConsulAgentError"}]}"""
        );
        Assert.Equal(expected, (await CheckAsync(minutes)).Result);
    }

    [Theory]
    [InlineData("{}", "has not set the condition 'Synced' of the .*rules do not apply.*log of the injector")]
    [InlineData("""{"conditions":[{"type":"Synced","status":"Unknown"}]}""", "has not set the condition 'Synced'")]
    [InlineData(
        """{"conditions":[{"type":"Synced","status":"Unknown","reason":"ConsulAgentError"}]}""",
        @"not synced \(ConsulAgentError\)"
    )]
    public async Task Resource_without_a_result_is_a_warning(string status, string expected)
    {
        Resources[0]["status"] = JsonNode.Parse(status);
        Entries.Remove(Entry(Resources[0]));

        CheckVerdict verdict = await CheckAsync(minutes: 1_000_000);

        Assert.Matches($"^Warning .*{expected}", $"{verdict.Result} {verdict.Detail}");
    }

    [Fact]
    public Task New_resource_has_time_to_sync()
    {
        Resources[0]["status"] = null;
        Resources[0]["metadata"]!["creationTimestamp"] = InjectorStart.AddMinutes(59);
        return AssertAsync(CheckResult.Passed, Healthy);
    }

    [Theory]
    [InlineData("finalizers.consul.hashicorp.com", "^Warning The deletion .* does not finish")]
    [InlineData("example.com/other", "^Passed")]
    public async Task Deletion_that_waits_for_the_injector_is_a_warning(string finalizer, string expected)
    {
        Resources[0]["metadata"]!["deletionTimestamp"] = InjectorStart;
        Resources[0]["metadata"]!["finalizers"] = new JsonArray(finalizer);

        CheckVerdict verdict = await CheckAsync(minutes: 1_000_000);

        Assert.Matches(expected, $"{verdict.Result} {verdict.Detail}");
    }

    [Theory]
    [InlineData("edge", 59, "^Passed .*resources.$")]
    [InlineData("edge", 50, "^Warning A Pod of these API gateways .*: chart-app/edge")]
    [InlineData("web", 59, "^Passed .*resources.$")]
    [InlineData("web", 50, "^Passed .*sidecar is not ready in 1 Pod of chart-app/web")]
    public async Task Unready_gateway_is_a_warning_and_one_application_is_a_note(string pod, int since, string expected)
    {
        MarkUnready(Pods[pod], InjectorStart.AddMinutes(since));

        CheckVerdict verdict = await CheckAsync();

        Assert.Matches(expected, $"{verdict.Result} {verdict.Detail}");
    }

    [Theory]
    [InlineData(31, CheckResult.Passed)]
    [InlineData(30, CheckResult.Warning)]
    public async Task Second_gateway_Pod_can_wait_for_a_node(int since, CheckResult expected)
    {
        Pods["second"] = Pods["edge"].DeepClone();
        Pods["second"]["metadata"]!["name"] = "edge-2";
        Pods["second"]["metadata"]!["creationTimestamp"] = InjectorStart.AddMinutes(since);
        Pods["second"]["status"] = JsonNode.Parse("""{"conditions":[{"type":"PodScheduled","status":"False"}]}""");

        Assert.Equal(expected, (await CheckAsync()).Result);
    }

    [Fact]
    public async Task Deletion_that_Consul_refuses_has_its_error_in_the_status()
    {
        Resources[0]["metadata"]!["deletionTimestamp"] = InjectorStart;
        Resources[0]["status"] = JsonNode.Parse(
            """{"conditions":[{"type":"Synced","status":"False","reason":"ConsulAgentError"}]}"""
        );

        Assert.Matches("deletion .* Its status has the error", (await CheckAsync(minutes: 1_000_000)).Detail);
    }

    [Fact]
    public Task Applications_that_wait_for_a_node_are_no_fault_of_the_mesh()
    {
        Pods["web"]["status"] = JsonNode.Parse("""{"conditions":[{"type":"PodScheduled","status":"False"}]}""");
        Pods["api"] = JsonNode.Parse($"{Pods["web"]}".Replace("\"web-", "\"api-", StringComparison.Ordinal))!;
        return AssertAsync(CheckResult.Passed, "Found no fault");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public Task Mesh_without_a_ready_sidecar_is_a_warning(int restarts)
    {
        MarkUnready(Pods["web"], InjectorStart);
        Pods["web"]["status"]!["containerStatuses"]![0]!["state"] = null;
        Sidecar["restartCount"] = restarts;
        Pods["api"] = JsonNode.Parse($"{Pods["web"]}".Replace("\"web-", "\"api-", StringComparison.Ordinal))!;
        return AssertAsync(CheckResult.Warning, "No sidecar of the mesh is ready");
    }

    private static void MarkUnready(JsonNode pod, DateTimeOffset since)
    {
        pod["status"]!["containerStatuses"]![0]!["ready"] = false;
        pod["status"]!["conditions"] = JsonNode.Parse(
            $$"""[{"type":"Ready","status":"False","reason":"ContainersNotReady","lastTransitionTime":"{{since:O}}"}]"""
        );
    }

    private JsonObject Entry(JsonNode resource) =>
        Entry(
                ResourceKind.All.Single(kind => kind.Name == $"{resource["kind"]}").Entry,
                $"{resource["metadata"]!["name"]}"
            )
            .AsObject();
}
