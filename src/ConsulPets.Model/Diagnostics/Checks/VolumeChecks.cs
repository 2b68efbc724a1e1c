using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

internal static class VolumeChecks
{
    private static readonly TimeSpan MaxFirstStartDelay = TimeSpan.FromMinutes(2);

    public static CheckVerdict CheckVolumes(CheckSubject subject)
    {
        PetSetObservation observation = subject.Observation;
        if (observation.Workload.Kind == PetSetKind.DaemonSet)
        {
            return CheckVerdict
                .Skipped("A DaemonSet has no volume claims.")
                .Advise("Use a StatefulSet to keep the data.");
        }

        var podBoundData = PodBoundData.FromObservation(observation);
        if (
            observation.Workload.ClaimTemplates.Count == 0
            && podBoundData.Pods.Count == 0
            && observation.Pods.All(static pod => pod.DataClaim is null)
        )
        {
            return ReportMissingClaims(subject);
        }

        if (observation.ClaimsRefusal is { } refusal)
        {
            return subject.ReportUnreadable("the volume claims", refusal);
        }

        if (observation is { Workload.ClaimTemplates: [], Claims: [] })
        {
            return CheckVerdict.Denied("Cannot read the volume claims that the Pods name.");
        }

        if (observation.Workload is { Replicas: 0, HasOperation: true } && DataLossRules.HasLostVolumes(observation))
        {
            return CheckVerdict.Failed(
                "The volumes of the suspended set are gone. Start empty servers with the suggested command, "
                    + "without -WhatIf. Then restore a backup with Restore-ConsulSnapshot.",
                new Suggestion.Preview(new Suggestion.Resume())
            );
        }

        ObservedClaim[] claims = [.. observation.Claims.Where(claim => IsUsed(claim, observation.Workload))];
        ObservedClaim[] unboundClaims = [.. claims.Where(static claim => claim.Phase != "Bound")];
        if (unboundClaims.Length > 0)
        {
            string states = Phrases.List(unboundClaims.Select(static claim => $"{claim.Name} is {claim.Phase}"));
            return CheckVerdict.Failed($"{states}.", SuggestDescribeClaim(unboundClaims[0]), unboundClaims.GetNames());
        }

        if (podBoundData.Pods.Count > 0)
        {
            (string remedy, Suggestion? fix) = podBoundData.SuggestRemedy(observation.Workload);
            bool affectsAll = podBoundData.Claims.Count >= observation.Workload.Replicas;
            return CheckVerdict.Fault(affectsAll, $"{podBoundData.Detail} {remedy}", fix, podBoundData.Claims);
        }

        if (StartRules.FindVolumeWipe(observation.Workload) is { } wipeProblem)
        {
            return CheckVerdict.Warning($"{wipeProblem.Detail} {wipeProblem.Remedy}");
        }

        ObservedClaim[] deletingClaims = [.. claims.Where(static claim => claim.Deleting)];
        if (deletingClaims.Length > 0)
        {
            return CheckVerdict.Warning(
                $"Marked for deletion: {Phrases.List(deletingClaims.GetNames())}. The data is lost when the Pod stops.",
                SuggestDescribeClaim(deletingClaims[0]),
                deletingClaims.GetNames()
            );
        }

        return CheckVolumeUse(subject, claims);
    }

    /// <summary>
    /// Returns the note for a cluster in its first term, although all servers have restarted. Pods that never ran look
    /// the same.
    /// </summary>
    public static string? DescribePossibleWipe(PetSetObservation set)
    {
        DateTimeOffset? newestClaimTime = set.Claims.Max(static claim => claim.Created);
        bool isFirstTerm = set.Servers.Max(static server => server.Log?.Term) == RaftLog.FirstTerm;
        if (!isFirstTerm || !set.Pods.All(HasRestarted))
        {
            return null;
        }

        return "The data is younger than the volumes. If Consul ran there before, "
            + "something empties the data folder at each start.";

        bool HasRestarted(ObservedPod pod)
        {
            DateTimeOffset? startTime = pod.Restarts > 0 ? pod.RunningSince : pod.Created;
            return startTime - newestClaimTime > MaxFirstStartDelay;
        }
    }

    private static CheckVerdict CheckVolumeUse(CheckSubject subject, ObservedClaim[] claims)
    {
        PetSetObservation observation = subject.Observation;
        string? dataAgeNote = DescribePossibleWipe(observation);
        string[] unusedVolumes =
        [
            .. subject
                .StaleEntries.Where(static entry => entry.Kind == StalePetKind.Volume)
                .Select(static entry => entry.Name),
        ];
        if (unusedVolumes.Length > 0)
        {
            return CheckVerdict.Warning(
                $"Not used by any server: {Phrases.List(unusedVolumes)}. "
                    + "To delete the data, pipe the list to Remove-StalePet -IncludeVolume.",
                new Suggestion.Show($"Find-StalePet {subject.Name} | Where-Object Kind -eq Volume"),
                unusedVolumes
            ) with
            {
                IsMinor = true,
            };
        }

        string volumeCount = Phrases.Count(claims.Length, "volume");
        string serverCount = Phrases.Count(observation.Workload.Replicas, "server");
        string detail = $"{volumeCount} for {serverCount}.";
        CheckVerdict verdict = dataAgeNote is null
            ? CheckVerdict.Passed(detail)
            : CheckVerdict.Skipped($"{detail} {dataAgeNote}");
        bool hasUnjudgedClaims =
            observation.Claims.Count > claims.Length && subject.CheckConsulIsReadable() is not null;
        return verdict.NameUnread("whether the other volumes are still needed", hasUnjudgedClaims);
    }

    private static CheckVerdict ReportMissingClaims(CheckSubject subject)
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
        claim.Ordinal is { } ordinal ? workload.IncludesOrdinal(ordinal) : workload.ClaimTemplates.Count == 0;

    private static Suggestion.Show SuggestDescribeClaim(ObservedClaim claim) =>
        new($"kubectl describe pvc {claim.Name}");
}
