namespace ConsulPets.Cluster.Tests;

public sealed class SecretSettingScenario
{
    private const string Settings = """
        {"watches":[{"type":"key","key":"absent","handler_type":"http",
        "http_handler_config":{"path":"http://127.0.0.1:8500/v1/kv/x","header":{"Authorization":["Bearer s3cret"]}}}]}
        """;

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public async Task Refused_setting_reaches_the_servers_through_the_Secret_and_outlasts_a_rotation(
        ClusterKind cluster
    )
    {
        using var ns = new TestNamespace(cluster, "secretsetting");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-GossipEncryption {ShortTimers}");
        await File.WriteAllTextAsync(Path.Combine(ns.Folder, "secret-settings.json"), Settings);
        ShellResult refused = shell.Run($"Update-ConsulPetSet consul @kube -ServerConfig '{Settings}'");
        Assert.Equal("ServerConfigSecret", refused.ErrorId);

        string example = RunbookScenario
            .Blocks("../cmdlets/Update-ConsulPetSet.md")
            .Single(static block => block.Contains("secrets.json", StringComparison.Ordinal));

        // The module's role cannot replace a Secret.
        string kubeConfig = Path.Combine(ns.Folder, "admin.kubeconfig");
        File.Copy(ns.Cluster.AdminKubeConfig, kubeConfig);
        example = $"kubectl config set-context --current --namespace {ns.Name}\n{example}";
        JobStep step = await JobStep.RunAsync(
            "GitHub",
            ns.Folder,
            $"$ConfirmPreference = 'None'\n{example}",
            ("KUBECONFIG", kubeConfig)
        );
        Assert.True(step.ExitCode == 0, step.Errors + step.Output);

        Assert.All(ns.Api.Names("pods"), server =>
            Assert.Equal(1, ns.Api.GetConsul(server, "agent/self").At("DebugConfig.Watches").GetArrayLength())
        );
        shell.Ok("Update-ConsulGossipKey consul @kube");
        Assert.Contains("s3cret", ns.Api.Secret("consul-server-secrets", "secrets.json"), StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", $"{shell.One("Export-ConsulPetSet consul @kube")}", StringComparison.Ordinal);
        shell.None("Compare-ConsulPetSet consul @kube");
    }
}
