namespace ConsulPets.Snapshots;

/// <summary>What the servers that get a snapshot would do with it.</summary>
/// <param name="CA">The settings of their mesh CA. Not applicable if the mesh is off.</param>
internal sealed record RestoreDestination(Result<MeshCASettings> CA, bool HasPeering, string? TrustDomain);

/// <summary>Refuses a restore that would give away what belongs to the cluster that the snapshot is from.</summary>
internal static class ExposureRules
{
    /// <summary>Refuses tokens for servers without ACLs, which give a snapshot with all tokens to everybody.</summary>
    public static PlanRefusal? CheckAcls(RestoreRequest request, PetSetObservation set)
    {
        bool exposesTokens = request.Snapshot.Count(SnapshotRecordType.Token) > 0 && set.Consul is { HasAcls: false };

        // Servers keep their tokens when somebody turns the ACLs off.
        bool isOwnData =
            HasOwnServer(request.Snapshot, set) || (IsOwnBackup(request, set) && request.Time >= set.Workload.Created);
        if (!exposesTokens || isOwnData || request.AllowsNoAcl)
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.SnapshotNeedsAcls,
            $"'{request.File}' has ACL tokens, and '{set.Workload.Name}' has no ACLs. Everyone who can connect to it "
                + "would get all keys, and the management token of the original servers.",
            "Restore the snapshot into a pet set with ACLs, which New-ConsulPetSet creates by default. "
                + "To restore it here anyway, add -AllowNoAcl."
        );
    }

    /// <summary>Returns whether <see cref="CheckTakeOver"/> can refuse the request.</summary>
    public static bool CanTakeOver(RestoreRequest request, PetSetObservation set)
    {
        bool hasPartners = HasExternalCA(request.Snapshot) || HasPeerings(request.Snapshot);
        return hasPartners && !request.TakesOver && !HasOwnServer(request.Snapshot, set) && !IsOwnBackup(request, set);
    }

    /// <summary>
    /// Refuses a copy that would replace the signing certificate of the original, or connect to its peers.
    /// </summary>
    /// <param name="loss">The loss after which the servers have neither their IDs nor their trust domain.</param>
    public static PlanRefusal? CheckTakeOver(
        RestoreRequest request,
        PetSetObservation set,
        RestoreDestination destination,
        DataLoss? loss
    )
    {
        SnapshotContent snapshot = request.Snapshot;
        bool hasSameDomain = snapshot.TrustDomain is not null && snapshot.TrustDomain == destination.TrustDomain;
        bool isRecordedData = snapshot.TrustDomain is not null && snapshot.TrustDomain == set.Workload.RecordedIdentity;
        bool isLostData =
            request.Time >= set.Workload.Created
            && request.Time < loss?.Time
            && PodNaming.FindSetName(snapshot.Servers) == set.Workload.Name;
        bool hasMesh = destination.CA.IfRead() is not null || destination.CA.Failure is not null;
        bool contactsCA = hasMesh && HasExternalCA(snapshot);
        bool contactsPeers = destination.HasPeering && HasPeerings(snapshot);
        if (hasSameDomain || isRecordedData || isLostData || !(contactsCA || contactsPeers))
        {
            return null;
        }

        string? peering = destination.HasPeering ? "; peering = @{ enabled = $false }" : null;
        string?[] effects =
        [
            contactsCA ? $"can replace the signing certificate of that cluster in '{snapshot.CAProvider}'" : null,
            contactsPeers ? "would connect to the peers of that cluster" : null,
        ];
        return new PlanRefusal(
            ErrorId.SnapshotOfOtherCluster,
            $"'{request.File}' is from another cluster. After the restore, '{set.Workload.Name}' "
                + $"{string.Join(", and ", effects.OfType<string>())}.",
            "If that cluster is gone, and these servers replace it, run the same command with -TakeOver. "
                + "For a copy, create the servers with "
                + $"-ServerConfig @{{ connect = @{{ enabled = $false }}{peering} }}"
        );
    }

    private static bool HasExternalCA(SnapshotContent snapshot) =>
        snapshot.CAProvider is not (null or SnapshotContent.BuiltInCA);

    private static bool HasPeerings(SnapshotContent snapshot) => snapshot.Count(SnapshotRecordType.Peering) > 0;

    private static bool HasOwnServer(SnapshotContent snapshot, PetSetObservation set) =>
        set.Consul?.Members.Any(member => member.IsServer && snapshot.ServerIds.Contains(member.NodeId)) is true;

    private static bool IsOwnBackup(RestoreRequest request, PetSetObservation set) =>
        request.IsBackupOf(set.Workload)
        && request.Backup!.Destination is null
        && request.Backup.Context == set.Context;
}
