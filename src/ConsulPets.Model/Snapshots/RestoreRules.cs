namespace ConsulPets.Snapshots;

/// <summary>
/// Decides whether a pet set can restore a snapshot. A leader that cannot read a record crashes, and the snapshot is on
/// its disk then. A new server never starts again, and repeated requests destroy the cluster (seen on 1.8.7 and
/// 1.22.0).
/// </summary>
internal static class RestoreRules
{
    /// <param name="file">The name of the file, for messages.</param>
    /// <param name="force">Whether the snapshot can be from another datacenter.</param>
    public static PlanRefusal? CheckCanRestore(
        SnapshotContent snapshot,
        string file,
        PetSetObservation set,
        bool force
    ) => CheckFile(snapshot, file, set, force) ?? ConsulPreconditions.Check(set) ?? CheckStable(set);

    /// <summary>Refuses a backup of the empty servers, which the newest tested backup is after a loss.</summary>
    public static PlanRefusal? CheckIsFromBeforeLoss(RestoreRequest request, DataLoss? loss, ObservedWorkload workload)
    {
        if (
            loss is not { IsInferred: false }
            || request.Force
            || !request.IsBackupOf(workload)
            || !(request.Time >= loss.Time)
        )
        {
            return null;
        }

        return loss.ToRefusal(workload, $"'{request.File}' is from after a loss, so restoring it needs -Force.");
    }

    /// <summary>Returns the refusal of a file that is damaged, or is not a snapshot.</summary>
    public static PlanRefusal RefuseInvalidFile(string message) =>
        new(
            ErrorId.SnapshotInvalid,
            message,
            Advice.Run("Correct the file, or use another snapshot. To find a valid one", $"Get-ConsulSnapshot *.snap")
        );

    /// <summary>
    /// Returns why the file cannot be restored. If Consul cannot be read, the file is not compared with the servers.
    /// </summary>
    public static PlanRefusal? CheckFile(SnapshotContent snapshot, string file, PetSetObservation set, bool force)
    {
        if (snapshot.Problem is { } problem)
        {
            return RefuseInvalidFile($"Cannot restore '{file}': {problem}.");
        }

        if (ConsulPreconditions.Check(set) is not null)
        {
            return null;
        }

        return CheckCompatible(snapshot, file, set) ?? CheckDatacenter(snapshot, file, set, force);
    }

    /// <summary>
    /// Returns how many records that users wrote are missing on a server, for example <c>KVS 3 of 5</c>.
    /// </summary>
    public static IReadOnlyList<string> DescribeMissingRecords(SnapshotContent snapshot, SnapshotContent server) =>
        [
            .. SnapshotRecordType
                .WrittenByUsers.Where(type => server.Count(type) < snapshot.Count(type))
                .Select(type =>
                    FormattableString.Invariant(
                        $"{SnapshotRecordType.GetName(type)} {server.Count(type)} of {snapshot.Count(type)}"
                    )
                ),
        ];

    /// <summary>Returns what a restore does to the locks of applications. Null if there are no sessions.</summary>
    public static string? DescribeSessionImpact(IReadOnlyList<ObservedSession> sessions) =>
        sessions.Count == 0
            ? null
            : $"Applications hold {ObservedSession.Describe(sessions)}. "
                + "The restore invalidates each session that is newer than the snapshot, "
                + "and brings back those that were invalidated since the snapshot. "
                + "An application can notice that late, so stop those that hold locks first.";

    /// <summary>Returns the note about the ACL tokens that a restore invalidates. Null if there are none.</summary>
    public static string? DescribeInvalidatedTokens(
        IEnumerable<(string Accessor, string? Description)> tokens,
        HashSet<string?> keptAccessors,
        bool isRestored
    )
    {
        string[] names = NameTokens(tokens.Where(token => !keptAccessors.Contains(token.Accessor)));
        string verb = isRestored ? "has invalidated" : "invalidates";
        return names.Length == 0
            ? null
            : $"The restore {verb} {Phrases.Count(names.Length, "ACL token")} that the snapshot lacks. "
                + "Agents and applications need a new token if theirs has one of these accessor IDs: "
                + $"{Phrases.List(names, maxNames: 10)}.";
    }

    /// <summary>Returns the note about the ACL tokens that a restore makes valid. Null if there are none.</summary>
    public static string? DescribeReturningTokens(IEnumerable<(string Accessor, string? Description)> tokens)
    {
        string[] names = NameTokens(tokens);
        return names.Length == 0
            ? null
            : $"The restore brings back {Phrases.Count(names.Length, "ACL token")} that Consul refuses now, "
                + $"and that ConsulPets has not recorded as revoked: {Phrases.List(names, maxNames: 10)}.";
    }

    private static string[] NameTokens(IEnumerable<(string Accessor, string? Description)> tokens) =>
        [
            .. from token in tokens
            select string.IsNullOrEmpty(token.Description)
                ? token.Accessor
                : $"{token.Accessor} ({SecretPatterns.Hide(token.Description)})",
        ];

    /// <summary>Returns the note about the services of client agents. Null if the set has no agents.</summary>
    public static string? DescribeAgentDelay(PetSetObservation set)
    {
        IEnumerable<ObservedMember> members = set.Consul?.Members ?? [];
        return members.Any(static member => member is { IsServer: false, Status: ConsulMemberStatus.Alive })
            ? "The catalog shows the services and health from the snapshot until the client agents sync again, "
                + "which takes up to two minutes, and longer with more than 128 members."
            : null;
    }

    /// <summary>
    /// Returns what the user must know if the servers are newer than the snapshot. Null if they have its version.
    /// </summary>
    public static string? DescribeVersionGap(SnapshotContent snapshot, PetSetObservation set)
    {
        Version? snapshotVersion = snapshot.ConsulVersion;
        ConsulBuild? serverBuild = ConsulBuild.Parse(GetOldestBuild(set));
        if (snapshotVersion is null || serverBuild is null || serverBuild.Number <= snapshotVersion)
        {
            return null;
        }

        string versions = $"The snapshot is from Consul {snapshotVersion}, and the servers run {serverBuild.Number}";
        return UpgradeSteps.FindPath(serverBuild with { Number = snapshotVersion }, serverBuild) is { Count: > 1 } steps
            ? $"{versions}. Consul supports this upgrade only in {steps.Count} steps: {string.Join(", ", steps)}. "
                + $"The supported way is to restore the snapshot into servers of version {snapshotVersion}, "
                + "and then to update those servers."
            : $"{versions}, which is a supported upgrade of the data.";
    }

    private static string GetOldestBuild(PetSetObservation set) =>
        set.Consul?.Members.Where(static member => member is { IsServer: true, Status: ConsulMemberStatus.Alive })
            .MinBy(static member => ConsulBuild.Parse(member.Build)?.Number)
            ?.Build
        ?? string.Empty;

    private static PlanRefusal? CheckCompatible(SnapshotContent snapshot, string file, PetSetObservation set)
    {
        string name = set.Workload.Name;
        string build = GetOldestBuild(set);
        Version? version = ConsulBuild.Parse(build)?.Number;
        if (version is null)
        {
            return ConsulPreconditions.RefuseUnknownVersion(name);
        }

        if (snapshot.ConsulVersion is not null && snapshot.ConsulVersion > version)
        {
            ImageReference currentImage = ImageReference.Parse(set.Workload.Image);
            string image = currentImage.IsConsul
                ? currentImage.WithVersion(snapshot.ConsulVersion)
                : $"{ConsulRelease.Repository}:{snapshot.ConsulVersion}";
            return new PlanRefusal(
                ErrorId.SnapshotNotSupported,
                $"'{file}' is from Consul {snapshot.ConsulVersion}, and '{name}' runs {version}. "
                    + "Older servers can crash when they restore it.",
                Advice.Run("Update the servers first. For example", new Suggestion.Update(image).ToCommand(name))
            );
        }

        string[] unreadableTypes = snapshot.GetUnreadableTypes(ConsulBuild.Parse(build)!);
        if (unreadableTypes.Length == 0)
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.SnapshotNotSupported,
            $"'{file}' contains records that Consul {build} cannot read: {string.Join(", ", unreadableTypes)}. "
                + "The servers would crash.",
            Advice.Run(
                "Restore the snapshot into servers of the version and edition that saved it. "
                    + "To see the version and edition",
                $"Get-ConsulSnapshot {file}"
            )
        );
    }

    public static PlanRefusal? CheckDatacenter(SnapshotContent snapshot, string file, PetSetObservation set, bool force)
    {
        string? datacenter = set.Consul!.Members.FirstOrDefault(static member => member.IsServer)?.Datacenter;
        if (force || snapshot.Datacenter is null || snapshot.Datacenter == datacenter)
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.SnapshotOfOtherDatacenter,
            $"'{file}' is from datacenter '{snapshot.Datacenter}', and '{set.Workload.Name}' is in '{datacenter}'.",
            $"Check the file. To restore it anyway, use -Force. "
                + $"Its catalog entries then stay in datacenter '{snapshot.Datacenter}'."
        );
    }

    private static PlanRefusal? CheckStable(PetSetObservation set)
    {
        WaitVerdict stability = WaitRules.Evaluate(WaitCondition.Stable, set);
        if (stability.IsMet)
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.PetSetNotStable,
            $"A restore needs all servers of '{set.Workload.Name}' to be healthy voters: {stability.Missing}.",
            Advice.Run("To wait for them", new Suggestion.Wait(WaitCondition.Stable).ToCommand(set.Workload.Name))
        );
    }
}
