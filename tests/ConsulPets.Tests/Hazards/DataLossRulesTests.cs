using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Tests.Hazards;

/// <summary>
/// Servers whose data does not outlive their Pods. <see cref="HazardTable"/> has the refusals before the prompt.
/// </summary>
public sealed class DataLossRulesTests : IAsyncLifetime
{
    private const string Check = "Test-ConsulPetSet consul @kube | Where-Object Name -eq Volumes";

    private HazardSet set = null!;

    public async Task InitializeAsync() => set = await HazardSet.StartAsync();

    public async Task DisposeAsync() => await set.DisposeAsync();

    [Theory]
    [InlineData("Restart-ConsulPet consul-1")]
    [InlineData("Restart-ConsulPetSet consul")]
    [InlineData("Reset-ConsulPet consul-0, consul-1, consul-2")]
    [InlineData("Update-ConsulPetSet consul -Label @{ tier = 'a' } -ReplacePods")]
    [InlineData("Update-ConsulPetSet consul -StorageClass standard")]
    [InlineData("Resize-ConsulPetSet consul 5")]
    [InlineData("Protect-ConsulPetSet consul -Acl")]
    [InlineData("Remove-ConsulPetSet consul -KeepPets")]
    [InlineData("Remove-ConsulPetSet consul -PurgeVolumes")]
    public void Command_that_ends_no_last_copy_by_surprise_runs_without_a_warning(string command)
    {
        set.MarkClaims();
        Assert.Empty(set.Shell.Ok($"{command} @kube -WhatIf").Warnings);
    }

    [Fact]
    public void Removal_stops_if_the_claims_are_marked_during_the_prompt()
    {
        set.Server.On("GET", ".*/persistentvolumeclaims", call =>
        {
            set.MarkClaims(set.Shell.Host.Questions.Count == 0 ? 0 : 3);
            return call.AnswerAsync(
                new JsonObject { ["items"] = new JsonArray([.. set.Set.Cluster.All("persistentvolumeclaims")]) }
            );
        });

        Assert.Equal("DataWouldBeLost", set.Shell.Run("Remove-ConsulPetSet consul @kube -Confirm").ErrorId);
        Assert.Single(set.Shell.Host.Questions);
        Assert.NotNull(set.Set.Cluster.Find("default", "statefulsets", "consul"));
    }

    [Fact]
    public void Removal_promises_only_the_claims_that_remain()
    {
        set.MarkClaims(1);
        Assert.Contains(
            "The data in data-consul-1, data-consul-2 remains.",
            Plan("Remove-ConsulPetSet consul"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("Restart-ConsulPet consul-0")]
    [InlineData("Remove-ConsulPetSet consul")]
    public void Only_server_is_protected_if_its_claim_does_not_come_from_a_template(string command)
    {
        set.KeepOneServer();
        set.Set.Change(static workload => workload["spec"]!.AsObject().Remove("volumeClaimTemplates"));
        set.MarkClaims();
        Assert.Equal("DataWouldBeLost", set.Shell.Run($"{command} @kube -WhatIf").ErrorId);
    }

    [Theory]
    [InlineData("Restart-ConsulPetSet consul")]
    [InlineData("Restart-ConsulPet consul-0")]
    [InlineData("Update-ConsulPetSet consul -Annotation @{ a = 'b' }")]
    public void Only_server_without_a_volume_gets_a_new_Pod_only_with_Force(string command)
    {
        set.KeepOneServer();
        set.DeleteClaims();
        set.Set.Change(static workload => workload["spec"]!.AsObject().Remove("volumeClaimTemplates"));
        set.Set.Cluster.Change("default", "pods", "consul-0", static pod =>
            pod["spec"]!["volumes"] = JsonNode.Parse("""[{"name":"data","emptyDir":{}}]""")
        );
        int earlierChanges = set.Server.Changes.Count;

        Assert.Equal("DataWouldBeLost", set.Shell.Run($"{command} @kube -Confirm:$false").ErrorId);
        Assert.Empty(set.Server.Changes.Skip(earlierChanges));
        Assert.Contains("all data is lost", Plan($"{command} -Force"), StringComparison.Ordinal);
    }

    [Fact]
    public void Check_fails_if_all_claims_are_marked()
    {
        set.MarkClaims();
        dynamic check = set.Shell.Ok(Check)[0];
        Assert.Equal("Failed", $"{check.Result}");
        Assert.StartsWith("Reset-ConsulPet ", (string)check.Fix, StringComparison.Ordinal);
    }

    [Fact]
    public void Check_fails_if_a_suspended_set_has_lost_its_claims()
    {
        set.Suspend();
        set.DeleteClaims();
        Assert.Equal("Failed", $"{set.Shell.Ok(Check)[0].Result}");
    }

    [Fact]
    public void Forced_resume_without_claims_starts_all_servers_and_says_that_they_are_empty()
    {
        set.Suspend();
        set.DeleteClaims();
        Assert.Matches("start all servers.*without data", Plan("Resume-ConsulPetSet consul -Force"));
    }

    private string Plan(string command)
    {
        int before = set.Shell.Host.Screen.Length;
        set.Shell.Ok($"{command} @kube -WhatIf");
        return Regex.Replace(set.Shell.Host.Screen[before..], @"\s+", " ");
    }
}
