using System.Text.Json.Nodes;

namespace ConsulPets.Cluster.Tests.Operations;

/// <summary>A webhook delays the requests between the check of quorum and the stop of a server.</summary>
public sealed class SlowWebhookScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Server_keeps_running_if_another_voter_stops_during_the_last_dry_run(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "slow");
        using Shell shell = ns.OperatorShell();
        string leader = shell.Bootstrap("consul", ShortTimers).Text("Leader");
        string[] followers = [.. shell.Servers().Keys.Except([leader])];
        string? nextServer = null;
        using var webhook = new AdmissionWebhook(ns, "pods", "UPDATE", request =>
        {
            if (nextServer is null && IsLastDryRun(request))
            {
                nextServer = $"{request["name"]}";
                string otherFollower = followers.First(server => server != nextServer);
                ns.Api.Run(otherFollower, "sh", "-c", "kill -STOP $(pidof consul)");
                Wait.Until(() => HasFailedMember(ns, leader), $"gossip does not miss {otherFollower}");
            }

            return [];
        });

        ShellResult result = shell.Run("Update-ConsulPetSet consul @kube -Image $other -TimeoutSeconds 40");

        Assert.NotNull(nextServer);
        Assert.Equal(0, ns.Restarts(nextServer));
        Assert.NotNull(result.ErrorId);
    }

    // The dry runs for the plan have a placeholder as their revision.
    private static bool IsLastDryRun(JsonNode request) =>
        (bool)request["dryRun"]!
        && $"{request["object"]!["metadata"]!["labels"]!["controller-revision-hash"]}" != "dry-run"
        && !JsonNode.DeepEquals(request["object"]!["spec"], request["oldObject"]!["spec"]);

    private static bool HasFailedMember(TestNamespace ns, string server) =>
        ns
            .Api.GetConsul(server, "agent/members")
            .EnumerateArray()
            .Any(static member => member.At("Status").GetInt32() != 1);
}
