namespace ConsulPets.Tests.Health;

/// <summary>A status that is not the healthy one must give a finding, unless a line says why it is harmless.</summary>
public sealed class PetSetStatusTests
{
    private const string Subjects = "[A-Z]|v1/(agent/members|operator|peerings|acl/replication|connect/ca|status)";

    private static readonly Excuses Harmless = new()
    {
        [@"^\w+/(east|peer):"] = "The object belongs to another set, which has its own checks.",
        [@"^Pod/(web|api):|^Deployment:"] = "The fault of one application is a note.",
        [@"^(?!Pod/|Node|\w+/(server|west):).*: is missing"] = "Nothing says that the object should exist.",
        [@"^StatefulSet/.*: is missing"] = "The command ends with an error before it runs a check.",
        [@"^PersistentVolumeClaim/.*: is missing"] = "Kubernetes keeps a claim until its Pod has ended.",
        [@"^Pod/api-gateway: is missing"] = "Its Deployment still counts the Pod as ready, and would report the loss.",

        [@"^Pod/.*: status\.(phase|conditions\.(?!Ready)|initContainer)"] = "The kubelet derives Ready from it.",
        [@"^Pod/.*: status\.containerStatuses\.[\w-]+\.(ready|started)"] = "The kubelet derives Ready from it.",
        [@"^Pod/(?!server|west).*: status\.containerStatuses( is|\.[\w-]+\.state)"] =
            "The kubelet derives Ready from it.",
        [@"^Pod/west-backup: status\.conditions"] = "The Pod has ended, and its termination message has the result.",
        [@"volumeMounts|hostIPs|podIPs|accessModes|^Namespace:"] = "It describes the object, and not its health.",
        [@"observedGeneration"] = "A change has not been noticed yet, and what runs is judged.",

        [@"^(Deployment/(?!api-gateway)|DaemonSet/|StatefulSet/)"] = "It sums up the Pods, and each Pod is judged.",
        [@"^Deployment/api-gateway: status\.(?!readyReplicas)"] = "The number of ready Pods is judged.",
        [@"^PodDisruptionBudget/.*: status"] = "It follows from the Pods and from the budget, and both are judged.",
        [@"^Node: status\.(?!conditions( is|\.Ready))"] = "If it harms a server, the Pod of that server shows it.",

        [@"lastSyncedTime"] = "The injector syncs a resource only after a change.",
        [@"ConsulACLsSynced"] = "If the injector cannot write the ACLs of a gateway, it also sets Synced to False.",
        [@"^CronJob/.*: status\.last"] = "The schedule has changed since, so no run is due. A tested backup exists.",

        [@"^v1/operator/(autopilot/configuration|keyring)|ca/configuration|SerialNumber"] = "It is a setting.",
        [@"^v1/operator/autopilot/health: (Healthy|FailureTolerance|.*SerfStatus)"] =
            "Autopilot derives it from the health of each server, or that health from it.",
        [@"^v1/operator/autopilot/health: .*(Leader|Voter) is"] = "The Raft configuration is judged instead.",
        [@"^v1/operator/raft/configuration: .*Leader is"] = "The address in v1/status/leader is judged instead.",
        [@"^v1/status/peers"] = "It is only needed if the Raft configuration cannot be read.",
        [@"^v1/connect/ca/roots\?stale"] = "The check Data only compares the trust domain of this response.",
        [@"IntermediateCerts is empty"] = "The built-in CA of a primary datacenter needs no intermediate certificate.",

        [@"^v1/agent/members\?wan=1: (consul-server|west)-"] = "The LAN pool is judged for the set's own servers.",
        [@"^v1/agent/members\?wan=1: is empty"] = "A datacenter that is not federated needs no WAN pool.",
        [@"^v1/acl/replication: (Enabled|Running)"] = "Only a server that is not the leader reports that.",
        [@"^v1/peerings\?stale: is empty"] = "Nothing says that a peering should exist.",
        [@"^v1/peerings\?stale: \w+\.(Peer|StreamStatus)"] = "Consul leaves the state ACTIVE if the connection fails.",
    };

    [Theory]
    [InlineData("chart", "Components Mesh MeshCA")]
    [InlineData("secured", "Backups Peerings Wan")]
    public async Task Changed_status_does_not_pass_for_an_hour(string recording, string passingChecks)
    {
        await using RecordedCluster cluster = await RecordedCluster.StartAsync(recording);
        string[] healthy = RunChecks(null);
        Assert.All(passingChecks.Split(' '), check => Assert.Contains($"{check} Passed", healthy));

        Harmless.AssertNoFalsePass(cluster.GenerateChanges(Subjects), IsReported);

        // The checks that run a Pod have no result in a recording, so only a new finding counts.
        bool IsReported(ClusterChange change) =>
            RunChecks(change).Except(healthy).Any(static line => line.Split(' ')[1] is not ("Passed" or "Skipped"));

        string[] RunChecks(ClusterChange? change)
        {
            ShellResult result = cluster.Run("Test-ConsulPetSet @set -Deep", change);
            Assert.Empty(result.Errors);
            return
            [
                .. result.Output.Select(static check =>
                    $"{check.Properties["Name"].Value} {check.Properties["Result"].Value}"
                ),
            ];
        }
    }
}
