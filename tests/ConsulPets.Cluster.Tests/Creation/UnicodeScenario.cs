using System.Text.Json;

namespace ConsulPets.Cluster.Tests.Creation;

/// <summary>Kubernetes reads an applied object as YAML, whose escapes differ from those of JSON.</summary>
public sealed class UnicodeScenario
{
    // An emoji, a letter outside the basic plane, text that looks like an escape, and line breaks of YAML.
    private const string Text = "shop 🚀 𠮷 \\uD83D\\uDE80 \\🚀 é \u0085\u2028\u007F\uFEFF\t/ end";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Any_text_survives_a_creation_an_update_and_an_export(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "unicode");
        using Shell shell = ns.OperatorShell();
        string export = Path.Combine(ns.Folder, "consul.yaml");

        shell.Bootstrap("consul", $"-Replicas 1 -Annotation @{{ team = '{Text}' }}");
        shell.Ok($"Update-ConsulPetSet consul @kube -ServerConfig @{{ node_meta = @{{ team = '{Text}' }} }}");
        shell.None("Compare-ConsulPetSet consul @kube");
        shell.Ok($"Export-ConsulPetSet consul @kube -Path '{export}'");
        shell.Ok("Remove-ConsulPetSet consul @kube -PurgeVolumes");
        shell.Ok($"New-ConsulPetSet @kube -Manifest '{export}' -Wait");

        JsonElement pod = ns.Api.Get("pods", "consul-0");
        Assert.Equal(Text, pod.At("metadata.annotations.team").GetString());
        Assert.Equal(Text, ns.Api.GetConsul("consul-0", "agent/self").At("Meta.team").GetString());
    }
}
