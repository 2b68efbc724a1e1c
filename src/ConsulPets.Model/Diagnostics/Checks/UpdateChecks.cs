using ConsulPets.Manifests;

namespace ConsulPets.Diagnostics;

internal static class UpdateChecks
{
    public static CheckVerdict CheckUpdate(CheckSubject subject)
    {
        ObservedWorkload workload = subject.Workload;
        if (workload.StrategyRisk is { } risk)
        {
            return CheckVerdict.Warning(
                $"{risk} Set the strategy to OnDelete or RollingUpdate, also in the source of the set.",
                SuggestOnDelete(subject)
            );
        }

        if (!workload.ControllerIsCurrent)
        {
            return CheckVerdict.Warning("Kubernetes has not processed the latest change yet.", subject.SuggestWait());
        }

        bool isOnDelete = subject.Get(SetEvidence.Update).IsOnDelete;
        IReadOnlyList<ObservedPod> outdatedPods = FindOutdatedPods(subject.Observation);
        if (outdatedPods.Count == 0)
        {
            return CheckPendingSettings(subject)
                ?? CheckFinishedRollout(subject, isOnDelete)
                    .NameUnread("changes of the ConfigMaps", subject.Read(SetEvidence.Settings));
        }

        string[] names = outdatedPods.GetNames();
        string outdatedNote = $"Still on the previous revision: {Phrases.List(names)}.";
        ObservedPod? blockingPod = PodChecks.FindFailedPods(subject).FirstOrDefault(pod => !outdatedPods.Contains(pod));
        if (blockingPod is not null)
        {
            string? phase = blockingPod.Phase == "Running" ? null : $": {blockingPod.Phase}";
            return CheckVerdict.Warning($"{blockingPod.Name} blocks the rollout{phase}. {outdatedNote}", null, names);
        }

        // Without other parameters, the command finishes an interrupted rollout.
        var finishRollout = new Suggestion.Update();
        if (workload.Operation?.PausedAfter is { } canary)
        {
            return CheckVerdict.Warning($"The rollout is paused after {canary}. {outdatedNote}", finishRollout, names);
        }

        if (isOnDelete)
        {
            return CheckVerdict.Warning(
                "A change is not rolled out yet, because the update strategy is OnDelete. "
                    + $"{outdatedNote} If a Pod is replaced, it gets the change without any safety check.",
                finishRollout,
                names
            );
        }

        if (workload.Partition > 0 && outdatedPods.All(pod => IsBelowPartition(workload, pod)))
        {
            string pause = $"The rollout is paused by partition {workload.Partition}.";
            return CheckVerdict.Warning($"{pause} {outdatedNote}", finishRollout, names);
        }

        return CheckVerdict.Warning($"A rollout is in progress. {outdatedNote}", subject.SuggestWait(), names);
    }

    public static Suggestion SuggestOnDelete(CheckSubject subject) =>
        new Suggestion.Configure(
            $"kubectl patch {subject.KubectlName} --type=merge --patch {ObservedUpdate.OnDeletePatch}"
        );

    /// <summary>Returns whether the partition keeps Kubernetes from updating a Pod.</summary>
    public static bool IsBelowPartition(ObservedWorkload workload, ObservedPod pod) =>
        pod.FindOrdinal(workload) is { } ordinal && ordinal - workload.FirstOrdinal < workload.Partition;

    private static CheckVerdict? CheckPendingSettings(CheckSubject subject)
    {
        ConfigMapChange? settings = subject.Read(SetEvidence.Settings).IfRead();
        if (settings?.FindOutdatedPods(subject.Observation.Pods).GetNames() is not [_, ..] servers)
        {
            return null;
        }

        return CheckVerdict.Warning(
            $"A change of the ConfigMap '{settings.ConfigMap}' is not rolled out yet. "
                + $"These servers started before the change: {Phrases.List(servers)}.",
            new Suggestion.Update(),
            servers
        );
    }

    // Many accounts cannot read the source, so this check is never unknown.
    public static CheckVerdict CheckSource(CheckSubject subject)
    {
        Result<GitOpsController> controllerResult = subject.Read(SetEvidence.Controller);
        Result<SourceDifferences> sourceResult = subject.Read(SetEvidence.Source);
        if (controllerResult.TryGet(out GitOpsController? controller, out _))
        {
            const string Part = "whether the set differs from Git";
            return CheckGitOpsSource(subject, controller)
                .NameUnread(Part, sourceResult)
                .NameUnread(Part, controller.ReadError is not null && sourceResult.Failure is null);
        }

        if (sourceResult.TryGet(out SourceDifferences? source, out ObservedFailure? reason))
        {
            return CheckDifferences(subject, source).NameUnread("whether Argo CD applies the set", controllerResult);
        }

        if (!reason.IsNotApplicable)
        {
            return CapacityChecks.SkipAsUnreadable("the source", reason);
        }

        return controllerResult.Failure is { } failure
            ? CheckVerdict.Skipped(
                "No label or annotation shows that another tool applies the set, "
                    + $"but Argo CD might still apply it. {failure.Message}"
            )
            : CheckVerdict.Skipped("No other tool applies the set.");
    }

    private static CheckVerdict CheckDifferences(CheckSubject subject, SourceDifferences differences) =>
        differences switch
        {
            _ when !subject.IsIdle => CheckVerdict.Skipped(
                "The set is not compared with its source while an operation is unfinished."
            ),
            { Values.Count: > 0, IsRead: true } => CheckVerdict.Warning(
                $"The set differs from its source. {differences.FindAdvice(subject.Workload)}"
            ),
            { Values.Count: > 0 } => CheckVerdict.Warning(
                $"The set may differ from its source. {differences.FindAdvice(subject.Workload)}"
            ),
            { OwnsFields: true } source => CheckVerdict.Warning(
                $"ConsulPets still owns fields of the set, so the next update of {source.Tool} can "
                    + "fail with a conflict.",
                new Suggestion.Update()
            ),
            { IsRead: true } source => CheckVerdict.Passed($"The set has the values of {source.Tool}."),
            var source => CheckVerdict
                .Passed("ConsulPets has changed neither the image nor the size of the set.")
                .NameUnread($"the values of {source.Tool}, which cannot be read", isUnread: true),
        };

    public static CheckVerdict CheckVersions(CheckSubject subject)
    {
        IReadOnlyList<ObservedMember> servers = subject.GetConsul(needsRaft: false).LiveServers;
        IGrouping<string, ObservedMember>[] versions =
        [
            .. servers
                .GroupBy(static server => server.Build)
                .OrderBy(static version => ConsulBuild.Parse(version.Key)?.Number)
                .ThenBy(static version => version.Key, StringComparer.Ordinal),
        ];
        if (versions is not [var oldest, .. var newer])
        {
            return CheckVerdict.Unknown("No server is alive in gossip.");
        }

        if (newer.Length == 0)
        {
            string detail = $"{Phrases.Count(servers.Count, "server")} with version {oldest.Key}.";
            return PodAdvice.AdviseGuard(subject, CheckVerdict.Passed(detail));
        }

        IEnumerable<string> descriptions = versions.Select(static version =>
            $"{version.Key} on {Phrases.List(version.GetNames())}"
        );
        return CheckVerdict.Warning(
            $"Different versions: {string.Join("; ", descriptions)}.",
            SuggestRestartOfOldVersion(subject, oldest),
            oldest.GetNames()
        );
    }

    /// <summary>Returns the Pods that do not run the newest revision.</summary>
    public static IReadOnlyList<ObservedPod> FindOutdatedPods(PetSetObservation observation)
    {
        if (observation.Workload.Kind == PetSetKind.StatefulSet)
        {
            return [.. observation.Pods.Where(pod => PetSetHealth.IsUpToDate(observation.Workload, pod) is false)];
        }

        // The status of a DaemonSet counts updated Pods, but does not name the revision. The youngest Pod has it.
        string? newestRevision = observation.Pods.MaxBy(static pod => pod.Created)?.Revision;
        return observation.Workload.UpdatedPods switch
        {
            { } updatedCount when updatedCount >= observation.Workload.Replicas => [],
            0 => observation.Pods,
            _ => [.. observation.Pods.Where(pod => pod.Revision != newestRevision)],
        };
    }

    private static CheckVerdict CheckFinishedRollout(CheckSubject subject, bool isOnDelete)
    {
        ObservedWorkload workload = subject.Workload;
        if (isOnDelete)
        {
            return CheckVerdict.Passed(
                "All servers run the newest revision. With the update strategy OnDelete, "
                    + "a server gets the next change only when its Pod is replaced."
            );
        }

        if (
            workload is { DeploymentTool: not null, IsRolledOut: true }
            && workload.Partition >= Math.Max(1, workload.Replicas)
        )
        {
            return CheckVerdict.Passed($"All servers run the newest revision. {DescribePause(workload)}");
        }

        if (workload.Partition > 0)
        {
            return CheckVerdict.Warning(
                $"The update strategy still has 'partition: {workload.Partition}', "
                    + "so the next rollout would skip the servers with a lower ordinal.",
                workload.DeploymentTool is null ? new Suggestion.Update() : null
            );
        }

        bool isFinished =
            workload.Kind == PetSetKind.DaemonSet
            || workload.Replicas == 0
            || workload.UpdateRevision is null
            || subject.Get(SetEvidence.Update).CurrentRevision is null
            || subject.Get(SetEvidence.Update).CurrentRevision == workload.UpdateRevision;
        return isFinished
            ? CheckVerdict.Passed("All servers run the newest revision.")
            : CheckVerdict.Warning(
                "All servers run the newest revision, but Kubernetes has not finished the rollout.",
                new Suggestion.Show($"kubectl rollout status {subject.KubectlName}")
            );
    }

    // Each update of the tool writes the partition together with the template.
    private static string DescribePause(ObservedWorkload workload)
    {
        if (ReleaseAdvice.FindRelease(workload) is null)
        {
            return $"Partition {workload.Partition} pauses the next rollout only if {workload.DeploymentTool} keeps "
                + "that value.";
        }

        return $"Partition {workload.Partition} pauses rollouts. A 'helm upgrade' without that value ends the pause, "
            + "and Kubernetes then replaces the servers. Update-ConsulRelease needs no pause.";
    }

    // Both controllers take fields from other owners, and Argo CD does not record that Git has the same value.
    private static CheckVerdict CheckGitOpsSource(CheckSubject subject, GitOpsController controller)
    {
        string mode = controller.Mode switch
        {
            SyncMode.Automatic => "It reverts changes by itself.",
            SyncMode.AtNextSync => "It reverts changes at its next sync, but not by itself.",
            SyncMode.Paused => "It is paused.",
            _ => $"Whether it reverts changes by itself is unknown. {controller.ReadError}".TrimEnd(),
        };
        string detail = $"{controller.Title} applies the set. {mode}";
        if (
            subject.Find(SetEvidence.Source) is { Values: [_, ..] values } source
            && controller is { IsSynced: false, Mode: not SyncMode.Unknown }
            && subject.IsIdle
        )
        {
            return CheckVerdict.Warning(
                $"{detail} These values of the set might be missing in Git, so a sync can revert them: "
                    + $"{string.Join(", ", values)}."
            );
        }

        return CheckVerdict.Passed(
            subject.Get(SetEvidence.Update).IsOnDelete || subject.Workload.Partition > 0
                ? detail
                : $"{detail} Kubernetes rolls out each commit itself, as is usual. To let updates wait for Raft, use "
                    + $"the update strategy OnDelete. See {GitOpsRules.Runbook}."
        );
    }

    // During a rollout, the check 'Update' suggests the command. The leader restarts last.
    private static Suggestion? SuggestRestartOfOldVersion(CheckSubject subject, IEnumerable<ObservedMember> servers)
    {
        ObservedPod[] pods =
        [
            .. servers
                .Select(subject.Matcher.FindPod)
                .OfType<ObservedPod>()
                .OrderByDescending(static pod => pod.Name, PodNameComparer.Instance),
        ];
        if (pods.Length == 0 || FindOutdatedPods(subject.Observation).Count > 0)
        {
            return null;
        }

        ObservedPod? follower = pods.FirstOrDefault(pod =>
            subject.Matcher.GetRole(subject.Matcher.FindRaftId(pod)) != RaftRole.Leader
        );
        return subject.SuggestRecovery(follower ?? pods[0]);
    }
}
