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
        Dictionary<string, string> blocks = NamedBlocks("backup-and-restore.md");
        Assert.Equal(11, blocks.Count);

        // A command that this session lacks.
        string setup = "function Select-Object { param($First) @($input)[0] }\n";
        shell.Ok(setup + blocks["schedule"]);
        ns.Consul("consul-0", "kv", "put", "story", "changed");
        ns.Consul("consul-0", "kv", "delete", "app/payment/config");
        Array.ForEach(["check", "test", "save", "preview keys", "restore keys"], name =>
            shell.Ok(setup + blocks[name])
        );
        Assert.Equal("saved", ns.Consul("consul-0", "kv", "get", "app/payment/config"));
        Assert.Equal("changed", ns.Consul("consul-0", "kv", "get", "story"));

        ns.Consul("consul-0", "kv", "delete", "app/payment/config");
        shell.Ok(blocks["removed keys"]);
        Assert.Equal(
            ("saved", "changed"),
            (ns.Consul("consul-0", "kv", "get", "app/payment/config"), ns.Consul("consul-0", "kv", "get", "story"))
        );

        ns.Consul("consul-0", "config", "delete", "-kind", "service-defaults", "-name", "payment");
        shell.Ok(blocks["intentions"]);
        Assert.Equal(
            "http",
            ns.Api.GetConsul("consul-0", "config/service-defaults/payment").At("Protocol").GetString()
        );

        Array.ForEach(["preview", "restore", "copy"], name => shell.Ok(setup + blocks[name]));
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

    /// <summary>Returns all PowerShell examples of a runbook. To select one, use its name instead.</summary>
    internal static string[] Blocks(string file) =>
        [
            .. PowerShellBlock()
                .Matches(File.ReadAllText(Repository.PathOf("docs", "runbooks", file)))
                .Select(static block => MakeGlobal(block.Groups[1].Value)),
        ];

    /// <summary>Returns the PowerShell examples of a runbook by their names. Each of them must have a name.</summary>
    internal static Dictionary<string, string> NamedBlocks(string file)
    {
        Dictionary<string, string> blocks = Document
            .ReadBlocks($"docs/runbooks/{file}")
            .Where(static block => block.Language == "powershell")
            .ToDictionary(static block => block.Name, static block => MakeGlobal(block.Text));
        Assert.Equal(Blocks(file).Length, blocks.Count);
        return blocks;
    }

    /// <summary>Returns the block of a runbook that follows a comment with its name.</summary>
    internal static string Block(string file, string name) => Document.ReadBlock($"docs/runbooks/{file}", name);

    // A test runs each block in its own scope, and later blocks need these variables.
    private static string MakeGlobal(string block) => Variable().Replace(block, "$$global:$1");

    [GeneratedRegex("```powershell\\n([\\s\\S]*?)```", RegexOptions.CultureInvariant)]
    private static partial Regex PowerShellBlock();

    [GeneratedRegex("\\$(file|backup|old|new)", RegexOptions.CultureInvariant)]
    private static partial Regex Variable();
}
