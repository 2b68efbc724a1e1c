using System.Management.Automation;

namespace ConsulPets.Cluster.Tests.Diagnostics;

public sealed class BlockedPodScenario
{
    // hashicorp/consul-helm#189 and hashicorp/consul-k8s#2182
    [Scenario(ClusterKind.Real, NeedsKubectl = true, NeedsRealCluster = true)]
    public void Finalizer_and_missing_Secret_are_named_and_their_advice_heals_the_set(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "blocked");
        var kubectl = new Kubectl(set.Ns);
        set.Shell.Ok("function global:Out-String { process { $_ } }");
        kubectl.Run("""patch pod consul-2 --type=merge --patch {"metadata":{"finalizers":["example.com/hold"]}}""");
        kubectl.Run("create secret generic extra --from-literal=word=a");
        kubectl.Run("delete pod consul-2 --wait=false");
        kubectl.Run("set env statefulset/consul --from=secret/extra --containers=consul");
        kubectl.Run("delete secret extra");

        PSObject held = set.WaitForCause("PodCannotEnd", "pod-held-by-finalizer");

        Assert.Contains("The finalizer 'example.com/hold' holds it", held.Text("Detail"), StringComparison.Ordinal);
        set.Shell.Ok(held.Text("Fix"));

        PSObject waiting = set.WaitForCause("PodCannotStart", "secret-missing");

        Assert.Matches(
            "the Secret 'extra' does not exist.* Create the Secret with the key 'word'.",
            waiting.Text("Detail")
        );
        kubectl.Run("create secret generic extra --from-literal=word=a");
        kubectl.Run("rollout status statefulset/consul --timeout=300s");
        set.AssertHealthy();
    }
}
