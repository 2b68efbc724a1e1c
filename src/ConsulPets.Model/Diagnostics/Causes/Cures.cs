namespace ConsulPets.Diagnostics;

/// <summary>Cures that depend on the state. A command is suggested only if it runs now.</summary>
internal static class Cures
{
    // Twice a small limit can still be too little to read the data at the start.
    private const long LeastMemory = 512 << 20;

    public static (string Remedy, Suggestion? Fix) EmptyVolume(Clues clues, ObservedPod[] pods, string reason) =>
        clues.Workload.Operation is { Kind: OperationKind.Reset, Pets: { } unfinished }
        && unfinished.Contains(pods[0].Name)
        && clues.HasLeader
            ? ($"{reason} A reset is in progress, or was interrupted.", new Suggestion.Reset(unfinished))
        : CanReset(clues, pods[0])
            ? (
                $"{reason} A reset deletes the data of {pods[0].Name}, and copies it from the other servers.",
                new Suggestion.Reset([pods[0].Name])
            )
        : (
            $"{reason} Reset-ConsulPet needs a quorum of the other servers. "
                + "If they have no quorum, see docs/runbooks/no-leader.md in the module folder.",
            null
        );

    // Consul reads the setting only while it has no keyring.
    public static (string Remedy, Suggestion? Fix) OtherKeyring(Clues clues, ObservedPod[] pods) =>
        new Suggestion.Reset([pods[0].Name]) is var reset
        && SuggestionRules.Refusal(reset, clues.Set, force: true) is null
            ? (
                "Check the setting 'encrypt'. If it is correct, an old keyring on the volume is overriding it. "
                    + "The suggested command previews a reset that empties the volume. "
                    + "To reset the server, omit -WhatIf.",
                new Suggestion.Preview(reset)
            )
            : (
                "Correct the setting 'encrypt'. Then delete the files serf/*.keyring on the volume, "
                    + "because they override the setting, and restart the server.",
                null
            );

    // Without a leader, only an expansion works, because a server with a new volume could not get the data.
    public static (string Remedy, Suggestion? Fix) MoreSpace(Clues clues, ObservedPod[] pods)
    {
        ObservedDisk disk = clues.Evidence.Disks.Where(disk => disk.Pod == pods[0].Name).MinBy(static disk => disk.Free)
            ?? new(pods[0].Name, pods[0].DataFolder, 0, 0);
        Suggestion? larger = CapacityChecks.MoreStorage(clues.Set, clues.Evidence.Limits, disk);
        if (larger is not null && (!clues.Evidence.CannotExpand || CanReset(clues, pods[0])))
        {
            return (
                "Waiting does not help. Enlarge the volumes. Volumes that cannot be expanded are replaced one "
                    + "at a time, which works only while Consul has a leader.",
                larger
            );
        }

        string how = larger is null
            ? $"Enlarge the file system of {disk.Mount}"
            : "Set allowVolumeExpansion in the StorageClass if its driver supports it";
        return (
            $"Waiting does not help. {how}, or delete files on the volume that do not belong to Consul.",
            pods[0].Running
                ? new Suggestion.Show(
                    $"kubectl exec {pods[0].Name} --container={pods[0].Container} -- du -ah {pods[0].DataFolder}"
                )
                : null
        );
    }

    public static (string Remedy, Suggestion? Fix) MoreMemory(Clues clues, ObservedPod pod, ObservedContainer container)
    {
        ObservedLimits template = clues.Evidence.Limits;
        var change = new Suggestion.Change(
            $" -Resources {CapacityChecks.MoreMemory(template, LeastMemory)} -UnhealthyFirst"
        );
        return container switch
        {
            { MemoryLimit: null } => ("Free memory on the node, or raise the memory request.", null),
            _ when container.Name != pod.Container || template.MemoryLimit is null => (
                "Set a higher limit in the Pod template.",
                null
            ),
            _ when template.MemoryLimit > container.MemoryLimit => (
                "Roll out the Pod template, which has a higher limit.",
                new Suggestion.Update(UnhealthyFirst: true)
            ),
            _ when SuggestionRules.Refusal(change, clues.Set)?.ErrorId == ErrorId.OperationInProgress => (
                "Complete the unfinished operation, then raise the limit.",
                null
            ),
            _ => ("Raise the limit.", change),
        };
    }

    /// <summary>
    /// If a server crashes again and again with the template and the files with which others work, only its volume and
    /// its node are left.
    /// </summary>
    public static Cause? OwnVolume(Clues clues, Cause cause)
    {
        if (
            cause is not { Kind: CauseKind.Crash, IsVague: true, Occurrence: not null }
            || clues.Affected(cause) is not [{ DataClaim: not null } pod]
        )
        {
            return null;
        }

        return
            clues.Healthy(cause).Any(other => other.Revision == pod.Revision)
            && clues.Evidence.Start is not null
            && CanReset(clues, pod)
            ? cause with
            {
                Remedy =
                    "Other servers work with the same template, so the reason is probably the volume of "
                    + $"{pod.Name} or its node. If the error is about the server's data, "
                    + "run the suggested reset without -WhatIf. The reset copies the data from the other servers.",
                Fix = new Suggestion.Preview(new Suggestion.Reset([pod.Name])),
            }
            : null;
    }

    /// <summary>Returns the command that connects servers which run apart. Null if it does not apply.</summary>
    public static Suggestion? Connect(Clues clues) =>
        MemberChecks.NotConnected(clues.Set) is not null
        || LeaderDiagnosis.Of(clues.Set) is { Loss: LeaderLoss.NotJoined }
        || BootstrapRules.CanBeConnected(clues.Set)
            ? new Suggestion.Repair()
            : null;

    /// <summary>
    /// Returns the command that gives servers new Pods, with the present template and files. Null if none is safe.
    /// </summary>
    public static Suggestion? StartAgain(Clues clues, ObservedPod[] pods)
    {
        bool isOutdated = pods.Any(UpdateChecks.Outdated(clues.Set).Contains);
        bool isOnVolumes =
            clues.Evidence.Start is { TemporaryData: null }
            && !clues.Set.Claims.Any(static claim => claim.Deleting || claim.IsOwnedByPod);
        bool keepsData =
            (isOnVolumes && pods.All(static pod => pod.KeepsData)) || BootstrapRules.HasNothingToLose(clues.Set);

        // Another image needs the checks of an update.
        bool getsTemplate =
            !isOutdated || (clues.Workload.Partition == 0 && pods.All(pod => pod.Image == clues.Workload.Image));
        if (
            clues.Set.Consul is { HasLeader: false }
            && clues.Troubled.Intersect(pods).Any()
            && keepsData
            && getsTemplate
        )
        {
            return new Suggestion.DeletePods(Clues.Names(pods));
        }

        if (!isOutdated)
        {
            return new Suggestion.Restart(Clues.Names(pods));
        }

        return clues.Workload.Operation is { Kind: OperationKind.Undo }
            ? new Suggestion.Undo()
            : new Suggestion.Update(UnhealthyFirst: true);
    }

    private static bool CanReset(Clues clues, ObservedPod pod) =>
        SuggestionRules.Refusal(new Suggestion.Reset([pod.Name]), clues.Set) is null;
}
