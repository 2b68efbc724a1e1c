using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

internal static class VolumeChecks
{
    private static readonly TimeSpan LongestFirstStart = TimeSpan.FromMinutes(2);

    public static CheckVerdict Volumes(CheckSubject subject)
    {
        PetSetObservation observation = subject.Observation;
        if (observation.Workload.Kind == PetSetKind.DaemonSet)
        {
            return CheckVerdict.Skipped("A DaemonSet has no volume claims.");
        }

        var bound = PodBoundData.Of(observation);
        if (
            observation.Workload.ClaimTemplates.Count == 0
            && bound.Pods.Count == 0
            && observation.Pods.All(static pod => pod.DataClaim is null)
        )
        {
            return WithoutClaims(subject);
        }

        if (observation.ClaimsRefusal is { } refusal)
        {
            return subject.Unreadable("the volume claims", refusal);
        }

        if (observation is { Workload.ClaimTemplates: [], Claims: [] })
        {
            return CheckVerdict.Skipped("Cannot read the volume claims that the Pods name.");
        }

        if (observation.Workload is { Replicas: 0, HasOperation: true } && LastCopy.HasLostVolumes(observation))
        {
            return CheckVerdict.Failed(
                "The volumes of the suspended set are gone. Start empty servers with the suggested command, "
                    + "without -WhatIf. Then restore a backup with Restore-ConsulSnapshot.",
                new Suggestion.Preview(new Suggestion.Resume())
            );
        }

        ObservedClaim[] claims = [.. observation.Claims.Where(claim => IsUsed(claim, observation.Workload))];
        ObservedClaim[] unbound = [.. claims.Where(static claim => claim.Phase is "Pending" or "Lost")];
        if (unbound.Length > 0)
        {
            return CheckVerdict.Failed(
                $"{Phrases.List([.. unbound.Select(static claim => $"{claim.Name} is {claim.Phase}")])}.",
                Describe(unbound[0]),
                Names(unbound)
            );
        }

        if (bound.Pods.Count > 0)
        {
            (string remedy, Suggestion? fix) = bound.Cure(observation.Workload);
            string result =
                bound.Claims.Count >= observation.Workload.Replicas ? CheckResult.Failed : CheckResult.Warning;
            return new(result, $"{bound.Detail} {remedy}", fix, bound.Claims);
        }

        if (StartRules.Emptied(observation.Workload) is { } emptied)
        {
            return CheckVerdict.Warning($"{emptied.Detail} {emptied.Remedy}", null);
        }

        ObservedClaim[] deleting = [.. claims.Where(static claim => claim.Deleting)];
        if (deleting.Length > 0)
        {
            return CheckVerdict.Warning(
                $"Marked for deletion: {Phrases.List(Names(deleting))}. The data is lost when the Pod stops.",
                Describe(deleting[0]),
                Names(deleting)
            );
        }

        string? young = YoungData(observation);
        string[] unused =
        [
            .. subject
                .Stale.Where(static stale => stale.Kind == StalePetKind.Volume)
                .Select(static stale => stale.Name),
        ];
        return unused.Length > 0
            ? CheckVerdict.Warning(
                $"Not used by any server: {Phrases.List(unused)}. "
                    + "To delete the data, pipe the list to Remove-StalePet -IncludeVolume.",
                new Suggestion.Show($"Find-StalePet {subject.Name} | Where-Object Kind -eq Volume"),
                unused
            ) with
            {
                IsMinor = true,
            }
            : CheckVerdict.Passed(
                $"{Phrases.Count(claims.Length, "volume")} for {Phrases.Count(observation.Workload.Replicas, "server")}. {young}".TrimEnd()
            ) with
            {
                IsNotable = young is not null,
            };
    }

    /// <summary>
    /// Returns the note for a cluster in its first term, although all servers have restarted. Pods that never ran look
    /// the same.
    /// </summary>
    public static string? YoungData(PetSetObservation set)
    {
        DateTimeOffset? volumes = set.Claims.Max(static claim => claim.Created);
        bool hasRestarted = set.Pods.All(pod =>
            (pod.Restarts > 0 ? pod.RunningSince : pod.Created) - volumes > LongestFirstStart
        );
        return hasRestarted && set.Servers.Max(static server => server.Log?.Term) == RaftLog.FirstTerm
            ? "The data is younger than the volumes. If Consul ran there before, "
                + "something empties the data folder at each start."
            : null;
    }

    private static CheckVerdict WithoutClaims(CheckSubject subject)
    {
        bool isOnNodes = subject.Observation.Pods.Any(static pod =>
            pod is { KeepsData: true, HasTemporaryFolder: false }
        );
        string risk = isOnNodes
            ? "The servers have no volume claims, so a server can lose its data when its Pod moves to another node."
            : "The servers have no volumes, so all data is lost if all Pods are replaced at once.";
        return CheckVerdict.Warning(
            $"{risk} Save a snapshot. Then move the data to a set with volumes, "
                + "as in docs/runbooks/replace-set.md in the module folder.",
            subject.HasLeader ? new Suggestion.Configure($"Save-ConsulSnapshot {subject.Name}") : null
        );
    }

    // Without templates, only the claims of the Pods are read.
    private static bool IsUsed(ObservedClaim claim, ObservedWorkload workload) =>
        claim.Ordinal is { } ordinal ? workload.Wants(ordinal) : workload.ClaimTemplates.Count == 0;

    private static Suggestion.Show Describe(ObservedClaim claim) => new($"kubectl describe pvc {claim.Name}");

    private static string[] Names(IEnumerable<ObservedClaim> claims) => [.. claims.Select(static claim => claim.Name)];
}
