namespace ConsulPets.Cluster.Tests;

/// <summary>The nodes need the image that <c>tests/cluster/default-image.sh</c> adds.</summary>
public sealed class AdoptedVersionScenario
{
    [Scenario(ClusterKind.Real)]
    public void Adoption_reads_the_version_from_the_data_if_the_record_is_missing_or_outdated(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "adopted");
        using Shell shell = ns.Shell();
        shell.Ok($"New-ConsulPetSet consul @kube -Replicas 1 -Image $image -StorageSize 1Gi -Wait {ShortTimers}");
        ns.Consul("consul-0", "kv", "put", "story", "kept");
        ns.Consul("consul-0", "services", "register", "-name=web", "-meta=version=9.9.9");

        foreach (
            (string record, string given) in ((string, string)[])
                [("null", ""), ("\"hashicorp/consul:1.7.3\"", "-Image $image")]
        )
        {
            shell.Ok("Remove-ConsulPetSet consul @kube -Wait");
            ns.Api.Patch(
                "persistentvolumeclaims",
                "data-consul-0",
                $$"""{ "metadata": { "annotations": { "consulpets.io/image": {{record}} } } }"""
            );

            string image = shell
                .One(
                    $"New-ConsulPetSet consul @kube -Replicas 1 -StorageSize 1Gi -AdoptVolumes {given} "
                        + $"-Wait {ShortTimers}"
                )
                .Text("Image");
            Assert.EndsWith(ns.Cluster.ConsulImage, image, StringComparison.Ordinal);
            Assert.Equal("kept", ns.Consul("consul-0", "kv", "get", "story"));
        }
    }

    [Scenario(ClusterKind.Real)]
    public void Adoption_keeps_an_open_set_open_and_refuses_data_with_ACLs_whose_Secrets_are_lost(ClusterKind cluster)
    {
        const string Adopt = "-Replicas 1 -AdoptVolumes";
        using var ns = new TestNamespace(cluster, "lost-secrets");
        using Shell shell = ns.OperatorShell();
        SetMode.UseModuleDefault(shell);
        shell.Bootstrap("consul", "-Replicas 1 -Insecure");
        ns.Api.PutKey("consul-0", "story");
        shell.Ok("Remove-ConsulPetSet consul @kube -Wait");
        shell.Bootstrap("consul", Adopt);
        Assert.Equal(200, ns.Api.ConsulStatus("consul-0", "kv/story", string.Empty));

        shell.Ok("Remove-ConsulPetSet consul @kube -Wait");
        shell.Bootstrap("consul", $"{Adopt} -Acl");
        shell.Ok("Remove-ConsulPetSet consul @kube -Wait");
        ns.Api.Delete("secrets", "consul-server-secrets");
        ns.Api.Delete("secrets", "consul-token");

        Assert.Equal("LeftoverVolumes", shell.Run($"New-ConsulPetSet consul @kube -Image $image {Adopt}").ErrorId);
        Assert.Empty(ns.Api.Names("statefulsets"));
        shell.Bootstrap("consul", $"{Adopt} -Secure");
        Assert.Equal("x", shell.One("Get-ConsulKey story consul @kube").Text("Value"));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Empty_volumes_do_not_make_a_new_set_open(ClusterKind cluster)
    {
        const string Adopt = "New-ConsulPetSet consul @kube -Image $image -Replicas 1 -AdoptVolumes";
        using var ns = new TestNamespace(cluster, "empty-claim");
        using Shell shell = ns.OperatorShell();
        SetMode.UseModuleDefault(shell);
        ns.Api.Create(
            """
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: { name: data-consul-0 }
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
            """
        );

        Assert.Equal("LeftoverVolumes", shell.Run(Adopt).ErrorId);
        Assert.Empty(ns.Api.Names("statefulsets"));
        shell.Ok($"{Adopt} -Secure -Wait");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Secrets_of_an_older_set_do_not_lock_out_the_clients_of_an_open_one(ClusterKind cluster)
    {
        const string Adopt = "New-ConsulPetSet consul @kube -Image $image -Replicas 1 -AdoptVolumes";
        using var ns = new TestNamespace(cluster, "old-secrets");
        using Shell shell = ns.OperatorShell();
        SetMode.UseModuleDefault(shell);
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        shell.Ok("Remove-ConsulPetSet consul @kube -Wait");
        ns.Api.Delete("persistentvolumeclaims", "data-consul-0");
        shell.Bootstrap("consul", $"-Replicas 1 -Insecure {ShortTimers}");
        shell.Ok("Remove-ConsulPetSet consul @kube -Wait");

        Assert.Equal("LeftoverVolumes", shell.Run(Adopt).ErrorId);
        shell.Ok($"{Adopt} -Insecure");
    }
}
