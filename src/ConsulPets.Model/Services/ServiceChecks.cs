using ConsulPets.Diagnostics;

namespace ConsulPets.Services;

/// <summary>The links between a Pod and its callers, in their order. Scripts rely on these names.</summary>
internal enum ServiceLink
{
    Servers,
    Pod,
    Login,
    Registration,
    Health,
    Discovery,
    Intention,
    Upstream,
    Traffic,
}

/// <summary>The checks of Test-ConsulService.</summary>
internal static class ServiceChecks
{
    private static readonly string[] Order = [CheckResult.Failed, CheckResult.Unknown, CheckResult.Warning];

    /// <summary>Returns a result for each link, with the first broken link first.</summary>
    public static IReadOnlyList<ConsulPetSetCheck> Run(ServiceView view)
    {
        List<(ServiceLink Link, CheckVerdict Verdict)> links =
        [
            (ServiceLink.Servers, Servers(view.Set)),
            (ServiceLink.Pod, PodLink.Run(view)),
            (ServiceLink.Login, LoginLink.Run(view)),
            (ServiceLink.Registration, RegistrationLink.Run(view)),
            (ServiceLink.Health, HealthLink.Run(view)),
            (ServiceLink.Discovery, DiscoveryLink.Run(view)),
        ];
        if (view.Source is { } source)
        {
            links.Add((ServiceLink.Intention, SourceLinks.Intentions(view, source)));
            links.Add((ServiceLink.Upstream, SourceLinks.Upstream(view, source)));
        }

        if (links.All(static one => one.Verdict.Result != CheckResult.Failed))
        {
            links.Add((ServiceLink.Traffic, Traffic(view)));
        }

        // A container also fails because its login does, so such a finding follows that of the login.
        return
        [
            .. from one in links
            let verdict = WithUnread(view, one.Link, one.Verdict)
            orderby Order.TakeWhile(result => result != verdict.Result).Count(), verdict.IsMinor
                ? ServiceLink.Login
                : one.Link, verdict.IsMinor
            select Result(one.Link, verdict, view.Set),
        ];
    }

    public static ConsulPetSetCheck Result(ServiceLink link, CheckVerdict verdict, PetSetObservation set) =>
        PetSetChecks.Result($"{link}", verdict with { Target = [.. verdict.Target.Select(PlainText.Of)] }, set);

    public static string Describe(ObservedFailure failure, PetSetObservation set) =>
        failure.ErrorId == ErrorId.KubernetesForbidden
            ? $"{failure.Message} For the roles, see the help of Test-ConsulService."
            : $"{failure.Message} {failure.Advice.In(set.Workload.Scope)}";

    public static string Quote(string text) => LogEnd.Quote(SecretPatterns.Hide(text.Trim().Split('\n')[0]));

    private static CheckVerdict Servers(PetSetObservation set) =>
        set.Consul!.Quorum is { } quorum && quorum.HealthyVoters < quorum.Voters
            ? CheckVerdict.Warning(
                $"Only {quorum.HealthyVoters} of {quorum.Voters} voters are healthy, "
                    + "so clients of the other servers can fail.",
                new Suggestion.Show($"Test-ConsulPetSet {set.Workload.Name}")
            )
            : CheckVerdict.Passed($"{set.Workload.FullName} has a leader.");

    private static CheckVerdict Traffic(ServiceView view) =>
        CheckVerdict.Skipped(
            view.IsInMesh
                ? "Not seen: the network and Envoy. For Envoy, use 'consul-k8s troubleshoot'."
                : "Not seen: the network, the DNS forwarding of the cluster, and the tokens of callers."
        );

    // A missing permission is not a fault of the service. Any other error leaves the answer open.
    private static CheckVerdict WithUnread(ServiceView view, ServiceLink link, CheckVerdict verdict)
    {
        ObservedFailure? failure = view
            .Unread.Where(one => one.Link == link)
            .Select(static one => one.Failure)
            .MinBy(static one => one.IsDenied);
        if (failure is null || verdict.Result == CheckResult.Failed)
        {
            return verdict;
        }

        string reason = Describe(failure, view.Set);
        string result = verdict.Result == CheckResult.Passed ? CheckResult.Skipped : verdict.Result;
        return failure.IsDenied
            ? verdict with
            {
                Result = result,
                Detail = $"{verdict.Detail} {reason}",
            }
            : CheckVerdict.Unknown(reason);
    }
}
