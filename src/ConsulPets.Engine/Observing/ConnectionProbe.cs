namespace ConsulPets.Engine.Observing;

/// <summary>
/// Opens a new connection from one server to the RPC port of another. Open connections would hide a limit until the
/// next election.
/// </summary>
internal static class ConnectionProbe
{
    // Consul waits for the first byte of a connection that it has accepted, so that only the timeout ends the command.
    // Consul's UBI image lacks nc.
    private const string Script =
        """if command -v bash > /dev/null; then set -- bash -c 'exec cat < "/dev/tcp/$0/$1"' "$1" "$2"; """
        + """
            else set -- nc "$1" "$2"; fi
            sleep 1.2 | timeout 1 "$@" > /dev/null 2>&1
            echo $?
            """;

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
                    Script.ReplaceLineEndings("\n"),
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
