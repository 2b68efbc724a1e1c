namespace ConsulPets.Cluster.Tests;

/// <summary>Servers with <c>http_config.allow_write_http_from</c>, which refuse writes from the API server.</summary>
public sealed class RestrictedWritesScenario
{
    private const string Update = "Update-ConsulPetSet consul @kube";
    private const string Undo = "Undo-ConsulPetSet consul @kube";
    private const string SetAutopilot = "Set-ConsulAutopilot consul @kube -MaxTrailingLogs 300";
    private const string Loopback = "-ServerConfig @{ http_config = @{ allow_write_http_from = @('127.0.0.0/8') } }";
    private const string Elsewhere = "-ServerConfig @{ http_config = @{ allow_write_http_from = @('192.0.2.0/24') } }";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Update_that_allows_only_loopback_completes_and_rolls_back(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "loopback");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);

        string plan = shell.Show($"{Update} {Loopback} -WhatIf");
        Assert.Empty(shell.Ok($"{Update} {Loopback}").Warnings);

        Assert.Matches(@"only\s+from\s+127\.0\.0\.0/8", plan);
        Assert.False(ns.Api.TryPutKey("consul-0", "a"));
        AssertCleanupIsOn(ns);
        shell.Ok("Restart-ConsulPetSet consul @kube");
        shell.Ok(Undo);
        AssertCleanupIsOn(ns);
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Commands_write_through_the_port_forward(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "forwarded");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {Loopback}");
        string value = Path.Combine(ns.Folder, "value");
        string snapshot = Path.Combine(ns.Folder, "a.snap");
        File.WriteAllText(value, new string('x', 500_000));

        shell.Ok($"Invoke-ConsulApi kv/file consul @kube -Method Put -InFile {value}");
        shell.Ok(SetAutopilot);
        shell.Ok($"Save-ConsulSnapshot -PetSet consul -Path {snapshot} @kube");
        shell.Ok("Update-ConsulGossipKey consul @kube");
        shell.Ok("Update-ConsulServerCertificate consul @kube");

        // The first write to a new Pod goes to the proxy again.
        File.WriteAllText(value, new string('x', 16_000));
        shell.Ok("Suspend-ConsulPetSet consul @kube; Resume-ConsulPetSet consul @kube");
        shell.Ok($"Invoke-ConsulApi kv/small consul @kube -Method Put -InFile {value}");
        shell.Ok($"Restore-ConsulSnapshot {snapshot} consul @kube -SkipTest -PreviousPath {ns.Folder}");

        Assert.Equal(["file"], ns.Api.Keys("consul-0", string.Empty));
        Assert.Equal(500_000, ns.Api.GetConsul("consul-0", "kv/file")[0].At("Value").GetBytesFromBase64().Length);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void List_without_loopback_stops_at_the_first_server_and_can_be_forced_and_undone(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "locked-out");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);

        AssertNamesTheSetting("ServerNotServing", shell.Run($"{Update} {Elsewhere}"));
        Assert.Single((string[])["consul-0", "consul-1", "consul-2"], server => !ns.Api.TryPutKey(server, "a"));
        AssertCleanupIsOn(ns);
        shell.Ok(Undo);

        shell.Ok($"{Update} {Elsewhere} -Force");
        AssertCleanupIsOn(ns);
        AssertNamesTheSetting("ConsulPermissionDenied", shell.Run(SetAutopilot));

        shell.Ok(Undo);
        AssertCleanupIsOn(ns);
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Account_without_port_forward_and_direct_session_learn_the_cause(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "no-forward");
        string role = Path.Combine(ns.Folder, "role.yaml");
        File.WriteAllText(
            role,
            ClusterRoleFile.Operator.Text.Replace(", pods/portforward", null, StringComparison.Ordinal)
        );
        using Shell limited = ns.NewShell(ns.KubeConfigOf("limited", new ClusterRoleFile(role)));
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);

        ShellResult result = limited.Run($"{Update} {Loopback}");

        AssertNamesTheSetting("ServerNotServing", result);
        Assert.Contains("pods/portforward", string.Concat(result.Errors), StringComparison.Ordinal);
        AssertCleanupIsOn(ns);
        shell.Ok(Update);
        AssertNamesTheSetting("ConsulPermissionDenied", limited.Run(SetAutopilot));
        shell.Ok("Connect-ConsulPetSet consul @kube -Via Direct");
        AssertNamesTheSetting("ConsulPermissionDenied", shell.Run(SetAutopilot));
        limited.Ok(Undo);
        AssertCleanupIsOn(ns);
        data.AssertOnEveryServer();
    }

    private static void AssertCleanupIsOn(TestNamespace ns) =>
        Assert.True(
            ns.Api.GetConsul("consul-0", "operator/autopilot/configuration").At("CleanupDeadServers").GetBoolean()
        );

    private static void AssertNamesTheSetting(string errorId, ShellResult result)
    {
        string text = $"{Assert.Single(result.Errors)} {result.Errors[0].ErrorDetails.RecommendedAction}";
        Assert.True(text.Contains("allow_write_http_from", StringComparison.Ordinal), text);
        Assert.DoesNotContain("token", text, StringComparison.OrdinalIgnoreCase);
        Assert.Equal(errorId, result.ErrorId);
    }
}
