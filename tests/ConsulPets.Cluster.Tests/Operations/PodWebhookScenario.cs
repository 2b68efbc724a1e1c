using System.Text.Json.Nodes;

namespace ConsulPets.Cluster.Tests;

/// <summary>A webhook that is younger than the Pods adds its changes to each patch of a Pod.</summary>
public sealed class PodWebhookScenario
{
    private const string Reload = "Update-ConsulPetSet consul @kube -ServerConfig @{ log_level = 'debug' }";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Reload_becomes_new_Pods_one_at_a_time(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "mirror");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);
        using var mirror = new RegistryMirror(ns, "pods");
        using var watch = new PodWatch(ns, 3);

        string plan = shell.Show($"{Reload} -WhatIf");
        shell.Ok($"{Reload} -WarningAction Stop");

        watch.AssertReplaced(1);
        Assert.Contains(mirror.MirroredImage, plan, StringComparison.Ordinal);
        data.AssertOnEveryServer();

        string[] containers = ns.ServerContainers();
        shell.Ok("Update-ConsulPetSet consul @kube -ServerConfig @{ log_level = 'info' } -WarningAction Stop");
        Assert.Equal(containers, ns.ServerContainers());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Image_that_the_mirror_lacks_stops_no_server(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "lacking");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1");
        string[] containers = ns.ServerContainers();
        using var mirror = new RegistryMirror(ns, "pods", mirroredImage: TestCluster.MissingImage);

        Assert.Equal("ImageNotUsable", shell.Run(Reload).ErrorId);
        Assert.Equal("ImageNotUsable", shell.Run("Restart-ConsulPet consul-0 @kube").ErrorId);

        Assert.Equal(containers, ns.ServerContainers());
        Assert.False(ns.HasOperation());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void New_certificate_stops_no_server(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "renew");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1 -Tls");
        string[] containers = ns.ServerContainers();
        using var mirror = new RegistryMirror(ns, "pods");

        ShellResult result = shell.Ok("Update-ConsulServerCertificate consul @kube -Verbose");

        Assert.NotEqual(0, result.CountWrites("Reload"));
        Assert.Equal(containers, ns.ServerContainers());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Harmless_addition_keeps_the_reload(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "harmless");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1");
        string[] containers = ns.ServerContainers();
        var label = new PatchOperation("add", "/metadata/labels/team", "platform");
        using var webhook = new AdmissionWebhook(ns, "pods, statefulsets", "UPDATE", _ => [label]);

        shell.Ok($"{Reload} -WarningAction Stop");

        Assert.Equal("platform", $"{ns.Api.Get("pods", "consul-0").At("metadata.labels.team")}");
        Assert.Equal(containers, ns.ServerContainers());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Change_that_the_dry_run_did_not_show_reaches_only_one_Pod(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "surprise");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        string[] containers = ns.ServerContainers();
        using var mirror = new RegistryMirror(ns, "pods") { AppliesTo = static request => !(bool)request["dryRun"]! };

        ShellResult result = shell.Run(Reload);

        Assert.Equal("AdmissionCausedRestart", result.ErrorId);
        Assert.Single(ns.ServerContainers().Except(containers));
        shell.Ok($"{Reload} -ReplacePods");
        Assert.False(ns.HasOperation());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Restart_continues_after_a_mirror_has_appeared_while_a_server_was_outside_its_Service(
        ClusterKind cluster
    )
    {
        const string Restart = "Restart-ConsulPetSet consul @kube -InPlace";
        using var ns = new TestNamespace(cluster, "appears");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        string[] containers = ns.ServerContainers();
        bool hasAppeared = false;
        using var mirror = new RegistryMirror(ns, "pods") { AppliesTo = request => hasAppeared |= WasOutside(request) };
        using var watch = new PodWatch(ns, 3);

        Assert.Equal("AdmissionWouldRestart", shell.Run(Restart).ErrorId);
        Assert.Equal(containers, ns.ServerContainers());
        Assert.Equal("True", shell.One("Get-ConsulAutopilot consul @kube").Text("CleanupDeadServers"));

        shell.Ok(Restart);
        watch.AssertReplaced(1);

        static bool WasOutside(JsonNode request) =>
            request["oldObject"]?["metadata"]!["annotations"]?["consulpets.io/outside-service"] is not null;
    }
}
