namespace ConsulPets.Operations;

/// <summary>
/// Chooses the leader during an operation. A newer Consul can write entries that an older one cannot read, so the older
/// version leads as long as possible.
/// </summary>
internal static class Leadership
{
    /// <summary>
    /// Returns the server that must lead before the leader can stop. Null if no other server can lead.
    /// </summary>
    public static Blocker? RequireSuccessor(OperationView view, ObservedPod leader)
    {
        // Among equal versions, prefer a server that does not restart again, then the one that restarts or is removed
        // last.
        ObservedPod[] olderPods = FindOlderPods(view);
        ObservedPod[] candidates = [.. FindCandidates(view, leader)];
        candidates = Prefer(candidates, pod => !view.Consul!.IsNewer(view.FindNodeId(pod), view.FindNodeId(leader)));
        candidates = Prefer(candidates, pod => olderPods.Contains(pod));
        candidates = Prefer(candidates, pod => !view.IsPending(pod));
        ObservedPod? successor = candidates.FirstOrDefault();
        return RequireLeader(successor, $"so that {leader.Name} can stop");
    }

    /// <summary>
    /// Returns the server with the older image that must lead instead. Null if none is needed or available.
    /// </summary>
    /// <param name="nextPod">The server that stops next.</param>
    public static Blocker? CheckOlderVersionLeads(OperationView view, ObservedPod? nextPod)
    {
        ObservedPod[] olderPods = FindOlderPods(view);
        bool newerVersionLeads = olderPods.Length > 0 && view.Pods.Except(olderPods).Any(view.IsLeader);
        if (!newerVersionLeads || !view.CanTransferLeadership)
        {
            return null;
        }

        ObservedPod? successor = FindCandidates(view, nextPod).Intersect(olderPods).FirstOrDefault();
        return RequireLeader(successor, "so that the older version leads");
    }

    /// <summary>
    /// Returns whether all servers run the version of the template already, so that they can change in any order.
    /// </summary>
    public static bool KeepsVersion(OperationView view)
    {
        if (!view.Pods.All(pod => HaveSameVersion(pod.Image, view.Workload.Image)))
        {
            return false;
        }

        IEnumerable<string?> builds = view.Pods.Select(pod => view.Matcher.FindMember(pod)?.Build);
        return builds.Where(static build => !string.IsNullOrEmpty(build)).Distinct().Count() <= 1;
    }

    private static bool HaveSameVersion(string image, string otherImage)
    {
        if (image == otherImage)
        {
            return true;
        }

        Version? version = ParseVersion(image);
        bool hasPatchVersion = version is { Build: < int.MaxValue };
        return hasPatchVersion && version == ParseVersion(otherImage);
    }

    // Returns the preferred Pods, or all Pods if none is preferred.
    private static ObservedPod[] Prefer(ObservedPod[] pods, Func<ObservedPod, bool> isPreferred)
    {
        ObservedPod[] preferredPods = [.. pods.Where(isPreferred)];
        return preferredPods.Length > 0 ? preferredPods : pods;
    }

    // Empty if the version does not change. In a rollback, the template has the older image. An undo of a rollback is
    // an upgrade, so the tags decide first.
    private static ObservedPod[] FindOlderPods(OperationView view)
    {
        ObservedPod[] pendingPods =
        [
            .. view.Pods.Where(pod =>
                view.Operation.TemplateHash is not null && pod.Image != view.Workload.Image && view.IsPending(pod)
            ),
        ];
        if (pendingPods.Length == 0 || KeepsVersion(view))
        {
            return [];
        }

        Version? currentVersion = pendingPods.Min(static pod => ParseVersion(pod.Image));
        Version? targetVersion = ParseVersion(view.Workload.Image);
        bool isRollback =
            currentVersion is null || targetVersion is null
                ? view.Operation.Kind == OperationKind.Undo
                : targetVersion < currentVersion;
        return isRollback ? [.. view.Pods.Except(pendingPods)] : pendingPods;
    }

    // The tag "1.22" means the latest 1.22 version.
    private static Version? ParseVersion(string image)
    {
        if (ImageReference.Parse(image).Version is not { } version)
        {
            return null;
        }

        int patch = version.Build < 0 ? int.MaxValue : version.Build;
        return new Version(version.Major, version.Minor, patch);
    }

    private static IEnumerable<ObservedPod> FindCandidates(OperationView view, ObservedPod? stoppingPod)
    {
        string?[] voterIds = [.. Voters.FindCounting(view.Set).Select(static voter => voter.Id)];
        IEnumerable<ObservedPod> voters = view
            .Pods.Where(pod => pod.Name != stoppingPod?.Name && voterIds.Contains(view.FindNodeId(pod)))
            .OrderBy(view.GetIndex);
        if (view.Observation.DataComparison is not { IncompleteServers.Count: > 0 } data)
        {
            return voters;
        }

        string leader = view.Set.Pods.First(view.IsLeader).Name;
        IEnumerable<ObservedPod>? bestVoters = voters
            .Where(pod => !view.LacksData(pod) || IsInMajorityWithLeader(pod))
            .GroupBy(pod => data.RankAsSuccessor(pod.Name, leader))
            .MinBy(static group => group.Key);
        return bestVoters ?? [];

        bool IsInMajorityWithLeader(ObservedPod pod) =>
            data.Majority.Contains(pod.Name) && data.Majority.Contains(leader);
    }

    private static Blocker.WrongLeader? RequireLeader(ObservedPod? successor, string reason) =>
        successor is null ? null : new Blocker.WrongLeader(successor, reason);
}
