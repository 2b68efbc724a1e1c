using System.Collections.Immutable;
using ConsulPets.Snapshots;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>What Consul stores. A restore replaces all of it.</summary>
/// <param name="Clients">Another object after each write of a client.</param>
/// <param name="Token">The management token.</param>
internal sealed record SimData(object Clients, int Token)
{
    public string? Marker { get; init; }

    /// <summary>The run that restored this data.</summary>
    public string? RestoredBy { get; init; }

    /// <summary>The catalog entries with the node ID of an earlier server.</summary>
    public ImmutableDictionary<string, string> Outdated { get; init; } = ImmutableDictionary<string, string>.Empty;
}

/// <param name="Content">Identifies the snapshot.</param>
/// <param name="Nodes">The node IDs by name.</param>
internal sealed record SimFile(
    SnapshotContent Content,
    SimData Data,
    int MinQuorum,
    IReadOnlyDictionary<string, string> Nodes
);

/// <summary>
/// The data of the simulated servers, and the requests that restore a snapshot. A client writes once a second.
/// </summary>
internal sealed class SimStore(SimCluster cluster)
{
    private readonly HashSet<string> sentRuns = new(StringComparer.Ordinal);
    private readonly HashSet<string> canceledRuns = new(StringComparer.Ordinal);
    private Request? request;
    private int fileCount;

    public SimData Data { get; private set; } = new(new object(), 1);

    /// <summary>The annotation of the workload.</summary>
    public RestoreState? State { get; set; }

    /// <summary>Whether the clients are stopped, as the help of Restore-ConsulSnapshot says.</summary>
    public bool AreClientsStopped { get; set; }

    /// <summary>
    /// Whether the leader has the restored data, and the other servers do not have it yet. Writes wait.
    /// </summary>
    public bool IsReplacing => request is { } restore && cluster.Now >= restore.RestoredAt;

    public bool IsRestoring => request is not null;

    /// <summary>What the leader returns.</summary>
    public SimData LeaderData => IsReplacing ? request!.File.Data : Data;

    public void Tick()
    {
        // If the leader fails, the others continue with the data that they have.
        request = ReferenceEquals(request?.Leader, cluster.Leader) ? request : null;
        if (request is { } restore && cluster.Now >= restore.CommittedAt)
        {
            request = null;
            Replace(restore);
        }
        else if (!AreClientsStopped && State is null)
        {
            _ = TryWrite(static data => data with { Clients = new object() });
        }
    }

    public bool TryWrite(Func<SimData, SimData> change)
    {
        bool canWrite = cluster.Leader is not null && !IsReplacing;
        Data = canWrite ? change(Data) : Data;
        return canWrite;
    }

    public SimFile Save()
    {
        var content = new SnapshotContent { Index = ++fileCount, Time = SimCluster.ToTime(cluster.Now) };
        return new SimFile(
            content,
            LeaderData,
            cluster.MinQuorum,
            cluster.Pods.ToDictionary(static pod => pod.Name, static pod => pod.Server.Id)
        );
    }

    /// <param name="backup">The data that the run has saved.</param>
    /// <param name="seconds">
    /// The time until the leader has restored the snapshot, and then until the others have it.
    /// </param>
    public void Restore(string run, SimFile file, SimFile? backup, (int Leader, int Others) seconds)
    {
        SimBreach.ThrowUnless(sentRuns.Add(run), "a snapshot is sent twice");
        int restoredAt = cluster.Now + seconds.Leader;
        request = new Request(run, file, backup, cluster.Leader!, restoredAt, restoredAt + seconds.Others);
    }

    public void Cancel(string run) => canceledRuns.Add(run);

    private void Replace(Request request)
    {
        cluster.Log($"the data is replaced by {request.Run}");
        SimBreach.ThrowUnless(request.Previous?.Data.Clients == Data.Clients, "data is replaced that no file contains");
        SimBreach.ThrowUnless(
            !canceledRuns.Contains(request.Run),
            "data is replaced after the command has reported that it was not"
        );
        Data = request.File.Data with
        {
            RestoredBy = request.Run,
            Outdated = request
                .File.Nodes.Where(node => cluster.FindPod(node.Key)?.Server.Id != node.Value)
                .ToImmutableDictionary(),
        };
        cluster.MinQuorum = request.File.MinQuorum;
    }

    private sealed record Request(
        string Run,
        SimFile File,
        SimFile? Previous,
        SimServer Leader,
        int RestoredAt,
        int CommittedAt
    );
}
