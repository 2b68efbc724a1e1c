using System.Text.RegularExpressions;
using k8s;
using k8s.Models;

namespace ConsulPets.Cluster.Tests;

/// <summary>The patches of the GitOps runbook for HashiCorp's chart.</summary>
public sealed partial class ChartPatchScenario
{
    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Patches_for_Argo_CD_and_Flux_give_the_servers_the_strategy_OnDelete(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "patch");
        File.WriteAllText(Path.Combine(ns.Folder, "chart.yaml"), new HelmRelease(ns, isSecured: true).Manifest);
        MatchCollection patches = Patches()
            .Matches(File.ReadAllText(Repository.PathOf("docs", "runbooks", "gitops.md")));
        Assert.Equal(2, patches.Count);
        Assert.All(patches, patch =>
        {
            File.WriteAllText(Path.Combine(ns.Folder, "kustomization.yaml"), $"resources: [chart.yaml]\n{patch.Value}");
            V1StatefulSet set = KubernetesYaml
                .LoadAllFromString(new Kubectl(ns).Run($"kustomize {ns.Folder}"))
                .OfType<V1StatefulSet>()
                .Single();
            Assert.Equal("OnDelete", set.Spec.UpdateStrategy.Type);
            Assert.Null(set.Spec.UpdateStrategy.RollingUpdate);
        });
    }

    [GeneratedRegex("patches:\\n[^`]*", RegexOptions.CultureInvariant)]
    private static partial Regex Patches();
}
