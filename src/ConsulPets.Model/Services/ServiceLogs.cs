using ConsulPets.Diagnostics;

namespace ConsulPets.Services;

/// <summary>What the logs of the servers and of the Pods with a problem say about a service.</summary>
/// <param name="ServerDenials">One result for each server.</param>
/// <param name="Explanation">Why the first Pod with a fault does not work.</param>
internal sealed record ServiceLogs(
    IReadOnlyList<Result<Denial[]>> ServerDenials,
    IReadOnlyList<Denial> PodDenials,
    PodExplanation? Explanation
)
{
    private static readonly TimeSpan MaxDenialAge = TimeSpan.FromMinutes(2);

    /// <summary>The denials in the logs that were read, with the newest first.</summary>
    public IEnumerable<Denial> Denials =>
        ServerDenials
            .SelectMany(static log => log.IfRead() ?? [])
            .Concat(PodDenials)
            .OrderByDescending(static denial => denial.Time);

    /// <summary>
    /// Returns the newest denial that still matters. A denied registration no longer does when the instance exists.
    /// </summary>
    public (Denial? Denial, bool IsCause) FindDenial(ServiceState service)
    {
        HashSet<string> podAddresses =
        [
            .. service
                .Pods.Found.Select(static pod => pod.Address)
                .Except(service.Set.Pods.Select(static pod => pod.PodIP))
                .OfType<string>(),
        ];
        ServicePod[] unregisteredPods = [.. service.UnregisteredPods];
        Denial? cause = Denials.FirstOrDefault(denial => BlocksRegistration(denial) || CanStopPod(denial));
        if (cause is not null)
        {
            return (cause, IsCause: true);
        }

        return (Denials.FirstOrDefault(IsRecentRequestOfPod), IsCause: false);

        bool BlocksRegistration(Denial denial)
        {
            bool namesService = denial.Resource == service.Name || denial.Resource == $"{service.Name}-sidecar-proxy";
            return service.IsMissing && denial.IsRegistration && namesService;
        }

        // A Pod that works has got over an old denial of another request.
        bool CanStopPod(Denial denial) =>
            unregisteredPods.FirstOrDefault(pod => pod.Address is not null && pod.Address == denial.Sender) is { } pod
            && (denial.IsRegistration || denial.IsLogin || !pod.IsReady || IsRecent(denial));

        bool IsRecentRequestOfPod(Denial denial) =>
            denial is { IsRegistration: false, IsLogin: false, Sender: { } sender }
            && podAddresses.Contains(sender)
            && IsRecent(denial);

        bool IsRecent(Denial denial) => service.Set.ObservedAt - denial.Time < MaxDenialAge;
    }
}
