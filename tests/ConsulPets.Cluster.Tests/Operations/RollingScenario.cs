using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Optional, since KilledOperationScenario, UpdateScenario, and RestartSetScenario replace all servers of a set too.
/// </summary>
public sealed class RollingScenario(ITestOutputHelper output) : MeasuredScenario(output)
{
    [Scenario(ClusterKind.Sandbox)]
    public void Image_update_replaces_each_of_three_servers_once(ClusterKind cluster) =>
        Roll(cluster, 3, "Update-ConsulPetSet consul @kube -Image $next -ReplacePods");

    [Scenario(ClusterKind.Sandbox)]
    public void Restart_replaces_each_of_five_servers_once(ClusterKind cluster) =>
        Roll(cluster, 5, "Restart-ConsulPetSet consul @kube");

    private void Roll(ClusterKind cluster, int size, string command)
    {
        using var ns = new TestNamespace(cluster, "lead");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-Replicas {size} {ShortTimers}");
        foreach ((int round, int leader) in Leaders(ns, shell, size).Index())
        {
            using var pods = new PodWatch(ns, size);
            string next = round % 2 == 0 ? ns.Cluster.OtherConsulImage : ns.Cluster.ConsulImage;
            Measure(ns, $"{command.Split('-')[0]} of {size}, leader at {leader}", size, () =>
                shell.Ok(command, ("next", next))
            );
            pods.AssertReplaced(1);
        }
    }
}
