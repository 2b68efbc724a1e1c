using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

public sealed class RemovalScenario
{
    [Scenario(ClusterKind.Real)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Volumes_and_Pods_of_a_removed_set_stay_if_requested_and_can_be_adopted(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "removal");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);
        ns.Consul("consul-0", "kv", "put", "story", "kept");

        Dictionary<string, string> uids = ns.Api.PodUids();
        shell.Ok("Remove-ConsulPetSet consul @kube -KeepPets -Wait");
        Assert.Empty(ns.Api.Names("statefulsets"));
        Assert.Equal(uids, ns.Api.PodUids());
        Assert.Equal("kept", ns.Consul("consul-1", "kv", "get", "story"));
        shell.Bootstrap("consul", $"-AdoptVolumes {ShortTimers}");
        Assert.Equal(uids, ns.Api.PodUids());

        shell.Ok("Remove-ConsulPetSet consul @kube -WhatIf -PurgeVolumes");
        Assert.Equal(uids, ns.Api.PodUids());

        // Then the StatefulSet owns the volumes, and Kubernetes would delete them with it.
        const string Policy =
            """{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenDeleted":"Delete","whenScaled":"Delete"}}}""";
        ns.Api.Patch("statefulsets", "consul", Policy);
        Wait.Until(
            () =>
                ns
                    .Api.List("persistentvolumeclaims")
                    .All(static claim => claim.GetProperty("metadata").TryGetProperty("ownerReferences", out _)),
            "the StatefulSet does not own its volumes"
        );
        ns.Api.Run("consul-2", "sh", "-c", "echo '{\"last_seen_unix\":1}' > /consul/data/server_metadata.json");
        shell.Ok("Get-ConsulPetSet consul @kube | Remove-ConsulPetSet -Wait");
        Assert.Equal(["data-consul-0", "data-consul-1", "data-consul-2"], ns.Api.Names("persistentvolumeclaims"));
        Assert.Empty(ns.Api.Names("pods", "statefulsets", "services", "poddisruptionbudgets"));
        Assert.Empty(ns.ConfigMaps());

        // A new set does not use old data by accident.
        ShellResult refused = shell.Run("New-ConsulPetSet consul @kube -Image $image -StorageSize 1Gi");
        Assert.Equal(
            ("LeftoverVolumes", ErrorCategory.ResourceExists),
            (refused.ErrorId, refused.Errors[0].CategoryInfo.Category)
        );
        Assert.Equal(
            ns.Cluster.ConsulImage,
            shell.One($"New-ConsulPetSet consul @kube -StorageSize 1Gi -AdoptVolumes -Wait {ShortTimers}").Text("Image")
        );
        Assert.Equal("kept", ns.Consul("consul-2", "kv", "get", "story"));

        // Consul 1.15.3 and later refuse to start if the time in this file is old. They write a new one.
        Assert.DoesNotMatch(
            ":1}",
            ns.Api.Run("consul-2", "sh", "-c", "cat /consul/data/server_metadata.json 2> /dev/null; true")
        );

        shell.Ok("Remove-ConsulPetSet consul @kube -PurgeVolumes -Wait");
        Assert.Empty(ns.Api.Names("persistentvolumeclaims"));
        Assert.Equal("PetSetNotFound", shell.Run("Remove-ConsulPetSet consul @kube").ErrorId);
    }
}
