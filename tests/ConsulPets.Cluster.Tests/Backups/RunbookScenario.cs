using System.Management.Automation;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

public sealed partial class RunbookScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Commands_for_backup_and_restore_work(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "runbook");
        using Shell shell = ns.OperatorShell();
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary
            {
                ["*-Consul*:KubeConfig"] = ns.KubeConfig,
                ["New-ConsulPetSet:Image"] = ns.Cluster.ConsulImage,
                ["New-ConsulPetSet:Replicas"] = 1,
                ["Enable-ConsulBackup:StorageSize"] = "1Gi",
                ["Save-ConsulSnapshot:Path"] = ns.Folder,
                ["Restore-ConsulSnapshot:PreviousPath"] = ns.Folder,
            }
        );
        shell.Bootstrap("consul", "-Insecure -Replicas 1");
        var data = new UserData(ns);
        ns.Consul("consul-0", "kv", "put", "story", "saved");
        ns.Consul("consul-0", "kv", "put", "app/payment/config", "saved");
        ns.Api.PutConsul("consul-0", "config", """{"Kind":"service-defaults","Name":"payment","Protocol":"http"}""");
        string[] blocks = Blocks("backup-and-restore.md");
        Assert.Equal(11, blocks.Length);

        // A command that this session lacks.
        string setup = "function Select-Object { param($First) @($input)[0] }\n";
        shell.Ok(setup + blocks[0]);
        ns.Consul("consul-0", "kv", "put", "story", "changed");
        ns.Consul("consul-0", "kv", "delete", "app/payment/config");
        Array.ForEach(blocks[1..6], block => shell.Ok(setup + block));
        Assert.Equal("saved", ns.Consul("consul-0", "kv", "get", "app/payment/config"));
        Assert.Equal("changed", ns.Consul("consul-0", "kv", "get", "story"));

        ns.Consul("consul-0", "kv", "delete", "app/payment/config");
        shell.Ok(blocks[6]);
        Assert.Equal(
            ("saved", "changed"),
            (ns.Consul("consul-0", "kv", "get", "app/payment/config"), ns.Consul("consul-0", "kv", "get", "story"))
        );

        ns.Consul("consul-0", "config", "delete", "-kind", "service-defaults", "-name", "payment");
        shell.Ok(blocks[7]);
        Assert.Equal(
            "http",
            ns.Api.GetConsul("consul-0", "config/service-defaults/payment").At("Protocol").GetString()
        );

        Array.ForEach(blocks[8..], block => shell.Ok(setup + block));
        Assert.Equal("saved", shell.One("$backup | Get-ConsulSnapshotKey -Key story").Text("Value"));
        ns.Consul("consul-0", "kv", "delete", "app/payment/config");
        Assert.Empty(shell.Ok("$backup | Restore-ConsulSnapshot -Key not/read -WhatIf").Output);
        Assert.Contains(
            "Create 1 key",
            shell.Show("$backup | Get-ConsulSnapshotKey -Key app/payment/config | Restore-ConsulSnapshot -WhatIf"),
            StringComparison.Ordinal
        );
        shell.Ok("$backup | Restore-ConsulSnapshot -Key app/*");
        ns.Consul("consul-0", "kv", "delete", "app/payment/config");
        Assert.Equal(
            "-1",
            shell
                .One("Measure-ConsulSnapshot -PetSet consul -Since $backup | Where-Object Name -like app/*")
                .Text("CountGrowth")
        );
        shell.Ok("$backup | Compare-ConsulSnapshot | Where-Object Change -eq Removed | Restore-ConsulSnapshot");
        Assert.Equal("saved", ns.Consul("consul-0", "kv", "get", "app/payment/config"));

        Assert.Equal("saved", ns.Consul("consul-0", "kv", "get", "story"));
        Assert.Equal("saved", ns.Consul("consul-copy-0", "kv", "get", "story"));
        data.AssertOnEveryServer();
        data.AssertOnEveryServer("consul-copy");
    }

    /// <summary>Returns the PowerShell examples of a runbook.</summary>
    internal static string[] Blocks(string file) =>
        [
            .. PowerShellBlock()
                .Matches(File.ReadAllText(Repository.PathOf("docs", "runbooks", file)))
                .Select(static block => Variable().Replace(block.Groups[1].Value, "$$global:$1")),
        ];

    /// <summary>Returns the block of a runbook that follows a comment with its name.</summary>
    internal static string Block(string file, string name)
    {
        string text = File.ReadAllText(Repository.PathOf("docs", "runbooks", file));
        return PowerShellBlock().Match(text.Split($"<!-- {name} -->")[1]).Groups[1].Value;
    }

    [GeneratedRegex("```powershell\\n([\\s\\S]*?)```", RegexOptions.CultureInvariant)]
    private static partial Regex PowerShellBlock();

    [GeneratedRegex("\\$(file|backup|old|new)", RegexOptions.CultureInvariant)]
    private static partial Regex Variable();
}
