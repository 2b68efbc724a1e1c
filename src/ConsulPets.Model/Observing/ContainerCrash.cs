using static System.FormattableString;

namespace ConsulPets.Observing;

/// <summary>
/// The last exit of a container, until its next run has lasted long enough to show that the exits have ended. The Pods
/// of servers and of all other parts of Consul follow this rule.
/// </summary>
/// <param name="IsRepeated">Whether the container keeps exiting, which is a fault even while it is ready.</param>
internal sealed record ContainerCrash(string Container, int Code, int Exits, bool IsRepeated)
{
    public const string TooEarly = "That is a fault only if it repeats, so check again in five minutes.";

    // A repair ends Consul without an error, and a run of hours can end for a reason outside the Pod.
    private const int MaxOccasionalExits = 3;

    // A program that waits for another one exits this soon, by itself or through its startup probe.
    private static readonly TimeSpan MaxRetryTime = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan MaxFirstStartTime = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MaxBackOff = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MaxStartDelay = TimeSpan.FromMinutes(1);

    // An exit after a longer run is an event of its own.
    private static readonly TimeSpan MaxRunTime = TimeSpan.FromHours(1);
    private static readonly TimeSpan MaxRunTimeAfterManyExits = TimeSpan.FromHours(8);

    private static readonly TimeSpan MinProofAfterRetry = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MinProofAfterCrash = TimeSpan.FromMinutes(10);

    /// <summary>Returns the crash that says most about a Pod. Null if it has none.</summary>
    public static ContainerCrash? Find(IEnumerable<ObservedContainer> containers, DateTimeOffset now)
    {
        ContainerCrash[] crashes = [.. containers.Select(container => Find(container, now)).OfType<ContainerCrash>()];
        return crashes.FirstOrDefault(static crash => crash.IsRepeated) ?? crashes.FirstOrDefault();
    }

    /// <summary>Completes a sentence that starts with the container.</summary>
    public string Describe() =>
        IsRepeated
            ? Invariant($"keeps exiting ({Exits} times, last with code {Code})")
            : Invariant($"has recently exited with code {Code}");

    private static ContainerCrash? Find(ObservedContainer container, DateTimeOffset now)
    {
        bool isFinishedInit = container is { Ready: true, Running: false };
        if (container.End is not { } end || isFinishedInit || IsFromReboot(container, end))
        {
            return null;
        }

        int exits = container.Running ? container.Restarts : container.Restarts + 1;
        bool isOccasional = exits <= MaxOccasionalExits;
        bool canBeSlowCrash = !isOccasional && end.Code != 0;
        TimeSpan maxRunTime = canBeSlowCrash ? MaxRunTimeAfterManyExits : MaxRunTime;
        if (exits <= 0 || (isOccasional && end.Code == 0) || end.RunTime > maxRunTime)
        {
            return null;
        }

        // Short runs since the start of the Pod can be retries, which have ended well once a run outlasts them.
        TimeSpan podAge = end.Finished - container.PodStarted;
        bool isRetry = end.RunTime < MaxRetryTime && podAge <= exits * (end.RunTime + MaxBackOff);
        bool canBeFirstStart = isRetry && podAge < (container.Ready ? MaxFirstStartTime : MaxRetryTime);
        TimeSpan runTime = now - (container.RunningSince ?? now);
        bool hasOutlastedExit = runTime > MinProofAfterRetry && runTime > 2 * end.RunTime;
        if (hasOutlastedExit && (canBeFirstStart || runTime > MinProofAfterCrash))
        {
            return null;
        }

        // The count includes the exits from before a reboot.
        bool wasFirstRun = exits == 1 || podAge - end.RunTime < MaxStartDelay;
        bool isRepeated = isRetry ? exits > 1 && !canBeFirstStart && !hasOutlastedExit : !wasFirstRun;
        return new ContainerCrash(container.Name, end.Code, exits, isRepeated);
    }

    // After a reboot, the runtime no longer knows how a container has ended.
    private static bool IsFromReboot(ObservedContainer container, ContainerTermination end) =>
        end.Reason is "Unknown" or "ContainerStatusUnknown" || end.Finished < container.PodStarted;
}
