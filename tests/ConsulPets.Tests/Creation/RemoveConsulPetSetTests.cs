using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Tests.Creation;

public sealed class RemoveConsulPetSetTests : FakeShellTest
{
    [Fact]
    public void Missing_set_does_not_stop_the_others_unless_errors_stop()
    {
        Shell.Ok("Remove-ConsulPetSet @() @kube -Confirm:$false");
        Shell.Run("Remove-ConsulPetSet missing, consul @kube -Confirm:$false -ErrorAction Stop");
        Assert.Empty(Server.Writes);
        Assert.Equal("PetSetNotFound", Shell.Run("Remove-ConsulPetSet missing, consul @kube -Confirm:$false").ErrorId);
        Assert.Contains("Removed default/consul", Shell.Host.Screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("emptyDir", "", true)]
    [InlineData("emptyDir", "-KeepPets", false)]
    [InlineData("hostPath", "", false)]
    public void Plan_says_that_a_set_without_volumes_loses_its_data(string volume, string parameters, bool losesData)
    {
        Set.Change(static set => set["spec"]!.AsObject().Remove("volumeClaimTemplates"));
        foreach (int ordinal in (int[])[0, 1, 2])
        {
            Set.Cluster.Remove("default", "persistentvolumeclaims", $"data-consul-{ordinal}");
            Set.Cluster.Change("default", "pods", $"consul-{ordinal}", pod =>
                pod["spec"]!["volumes"] = JsonNode.Parse($$"""[{ "name": "data", "{{volume}}": {} }]""")
            );
        }

        string plan = Shell.Show($"Remove-ConsulPetSet consul {parameters} @kube -WhatIf");

        Assert.Equal(losesData, Regex.IsMatch(plan, @"deletes\s+all\s+its\s+data"));
    }

    [Theory]
    [InlineData("Remove-ConsulPetSet $sets")]
    [InlineData("$sets | Remove-ConsulPetSet")]
    [InlineData(
        "Remove-ConsulPetSet ($sets | ForEach-Object { [pscustomobject]@{ Name = $_.Name; "
            + "KubeConfig = $_.KubeConfig } })"
    )]
    public async Task Each_set_is_removed_in_its_own_cluster(string command)
    {
        await using FakeShell other = await FakeShell.StartAsync();
        Shell.Ok(
            $"$sets = (Get-ConsulPetSet @kube), (Get-ConsulPetSet -KubeConfig '{other.Server.KubeConfig}'); "
                + $"{command} -Confirm:$false"
        );
        Assert.All([Server, other.Server], static server =>
            Assert.Single(server.Writes, static write =>
                write.Method == "DELETE" && write.Path.EndsWith("/statefulsets/consul", StringComparison.Ordinal)
            )
        );
    }
}
