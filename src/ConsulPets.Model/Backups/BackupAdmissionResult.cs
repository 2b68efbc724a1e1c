namespace ConsulPets.Backups;

/// <summary>Why the next backup would get no Pod.</summary>
/// <param name="Reason">The answer of Kubernetes.</param>
/// <param name="CanFit">
/// Whether Kubernetes would admit the Pod with other resources, which Enable-ConsulBackup then sets.
/// </param>
internal sealed record BackupPodRejection(string Reason, bool CanFit);

/// <summary>What the rules of a namespace mean for the backups that a command schedules.</summary>
/// <param name="Rejection">
/// Why Kubernetes rejects their Pod with any resources. Null if it does not, or if that is unknown.
/// </param>
/// <param name="MemoryLimit">The memory limit of the Pod, if it is not that of the servers.</param>
/// <param name="Sidecars">The containers that a webhook adds, and that do not end with the backup.</param>
internal sealed record BackupAdmissionResult(string? Rejection, string? MemoryLimit, IReadOnlyList<string> Sidecars)
{
    /// <summary>The value of the <see cref="InjectorExemption"/>, if the backups did not have it before.</summary>
    public string? NewExemption { get; init; }

    public static string DescribeRejection(string rejection) =>
        $"Scheduled backups cannot run, because Kubernetes rejects their Pod: {rejection}. "
        + "Change the quota or the policy of the namespace.";

    /// <summary>Returns what belongs in the plan, although the backups can run.</summary>
    public IEnumerable<string> GetNotes()
    {
        if (Rejection is null && MemoryLimit is not null)
        {
            yield return $"To meet the rules of the namespace, backups get a memory limit of {MemoryLimit}. "
                + "Their test fails if the data needs more.";
        }

        if (NewExemption is not null)
        {
            yield return $"The Pods of backups get the label {InjectorExemption.Key}={NewExemption}, "
                + "so that they start while Consul's injector is down.";
        }

        if (Sidecars is [var sidecar, ..])
        {
            yield return $"A webhook adds the container '{sidecar}', which keeps the Pod of each scheduled backup "
                + "for 55 minutes. "
                + "The backup is saved, but the next run waits, and Kubernetes counts the Job as failed. "
                + "To avoid that, exclude Pods with the label app.kubernetes.io/component=backup from the webhook.";
        }
    }
}
