namespace ConsulPets.Observing;

/// <summary>
/// The record of which data a set has. The identity of the data is the trust domain of its service mesh, which the
/// first leader chooses at random, and which a restore carries over.
/// </summary>
internal static class DataIdentity
{
    /// <summary>The annotation of a StatefulSet with the identity, and with the UID of that StatefulSet.</summary>
    public const string AnnotationName = "consulpets.io/data-identity";

    /// <summary>Returns the value of the annotation.</summary>
    public static string Format(string identity, string workloadUid) => $"{identity}/{workloadUid}";

    /// <summary>Returns the value of the annotation for the StatefulSet that replaces the recorded one.</summary>
    public static string Move(string annotation, string newUid) => Format(annotation.Split('/')[0], newUid);

    /// <summary>Returns the recorded identity. Null if there is none, or if it was copied from another set.</summary>
    public static string? Parse(string? annotation, string workloadUid) =>
        annotation?.Split('/') is [{ Length: > 0 } identity, var uid] && uid == workloadUid ? identity : null;

    /// <summary>Returns whether servers with these settings choose a new trust domain if they start empty.</summary>
    public static bool ChoosesTrustDomain(IReadOnlyDictionary<string, string> settings)
    {
        string primary = settings.GetValueOrDefault("PrimaryDatacenter", string.Empty);
        bool isPrimary = primary.Length == 0 || primary == settings.GetValueOrDefault("Datacenter");
        return isPrimary && !settings.ContainsKey("ConnectCAConfig.cluster_id");
    }

    /// <summary>
    /// Returns the identity on which the servers agree. Null if the set has none of its own, or if that is unknown.
    /// </summary>
    public static string? Find(PetSetObservation set, DataHistory history)
    {
        if (!DataLoss.KeepsData(set) || history.Origins.Any(static origin => origin.HasOwnDomain is false))
        {
            return null;
        }

        IEnumerable<string> domains = history.Origins.Select(static origin => origin.TrustDomain).OfType<string>();
        return domains.Distinct().ToArray() is [var domain] ? domain : null;
    }

    /// <summary>
    /// Returns the identity that a command may record without the user. Null if the set has a record, or if the record
    /// could hide a loss.
    /// </summary>
    public static string? FindRecordable(PetSetObservation set, DataHistory history)
    {
        // If nothing dates the data, only the next backup Job or the first election can show a loss.
        bool canBeUnnoticed =
            history.Start is null && (history.Backups.Count > 0 || DataLoss.HasOnlyLaterClaims(set, history));
        bool canHideLoss = history.LacksEvidence || canBeUnnoticed || DataLoss.Find(set, history) is not null;
        return NeedsRecord(set.Workload) && IsKnownToBeOwn(history) && !canHideLoss ? Find(set, history) : null;
    }

    /// <summary>Returns the identity that a restore records at its end. Null if the set must have no record.</summary>
    public static string? FindAfterRestore(PetSetObservation set, DataHistory history)
    {
        // A server can still report the previous data, or nothing.
        bool isRecorded = set.Workload.RecordedIdentity is not null;
        return FindOwn(set, history) ?? (isRecorded ? set.Workload.RestoredIdentity : null);
    }

    /// <summary>Returns the identity only if it is known to be the set's own, so that it may be recorded.</summary>
    public static string? FindOwn(PetSetObservation set, DataHistory history)
    {
        // Other data can reject the token, but it does not change the settings.
        bool isOwn = set.Workload.RecordedIdentity is not null || IsKnownToBeOwn(history);
        return isOwn ? Find(set, history) : null;
    }

    /// <summary>Returns whether a set lacks the record. An unfinished restore writes it at its end.</summary>
    public static bool NeedsRecord(ObservedWorkload workload) =>
        workload is { Kind: PetSetKind.StatefulSet, RecordedIdentity: null, Restore: null, Deleting: false };

    private static bool IsKnownToBeOwn(DataHistory history) =>
        history.Origins.Any(static origin => origin.HasOwnDomain is true);
}

/// <summary>The part of the state of a restore that says which data the servers get.</summary>
internal sealed record RestoredData(string? TrustDomain);
