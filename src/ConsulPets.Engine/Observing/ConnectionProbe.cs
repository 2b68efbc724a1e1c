namespace ConsulPets.Engine.Observing;

/// <summary>
/// Opens a new connection from one server to the RPC port of another. Open connections would hide a limit until the
/// next election.
/// </summary>
internal static class ConnectionProbe
{
    /// <summary>
    /// Returns the name of the connecting server if <paramref name="server"/> closes its connection. Null if the
    /// connection stays open, or if the probe cannot run.
    /// </summary>
    public static async Task<string?> FindRefusedServerAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        ObservedPod server,
        CancellationToken cancellationToken
    )
    {
        // The leader has the most connections.
        var matcher = new ServerMatcher(set);
        ObservedPod[] otherPods = [.. set.Pods.Where(pod => pod.Running && pod.Name != server.Name)];
        ObservedPod? leader = otherPods.FirstOrDefault(pod =>
            matcher.GetRole(matcher.FindRaftId(pod)) == RaftRole.Leader
        );
        ObservedPod? sourcePod = leader ?? otherPods.FirstOrDefault();
        if (sourcePod is null || matcher.FindMember(server) is not { } member)
        {
            return null;
        }

        string? exitCode = await cluster.ReadOptionalAsync(
            async deadline =>
            {
                string[] command =
                [
                    "sh",
                    "-c",
                    ShellScript.ReadWithoutComments("connection-probe.sh"),
                    "sh",
                    member.Address,
                    member.Tags.GetValueOrDefault("port", "8300"),
                ];
                string output = await cluster.CreatePodCommand(set.Workload, sourcePod).ReadAsync(command, deadline);
                return output.Trim();
            },
            cancellationToken
        );
        return exitCode is "0" or "1" ? sourcePod.Name : null;
    }
}
