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
}
