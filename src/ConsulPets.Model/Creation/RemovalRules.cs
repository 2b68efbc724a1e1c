using System.Globalization;
using static System.FormattableString;

namespace ConsulPets.Creation;

/// <summary>What the removal of a set deletes in addition to its workload.</summary>
/// <param name="Objects">
/// Whether the servers stop, so that their objects are deleted and their backups are paused.
/// </param>
/// <param name="Services">Whether these objects include the Services.</param>
/// <param name="OrphanedPods">Whether to delete the Pods that an earlier removal has kept.</param>
/// <param name="Secrets">Whether to delete the keys and tokens.</param>
internal sealed record RemovalScope(bool Objects, bool Services, bool OrphanedPods, bool Volumes, bool Secrets);

/// <summary>
/// Decides what the removal of a set deletes, and what this means for the other sets in its Consul cluster.
/// </summary>
internal static class RemovalRules
{
    /// <param name="set">Null if the workload is already deleted.</param>
    /// <param name="sharesSecrets">Whether another set uses a Secret of this one.</param>
    public static RemovalScope GetScope(bool keepPods, bool purgeVolumes, PetSetObservation? set, bool sharesSecrets)
    {
        if (keepPods)
        {
            return new RemovalScope(
                Objects: false,
                Services: false,
                OrphanedPods: false,
                Volumes: false,
                Secrets: false
            );
        }

        // The servers of other sets can join through a Service of this one, and have the same keys. A new set needs the
        // keys of the volumes that it adopts.
        bool isAlone = set is null || set.Neighbors.Count == 0;
        return new RemovalScope(
            Objects: true,
            Services: isAlone,
            OrphanedPods: set is null,
            Volumes: purgeVolumes,
            Secrets: purgeVolumes && isAlone && !sharesSecrets
        );
    }

    /// <summary>Refuses a removal that finds only volumes, unless the user asked to delete them.</summary>
    /// <param name="objectCount">The number of other objects to delete.</param>
    public static PlanRefusal? CheckOnlyVolumesLeft(
        string set,
        RemovalScope scope,
        int objectCount,
        IReadOnlyList<string> claims
    )
    {
        bool hasOnlyVolumes = objectCount == 0 && claims.Count > 0;
        if (!hasOnlyVolumes || scope.Volumes)
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.PetSetNotFound,
            $"Only the volumes of '{set}' are left: {string.Join(", ", claims)}.",
            "To keep their data, use them for a new set with New-ConsulPetSet -AdoptVolumes. "
                + "To delete them with all their data, use -PurgeVolumes."
        );
    }

    /// <summary>
    /// Refuses a removal that promises to keep the data, if too few servers would keep it for a new set to elect a
    /// leader.
    /// </summary>
    /// <param name="serverCount">The number of Pods that the removal deletes.</param>
    public static PlanRefusal? CheckDataLoss(
        string set,
        ObservedWorkload? workload,
        PodBoundData podBoundData,
        int serverCount
    )
    {
        if (podBoundData.Pods.Count == 0 || serverCount - podBoundData.Pods.Count >= RaftQuorum.Majority(serverCount))
        {
            return null;
        }

        string remedy = workload is null ? "Save a snapshot first." : podBoundData.SuggestRemedy(workload).Remedy;
        return new PlanRefusal(
            ErrorId.DataWouldBeLost,
            $"Removing '{set}' would delete its data. {podBoundData.Detail}",
            $"{remedy} To delete the data instead, use -PurgeVolumes."
        );
    }

    /// <summary>Returns whether neither a folder on a node nor another set keeps the data of the servers.</summary>
    public static bool LosesDataWithPods(PetSetObservation set) =>
        set.Neighbors.Count == 0
        && set.Pods.Count > 0
        && set.Pods.All(static pod => !pod.KeepsData || pod.HasTemporaryFolder);

    /// <returns>Null if there are no other sets.</returns>
    public static string? DescribeEffectOnNeighbors(PetSetObservation set)
    {
        if (set is not { Neighbors: { Count: > 0 } neighbors })
        {
            return null;
        }

        string neighborNames = Phrases.List([.. neighbors.Select(static neighbor => $"'{neighbor.Workload.Name}'")]);
        var matcher = new ServerMatcher(set);
        if (set.Consul?.Quorum is not { } quorum)
        {
            return $"The servers of {neighborNames} are in the same Consul cluster. "
                + "Whether they keep quorum is unknown.";
        }

        int removedVoters = set.Pods.Count(pod =>
            matcher.FindPeer(matcher.FindMember(pod)?.NodeId) is { IsVoter: true } peer && set.Consul.IsHealthy(peer.Id)
        );
        RaftQuorum quorumAfter = quorum with { HealthyVoters = quorum.HealthyVoters - removedVoters };
        if (quorumAfter.HasQuorum)
        {
            return $"The servers of {neighborNames} are in the same Consul cluster and keep quorum. "
                + "The Services remain, because these servers can use them.";
        }

        return string.Create(
                CultureInfo.InvariantCulture,
                $"The servers of {neighborNames} are in the same Consul cluster and lose quorum: "
                    + $"{quorumAfter.HealthyVoters} of {quorum.Voters} voters remain. "
            )
            + "The Services remain, because these servers can use them. "
            + "To let the servers of this set leave one at a time, use Suspend-ConsulPetSet first.";
    }
}
