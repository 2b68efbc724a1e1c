using System.Text;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Quorum;

/// <summary>The folder <c>raft</c> on the volume of a running server. All requests are commands in its container.</summary>
internal sealed class RaftFolder(KubernetesApi api, ObservedWorkload workload, ObservedPod pod)
{
    private readonly PodCommand container = new(api.Connection, workload.Namespace, pod.Name, pod.Container);

    /// <summary>Returns the content of a <c>peers.json</c> in which a server is the only voter.</summary>
    public static string PeersOf(ObservedMember server) =>
        new JsonArray(
            new JsonObject
            {
                ["id"] = server.NodeId,
                ["address"] = server.RaftAddress,
                ["non_voter"] = false,
            }
        ).ToJsonString();

    /// <summary>Returns whether the server will read a <c>peers.json</c> at its next start. It deletes the file then.</summary>
    public async Task<bool> HasPeersFileAsync(CancellationToken cancellationToken)
    {
        using var output = new MemoryStream();
        await RunAsync("if [ -e \"$0/raft/peers.json\" ]; then echo yes; fi", output, cancellationToken);
        return Encoding.UTF8.GetString(output.ToArray()).Trim() == "yes";
    }

    /// <summary>Makes a server the only voter at its next start.</summary>
    public Task WritePeersFileAsync(ObservedMember server, CancellationToken cancellationToken)
    {
        // An incomplete file would prevent the server from starting.
        const string Script = "cd \"$0/raft\" && printf %s \"$1\" > peers.new && mv peers.new peers.json";
        return RunAsync(Script, Stream.Null, cancellationToken, PeersOf(server));
    }

    public Task RemovePeersFileAsync(CancellationToken cancellationToken) =>
        RunAsync($"{LogReplay.Remove} && rm -f \"$0/raft/peers.json\"", Stream.Null, cancellationToken);

    /// <summary>
    /// Copies the folder as a compressed tar archive. The server can write its term meanwhile, which GNU tar reports with exit code 1. BusyBox ignores that
    /// change, and uses the same code for its failures. The folder can be a link.
    /// </summary>
    public Task CopyAsync(Stream archive, CancellationToken cancellationToken) =>
        RunAsync("tar -czhf - -C \"$0\" raft || { [ $? -eq 1 ] && tar --version 2>&1 | grep -q 'GNU tar'; }", archive, cancellationToken);

    private Task RunAsync(string script, Stream output, CancellationToken cancellationToken, params string[] arguments) =>
        container.RunAsync(["sh", "-c", script, pod.DataFolder, .. arguments], output, cancellationToken);
}
