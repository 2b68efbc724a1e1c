namespace ConsulPets.Cluster.Tests.Snapshots;

public sealed class DisconnectedServersScenario
{
    // helm/charts#1289. A server that has had no leader since its start holds even stale reads for several seconds.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Error_of_a_snapshot_names_the_repair_that_makes_it_possible(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "apart");
        using Shell shell = ns.OperatorShell();
        string save = $"Save-ConsulSnapshot consul @kube -Stale -Path '{ns.Folder}'";
        ns.Api.Create(CreateServersThatJoinNobody(ns.Cluster.ConsulImage));
        WaitForNewServers(ns, []);
        shell.Ok("Repair-ConsulQuorum consul @kube");
        Dictionary<string, string> uids = ns.Api.PodUids();
        Parallel.ForEach(uids.Keys, server => ns.Api.Delete("pods", server));
        WaitForNewServers(ns, uids);

        string advice = shell.Run(save).Errors.Single().ErrorDetails.RecommendedAction;

        Assert.Contains("run: Repair-ConsulQuorum consul", advice, StringComparison.Ordinal);
        shell.Ok(advice.Split("run: ")[^1]);
        shell.One(save);
    }

    private static void WaitForNewServers(TestNamespace ns, Dictionary<string, string> oldUids) =>
        Wait.Until(
            () =>
                ns.Api.PodUids().Except(oldUids).Count() == 3
                && ns.Api.List("pods")
                    .All(static pod => pod.GetRawText().Contains("\"ready\":true", StringComparison.Ordinal)),
            "the servers do not start"
        );

    private static string CreateServersThatJoinNobody(string image) =>
        $$"""
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: { name: consul }
            spec:
              serviceName: consul
              replicas: 3
              podManagementPolicy: Parallel
              selector: { matchLabels: { app: consul } }
              template:
                metadata: { labels: { app: consul } }
                spec:
                  containers:
                    - name: consul
                      image: {{image}}
                      args: [agent, -server, -bootstrap-expect=3, -client=0.0.0.0]
                      readinessProbe: { tcpSocket: { port: 8500 }, periodSeconds: 1 }
                      volumeMounts: [{ name: data, mountPath: /consul/data }]
              volumeClaimTemplates:
                - metadata: { name: data }
                  spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
            """;
}
