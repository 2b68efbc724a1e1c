namespace ConsulPets.Observing;

/// <summary>A container of a Pod: Consul, a sidecar, or an init container.</summary>
/// <param name="RunningSince">Null if it does not run.</param>
/// <param name="MemoryLimit">In bytes. Only read if the container ran out of memory.</param>
/// <param name="End">How its latest completed run ended.</param>
internal sealed record ObservedContainer(
    string Name,
    bool Ready,
    DateTimeOffset? RunningSince,
    int Restarts,
    long? MemoryLimit,
    ContainerTermination? End
)
{
    private static readonly TimeSpan ShortRun = TimeSpan.FromMinutes(5);

    public bool Running => RunningSince is not null;

    /// <summary>Since when its Pod can run containers. A reboot of the node changes this time.</summary>
    public DateTimeOffset PodStarted { get; init; }

    /// <summary>
    /// Returns whether it has ended, or ends again and again and has not outlived its previous run yet.
    /// </summary>
    public bool IsFailing(DateTimeOffset now)
    {
        if (Ready || End is not { } previousRun)
        {
            return false;
        }

        if (RunningSince is not { } startTime)
        {
            return true;
        }

        bool isCrashLooping = Restarts >= 2 && previousRun.RunTime < ShortRun;
        bool hasOutlivedPreviousRun = now - startTime >= previousRun.RunTime + TimeSpan.FromSeconds(3);
        return isCrashLooping && !hasOutlivedPreviousRun;
    }

    public bool WasOomKilledAfter(DateTimeOffset time) => End is { IsOutOfMemory: true } end && end.Finished > time;
}

/// <param name="Reason">The kubelet's reason: Error, Completed, OOMKilled, StartError.</param>
/// <param name="Message">Why the program could not be started. Null if it ran.</param>
internal sealed record ContainerTermination(
    int Code,
    string Reason,
    DateTimeOffset Finished,
    TimeSpan RunTime,
    string? Message = null
)
{
    public bool IsOutOfMemory => Reason == "OOMKilled";
}
