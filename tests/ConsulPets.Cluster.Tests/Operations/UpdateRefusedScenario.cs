using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

public sealed class UpdateRefusedScenario
{
    [Scenario(ClusterKind.Real)]
    public void Update_that_the_cluster_or_the_set_rejects_writes_nothing(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "refused");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        JsonElement before = ns.Api.Get("statefulsets", "consul");
        foreach (
            (string command, string error) in (IEnumerable<(string, string)>)
                [
                    (
                        "Update-ConsulPetSet consul @kube -Label @{ 'app.kubernetes.io/instance' = 'other' }",
                        "KubernetesInvalid"
                    ),
                    (
                        "Update-ConsulPetSet consul @kube -Resources @{ requests = @{ memory = 'lots' } }",
                        "KubernetesInvalid"
                    ),
                    ("Update-ConsulPetSet consul @kube -ServerConfig '[1]'", "ServerConfigInvalid"),
                    (
                        "Update-ConsulPetSet consul @kube -ServerConfig @{ ports = @{ http = 8080 } }",
                        "ServerConfigInvalid"
                    ),
                    ("Update-ConsulPetSet consul @kube -Image $other -StopAfter consul-7", "PetNotFound"),
                    ("Update-ConsulPetSet consul @kube -Image hashicorp/consl:1.8.7", "ImageNotUsable"),
                    ("Update-ConsulPetSet consul @kube -Image busybox", "ImageNotUsable"),
                    (
                        "Update-ConsulPetSet consul @kube -Image $other -ServerConfig @{ limits = @{ none_such = 1 } }",
                        "ServerConfigInvalid"
                    ),
                    ("Undo-ConsulPetSet consul @kube", "RevisionNotFound"),
                    ("Undo-ConsulPetSet consul @kube -ToRevision 7", "RevisionNotFound"),
                ]
        )
        {
            Assert.Equal((command, error), (command, shell.Run(command).ErrorId));
        }

        shell.Ok("Update-ConsulPetSet consul @kube -Image $image");
        Assert.Equal(
            before.At("metadata.generation").GetInt64(),
            ns.Api.Get("statefulsets", "consul").At("metadata.generation").GetInt64()
        );
        Assert.Equal(["consul-server"], ns.ConfigMaps());
    }
}
