using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Diagnostics;

/// <summary>A set of an earlier version, whose data has an identity that is not recorded.</summary>
public sealed class DataIdentityTests : FakeShellTest
{
    private const string Annotation = "consulpets.io/data-identity";
    private const string Change = "Set-ConsulAutopilot consul @kube -MaxTrailingLogs 500";
    private const string Check = "Test-ConsulPetSet consul @kube | Where-Object Name -eq Data";

    private string? Record => (string?)Set.Workload["metadata"]!["annotations"]?[Annotation];

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Set.Consul.Settings["ConnectEnabled"] = true;
        Set.Change(static set => set["metadata"]!["creationTimestamp"] = DateTime.UtcNow);
        SetTrustDomain("first.consul");
    }

    [Fact]
    public void Change_records_the_identity_and_a_read_or_a_preview_does_not()
    {
        Shell.Ok($"{Check}; Get-ConsulPetSet @kube; {Change} -WhatIf");
        Assert.Null(Record);

        Shell.Ok(Change);

        Assert.Equal($"first.consul/{Set.Uid}", Record);
    }

    [Fact]
    public void Other_identity_fails_the_check_and_a_change_keeps_the_record()
    {
        Shell.Ok(Change);
        SetTrustDomain("second.consul");

        Shell.Ok("Set-ConsulAutopilot consul @kube -MaxTrailingLogs 600");

        Assert.StartsWith("Failed DataLost", DescribeCheck(), StringComparison.Ordinal);
        Assert.Equal($"first.consul/{Set.Uid}", Record);
    }

    [Fact]
    public void Record_of_another_StatefulSet_does_not_count()
    {
        Set.Change(static set =>
            set["metadata"]!["annotations"] = new JsonObject { [Annotation] = "other.consul/uid" }
        );

        Assert.Empty(Shell.Ok(Check).Output);
        Shell.Ok(Change);

        Assert.Equal($"first.consul/{Set.Uid}", Record);
    }

    [Fact]
    public void Empty_start_on_later_claims_is_unknown_and_is_not_recorded()
    {
        Set.Change(static set => set["metadata"]!["creationTimestamp"] = DateTime.UtcNow.AddHours(-1));

        Shell.Ok(Change);

        Assert.Matches($"^Unknown EmptyStart .*{Annotation}=first.consul/{Set.Uid}", DescribeCheck());
        Assert.Null(Record);
    }

    [Theory]
    [InlineData("PATCH", ".*/statefulsets/consul")]
    [InlineData("GET", ".*/cronjobs")]
    public void Change_succeeds_without_a_record_if_a_permission_is_missing(string method, string path)
    {
        Set.Cluster.Groups["batch"] = ["v1"];
        Server.On("GET", "/apis/batch/v1", 200, """{"resources":[{"name":"cronjobs","kind":"CronJob"}]}""");
        Server.On(method, path, static call => call.StatusAsync(403, "Forbidden", "it is forbidden"));

        Assert.Empty(Shell.Ok(Change).Warnings);

        Assert.Null(Record);
    }

    private string DescribeCheck() =>
        $"{Assert.Single(Shell.Ok($"{Check} | ForEach-Object {{ $_.Result, $_.Cause, $_.Detail -join ' ' }}").Output)}";

    private void SetTrustDomain(string domain)
    {
        var root = new JsonObject { ["CreateIndex"] = 5, ["NotBefore"] = DateTime.UtcNow };
        var roots = new JsonObject { ["TrustDomain"] = domain, ["Roots"] = new JsonArray(root) };
        Server.On("GET", ".*/connect/ca/roots", 200, roots.ToJsonString());
    }
}
