using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>Two servers return empty while they cannot ask the third one for its data.</summary>
public sealed class UnreachableSurvivorScenario
{
    private const string Rule = "INPUT -p tcp --dport 8300 -j REJECT --reject-with tcp-reset";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Guarded_servers_stop_instead_of_starting_a_new_cluster(ClusterKind cluster) =>
        AssertEmptyServersStop(cluster, "log_level = 'info'");

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Guarded_servers_also_stop_if_they_log_only_errors_as_JSON(ClusterKind cluster) =>
        AssertEmptyServersStop(cluster, "log_level = 'error'; log_json = $true");

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Repair_fails_if_unguarded_servers_have_started_a_new_cluster(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "overwritten");
        using Shell shell = ns.OperatorShell();
        using var folder = new SavedData();
        ns.BootstrapWithoutGuard(shell, ShortTimers);
        WriteKeys(ns, shell);
        string repair = $"Repair-ConsulQuorum consul -Path '{folder.Path}'";

        LoseTwoServers(ns, shell);

        // A repair that begins late first has to stop an empty server.
        string? lastWrite = KilledProcess.Run(ns, repair, ["JoinServers", "StopEmptyServer"]);
        Assert.StartsWith("StartRepair", lastWrite, StringComparison.Ordinal);
        Wait.Until(() => ns.Api.TryPutKey("consul-1", "new"), "the empty servers start no cluster");
        ns.RunIptables("consul-0", $"-D {Rule}");
        Wait.Until(() => ns.Api.TryPutKey("consul-0", "new"), "the survivor does not follow");

        Assert.Equal("DataLost", shell.Run($"{repair} @kube").ErrorId);
        string snapshot = Assert.Single(Directory.GetFiles(folder.Path, "*.snap"));
        shell.WaitUntilStable();
        shell.Ok($"Restore-ConsulSnapshot '{snapshot}' consul @kube -PreviousPath '{folder.Path}'");
        new Kubectl(ns).Run("annotate statefulset consul consulpets.io/quorum-repair-");
        Assert.Equal("200", shell.One("Get-ConsulKey precious @kube").Text("Value"));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public async Task Repair_keeps_unguarded_servers_from_starting_a_new_cluster(ClusterKind cluster)
    {
        string outgoingRule = Rule.Replace("INPUT", "OUTPUT", StringComparison.Ordinal);
        using var ns = new TestNamespace(cluster, "stopblind");
        using Shell shell = ns.OperatorShell();
        using var folder = new SavedData();
        ns.BootstrapWithoutGuard(shell, ShortTimers);
        var data = new UserData(ns);
        LoseTwoServers(ns, shell);
        ns.RunIptables("consul-0", $"-I {outgoingRule}");
        Dictionary<string, string> uids = ns.Api.PodUids();

        Task<ShellResult> repair = Task.Run(() => shell.Run($"Repair-ConsulQuorum consul @kube -Path '{folder.Path}'"));
        Wait.Until(() => repair.IsCompleted || ns.ReplacedPods(uids).Count() == 2, "the empty servers do not stop");
        ns.RunIptables("consul-0", $"-D {Rule}");
        ns.RunIptables("consul-0", $"-D {outgoingRule}");

        Assert.Empty((await repair).Errors);
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Overwritten_survivor_is_found_and_the_runbook_brings_its_data_back(ClusterKind cluster) =>
        AssertSurvivorIsRescued(cluster, NoLossScenario.WithMesh);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Overwritten_survivor_is_also_found_without_a_mesh(ClusterKind cluster) =>
        AssertSurvivorIsRescued(cluster, NoLossScenario.WithoutMesh);

    private static void AssertSurvivorIsRescued(ClusterKind cluster, string parameters)
    {
        using var ns = new TestNamespace(cluster, "survivor");
        using Shell shell = ns.OperatorShell();
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary { ["*-Consul*:KubeConfig"] = ns.KubeConfig }
        );
        shell.Ok($"$null = $ExecutionContext.SessionState.Path.SetLocation('{ns.Folder}')");
        ns.BootstrapWithoutGuard(shell, $"-Insecure {parameters}");
        WriteKeys(ns, shell);
        LoseTwoServers(ns, shell);
        Wait.Until(
            () => ns.Api.TryPutKey("consul-1", "new"),
            () => $"the empty servers start no cluster:\n{ns.Api.Log("consul-1")}\n{ns.Api.Log("consul-2")}"
        );
        ns.RunIptables("consul-0", $"-D {Rule}");
        shell.WaitUntilStable();

        IReadOnlyList<PSObject> checks = shell.Ok("Test-ConsulPetSet consul -Deep").Output;
        Assert.Contains("only in the memory of consul-0", checks[0].Text("Detail"), StringComparison.Ordinal);
        Assert.DoesNotContain(checks, static check => check.Text("Fix").StartsWith("Res", StringComparison.Ordinal));
        Assert.Equal("DataLost", shell.Run("Repair-ConsulQuorum consul").ErrorId);
        Assert.Equal("DataLost", shell.Run("Restart-ConsulPet consul-0").ErrorId);
        shell.Ok(
            RunbookScenario
                .Blocks("lost-data.md")
                .Single(static block => block.Contains("-Stale", StringComparison.Ordinal))
        );

        Assert.All(UserData.CurrentServers(ns), server =>
            Assert.Equal("200", ns.Consul(server, "kv", "get", "-stale", "precious"))
        );
        shell.AssertNoLoss();
    }

    private static void AssertEmptyServersStop(ClusterKind cluster, string settings)
    {
        using var ns = new TestNamespace(cluster, "blind");
        using Shell shell = ns.OperatorShell();
        using var folder = new SavedData();
        shell.Bootstrap("consul", $"-ServerConfig @{{ {settings} }}");
        var data = new UserData(ns);

        LoseTwoServers(ns, shell);
        Wait.Until(() => ns.Restarts("consul-1") > 1 && ns.Restarts("consul-2") > 1, "the empty servers do not stop");
        Wait.Until(
            () =>
                shell
                    .One("(Test-ConsulPetSet consul @kube)[0]")
                    .Text("Detail")
                    .Contains("start guard stops", StringComparison.Ordinal),
            "the check does not name the start guard"
        );
        ns.RunIptables("consul-0", $"-D {Rule}");
        Wait.Until(
            () => shell.Run("Repair-ConsulQuorum consul @kube -WhatIf").Errors.Count == 0,
            "the empty servers do not start"
        );
        shell.Ok($"Repair-ConsulQuorum consul @kube -Path '{folder.Path}'");

        data.AssertOnEveryServer();
    }

    private static void WriteKeys(TestNamespace ns, Shell shell)
    {
        shell.Ok("1..200 | ForEach-Object { Set-ConsulKey precious $_ @kube }");
        Wait.Until(
            () => ns.Consul("consul-0", "kv", "get", "-stale", "precious") == "200",
            "the survivor lacks a write"
        );
    }

    private static void LoseTwoServers(TestNamespace ns, Shell shell)
    {
        // Otherwise, a lost server could still answer the successor of the other one.
        foreach (string server in ns.Api.Names("pods"))
        {
            ns.RunIptables(server, $"-I {Rule}");
        }

        ns.LoseVolumes("consul-1", "consul-2");
        shell.WaitUntilRepairIsSuggested();
    }
}
