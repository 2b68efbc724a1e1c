namespace ConsulPets.Observing;

/// <summary>The values of <see cref="ConsulPetSet.Status"/> and <see cref="ConsulPetSet.Message"/>.</summary>
internal static class PetSetHealth
{
    /// <summary>
    /// A Pod can take this long to start, and a server to join. Consul needs a minute to refuse old data.
    /// </summary>
    public static readonly TimeSpan LongestStart = TimeSpan.FromSeconds(75);

    public static (string Status, string Message) Of(PetSetObservation observation, ServerMatcher matcher)
    {
        (string status, string symptoms) = OfSymptoms(observation, matcher);
        return observation.Cause is { } cause
            ? (cause.HasTwoClusters && status == PetSetStatus.Healthy ? PetSetStatus.Degraded : status, cause.Detail)
            : (status, symptoms);
    }

    private static (string Status, string Message) OfSymptoms(PetSetObservation observation, ServerMatcher matcher)
    {
        ObservedWorkload workload = observation.Workload;
        if (workload.Replicas == 0)
        {
            return workload.Kind == PetSetKind.StatefulSet ? (PetSetStatus.Suspended, "The pet set is suspended.")
                : workload.ControllerIsCurrent ? (PetSetStatus.Degraded, "No node accepts the Pods.")
                : (PetSetStatus.Bootstrapping, "Kubernetes has not created the Pods yet.");
        }

        string pods = PodProblem(observation);
        bool isNew = BootstrapRules.HasNothingToLose(observation);
        if (observation.Consul is not { } consul)
        {
            string reason = pods.Length > 0 ? pods : observation.ConsulProblem ?? "No server responds";
            return (isNew ? PetSetStatus.Bootstrapping : PetSetStatus.Unreachable, Sentences(reason));
        }

        if (!consul.HasLeader)
        {
            int alive = consul.Members.Count(static member =>
                member is { IsServer: true, Status: ConsulMemberStatus.Alive }
            );
            return isNew
                ? (PetSetStatus.Bootstrapping, Sentences($"{alive} of {workload.Replicas} servers have joined", pods))
                : (
                    PetSetStatus.NoLeader,
                    Sentences(LeaderDiagnosis.Of(observation)?.Detail ?? LeaderProblem(consul.Quorum), pods)
                );
        }

        string voters = consul.Quorum is null
            ? $"Cannot read the Raft configuration: {consul.Problem}"
            : VoterProblem(observation, matcher, consul.Quorum);
        if (IsUpdating(observation))
        {
            int updated = workload.UpdatedPods ?? observation.Pods.Count(pod => IsUpToDate(workload, pod) == true);
            string pause = workload.Operation?.PausedAfter is { } canary
                ? $"The rollout is paused after {canary}"
                : string.Empty;
            return (
                PetSetStatus.Updating,
                Sentences(pause, $"{updated} of {workload.Replicas} servers run the newest revision", voters, pods)
            );
        }

        string problems = Sentences(voters, pods);
        if (problems.Length == 0)
        {
            return (PetSetStatus.Healthy, string.Empty);
        }

        return (consul.Quorum is null && pods.Length == 0 ? PetSetStatus.Unknown : PetSetStatus.Degraded, problems);
    }

    /// <summary>
    /// Returns null if the status of the workload does not name the newest revision, as in a DaemonSet.
    /// </summary>
    public static bool? IsUpToDate(ObservedWorkload workload, ObservedPod pod)
    {
        if (workload.Kind == PetSetKind.DaemonSet)
        {
            return workload.ControllerIsCurrent && workload.UpdatedPods >= workload.Replicas ? true : null;
        }

        return
            workload.ControllerIsCurrent
            && workload.UpdateRevision is { Length: > 0 } newest
            && pod.Revision is { } revision
            ? revision == newest
            : null;
    }

    public static bool IsUpdating(PetSetObservation observation)
    {
        ObservedWorkload workload = observation.Workload;
        if (!workload.ControllerIsCurrent)
        {
            return true;
        }

        return workload.Kind == PetSetKind.DaemonSet
            ? observation.Pods.Select(static pod => pod.Revision).Distinct().Skip(1).Any()
            : observation.Pods.Any(pod => IsUpToDate(workload, pod) == false);
    }

    /// <summary>
    /// Returns a clause about the first Pod that cannot start, or about the number of ready Pods. Empty if all are
    /// ready.
    /// </summary>
    public static string PodProblem(PetSetObservation observation)
    {
        if (observation.Pods.FirstOrDefault(static pod => pod is { Ready: false, PhaseDetail: not null }) is { } failed)
        {
            return $"{failed.Name}: {failed.Phase}: {failed.PhaseDetail}";
        }

        int ready = observation.Pods.Count(static pod => pod is { Ready: true, Deleting: false });
        return ready >= observation.Workload.Replicas
            ? string.Empty
            : $"{ready} of {observation.Workload.Replicas} Pods are ready";
    }

    /// <summary>
    /// Returns whether a server has just started or follows the leader, so that it is expected to get its vote without
    /// help.
    /// </summary>
    public static bool IsJoining(PetSetObservation observation, ObservedPod pod) =>
        pod is { Deleting: false, PhaseDetail: null }
        && !pod.Containers.Any(container => pod.IsFailing(container, observation.Taken))
        && (
            pod.Ready
            || LacksOnlyVote(observation, pod)
            || observation.Taken - (pod.RunningSince ?? pod.Started) < LongestStart
        );

    /// <summary>Returns whether a server runs, but the contacted agent or the leader reports it as leaving.</summary>
    public static bool IsReportedAsLeaving(ObservedPod pod, PetSetObservation observation, ServerMatcher matcher) =>
        pod is { Running: true, Deleting: false }
        && matcher.Member(pod) is { } member
        && (member.Status == ConsulMemberStatus.Leaving || observation.Consul!.LeavingToLeader.Contains(member.Name));

    /// <summary>Returns whether a Pod is not ready only because its healthy server has no vote.</summary>
    public static bool LacksOnlyVote(PetSetObservation set, ObservedPod pod) =>
        set is { Workload.IsReadyWhenVoting: true, Consul: { HasLeader: true, Health: not null } consul }
        && pod is { Running: true, Ready: false, PhaseDetail: null }
        && ServerMatcher.MemberFor(pod, consul.Members)?.NodeId is { } id
        && consul.IsHealthy(id)
        && !consul.HasItsRole(id);

    /// <summary>Returns a clause about a Pod that is not ready.</summary>
    public static string NotReady(ObservedPod pod) =>
        pod switch
        {
            { PhaseDetail: { } detail } when detail != pod.Phase => $"{pod.Name} is not ready: {pod.Phase}: {detail}",
            { Deleting: true } => $"{pod.Name} is stopping",
            { Running: true, Phase: "Running" } => $"{pod.Name} runs, but is not ready",
            _ => $"{pod.Name} is not ready ({pod.Problem?.Status ?? pod.Phase})",
        };

    private static string VoterProblem(PetSetObservation observation, ServerMatcher matcher, RaftQuorum quorum)
    {
        if (quorum.HealthyVoters < quorum.Voters)
        {
            return $"{quorum.HealthyVoters} of {quorum.Voters} voters are healthy";
        }

        ObservedConsul consul = observation.Consul!;
        ObservedPod[] others = [.. observation.Pods.Where(pod => !consul.HasItsRole(matcher.IdOf(pod)))];
        string yet = others.All(pod => IsJoining(observation, pod)) ? " yet" : string.Empty;
        return others.Length switch
        {
            0 => observation.Pods.FirstOrDefault(pod => !consul.IsHealthy(matcher.Member(pod)!.NodeId!)) is { } pod
                ? $"{pod.Name} is not healthy"
                : string.Empty,
            1 => $"{others[0].Name} is not a voter{yet}",
            _ => $"{others.Length} servers are not voters{yet}",
        };
    }

    private static string LeaderProblem(RaftQuorum? quorum) =>
        quorum is { HasQuorum: false }
            ? $"Quorum is lost: {quorum.HealthyVoters} of {quorum.Voters} voters are healthy"
            : "The servers have not elected a leader";

    private static string Sentences(params string[] clauses) =>
        string.Join(
            ' ',
            clauses.Where(static clause => clause.Length > 0).Select(static clause => clause.TrimEnd('.') + ".")
        );
}
