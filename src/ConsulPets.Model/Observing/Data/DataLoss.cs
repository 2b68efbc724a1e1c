namespace ConsulPets.Observing;

/// <summary>
/// A loss of all data: the servers have a leader again, but it has started empty. The checks, updates, repairs,
/// snapshots, and restores all follow this verdict.
/// </summary>
/// <param name="Time">When the servers started empty. Null only beside survivors.</param>
internal sealed record DataLoss(DateTimeOffset? Time)
{
    /// <summary>The annotation of a workload with the time up to which losses are dealt with.</summary>
    public const string AcceptedAnnotation = "consulpets.io/accepted-loss";

    // Kubernetes creates the first claims with their StatefulSet, even if it cannot start or provision anything yet.
    private static readonly TimeSpan MaxFirstClaimDelay = TimeSpan.FromSeconds(30);

    // A quota can reject the first claims until a person raises it, and a StatefulSet can begin without replicas.
    private static readonly TimeSpan MaxSetupTime = TimeSpan.FromDays(1);

    // The controller tries to create a rejected claim again after at most 1,000 seconds.
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(17);

    // An injector without servers crashes, and the kubelet starts it again after at most five minutes.
    private static readonly TimeSpan MaxInjectorDelay = TimeSpan.FromMinutes(10);

    // The clocks of nodes and of the API server differ by less, and no server gets a copy of the data this fast.
    private static readonly TimeSpan SameMoment = TimeSpan.FromSeconds(5);

    /// <summary>The servers that follow the new leader, but still have the earlier data in their memory.</summary>
    public IReadOnlyList<string> Survivors { get; init; } = [];

    /// <summary>The trust domain of their data. Null if the mesh is off.</summary>
    public string? SurvivorDomain { get; init; }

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

        // Older backups are from a set that somebody has removed.
        DatedBackup[] backups = [.. history.Backups.Where(backup => backup.Time >= set.Workload.Created)];
        DateTimeOffset? time = history.Start is { } start
            ? FindLossByAge(set, history, backups, start)
            : FindLossWithoutAge(set, history, backups);
        if (time is null || time <= set.Workload.AcceptedLoss)
        {
            return null;
        }

        DatedBackup[] earlierBackups = [.. backups.Where(backup => backup.Time < time)];
        bool hasRunBefore = earlierBackups.Length > 0 || (HasOnlyLaterClaims(set) && HadEarlierServers(set, history));
        bool isRenamed = set.Workload.AcceptedLoss is null && !hasRunBefore;
        return new DataLoss(time)
        {
            FormerClaims = isRenamed ? [.. history.FormerClaims.Select(static claim => claim.Name)] : [],
            LastBackup = FindLastBackup(earlierBackups, set.Workload),
            HasEarlierBackup = earlierBackups.Length > 0,
            IsInferred = !hasRunBefore && history.FormerClaims.Count == 0,
        };
    }

    /// <summary>
    /// Returns an empty start on claims that can be the first ones, or can have replaced them. A set without a loss
    /// keeps no evidence that decides this.
    /// </summary>
    public static DataLoss? FindPossible(PetSetObservation set, DataHistory history) =>
        Find(set, history) is null ? Find(set, history with { HasEarlierPods = true }) : null;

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

    /// <summary>Returns whether the StatefulSet has no claim from the time of its creation.</summary>
    public static bool HasOnlyLaterClaims(PetSetObservation set) =>
        FindOldestClaimTime(set) - set.Workload.Created > MaxFirstClaimDelay;

    /// <summary>
    /// Returns the time before which an Event about another Pod shows that the current claims are not the first ones.
    /// Null if a claim is as old as the StatefulSet.
    /// </summary>
    public static DateTimeOffset? FindLateStart(PetSetObservation set) =>
        HasOnlyLaterClaims(set) ? FindOldestClaimTime(set) + MaxFirstClaimDelay : null;

    /// <summary>Returns whether a snapshot of these servers can have the lost data.</summary>
    public bool IsRepairedBy(DateTimeOffset? snapshotTime) => Survivors.Count > 0 || snapshotTime < Time;

    private static bool HadEarlierClaims(PetSetObservation set, DataHistory history) =>
        HasOnlyLaterClaims(set) && (HadEarlierServers(set, history) || !CanBeFirstClaims(set, history));

    // An injector's Lease that is older than the StatefulSet is from another installation.
    private static bool HadEarlierServers(PetSetObservation set, DataHistory history)
    {
        DateTimeOffset? beforeClaims = FindOldestClaimTime(set) - SameMoment;
        bool servedInjector = history.InjectorStart > set.Workload.Created && history.InjectorStart < beforeClaims;
        return history.HasEarlierPods == true || servedInjector || set.Workload.AcceptedLoss < beforeClaims;
    }

    private static bool CanBeFirstClaims(PetSetObservation set, DataHistory history)
    {
        if (history.HasEarlierPods is null)
        {
            return false;
        }

        ObservedWorkload workload = set.Workload;
        DateTimeOffset claimTime = FindOldestClaimTime(set)!.Value;

        // The API server records no time for 'kubectl scale'.
        bool isEditUndated = workload.ChangedAt is not { } editTime || editTime - workload.Created < SameMoment;
        bool canHaveBegunEmpty =
            workload.HasOneEdit && (isEditUndated || IsJustBeforeClaims(workload.ChangedAt!.Value));
        bool isDuringSetup = claimTime - workload.Created < MaxSetupTime;
        bool isFirstForInjector =
            history.InjectorStart >= claimTime
            && history.InjectorStart < (history.Start ?? claimTime) + MaxInjectorDelay;
        return isDuringSetup || canHaveBegunEmpty || isFirstForInjector || history.QuotaChanges.Any(IsJustBeforeClaims);

        bool IsJustBeforeClaims(DateTimeOffset time) => time <= claimTime && claimTime - time < MaxRetryDelay;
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

    private static DateTimeOffset? FindLossByAge(
        PetSetObservation set,
        DataHistory history,
        DatedBackup[] backups,
        DateTimeOffset start
    )
    {
        bool beganOnTheseClaims = start >= FindOldestClaimTime(set) - SameMoment;
        bool hadOtherClaims = HadEarlierClaims(set, history) || history.FormerClaims.Count > 0;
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
        bool hasLostClaims = (HadEarlierClaims(set, history) && beganOnTheseClaims) || history.FormerClaims.Count > 0;
        bool isAlone = !MergedClusters.HasExternalServers(set.Pods, set.Consul?.Members ?? []);
        DateTimeOffset? byClaims = hasLostClaims && isAlone ? FindOldestClaimTime(set) : null;
        DateTimeOffset? byBackups = backups
            .FirstOrDefault(static backup => backup.IsLastBeforeLoss)
            ?.Time.AddSeconds(1);
        return new[] { byClaims, byBackups }.Max();
    }

    private static DateTimeOffset? FindOldestClaimTime(PetSetObservation set) =>
        GetDataClaims(set).Min(static claim => claim.Created);

    private static ObservedClaim[] GetDataClaims(PetSetObservation set) =>
        [.. set.Claims.Where(claim => claim.Ordinal is { } ordinal && set.Workload.IncludesOrdinal(ordinal))];
}
