using static System.FormattableString;

namespace ConsulPets.Security;

/// <summary>A step of a gossip key rotation. Each is one request and can be repeated.</summary>
internal enum GossipKeyRotationStep
{
    /// <summary>Saves a new key in the Secret before any server has it, so that it cannot be lost.</summary>
    Save,

    /// <summary>Installs the new key on every member. They then accept both keys.</summary>
    Install,

    /// <summary>Makes every member encrypt with the new key.</summary>
    Use,

    /// <summary>Makes the new key the one that servers start with.</summary>
    Promote,

    /// <summary>Removes the previous key from every member.</summary>
    Remove,

    /// <summary>Deletes the previous key from the Secret. The rotation is complete.</summary>
    Finish,

    /// <summary>Stores the key in use, because the Secret contains another one. This is no rotation.</summary>
    Correct,

    /// <summary>
    /// Stores the new key in the Secret of another set of the same Consul cluster, before the previous key is removed.
    /// </summary>
    Share,
}

/// <summary>
/// Decides the next step of a gossip key rotation, so that all members can always read each other's messages. The order
/// is Consul's own (developer.hashicorp.com/consul/tutorials, "Rotate gossip encryption keys"). The state is in the
/// Secret, so an interrupted rotation continues when the command is run again.
/// </summary>
internal static class GossipKeyPlanner
{
    /// <summary>Refuses while members without a key are allowed, because they cannot take part in a rotation.</summary>
    public static PlanRefusal? CheckEncryptionEnforced(ObservedWorkload workload)
    {
        if (workload.Protection is not { } protection || !protection.PendingFeatures.Contains(SecurityFeature.Gossip))
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.OperationInProgress,
            $"Cannot rotate the gossip key of '{workload.Name}', because gossip encryption is not enforced yet.",
            "Enforce gossip encryption first. "
                + Advice
                    .Run("To see the steps", $"Protect-ConsulPetSet {workload.Name} -Gossip -Enforce -WhatIf")
                    .Format(workload.Scope)
        );
    }

    /// <param name="isStarted">Whether this run has started a rotation or found an unfinished one.</param>
    public static Decision<GossipKeyRotationStep> Decide(GossipKeyObservation observation, bool isStarted)
    {
        if (CheckKeyringReadable(observation) is { } refusal)
        {
            return refusal;
        }

        (string currentKey, string? nextKey, string? previousKey) = observation.StoredKeys;
        bool isRotating = nextKey is not null || previousKey is not null;
        if (!isRotating && isStarted)
        {
            return new();
        }

        // A server that starts without data reads its key from the Secret. With the previous key, it cannot join.
        if (nextKey is not null && GetStepForNewKey(nextKey, observation.Pools) == GossipKeyRotationStep.Promote)
        {
            return GossipKeyRotationStep.Promote;
        }

        if (previousKey is not null && observation.KeyInUse == currentKey)
        {
            foreach ((string otherSet, StoredGossipKeys? keys) in observation.OtherSets)
            {
                if (keys is not null && keys.Current != currentKey)
                {
                    return new(GossipKeyRotationStep.Share, otherSet);
                }
            }
        }

        // The servers took their key from volumes that are older than the Secret. This also helps if a new server could
        // not join.
        if (!isRotating && observation.KeyInUse is { } keyInUse && keyInUse != currentKey)
        {
            return GossipKeyRotationStep.Correct;
        }

        PlanRefusal? sharedKeyRefusal = CheckOtherDatacenters(observation);
        if (sharedKeyRefusal is null && !isRotating)
        {
            sharedKeyRefusal = CheckOtherSets(observation);
        }

        if (sharedKeyRefusal is not null)
        {
            // A rotation would update the entry for client agents too.
            bool canCorrectKeyring =
                !isRotating && observation.StoredKeys.IsKeyringOutdated && observation.KeyInUse == currentKey;
            return canCorrectKeyring ? GossipKeyRotationStep.Correct : sharedKeyRefusal;
        }

        // A member that is unavailable now would return with its old keys.
        if (FindWaitReason(observation) is { } waitReason)
        {
            return new(WaitReason: waitReason);
        }

        if (nextKey is not null)
        {
            return GetStepForNewKey(nextKey, observation.Pools);
        }

        if (previousKey is not null)
        {
            return RetirePreviousKey(observation, currentKey, previousKey);
        }

        if (observation.Pools.All(pool => pool.IsPrimaryOnAll(currentKey)))
        {
            return GossipKeyRotationStep.Save;
        }

        return new PlanRefusal(
            ErrorId.GossipKeyDiffers,
            $"Some servers of '{observation.Set.Workload.Name}' do not use the gossip key in the set's Secret, "
                + "which means that another tool has rotated the key.",
            "Complete that rotation first. Then write the key that all servers use to the Secret."
        );
    }

    private static Decision<GossipKeyRotationStep> RetirePreviousKey(
        GossipKeyObservation observation,
        string currentKey,
        string previousKey
    )
    {
        if (observation.Pools.All(pool => pool.IsPrimaryOnAll(currentKey)))
        {
            bool isStillInstalled = observation.Pools.Any(pool => pool.Keys.ContainsKey(previousKey));
            return isStillInstalled ? GossipKeyRotationStep.Remove : GossipKeyRotationStep.Finish;
        }

        // A client agent that started during the rotation has both keys, and encrypts with the previous one.
        if (observation.KeyInUse is null && observation.Pools.All(pool => pool.IsInstalledOnAll(currentKey)))
        {
            return GossipKeyRotationStep.Use;
        }

        return new(WaitReason: "some members do not use the new key yet");
    }

    private static GossipKeyRotationStep GetStepForNewKey(string nextKey, IReadOnlyList<GossipPool> pools)
    {
        if (!pools.All(pool => pool.IsInstalledOnAll(nextKey)))
        {
            return GossipKeyRotationStep.Install;
        }

        return pools.All(pool => pool.IsPrimaryOnAll(nextKey))
            ? GossipKeyRotationStep.Promote
            : GossipKeyRotationStep.Use;
    }

    private static PlanRefusal? CheckKeyringReadable(GossipKeyObservation observation)
    {
        string set = observation.Set.Workload.Name;
        if (
            ConsulPreconditions.Check(observation.Set) is
            { ErrorId: ErrorId.ConsulResultsFiltered or ErrorId.ConsulPermissionDenied } refusal
        )
        {
            return refusal;
        }

        if (observation.Pools.Any(static pool => pool.PrimaryKeys is null))
        {
            // HashiCorp's upgrade path leads from older versions to 1.8 first
            // (developer.hashicorp.com/consul/docs/upgrade/instructions).
            return new PlanRefusal(
                ErrorId.KeyringUnavailable,
                $"The Consul version of '{set}' does not report which gossip key its members use. "
                    + "Consul 1.8 and later do.",
                Advice.Run("To update Consul first", new Suggestion.Update("consul:1.8").ToCommand(set))
            );
        }

        return null;
    }

    private static PlanRefusal? CheckOtherDatacenters(GossipKeyObservation observation)
    {
        string set = observation.Set.Workload.Name;
        string[] datacenters =
        [
            .. observation.Pools.Select(static pool => pool.Datacenter).Distinct().Order(StringComparer.Ordinal),
        ];
        return datacenters.Length > 1
            ? new PlanRefusal(
                ErrorId.GossipKeyIsShared,
                $"'{set}' shares its gossip key with other datacenters: {string.Join(", ", datacenters)}.",
                "Rotate the key with 'consul keyring' while the members of all datacenters are available."
            )
            : null;
    }

    private static PlanRefusal? CheckOtherSets(GossipKeyObservation observation)
    {
        string set = observation.Set.Workload.Name;
        foreach ((string otherSet, StoredGossipKeys? keys) in observation.OtherSets)
        {
            if (keys is null)
            {
                return new PlanRefusal(
                    ErrorId.GossipKeyIsShared,
                    $"'{set}' shares its gossip key with '{otherSet}', "
                        + "but this command cannot store a new key for that set.",
                    "To see why, use -Verbose. You can also rotate the key with 'consul keyring', "
                        + "and then write the new key wherever the sets store their key."
                );
            }

            if (keys is { Next: not null } or { Previous: not null })
            {
                return new PlanRefusal(
                    ErrorId.OperationInProgress,
                    $"A rotation of the gossip key is not complete in '{otherSet}', "
                        + $"which belongs to the same Consul cluster as '{set}'.",
                    Advice
                        .Run("To complete it", $"Update-ConsulGossipKey {otherSet}")
                        .Format(observation.Set.Workload.Scope)
                );
            }
        }

        return null;
    }

    private static string? FindWaitReason(GossipKeyObservation observation)
    {
        if (ConsulPreconditions.Check(observation.Set) is { } refusal)
        {
            return refusal.Message;
        }

        if (WaitRules.Evaluate(WaitCondition.Stable, observation.Set) is { IsMet: false } verdict)
        {
            return verdict.Missing;
        }

        foreach (GossipPool pool in observation.Pools)
        {
            IReadOnlyList<ObservedMember> members = pool.IsSeparate ? pool.Members : observation.Set.Consul!.Members;
            if (FindWaitReason(pool, members) is { } waitReason)
            {
                return waitReason;
            }
        }

        return null;
    }

    private static string? FindWaitReason(GossipPool pool, IReadOnlyList<ObservedMember> members)
    {
        if (members.FirstOrDefault(static member => member.Status == ConsulMemberStatus.Failed) is { } failedMember)
        {
            string partition = pool.Partition.Length > 0 ? $"-partition {pool.Partition} " : string.Empty;
            return $"{failedMember.Name} has failed and would return without the new key (if it will not return, "
                + $"run 'consul force-leave -prune {partition}{failedMember.Name}' in a server's Pod)";
        }

        if (pool.Problem is not null)
        {
            return $"{pool.Name}: {pool.Problem}";
        }

        int aliveCount = members.Count(static member => member.Status == ConsulMemberStatus.Alive);
        string poolSuffix = pool.IsSeparate ? $" in {pool.Name}" : string.Empty;
        return !pool.IsWan && pool.Nodes < aliveCount
            ? Invariant($"{pool.Nodes} of {aliveCount} members{poolSuffix} reported their keys")
            : null;
    }
}
