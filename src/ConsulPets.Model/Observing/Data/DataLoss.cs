namespace ConsulPets.Observing;

/// <summary>
/// A loss of all data: the servers have a leader again, but it has started empty. The checks, updates, repairs,
/// snapshots, and restores all follow this verdict.
/// </summary>
/// <param name="Time">When the servers started empty. Null if nothing dates the loss.</param>
internal sealed record DataLoss(DateTimeOffset? Time)
{
    /// <summary>The annotation of a workload with the time up to which losses are dealt with.</summary>
    public const string AcceptedAnnotation = "consulpets.io/accepted-loss";

    // Kubernetes creates the first claims with their StatefulSet, unless a quota rejects them or there are no replicas.
    // A user who corrects that at once has not stored any data yet.
    private static readonly TimeSpan MaxFirstClaimDelay = TimeSpan.FromMinutes(5);

    // The clocks of nodes and of the API server differ by less, and no server gets a copy of the data this fast.
    private static readonly TimeSpan SameMoment = TimeSpan.FromSeconds(5);

    /// <summary>The servers that follow the new leader, but still have the earlier data in their memory.</summary>
    public IReadOnlyList<string> Survivors { get; init; } = [];

    /// <summary>The trust domain of their data. Null if the mesh is off.</summary>
    public string? SurvivorDomain { get; init; }

    /// <summary>The identity of the data that the servers have now. Null if they have none of their own.</summary>
    public string? Identity { get; init; }

    /// <inheritdoc cref="DataHistory.FormerClaims"/>
    public IReadOnlyList<string> FormerClaims { get; init; } = [];

    /// <summary>The last backup from before the loss. Null if the volume has none, or if that is unclear.</summary>
    public DatedBackup? LastBackup { get; init; }

    /// <summary>Whether any backup is from before the loss, which proves that the servers had data.</summary>
    public bool HasEarlierBackup { get; init; }

    /// <summary>Whether only the age of the claims shows the loss, which a very late first start can imitate.</summary>
    public bool IsInferred { get; init; }

    /// <returns>Null if nothing shows a loss, or if the user has accepted it.</returns>
    public static DataLoss? Find(PetSetObservation set, DataHistory history)
    {
        string[] survivors = FindSurvivors(set, history.Origins);
        if (survivors.Length > 0)
        {
            DataOrigin origin = history.Origins.First(origin => origin.Pod == survivors[0]);
            return new DataLoss(history.Start) { Survivors = survivors, SurvivorDomain = origin.TrustDomain };
        }

        if (history.Origins.Count == 0 || !KeepsData(set))
        {
            return null;
        }

        ObservedWorkload workload = set.Workload;
        string? identity = DataIdentity.Find(set, history);
        bool isCompared = identity is not null && workload.RecordedIdentity is not null;
        if (isCompared && (identity == workload.RecordedIdentity || identity == workload.RestoredIdentity))
        {
            return null;
        }

        DatedBackup[] backups = GetOwnBackups(set, history);
        DateTimeOffset? time = isCompared
            ? DateChangeOfIdentity(set, history, backups)
            : FindLossTime(set, history, backups);
        if (time <= workload.AcceptedLoss)
        {
            time = null;
        }

        if (time is null && !isCompared)
        {
            return null;
        }

        DatedBackup[] earlierBackups = [.. backups.Where(backup => backup.Time < time)];
        bool hadData = isCompared || earlierBackups.Length > 0;
        bool isRenamed = workload.AcceptedLoss is null && !hadData;

        // The acceptance of a loss goes with its StatefulSet, so the user can have built on this data for months.
        if (!isCompared && time < workload.Created - SameMoment)
        {
            earlierBackups = [];
        }

        return new DataLoss(time)
        {
            Identity = DataIdentity.FindOwn(set, history),
            FormerClaims = isRenamed ? [.. history.FormerClaims.Select(static claim => claim.Name)] : [],
            LastBackup = FindLastBackup(earlierBackups, workload),
            HasEarlierBackup = earlierBackups.Length > 0,
            IsInferred = !hadData && history.FormerClaims.Count == 0,
        };
    }

    /// <summary>
    /// Returns the loss that the next backup Job can report, if nothing dates the data. Null if there can be none.
    /// </summary>
    public static DataLoss? FindUnnoticed(DataHistory history) =>
        history is { Start: null, Backups: [var newest, ..] } ? new DataLoss(newest.Time.AddSeconds(1)) : null;

    /// <summary>Returns the servers whose copy is from an earlier cluster than that of another server.</summary>
    public static string[] FindSurvivors(PetSetObservation set, IReadOnlyList<DataOrigin> origins)
    {
        string[] peerIds = [.. (set.Consul?.Peers ?? []).Select(static peer => peer.Id)];
        return [.. origins.Where(origin => origins.Any(other => IsEarlier(origin, other))).Select(GetPod)];

        bool IsEarlier(DataOrigin origin, DataOrigin other)
        {
            if (origin.TrustDomain is null || other.TrustDomain is null)
            {
                bool knowsOnlyFormerServers = origin.ServerIds.Except(peerIds).Any();
                return knowsOnlyFormerServers && CountPeers(origin) < CountPeers(other);
            }

            if (origin.TrustDomain == other.TrustDomain)
            {
                return false;
            }

            // Only a majority can elect a leader, so the new cluster has more servers.
            bool areDated = origin.Start is not null && other.Start is not null;
            return areDated ? origin.Start < other.Start : CountServers(origin) < CountServers(other);
        }

        int CountPeers(DataOrigin origin) => origin.ServerIds.Intersect(peerIds).Count();

        int CountServers(DataOrigin origin) => origins.Count(other => other.TrustDomain == origin.TrustDomain);

        static string GetPod(DataOrigin origin) => origin.Pod;
    }

    /// <summary>Returns whether the servers are meant to keep their data when all Pods are replaced.</summary>
    public static bool KeepsData(PetSetObservation set) =>
        set.Workload.Kind == PetSetKind.StatefulSet && set.Pods.All(static pod => pod.KeepsData);

    /// <summary>Returns whether all claims are younger than the StatefulSet, or than one of its backups.</summary>
    public static bool HasOnlyLaterClaims(PetSetObservation set, DataHistory history)
    {
        DateTimeOffset? claimTime = FindOldestClaimTime(set);
        bool hasEarlierBackup = GetOwnBackups(set, history).Any(backup => backup.Time < claimTime);
        return hasEarlierBackup || claimTime - set.Workload.Created > MaxFirstClaimDelay;
    }

    /// <summary>Returns whether a restore brings other data than the servers have had since the loss.</summary>
    public bool IsRepairedBy(DateTimeOffset? snapshotTime, string? snapshotDomain)
    {
        bool hasOtherIdentity = Identity is not null && snapshotDomain != Identity;
        return Survivors.Count > 0 || snapshotTime < Time || hasOtherIdentity;
    }

    // A tool can create its StatefulSet again without anybody noticing. A user who does that has chosen a new start.
    private static DatedBackup[] GetOwnBackups(PetSetObservation set, DataHistory history)
    {
        bool isFromTool = set.Workload.DeploymentTool is not null || set.Workload.IsFromChart;
        return [.. history.Backups.Where(backup => isFromTool || backup.Time >= GetFirstStart(set))];
    }

    // After an earlier loss that nobody has dealt with, only the user knows whether the later backups have the data.
    private static DatedBackup? FindLastBackup(DatedBackup[] backups, ObservedWorkload workload)
    {
        DatedBackup? last = backups.FirstOrDefault(static backup => backup.IsTested) ?? backups.FirstOrDefault();
        bool hasOpenLoss = backups.Any(backup =>
            backup.IsLastBeforeLoss && backup.Time < last!.Time && !(backup.Time <= workload.AcceptedLoss)
        );
        return hasOpenLoss ? null : last;
    }

    // Data that is older than the set is from the snapshot of another cluster, so its age says nothing about the loss.
    private static DateTimeOffset? DateChangeOfIdentity(
        PetSetObservation set,
        DataHistory history,
        DatedBackup[] backups
    )
    {
        DateTimeOffset? time = history.Start ?? FindLossWithoutAge(set, history, backups);
        return time >= GetFirstStart(set) ? time : null;
    }

    private static DateTimeOffset? FindLossTime(PetSetObservation set, DataHistory history, DatedBackup[] backups)
    {
        if (history.Start is not { } start)
        {
            return FindLossWithoutAge(set, history, backups);
        }

        bool beganOnTheseClaims = start >= FindOldestClaimTime(set) - SameMoment;
        bool hadOtherClaims = HasOnlyLaterClaims(set, history) || history.FormerClaims.Count > 0;
        bool hasEarlierBackup = backups.Any(backup => backup.Time < start);
        return (hadOtherClaims && beganOnTheseClaims) || hasEarlierBackup ? start : null;
    }

    private static DateTimeOffset? FindLossWithoutAge(PetSetObservation set, DataHistory history, DatedBackup[] backups)
    {
        ObservedClaim[] claims = GetDataClaims(set);
        TimeSpan? spread = claims.Max(static claim => claim.Created) - FindOldestClaimTime(set);
        bool wereEmptyTogether =
            claims.Length > 1 && spread < SameMoment && claims.All(static claim => claim.HasNewVolume);

        // Servers that get new volumes one at a time elect another leader.
        bool beganOnTheseClaims = history.IsFirstTerm || wereEmptyTogether;
        bool hasLostClaims = (HasOnlyLaterClaims(set, history) && beganOnTheseClaims) || history.FormerClaims.Count > 0;
        bool isAlone = !MergedClusters.HasExternalServers(set.Pods, set.Consul?.Members ?? []);
        DateTimeOffset? byClaims = hasLostClaims && isAlone ? FindOldestClaimTime(set) : null;
        DateTimeOffset? byBackups = backups
            .FirstOrDefault(static backup => backup.IsLastBeforeLoss)
            ?.Time.AddSeconds(1);
        return new[] { byClaims, byBackups }.Max();
    }

    // A StatefulSet that was created again is younger than its claims.
    private static DateTimeOffset GetFirstStart(PetSetObservation set) =>
        FindOldestClaimTime(set) is { } time && time < set.Workload.Created ? time : set.Workload.Created;

    private static DateTimeOffset? FindOldestClaimTime(PetSetObservation set) =>
        GetDataClaims(set).Min(static claim => claim.Created);

    private static ObservedClaim[] GetDataClaims(PetSetObservation set) =>
        [.. set.Claims.Where(claim => claim.Ordinal is { } ordinal && set.Workload.IncludesOrdinal(ordinal))];
}
