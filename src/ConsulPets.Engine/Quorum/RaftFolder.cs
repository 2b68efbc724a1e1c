using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using ConsulPets.Quorum;

namespace ConsulPets.Engine.Quorum;

/// <summary>
/// The folder <c>raft</c> on the volume of a running server. Its commands share the memory limit of the server, so they
/// only stream.
/// </summary>
internal sealed class RaftFolder(KubernetesApi api, ObservedWorkload workload, ObservedPod pod)
{
    /// <summary>
    /// Returns the term and the index of the end of a log, with which the name of its snapshot starts.
    /// </summary>
    public static string FormatLogEnd(ObservedServer server) =>
        FormattableString.Invariant($"{server.Log!.Value.Term}-{server.Log.Value.Index}");

    /// <summary>Returns the content of a <c>peers.json</c> in which a server is the only voter.</summary>
    public static string BuildPeersJson(ObservedMember server) =>
        new JsonArray(
            new JsonObject
            {
                ["id"] = server.NodeId,
                ["address"] = server.RaftAddress,
                ["non_voter"] = false,
            }
        ).ToJsonString();

    /// <summary>
    /// Returns whether the server will read a <c>peers.json</c> at its next start. It deletes the file then.
    /// </summary>
    public async Task<bool> HasPeersFileAsync(CancellationToken cancellationToken) =>
        await RunForTextAsync("if [ -e \"$0/raft/peers.json\" ]; then echo yes; fi", cancellationToken) == "yes";

    /// <summary>Makes a server the only voter at its next start.</summary>
    public Task WritePeersFileAsync(ObservedMember server, CancellationToken cancellationToken)
    {
        // An incomplete file would prevent the server from starting.
        const string Script = "cd \"$0/raft\" && printf %s \"$1\" > peers.new && mv peers.new peers.json";
        return RunForTextAsync(Script, cancellationToken, BuildPeersJson(server));
    }

    /// <summary>
    /// Removes the file, and the snapshot of <see cref="LogReplay"/>. A recovery stores the same data under another
    /// name.
    /// </summary>
    public Task RemovePeersFileAsync(CancellationToken cancellationToken) =>
        RunForTextAsync(
            "rm -rf \"$0\"/consulpets-repair \"$0\"/raft/snapshots/*-repair && rm -f \"$0/raft/peers.json\"",
            cancellationToken
        );

    /// <summary>Returns whether the snapshot of <see cref="LogReplay"/> is stored or installed.</summary>
    public async Task<bool> HasSnapshotAsync(ObservedServer server, CancellationToken cancellationToken)
    {
        const string Script =
            """if [ -d "$0/consulpets-repair/$1-repair" ] || [ -d "$0/raft/snapshots/$1-repair" ]; then echo yes; fi""";
        return await RunForTextAsync(Script, cancellationToken, FormatLogEnd(server)) == "yes";
    }

    /// <summary>
    /// Unpacks the snapshot of <see cref="LogReplay"/> beside the folder. Consul prefers its name to that of any other
    /// snapshot with the same index.
    /// </summary>
    public Task StoreSnapshotAsync(ObservedServer server, Stream snapshot, CancellationToken cancellationToken)
    {
        snapshot.Position = 0;
        return RunAsync(
            ShellScript.ReadWithoutComments("store-snapshot.sh"),
            [FormatLogEnd(server), snapshot.Length.ToString(CultureInfo.InvariantCulture)],
            snapshot,
            Stream.Null,
            cancellationToken
        );
    }

    /// <summary>Moves the stored snapshot into the folder, if there is one.</summary>
    public Task InstallSnapshotAsync(ObservedServer server, CancellationToken cancellationToken)
    {
        const string Script =
            """cd "$0"; [ ! -d "consulpets-repair/$1-repair" ] || """
            + """mv "consulpets-repair/$1-repair" raft/snapshots/ && rm -rf consulpets-repair""";
        return RunForTextAsync(Script, cancellationToken, FormatLogEnd(server));
    }

    /// <summary>
    /// Copies the folder as a tar archive. The server can write its term meanwhile, which GNU tar reports with exit
    /// code 1. BusyBox ignores that change, and uses the same code for its failures. The folder can be a link, or a
    /// file system whose <c>lost+found</c> only root can read.
    /// </summary>
    public Task CopyAsync(Stream archive, CancellationToken cancellationToken)
    {
        const string Script = """
            cd "$0" || exit
            for file in raft/*; do [ "$file" = raft/lost+found ] || set -- "$@" "$file"; done
            tar -chf - "$@" || { code=$?; [ $code -eq 1 ] && tar --version 2>&1 | grep -q 'GNU tar' || exit $code; }
            """;
        return RunAsync(Script, [], null, archive, cancellationToken);
    }

    /// <summary>
    /// Returns the memory of the container. The kernel reports it, because a survivor can know no token that reads its
    /// metrics.
    /// </summary>
    public async Task<SurvivorMemoryBudget> ReadMemoryBudgetAsync(CancellationToken cancellationToken)
    {
        if (pod.MemoryLimit is not { } limit)
        {
            return new SurvivorMemoryBudget(null, null);
        }

        // Version 2 of control groups has "anon", and version 1 has "rss".
        const string Script =
            "grep -shE '^(anon|rss|shmem) [0-9]+$' /sys/fs/cgroup/memory.stat /sys/fs/cgroup/memory/memory.stat; true";
        string output = await RunForTextAsync(Script, cancellationToken);
        string[] lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        if (lines.Length == 0)
        {
            return new SurvivorMemoryBudget(limit, null);
        }

        long usedBytes = lines.Sum(static line => long.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture));
        return new SurvivorMemoryBudget(limit, usedBytes);
    }

    /// <summary>Returns the value for <see cref="SurvivorMemoryBudget.FreeNodeBytes"/>.</summary>
    public async Task<long?> ReadFreeNodeMemoryAsync(CancellationToken cancellationToken)
    {
        const string Script = "! grep -qsx 1 /sys/fs/cgroup/memory.oom.group || grep MemAvailable /proc/meminfo; true";
        string output = await RunForTextAsync(Script, cancellationToken);
        return output.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, var kilobytes, "kB"]
            ? long.Parse(kilobytes, CultureInfo.InvariantCulture) * 1024
            : null;
    }

    private async Task<string> RunForTextAsync(
        string script,
        CancellationToken cancellationToken,
        params string[] arguments
    )
    {
        using var output = new MemoryStream();
        await RunAsync(script, arguments, null, output, cancellationToken);
        return Encoding.UTF8.GetString(output.ToArray()).Trim();
    }

    private Task RunAsync(
        string script,
        string[] arguments,
        Stream? input,
        Stream output,
        CancellationToken cancellationToken
    )
    {
        var command = new PodCommand(api.Connection, workload.Namespace, pod.Name, pod.Container) { Input = input };
        return command.RunAsync(
            ["sh", "-c", script.ReplaceLineEndings("\n"), pod.DataFolder, .. arguments],
            output,
            cancellationToken
        );
    }
}
