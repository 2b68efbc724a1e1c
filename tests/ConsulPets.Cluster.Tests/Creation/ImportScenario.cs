using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>The module adopts sets that it did not create, and restarts no Pod for it.</summary>
public sealed class ImportScenario
{
    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Set_of_a_Helm_release_can_be_managed_and_stays_in_the_release(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "helm");
        using Shell shell = ns.OperatorShell();
        var release = new HelmRelease(ns, isSecured: false);
        shell.Set("release", release.Manifest);
        release.Install(shell);
        Assert.Equal(3, shell.Ok("Get-ConsulRaftPeer -PetSet consul-server @kube").Output.Count);

        Dictionary<string, string> uids = ns.Api.PodUids();
        shell.Ok("Import-ConsulPetSet consul-server @kube -WhatIf");
        Assert.Contains("Helm release 'consul'", shell.Host.Screen, StringComparison.Ordinal);
        Assert.Equal("consul-server", shell.One("Import-ConsulPetSet consul-server @kube").Text("Name"));
        Assert.Empty(ns.ReplacedPods(uids));

        Assert.Equal("consul-server", shell.One("Get-ConsulPetSet @kube").Text("Name"));
        Assert.All(shell.Servers("consul-server").Values, server =>
            Assert.StartsWith($"data-{ns.Name}-consul-server-", server.Text("Volume"), StringComparison.Ordinal)
        );
        Assert.Equal(
            "True",
            shell.One("Enable-ConsulBackup consul-server @kube -StorageSize 1Gi -RunNow").Text("IsTested")
        );
        shell.None("Compare-ConsulPetSet consul-server $release @kube");
        Assert.Equal("PetSetNotManaged", shell.Run("Compare-ConsulPetSet consul-server @kube").ErrorId);
        shell.Ok("Restart-ConsulPetSet consul-server @kube");
        Assert.Equal(3, ns.ReplacedPods(uids).Count());

        // Helm's next upgrade finds its own values and changes nothing.
        shell.None("Compare-ConsulPetSet consul-server $release @kube");
        string generation = ns.Api.Get("statefulsets", "consul-server").At("metadata.generation").GetRawText();
        release.Upgrade();
        Assert.Equal(generation, ns.Api.Get("statefulsets", "consul-server").At("metadata.generation").GetRawText());
    }

    [Scenario(ClusterKind.Real, NeedsKubectl = true)]
    public void Set_from_a_manifest_belongs_to_the_module_after_its_import(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "hand");
        using Shell shell = ns.OperatorShell();
        string manifest = ns.Fixture("article-statefulset.yaml");
        new Kubectl(ns).Run("apply -f -", manifest);
        shell.Ok("Wait-ConsulPetSet consul @kube -TimeoutSeconds 300");
        Dictionary<string, string> uids = ns.Api.PodUids();

        Assert.Equal("consul", shell.One("Import-ConsulPetSet consul @kube").Text("Name"));
        Assert.Equal(uids, ns.Api.PodUids());
        JsonElement metadata = ns.Api.Get("statefulsets", "consul").GetProperty("metadata");
        Assert.All(
            metadata
                .GetProperty("managedFields")
                .EnumerateArray()
                .Where(static entry => !entry.GetProperty("fieldsV1").TryGetProperty("f:status", out _)),
            static entry => Assert.Equal("consulpets", entry.GetProperty("manager").GetString())
        );
        Assert.Equal(["consul"], ns.Api.Names("poddisruptionbudgets"));

        // A second import changes nothing, and the same manifest describes the same set.
        shell.Ok("Import-ConsulPetSet consul @kube");
        Assert.Equal(
            metadata.GetProperty("resourceVersion").GetString(),
            ns.Api.Get("statefulsets", "consul").At("metadata.resourceVersion").GetString()
        );
        SetMode.AllowUnsecuredSets(shell);
        shell.Set("manifest", manifest);
        shell.Ok("New-ConsulPetSet -Manifest $manifest @kube");
        Assert.Equal(uids, ns.Api.PodUids());
        shell.Ok("Remove-ConsulPetSet consul @kube -Wait");
        Assert.Empty(ns.Api.Names("pods", "services", "statefulsets", "poddisruptionbudgets"));
    }
}
