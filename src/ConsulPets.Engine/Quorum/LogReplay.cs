using static System.FormattableString;

namespace ConsulPets.Engine.Quorum;

/// <summary>
/// Turns the Raft log of a survivor into a snapshot, so that its recovery has nothing to apply. Consul applies the log for <c>peers.json</c> before its start
/// is complete, and then deletes the log (<see cref="ConsulVersions.DropsWritesAtStart"/>). So a temporary server recovers a copy first, beside a client agent
/// that answers its question for the bind address. Both run in the survivor's container, and listen on loopback. The temporary server has another ID than the
/// only voter, so it never leads, and contacts nothing that the data names.
/// </summary>
internal sealed class LogReplay(KubernetesApi api, ObservedWorkload workload)
{
    /// <summary>Removes what the other scripts leave in the data folder <c>$0</c>. A recovery stores the same data under another name.</summary>
    public const string Remove = "rm -rf \"$0\"/consulpets-repair \"$0\"/raft/snapshots/*-repair";

    // $1 is the term and the index of the end of the log, $2 the content of peers.json, $3 a loopback address, and $4 more settings.
    // BusyBox ends a line at each NUL, of which a log has millions. A log that cannot be read counts as one with mesh data.
    // Consul prefers the name "$1-repair" to that of any other snapshot with this index.
    private const string Prepare = """
        cd "$0"; data=$PWD; done=$data/consulpets-repair/$1-repair; work=$data/consulpets-repair/$$
        if [ -d "$done" ] || [ -d "raft/snapshots/$1-repair" ]; then exit; fi
        mesh="service-(intentions|defaults|resolver|router|splitter)|connect-proxy|terminating-gateway|Mutation|Native$(printf '\303')"
        log=raft/wal; [ ! -e raft/raft.db ] || log=raft/raft.db
        export LC_ALL=C
        { if [ -d $log ]; then cat $log/*; else cat $log; fi || echo Mutation; } | tr -s '\000' | grep -aqE "$mesh" || [ $? != 1 ] || exit 0
        trap 'set +e; kill -9 $agent $server 2>/dev/null; wait; rm -rf "$work"' EXIT
        set -e
        mkdir -p "$work/raft"; cd "$work"
        cp -R "$data/$log" raft
        cp -Rl "$data/raft/snapshots" raft 2>/dev/null || { rm -rf raft/snapshots; cp -R "$data/raft/snapshots" raft; }
        touch raft/peers.info; printf %s "$2" > raft/peers.json
        unset CONSUL_HTTP_SSL; export CONSUL_HTTP_ADDR=127.0.0.1:18500 GOGC=25
        start() { exec consul agent -log-level=err -hcl='disable_update_check=true ports{dns=-1,grpc=-1,grpc_tls=-1,serf_wan=-1}' "$@" >> log 2>&1; }
        pause() { n=$((n + 1)); [ $n -lt 6000 ] && kill -0 "$@" 2>/dev/null || { tail -n 3 log >&2; exit 1; }; sleep 0.1; }
        start -node=agent -data-dir=agent -bind="$3" -http-port=18500 -serf-lan-port=18301 & agent=$!
        until consul info > /dev/null 2>&1; do pause $agent; done
        start -node=copy -data-dir=. -bind="$3" -http-port=-1 -serf-lan-port=18302 -server -server-port=18300 -hcl="$4" & server=$!
        while [ -e raft/peers.json ]; do pause $server; done
        pause $agent; kill -9 $server
        for new in raft/snapshots/"$1"-*; do :; done
        sed -i "s/${new##*/}/$1-repair/" "$new/meta.json"
        chown -R "$(stat -c %u:%g "$data/raft")" "$new" 2>/dev/null || true
        mv "$new" "$done"; sync
        """;

    private const string Install = """
        cd "$0"; [ ! -d "consulpets-repair/$1-repair" ] || mv "consulpets-repair/$1-repair" raft/snapshots/ && rm -rf consulpets-repair
        """;

    // The server and the end of its log for which the first script has succeeded.
    private (string Pod, RaftLog? Log)? prepared;

    /// <summary>Creates the snapshot beside the Raft folder, unless it exists, or the log has nothing that Consul can drop.</summary>
    /// <exception cref="ConsulPetsException">SnapshotUnwritable, and others.</exception>
    public async Task PrepareAsync(ObservedPod pod, ObservedServer server, CancellationToken cancellationToken)
    {
        if (!IsNeeded(server) || prepared == (pod.Uid, server.Log))
        {
            return;
        }

        // The family of the bind address and these settings decide which virtual IP addresses the proxies get.
        string loopback = server.Settings.GetValueOrDefault("BindAddr", string.Empty).Contains(':', StringComparison.Ordinal) ? "::1" : "127.0.0.1";
        IEnumerable<string> ranges =
            from family in (string[])["v4", "v6"]
            let range = server.Settings.GetValueOrDefault($"ConnectVirtualIPCIDR{family}")
            where range is { Length: > 0 }
            select $",virtual_ip_cidr_{family}=\"{range}\"";
        try
        {
            string settings = $"connect{{enabled=true{string.Concat(ranges)}}}";
            await RunAsync(pod, server, Prepare, [RaftFolder.PeersOf(server.Member!), loopback, settings], cancellationToken);
            prepared = (pod.Uid, server.Log);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.PodCommandFailed)
        {
            // The command would retry that error until its timeout.
            throw new ConsulPetsException(
                ErrorId.SnapshotUnwritable,
                $"Cannot recover a copy of the Raft log of '{pod.Name}'. Without that copy, the repair would lose intentions and proxies. {exception.Answer}",
                "Check that the volume has room for a copy of the Raft log, and that the memory limit allows a second server in the container. Then retry.",
                pod.Name,
                exception
            );
        }
    }

    /// <summary>Moves the snapshot into the Raft folder. Like <c>peers.json</c>, it makes the server the only voter at its next start.</summary>
    public async Task InstallAsync(ObservedPod pod, ObservedServer server, CancellationToken cancellationToken)
    {
        await PrepareAsync(pod, server, cancellationToken);
        await (IsNeeded(server) ? RunAsync(pod, server, Install, [], cancellationToken) : Task.CompletedTask);
    }

    /// <summary>Notes that <see cref="Remove"/> has run.</summary>
    public void Forget() => prepared = null;

    private static bool IsNeeded(ObservedServer server) => ConsulVersions.DropsWritesAtStart(ConsulBuild.Parse(server.Member!.Build)?.Number);

    private Task RunAsync(ObservedPod pod, ObservedServer server, string script, string[] arguments, CancellationToken cancellationToken)
    {
        string end = Invariant($"{server.Log!.Value.Term}-{server.Log.Value.Index}");
        var container = new PodCommand(api.Connection, workload.Namespace, pod.Name, pod.Container);
        return container.RunAsync(["sh", "-c", script.ReplaceLineEndings("\n"), pod.DataFolder, end, .. arguments], Stream.Null, cancellationToken);
    }
}
