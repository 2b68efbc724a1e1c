namespace ConsulPets.Diagnostics;

/// <summary>Remedies that depend on the state. A command is suggested only if it runs now.</summary>
internal static class Remedies
{
    public const string FreeNodeMemory = "Free memory on the node, or raise the memory request.";

    public const string ReconnectNote =
        "Repair-ConsulQuorum connects the servers now, but each new Pod has the same problem.";

    private const string Runbook = "docs/runbooks/no-leader.md in the module folder";

    // Twice a small limit can still be too little to read the data at the start.
    private const long MinMemoryLimit = 512 << 20;

    public static (string Remedy, Suggestion? Fix) SuggestEmptyVolume(Clues clues, ObservedPod[] pods, string reason)
    {
        ObservedPod pod = pods[0];
        IReadOnlyList<string> serversInReset = clues.Workload.Operation
            is { Kind: OperationKind.Reset, NamedServers: { } servers }
            ? servers
            : [];
        if (serversInReset.Contains(pod.Name) && clues.HasLeader)
        {
            return ($"{reason} A reset is in progress, or was interrupted.", new Suggestion.Reset(serversInReset));
        }

        if (CanReset(clues, pod))
        {
            return (
                $"{reason} A reset deletes the data of {pod.Name}, and copies it from the other servers.",
                new Suggestion.Reset([pod.Name])
            );
        }

        return (
            $"{reason} Reset-ConsulPet needs a quorum of the other servers. If they have no quorum, see {Runbook}.",
            null
        );
    }

    /// <summary>Returns what to do with damaged data, which depends on the other copies.</summary>
    public static (string Remedy, Suggestion? Fix) SuggestReplacingData(Clues clues, ObservedPod[] pods)
    {
        const string Reason = "The server needs an empty volume.";
        int otherServers = clues.Workload.Replicas - pods.Length;
        if (clues.HasLeader || otherServers >= RaftQuorum.Majority(clues.Workload.Replicas))
        {
            return SuggestEmptyVolume(clues, pods, Reason);
        }

        if (otherServers > 0)
        {
            return (
                $"{Reason} Too few other servers remain. Follow 'Recover from a lost majority' in {Runbook}.",
                null
            );
        }

        string[] otherClaims =
        [
            .. clues.Set.Claims.Select(static claim => claim.Name).Except(pods.SelectMany(static pod => pod.Claims)),
        ];
        if (otherClaims.Length > 0)
        {
            return ($"Delete nothing, because {Phrases.List(otherClaims)} can have a copy. See {Runbook}.", null);
        }

        return (
            $"{Reason} No other server of this set has the data. Keep a copy of the volume, and restore a backup, "
                + $"as in 'Damaged data' in {Runbook}.",
            null
        );
    }

    // Consul reads the setting only while it has no keyring.
    public static (string Remedy, Suggestion? Fix) SuggestKeyringReset(Clues clues, ObservedPod[] pods)
    {
        var reset = new Suggestion.Reset([pods[0].Name]);
        if (SuggestionRules.FindRefusal(reset, clues.Set, force: true) is null)
        {
            return (
                "Check the setting 'encrypt'. If it is correct, an old keyring on the volume is overriding it. "
                    + "The suggested command previews a reset that empties the volume. "
                    + "To reset the server, omit -WhatIf.",
                new Suggestion.Preview(reset)
            );
        }

        return (
            "Correct the setting 'encrypt'. Then rename the files serf/*.keyring on the volume, "
                + "because they override the setting, and restart the server. "
                + "Keep the files, which can have the only copy of a rotated key.",
            null
        );
    }

    // Without a leader, only an expansion works, because a server with a new volume could not get the data.
    public static (string Remedy, Suggestion? Fix) SuggestMoreSpace(Clues clues, ObservedPod[] pods)
    {
        ObservedDisk disk = clues.Evidence.Disks.Where(disk => disk.Pod == pods[0].Name).MinBy(static disk => disk.Free)
            ?? new(pods[0].Name, pods[0].DataFolder, 0, 0);
        Suggestion? enlargeVolumes = CapacityChecks.SuggestMoreStorage(clues.Set, clues.Evidence.Limits, disk);
        if (enlargeVolumes is not null && (!clues.Evidence.CannotExpand || CanReset(clues, pods[0])))
        {
            return (
                "Waiting does not help. Enlarge the volumes. Volumes that cannot be expanded are replaced one "
                    + "at a time, which works only while Consul has a leader.",
                enlargeVolumes
            );
        }

        string manualStep = enlargeVolumes is null
            ? $"Enlarge the file system of {disk.Mount}"
            : "Set allowVolumeExpansion in the StorageClass if its driver supports it";
        return (
            $"Waiting does not help. {manualStep}, or move files that do not belong to Consul off the volume.",
            pods[0].Running
                ? new Suggestion.Show(
                    $"kubectl exec {pods[0].Name} --container={pods[0].Container} -- du -ah {pods[0].DataFolder}"
                )
                : null
        );
    }

    public static (string Remedy, Suggestion? Fix) SuggestMoreMemory(
        Clues clues,
        ObservedPod pod,
        ObservedContainer container
    )
    {
        if (container.MemoryLimit is not { } containerLimit)
        {
            return (FreeNodeMemory, null);
        }

        ObservedLimits template = clues.Evidence.Limits;
        if (container.Name != pod.Container || template.MemoryLimit is not { } templateLimit)
        {
            return ("Set a higher limit in the Pod template.", null);
        }

        if (templateLimit > containerLimit)
        {
            return (
                "Roll out the Pod template, which has a higher limit.",
                new Suggestion.Update(UnhealthyFirst: true)
            );
        }

        var change = new Suggestion.Change(
            $" -Resources {CapacityChecks.WithDoubledMemory(template, MinMemoryLimit)} -UnhealthyFirst"
        );
        if (SuggestionRules.FindRefusal(change, clues.Set) is { ErrorId: ErrorId.OperationInProgress })
        {
            return ("Complete the unfinished operation, then raise the limit.", null);
        }

        return ("Raise the limit.", change);
    }

    /// <summary>Returns the command that connects servers which run apart. Null if it does not apply.</summary>
    public static Suggestion? SuggestReconnect(Clues clues)
    {
        bool areDisconnected =
            MemberChecks.CheckIsolatedServers(clues.Set) is not null
            || LeaderDiagnosis.Diagnose(clues.Set) is { Loss: LeaderLoss.NotJoined }
            || BootstrapRules.CanBeConnected(clues.Set);
        return areDisconnected ? new Suggestion.Repair() : null;
    }

    /// <summary>
    /// Returns the command that gives servers new Pods, with the present template and files. Null if none is safe.
    /// </summary>
    public static Suggestion? SuggestNewPods(Clues clues, ObservedPod[] pods)
    {
        bool isOutdated = pods.Any(UpdateChecks.FindOutdatedPods(clues.Set).Contains);
        bool keepsData = AreOnVolumes(clues, pods) || BootstrapRules.HasNothingToLose(clues.Set);

        // Another image needs the checks of an update.
        bool getsTemplate =
            !isOutdated || (clues.Workload.Partition == 0 && pods.All(pod => pod.Image == clues.Workload.Image));
        if (
            clues.Set.Consul is { HasLeader: false }
            && clues.PersistentlyUnhealthyPods.Intersect(pods).Any()
            && keepsData
            && getsTemplate
        )
        {
            return new Suggestion.DeletePods(pods.GetNames());
        }

        if (!isOutdated)
        {
            return new Suggestion.Restart(pods.GetNames());
        }

        return clues.Workload.Operation is { Kind: OperationKind.Undo }
            ? new Suggestion.Undo()
            : new Suggestion.Update(UnhealthyFirst: true);
    }

    private static bool CanReset(Clues clues, ObservedPod pod) =>
        SuggestionRules.FindRefusal(new Suggestion.Reset([pod.Name]), clues.Set) is null;

    /// <summary>Returns whether deleted Pods would return with their data and their image.</summary>
    public static bool CanReturn(Clues clues, ObservedPod[] pods) =>
        AreOnVolumes(clues, pods) && pods.All(pod => pod.Image == clues.Workload.Image);

    private static bool AreOnVolumes(Clues clues, ObservedPod[] pods) =>
        clues.Evidence.Start is { TemporaryData: null }
        && !clues.Set.Claims.Any(static claim => claim.Deleting || claim.IsOwnedByPod)
        && pods.All(static pod => pod.KeepsData);
}
