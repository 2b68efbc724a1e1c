using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>The lines that a user asks for.</summary>
/// <param name="Container">Null for Consul, and for init containers that it waits for.</param>
/// <param name="Tail">The number of last lines of each container.</param>
/// <param name="Previous">Whether to read the last run that has ended.</param>
internal sealed record LogQuery(string? Container, ConsulLogLevel? Level, TimeSpan? Since, int? Tail, bool Previous);

/// <summary>
/// The log of one container of a server, across restarts and replaced Pods. It returns each line once.
/// </summary>
internal sealed class ContainerLog(ClusterConnection cluster, ObservedWorkload set, LogQuery query)
{
    private readonly long startTimestamp = cluster.Clock.GetTimestamp();
    private LogPosition position;
    private (string, int)? currentRun;
    private (string, int)? completeRun;

    /// <summary>Returns the lines that exist now.</summary>
    public async Task<IEnumerable<ConsulPetLogEntry>> ReadAsync(LogSource source, CancellationToken cancellationToken)
    {
        currentRun = source.Run;
        var entries = new List<ConsulPetLogEntry>();

        // The node cannot count the lines of one level. At least one line is needed to know where the log ends.
        int? maxLines = query is { Tail: { } count, Level: null } ? Math.Max(1, count) : null;
        LogRequest request = CreateRequest(source) with
        {
            MaxLines = maxLines,
            Previous = query.Previous && source.IsRunning,
        };
        try
        {
            await CopyAsync(source, request, Add, cancellationToken);
        }
        catch
        {
            // The lines so far are not returned, so a follow must read them again.
            position = default;
            throw;
        }

        return entries.TakeLast(query.Tail ?? entries.Count);

        ValueTask Add(ConsulPetLogEntry entry)
        {
            entries.Add(entry);
            return ValueTask.CompletedTask;
        }
    }

    /// <summary>Writes new lines until the container or the connection ends.</summary>
    public async Task FollowAsync(
        LogSource source,
        Func<ConsulPetLogEntry, ValueTask> write,
        CancellationToken cancellationToken
    )
    {
        if (completeRun == source.Run)
        {
            return;
        }

        if (currentRun != source.Run && source.Run.Restarts > 0)
        {
            try
            {
                // The previous run can have ended between two requests.
                await CopyAsync(source, CreateRequest(source) with { Previous = true }, write, cancellationToken);
            }
            catch (Exception exception) when (LogStreams.IsFailure(exception))
            {
                cluster.OnVerbose?.Invoke($"{source.Name}: {exception.Message}");
            }
        }

        currentRun = source.Run;
        await CopyAsync(source, CreateRequest(source) with { Follow = true }, write, cancellationToken);
        completeRun = source.IsRunning ? null : currentRun;
    }

    /// <summary>Writes the lines below the server's own log level, which only its agent can send.</summary>
    public async Task MonitorAsync(
        LogSource source,
        Func<ConsulPetLogEntry, ValueTask> write,
        CancellationToken cancellationToken
    )
    {
        ConsulClient agent = cluster.Agent(set, source.Pod);
        ConsulLogLevel serverLevel = LogParser.ParseLevel(await agent.ReadLogLevelAsync(cancellationToken));
        string level = query.Level == ConsulLogLevel.Trace ? "trace" : "debug";
        ConsulPetLogEntry entry = CreateEmptyEntry(source);
        var lines = LogStreams.ReadWithIdleTimeoutAsync(token => agent.MonitorAsync(level, token), cancellationToken);
        await foreach (string line in lines)
        {
            entry = LogParser.Parse(entry, line, null);
            if (entry.Level < serverLevel && line.Length > 0)
            {
                await write(entry);
            }
        }
    }

    private async Task CopyAsync(
        LogSource source,
        LogRequest request,
        Func<ConsulPetLogEntry, ValueTask> write,
        CancellationToken cancellationToken
    )
    {
        LogPosition streamPosition = default;
        ConsulPetLogEntry entry = CreateEmptyEntry(source);
        await foreach (
            (DateTimeOffset time, string text) in LogStreams.ReadAsync(cluster.Api, request, cancellationToken)
        )
        {
            entry = LogParser.Parse(entry, text, time);
            streamPosition = streamPosition.Advance(time);
            if (streamPosition.IsAfter(position))
            {
                position = streamPosition;
                if (entry.Level >= (query.Level ?? ConsulLogLevel.Trace))
                {
                    await write(entry);
                }
            }
        }
    }

    // Neither parameter depends on the clock of this machine.
    private LogRequest CreateRequest(LogSource source)
    {
        var request = new LogRequest(set.Namespace, source.Pod.Name, source.Container);
        if (position.Count > 0)
        {
            return request with { SinceTime = position.Time.AddSeconds(-1) };
        }

        return request with
        {
            Since = query.Since + cluster.Clock.GetElapsedTime(startTimestamp),
        };
    }

    private ConsulPetLogEntry CreateEmptyEntry(LogSource source) =>
        new()
        {
            Namespace = set.Namespace,
            Context = cluster.Api.Connection.Context,
            KubeConfig = cluster.Api.Connection.Choice.KubeConfig,
            PetSet = set.Name,
            Pet = source.Pod.Name,
            Container = source.Container,
            Component = source.IsConsul ? string.Empty : source.Container,
        };
}
