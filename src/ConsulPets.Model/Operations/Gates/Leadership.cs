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
    public static Blocker? Leave(OperationView view, ObservedPod leader)
    {
        // Among equal versions, prefer a server that does not restart again, then the one that restarts or is removed
        // last.
        ObservedPod[] older = Older(view);
        ObservedPod? successor = Candidates(view, leader)
            .OrderBy(pod => view.Consul!.IsNewer(view.IdOf(pod), view.IdOf(leader)))
            .ThenByDescending(pod => older.Contains(pod))
            .ThenBy(view.IsPending)
            .FirstOrDefault();
        return RequireLeader(successor, $"so that {leader.Name} can stop");
    }

    /// <summary>
    /// Returns the server with the older image that must lead instead. Null if none is needed or available.
    /// </summary>
    /// <param name="next">The server that stops next.</param>
    public static Blocker? ReturnToOlder(OperationView view, ObservedPod? next)
    {
        ObservedPod[] older = Older(view);
        return older.Length > 0 && view.CanTransfer && view.Pets.Except(older).Any(view.IsLeader)
            ? RequireLeader(Candidates(view, next).Intersect(older).FirstOrDefault(), "so that the older version leads")
            : null;
    }

    /// <summary>
    /// Returns whether all servers run the version of the template already, so that they can change in any order.
    /// </summary>
    public static bool KeepsVersion(OperationView view) =>
        view.Pets.All(pod =>
            pod.Image == view.Workload.Image
            || (TagOf(pod.Image) is { Build: < int.MaxValue } tag && tag == TagOf(view.Workload.Image))
        )
        && view.Pets.Select(pod => view.Matcher.Member(pod)?.Build)
            .Where(static build => !string.IsNullOrEmpty(build))
            .Distinct()
            .Count() <= 1;

    // Empty if the version does not change. In a rollback, the template has the older image. An undo of a rollback is
    // an upgrade, so the tags decide first.
    private static ObservedPod[] Older(OperationView view)
    {
        ObservedPod[] pending =
        [
            .. view.Pets.Where(pod =>
                view.Operation.TemplateHash is not null && pod.Image != view.Workload.Image && view.IsPending(pod)
            ),
        ];
        if (pending.Length == 0 || KeepsVersion(view))
        {
            return [];
        }

        Version? from = pending.Min(static pod => TagOf(pod.Image));
        Version? to = TagOf(view.Workload.Image);
        bool isRollback = from is null || to is null ? view.Operation.Kind == OperationKind.Undo : to < from;
        return isRollback ? [.. view.Pets.Except(pending)] : pending;
    }

    // The tag "1.22" means the latest 1.22 version.
    private static Version? TagOf(string image) =>
        ImageReference.Parse(image).Version is { } tag
            ? new Version(tag.Major, tag.Minor, tag.Build < 0 ? int.MaxValue : tag.Build)
            : null;

    private static IEnumerable<ObservedPod> Candidates(OperationView view, ObservedPod? stopping)
    {
        IEnumerable<ObservedPod> voters = view
            .Pets.Where(pod =>
                pod.Name != stopping?.Name && pod is { Deleting: false, Running: true } && view.IsHealthyVoter(pod)
            )
            .OrderBy(view.Place);
        if (view.Observation.Data is not { Incomplete.Count: > 0 } data)
        {
            return voters;
        }

        string leader = view.Set.Pods.First(view.IsLeader).Name;
        return voters
            .Where(pod => !view.LacksData(pod) || (data.Majority.Contains(pod.Name) && data.Majority.Contains(leader)))
            .GroupBy(pod => data.RankAsSuccessor(pod.Name, leader))
            .MinBy(static same => same.Key)
            ?? Enumerable.Empty<ObservedPod>();
    }

    private static Blocker? RequireLeader(ObservedPod? successor, string reason) =>
        successor is null ? null : new Blocker.WrongLeader(successor, reason);
}
