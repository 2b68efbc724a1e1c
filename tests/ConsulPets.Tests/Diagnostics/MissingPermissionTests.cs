using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Diagnostics;

/// <summary>The checks of a healthy set for an account or a token that lacks a permission.</summary>
public sealed class MissingPermissionTests : Operations.RevisionsTest
{
    private const string Key = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=";
    private const string Reason = "pods is forbidden: User \"reader\" cannot get resource";

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Set.AddBudget();
        Set.AddServices();
        Set.PutSecret("consul-server-secrets", "secrets.json", new JsonObject { ["encrypt"] = Key }.ToJsonString());
        Set.Consul.GossipKeys[Set.Consul.PrimaryKey = Key] = 3;
    }

    [Theory]
    [InlineData(".*/secrets/.*", "GossipKey")]
    [InlineData(".*/operator/keyring", "GossipKey")]
    [InlineData(".*/poddisruptionbudgets", "Budget")]
    [InlineData(".*/persistentvolumeclaims", "Volumes")]
    [InlineData(".*/nodes", "Nodes")]
    [InlineData(".*/cronjobs", "Backups")]
    [InlineData(".*/autopilot/configuration", "MinQuorum")]
    [InlineData(".*/agent/self", "Wan")]
    [InlineData(".*/(events|controllerrevisions|configmaps.*)", "Protection")]
    public void Check_is_skipped_and_the_gate_stays_open(string path, string check)
    {
        Assert.Contains($"{check} Skipped", Deny(path));
        Assert.Equal(true, Shell.Ok("Test-ConsulPetSet consul @kube -Quiet").Output.Single().BaseObject);
    }

    [Theory]
    [InlineData(".*/proxy/v1/.*")]
    [InlineData(".*/agent/members")]
    [InlineData(".*/v1/operator/.*")]
    [InlineData(".*/autopilot/health")]
    public void Gate_stays_closed_if_the_health_of_Consul_is_not_readable(string path)
    {
        string[] results = Deny(path);
        Assert.Equal("Consul Unknown", results[0]);
        Assert.Contains("Quorum Skipped", results);
        Assert.Single(Shell.Ok("Test-ConsulPetSet consul @kube | Where-Object Result -in 'Failed', 'Unknown'").Output);
        Assert.Equal(false, Shell.Ok("Test-ConsulPetSet consul @kube -Quiet").Output.Single().BaseObject);

        string report = Path.Combine(Server.Folder, "report.xml");
        Assert.Equal(
            "PetSetCheckFailed",
            Shell.Run($"Assert-ConsulPetSet consul @kube -ReportPath '{report}'").ErrorId
        );
        Assert.Matches(@"Consul of .*\s+<error", File.ReadAllText(report));
        Assert.Contains("Unknown: Consul of default/consul", Shell.Host.Screen, StringComparison.Ordinal);
    }

    private string[] Deny(string path)
    {
        string[] before = Results();
        Server.FailNext(
            int.MaxValue,
            "GET",
            path,
            403,
            Fakes.KubernetesStatus.Create(403, "Forbidden", Reason).ToJsonString()
        );
        string[] after = Results();
        Assert.All(after.Except(before).Except(["Consul Unknown"]), static result =>
            Assert.EndsWith(" Skipped", result, StringComparison.Ordinal)
        );
        return after;
    }

    private string[] Results() =>
        [
            .. Shell
                .Ok("Test-ConsulPetSet consul @kube | ForEach-Object { $_.Name + ' ' + $_.Result }")
                .Output.Select(static result => result.ToString()),
        ];
}
