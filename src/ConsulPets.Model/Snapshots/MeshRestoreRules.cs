using ConsulPets.Mesh;
using ConsulPets.Stale;

namespace ConsulPets.Snapshots;

/// <summary>Describes what a restore of all data does to the mesh of consul-k8s.</summary>
internal static class MeshRestoreRules
{
    /// <summary>Returns the mesh after the restore of a backup of which only the time is known.</summary>
    public static MeshView Predict(MeshView currentMesh, DateTimeOffset? backupTime)
    {
        MeshPod[] olderPods = [.. currentMesh.Pods.Where(pod => !IsAfterBackup(pod.Started))];
        IEnumerable<LoginToken> assumedTokens = olderPods.Select(pod => new LoginToken(
            string.Empty,
            default,
            NamedPod.Parse(pod.Gateway, null) ?? pod.Id
        )
        {
            Created = backupTime,
            IsShared = pod.Gateway is not null,
        });
        IEnumerable<LoginToken> olderTokens = (currentMesh.Tokens ?? []).Where(token => !IsAfterBackup(token.Created));
        return currentMesh with
        {
            Tokens = [.. assumedTokens, .. olderTokens],
            RegisteredPods = [.. olderPods.Select(static pod => pod.Id)],
            Entries = null,
        };

        bool IsAfterBackup(DateTimeOffset? time) =>
            time is not null && backupTime is not null && time.Value > backupTime.Value;
    }

    /// <summary>
    /// Returns the sentence about Pods that the account cannot list. Consul's data still shows which of them lose
    /// something.
    /// </summary>
    public static IEnumerable<string> DescribeUnreadablePods(MeshView currentMesh, MeshView restoredMesh)
    {
        HashSet<string> restoredIds = [.. (restoredMesh.Tokens ?? []).Select(static token => token.AccessorId)];
        IEnumerable<LoginToken> lostTokens = (currentMesh.Tokens ?? []).ExceptBy(restoredIds, static token =>
            token.AccessorId
        );
        string[] names =
        [
            .. lostTokens
                .Select(static token => token.Pod.FullName)
                .Except(currentMesh.Pods.SelectMany(static pod => pod.LoginNames)),
        ];
        if (!currentMesh.HasAllPods)
        {
            yield return "In other namespaces, each mesh Pod that started after the snapshot needs a restart after "
                + "that of the injector"
                + (names.Length > 0 ? $": {Phrases.List(names)}." : ".");
        }
    }

    public static IEnumerable<string> DescribePlan(MeshView restoredMesh)
    {
        var faults = MeshFaults.Evaluate(restoredMesh);
        return faults.HasFaults
            ?
            [
                "After the restore, the mesh has these faults until you run the commands in the result:",
                .. FormatFaults(faults),
                .. faults.GetNotes(),
            ]
            : faults.GetNotes();
    }

    /// <summary>Returns the lines of the result. Each command has a line of its own.</summary>
    public static IEnumerable<string> DescribeResult(MeshFaults faults, ObservedWorkload set)
    {
        MeshView view = faults.View;
        bool withInjector =
            faults.IsInjectorBroken || faults.NeedsSync || view.BrokenAuthMethods.Count + view.UnreadParts.Count > 0;
        HashSet<string> podNames = [.. view.Pods.Select(static pod => pod.Id.FullName)];
        IEnumerable<NamedPod> registeredPods = view.RegisteredPods ?? [];
        bool hasStaleInstances = view.HasAllPods && registeredPods.Any(pod => !podNames.Contains(pod.FullName));
        if (!faults.HasFaults && !withInjector && !hasStaleInstances)
        {
            return faults.GetNotes();
        }

        List<string> lines =
        [
            faults.HasFaults ? "The mesh has these faults now:" : "Consul's data about the mesh can be outdated now.",
            .. FormatFaults(faults),
        ];
        List<ShellCommand> commands = [.. MeshRemedy.GetRestartCommands(faults, withInjector)];
        if (view.ServersWithOldDomain.Count > 0)
        {
            commands.Insert(0, $"Restart-ConsulPetSet {set.Name} -InPlace");
        }

        if (view.BrokenAuthMethods.Count > 0)
        {
            (string advice, ShellCommand? repair) = MeshRemedy.SuggestLoginRepair(set);
            lines.Add(advice);
            if (repair is not null)
            {
                commands.Insert(0, repair);
            }
        }

        // The injector leaves the instances of deleted Services.
        if (hasStaleInstances)
        {
            commands.Add($"Find-StalePet {set.Name} -Kind Service, Token | Remove-StalePet");
        }

        commands.Add($"Test-ConsulPetSet {set.Name} -Deep");
        string? leaseNote = withInjector ? $" {MeshRemedy.LeaseNote}" : null;
        lines.Add($"To heal the mesh, run these commands in this order.{leaseNote}");
        return
        [
            .. lines,
            .. commands.Select(set.Scope.FormatCommand),
            .. MeshRemedy.DescribeManualRestarts(faults),
            .. faults.GetNotes(),
        ];
    }

    /// <summary>Returns the note for a snapshot without the token of the command.</summary>
    /// <param name="isCertain">False if only the age of a backup suggests that.</param>
    public static string DescribeLostToken(bool isCertain)
    {
        string cause = isCertain
            ? "The snapshot lacks the token of this command."
            : "The backup is older than the set, so it can lack the token of this command.";
        return cause
            + " Unless the configuration of the servers has that token, the command stops after it has replaced the "
            + "data. To finish, run it again with a management token of the installation that saved the snapshot, "
            + "or with a new one from docs/runbooks/acl-token.md in the module folder.";
    }

    private static IEnumerable<string> FormatFaults(MeshFaults faults) =>
        faults.DescribeFaults().Select(static sentence => $"- {sentence}");
}
