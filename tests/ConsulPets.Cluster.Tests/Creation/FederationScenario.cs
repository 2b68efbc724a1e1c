using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

public sealed class FederationScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Runbook_joins_updates_and_removes_a_secured_datacenter(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "federation");
        using Shell shell = ns.OperatorShell();
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary
            {
                ["*-Consul*:KubeConfig"] = ns.KubeConfig,
                ["New-ConsulPetSet:Image"] = ns.Cluster.ConsulImage,
                ["New-ConsulPetSet:Replicas"] = 1,
            }
        );
        shell.Set("image", ns.Cluster.OtherConsulImage);
        Dictionary<string, string> blocks = RunbookScenario.NamedBlocks("federation.md");
        Assert.Equal(4, blocks.Count);

        shell.Ok(blocks["primary"]);
        Assert.Equal("Warning", Wan("east"));
        const string West =
            "New-ConsulPetSet west -Datacenter west -Secure -ServerConfig @{ primary_datacenter = 'east' }";
        AssertError("PrimarySecretsRequired", $"{West} -GossipKeySecret east-server-secrets -CASecret east-ca");
        AssertError("SecretIncomplete", $"{West} -GossipKeySecret east-token");
        AssertError("InvalidArgument", "New-ConsulPetSet west -PrimaryTokenSecret east-token");
        Assert.DoesNotContain("west-token", ns.Api.Names("secrets"));

        shell.Ok(blocks["secondary"]);
        string[] both = ["east True Connected east-0 1", "west False Connected west-0 1"];
        Assert.All((string[])["east", "west", string.Empty], set => Assert.Equal(both, Datacenters(set)));
        Assert.Equal("Passed", Wan("west"));
        ns.Consul("east-0", "kv", "put", "-datacenter=west", "story", "forwarded");
        shell.Ok(blocks["secondary"]);
        AssertError("CAIsShared", "Update-ConsulCA east -TrustOnly");
        AssertError("CAIsShared", "Update-ConsulCA west");

        shell.Set("folder", ns.Folder);
        shell.Set("saved", shell.One("Save-ConsulSnapshot west $folder"));
        string restored = shell.Show("$saved | Restore-ConsulSnapshot -PreviousPath $folder -SkipTest");
        Assert.Contains("has invalidated each local ACL token", restored, StringComparison.Ordinal);

        shell.Ok(blocks["update"]);
        Assert.Equal("forwarded", ns.Consul("west-0", "kv", "get", "story"));
        Wait.Until(() => Datacenters("east").SequenceEqual(both), "the datacenters do not reconnect");

        shell.Ok(blocks["remove"]);
        Assert.Equal("east True NotJoined east-0 1", Datacenters("east")[0]);

        string Wan(string set) => shell.One($"Test-ConsulPetSet {set} | Where-Object Name -eq Wan").Text("Result");

        string[] Datacenters(string set) =>
            [
                .. shell
                    .Ok($"Get-ConsulDatacenter {set}")
                    .Output.Select(static row =>
                        string.Join(' ', ((string[])["Name", "IsPrimary", "Wan", "Leader", "Voters"]).Select(row.Text))
                    ),
            ];

        void AssertError(string id, string command) =>
            Assert.StartsWith(
                id,
                Assert.Single(shell.Run(command).Errors).FullyQualifiedErrorId,
                StringComparison.Ordinal
            );
    }
}
