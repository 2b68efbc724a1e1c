namespace ConsulPets.Cluster.Tests;

/// <summary>What the commands for releases refuse before Helm writes.</summary>
public sealed class ReleaseRefusalScenario
{
    private const string Update = TestRelease.Update;

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Harmful_upgrades_are_refused_while_the_release_is_unchanged(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "refuse");
        release.Install("server.replicas=1");

        Assert.Contains(
            "raft_trailing_log",
            release.AssertRefused(
                "ServerConfigInvalid",
                $"{Update} -Set @{{ 'server.settings.raft_trailing_log' = 1 }} -Force"
            ),
            StringComparison.Ordinal
        );
        release.AssertRefused(
            "ServerConfigInvalid",
            $"{Update} -Set @{{ 'server.extraSetting' = 'raft_trailing_log' }}"
        );
        release.AssertRefused("ImageNotUsable", $"{Update} -Set @{{ 'global.image' = '{TestCluster.MissingImage}' }}");
        release.AssertRefused("ServersWouldSplit", $"{Update} -Set @{{ 'server.settings.datacenter' = 'west' }}");
        release.AssertRefused(
            "PodRejected",
            $"{Update} -Set @{{ 'server.extraVolumes' = @(@{{ name = 'missing' }}) }}"
        );
        release.AssertRefused("ReleaseRejected", $"{Update} -Set @{{ 'server.storage' = '1Gi' }}");
        release.AssertRefused(
            "UpdateStrategyUnsafe",
            $"{Update} -Set @{{ 'server.replicas' = 3; 'server.updatePartition' = 1 }}"
        );
        release.AssertRefused("InvalidArgument", $"{Update} -ArgumentList '--atomic'");
        release.AssertRefused("HelmFailed", "Update-ConsulRelease -Chart ./no/such/chart");
        release.AssertRefused("ReleaseNotFound", "Update-ConsulRelease consul-server -Chart $chart");
        release.AssertRefused("RevisionNotFound", "Undo-ConsulRelease");

        release.Api.Patch(
            "statefulsets",
            HelmRelease.Set,
            """{"metadata":{"labels":{"helm.toolkit.fluxcd.io/name":"consul"}}}"""
        );
        Assert.Contains("gitops.md", release.AssertRefused("PetSetIsManaged", Update), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Definition_is_deleted_only_while_it_has_no_objects(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "definition");
        string group = $"{release.Namespace.Name}.example.com";
        var kubectl = new Kubectl(release.Namespace);
        try
        {
            release.Install($"server.replicas=1,definition.group={group}");
            const string NewVersion = $"{Update} -Set @{{ 'definition.versions' = 'v1alpha1', 'v1' }}";
            Assert.Contains(
                "stores the new version v1",
                release.Shell.Show($"{NewVersion} -WhatIf"),
                StringComparison.Ordinal
            );
            release.Shell.Ok(NewVersion);
            kubectl.Run("create -f -", $"apiVersion: {group}/v1\nkind: Route\nmetadata: {{ name: shop }}");

            release.AssertRefused("DataWouldBeLost", $"{Update} -Set @{{ 'definition.group' = '' }}");
            Assert.Contains(
                "/shop",
                release.AssertRefused("ReleaseRejected", "Undo-ConsulRelease"),
                StringComparison.Ordinal
            );

            kubectl.Run($"delete routes.{group} shop");
            release.Shell.Ok("Undo-ConsulRelease");
            Assert.Equal("v1alpha1", kubectl.Run($"get crd routes.{group} -o jsonpath={{.status.storedVersions[*]}}"));
        }
        finally
        {
            kubectl.Run($"delete crd routes.{group} --ignore-not-found");
        }
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Upgrade_does_not_take_back_an_image_that_the_values_lack(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "drift");
        release.Install("server.replicas=1");
        release.Shell.Ok("Update-ConsulPetSet consul-server -Image $other");

        release.AssertRefused("ReleaseDiffers", $"{Update} -Set @{{ 'server.logLevel' = 'debug' }}");

        release.Shell.Ok($"{Update} -Set @{{ 'global.image' = $other }}");
        release.AssertComplete(release.Namespace.Cluster.OtherConsulImage);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Servers_get_another_name_only_if_their_loss_is_allowed(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "rename");
        release.Install("server.replicas=1");
        string chart = Path.Combine(release.Namespace.Folder, "chart");
        AdminProgram.Start("cp", ["--recursive", HelmRelease.Chart, chart]);
        File.Delete(Path.Combine(chart, "templates", "helm-release.yaml"));
        release.Shell.Set("chart", chart);

        release.AssertRefused("DataWouldBeLost", Update);

        Assert.Single(release.Shell.Ok($"{Update} -AllowDataLoss").Warnings);
        Assert.Empty(release.Api.Names("statefulsets"));

        // Without servers, the upgrade is a plain one.
        release.Shell.Ok($"{Update} -Set @{{ components = $true }}");
        Assert.Equal(["superseded", "superseded", "deployed"], release.Statuses);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Plan_names_the_changes_and_shows_no_secret(ClusterKind cluster)
    {
        const string Secret = "5d1c1f0e-8b1a-4a55-9a55-0c7f6a1f3b2e";
        using var release = new TestRelease(cluster, "plan");
        release.Install("server.replicas=1,components=true");
        string values = release.WriteValues(
            release.Namespace.Cluster.ConsulImage,
            "server: { replicas: 1, logLevel: debug }"
        );
        release.Shell.Set("values", values);

        string plan = release.Shell.Show(
            $"{Update} -Values $values -Set @{{ 'server.settings.acl.tokens.agent' = '{Secret}' }} -WhatIf"
        );

        Assert.Contains("setting log_level info -> debug", plan, StringComparison.Ordinal);
        Assert.Contains("Values that get lost: components", plan, StringComparison.Ordinal);
        Assert.Contains("Helm deletes the Deployment 'consul-webhook-cert-manager'", plan, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, plan, StringComparison.Ordinal);
        Assert.Equal(["deployed"], release.Statuses);
    }
}
