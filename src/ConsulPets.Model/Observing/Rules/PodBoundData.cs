namespace ConsulPets.Observing;

/// <summary>
/// The servers whose data does not outlive their Pods, although they have claims. A server that was created without a
/// volume does not count.
/// </summary>
/// <remarks>
/// A PersistentVolume that is marked for deletion is no such case, because Kubernetes keeps it as long as its claim
/// exists.
/// </remarks>
internal sealed class PodBoundData
{
    // With fewer servers, the others have no quorum while one gets a new volume.
    private const int MinReplicasForReset = 3;

    private const string RemoveOwnersPatch = """{"metadata":{"ownerReferences":null}}""";

    private readonly ObservedPod[] podsWithDeletingClaim;
    private readonly ObservedPod[] podsOwningClaim;
    private readonly ObservedPod[] podsWithDataOffClaim;

    public PodBoundData(IReadOnlyList<ObservedPod> pods, IReadOnlyList<ObservedClaim> claims)
    {
        ObservedPod[] sortedPods = [.. pods.OrderBy(static pod => pod.Name, PodNameComparer.Instance)];
        ObservedPod[] podsWithPersistentData =
        [
            .. sortedPods.Where(static pod => pod is { KeepsData: true, HasTemporaryFolder: false }),
        ];
        podsWithDeletingClaim =
        [
            .. podsWithPersistentData.Where(pod => claims.Any(claim => claim.Name == pod.DataClaim && claim.Deleting)),
        ];
        podsOwningClaim =
        [
            .. podsWithPersistentData
                .Except(podsWithDeletingClaim)
                .Where(pod => claims.Any(claim => claim.Name == pod.DataClaim && claim.IsOwnedByPod)),
        ];
        podsWithDataOffClaim =
        [
            .. sortedPods
                .Except(podsWithPersistentData)
                .Where(pod => claims.Any(claim => claim.Ordinal is not null && pod.Claims.Contains(claim.Name))),
        ];
        Pods = [.. podsWithDeletingClaim, .. podsOwningClaim, .. podsWithDataOffClaim];
    }

    public IReadOnlyList<ObservedPod> Pods { get; }

    /// <summary>The claims that Kubernetes deletes together with their Pods.</summary>
    public IReadOnlyList<string> Claims => GetClaimNames([.. podsWithDeletingClaim, .. podsOwningClaim]);

    /// <summary>Why the data does not outlive the Pods, in full sentences.</summary>
    public string Detail
    {
        get
        {
            var sentences = new List<string>();
            if (podsWithDeletingClaim.Length > 0)
            {
                sentences.Add(
                    $"Marked for deletion: {Phrases.List(GetClaimNames(podsWithDeletingClaim))}. "
                        + "Kubernetes deletes such a claim together with its Pod."
                );
            }

            if (podsOwningClaim.Length > 0)
            {
                sentences.Add(
                    $"Owned by a Pod: {Phrases.List(GetClaimNames(podsOwningClaim))}. "
                        + "Kubernetes deletes such a claim together with its owner."
                );
            }

            if (podsWithDataOffClaim.Length > 0)
            {
                sentences.Add(
                    $"The data folder of {Phrases.List(GetPodNames(podsWithDataOffClaim))} is not on a claim, "
                        + "so the data is lost with the Pod."
                );
            }

            return string.Join(' ', sentences);
        }
    }

    /// <summary>Returns the result for the servers that belong to the present size of a set.</summary>
    public static PodBoundData FromObservation(PetSetObservation set)
    {
        ObservedPod[] desiredPods =
        [
            .. set.Pods.Where(pod =>
                pod.FindOrdinal(set.Workload) is not { } ordinal || set.Workload.IncludesOrdinal(ordinal)
            ),
        ];
        return new PodBoundData(desiredPods, set.Claims);
    }

    /// <summary>
    /// Returns what makes the data last, in full sentences, and the next command for that. The command is null if none
    /// helps.
    /// </summary>
    public (string Remedy, Suggestion? Fix) SuggestRemedy(ObservedWorkload workload)
    {
        const string Save = "Save a snapshot with Save-ConsulSnapshot.";
        if (podsOwningClaim.Length > 0)
        {
            IEnumerable<ShellCommand> claims = GetClaimNames(podsOwningClaim)
                .Select(static claim => ShellCommand.Create($" {claim}"));
            return (
                $"{Save} Then remove the owner from the claims.",
                new Suggestion.Configure($"kubectl patch pvc{claims} --type=merge --patch {RemoveOwnersPatch}")
            );
        }

        if (podsWithDeletingClaim.Length == 0)
        {
            return ($"{Save} Then mount the claim at the data folder in the Pod template.", null);
        }

        if (workload.ClaimTemplates.Count == 0)
        {
            return ($"{Save} Then delete the Pod, create its claim again, and restore the snapshot.", null);
        }

        if (workload.Operation?.Kind == OperationKind.Suspend)
        {
            return (
                $"{Save} Then resume the set, and give each of these servers a new volume with Reset-ConsulPet.",
                new Suggestion.Resume()
            );
        }

        if (workload.Replicas < MinReplicasForReset)
        {
            return (
                $"{Save} Then add servers, which copy the data, and replace each marked volume with Reset-ConsulPet.",
                new Suggestion.Resize(MinReplicasForReset)
            );
        }

        return (
            $"{Save} Then give one server at a time an empty volume with Reset-ConsulPet. "
                + "It copies the data from the others.",
            new Suggestion.Reset(GetPodNames(podsWithDeletingClaim))
        );
    }

    /// <param name="action">What would delete the Pods, for example <c>Suspending 'consul'</c>.</param>
    public PlanRefusal ToRefusal(ObservedWorkload workload, string action)
    {
        (string remedy, Suggestion? fix) = SuggestRemedy(workload);
        Advice advice = fix is null
            ? new Advice(remedy)
            : Advice.Run($"{remedy} When the snapshot is saved", fix.ToCommand(workload));
        return new PlanRefusal(ErrorId.DataWouldBeLost, $"{action} would delete data. {Detail}", advice);
    }

    private static string[] GetClaimNames(ObservedPod[] pods) => [.. pods.Select(static pod => pod.DataClaim!)];

    private static string[] GetPodNames(ObservedPod[] pods) => [.. pods.Select(static pod => pod.Name)];
}
