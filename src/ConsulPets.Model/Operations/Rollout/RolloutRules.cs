using ConsulPets.Security;

namespace ConsulPets.Operations;

/// <summary>The checks before the prompt that need nothing but observations.</summary>
internal static class RolloutRules
{
    /// <summary>
    /// Refuses an unsafe update strategy. A rollout would replace it without saying so, and a tool that applies the set
    /// can restore it halfway.
    /// </summary>
    public static PlanRefusal? CheckStrategy(ObservedWorkload workload)
    {
        if (workload.StrategyRisk is not { } risk)
        {
            return null;
        }

        string name = $"{workload.Kind}/{workload.Name}".ToLowerInvariant();
        return new PlanRefusal(
            ErrorId.UpdateStrategyUnsafe,
            $"Cannot update '{workload.Name}' safely. {risk}",
            Advice.Run(
                "Set the update strategy to OnDelete or RollingUpdate, also in the source of the set. For OnDelete",
                $"kubectl patch {name} --type=merge --patch {ObservedUpdate.OnDeletePatch}"
            )
        );
    }

    /// <summary>
    /// Says in the prompt if a rollback leads to a template that never ran on all servers, or leaves the cause of the
    /// trouble in place.
    /// </summary>
    public static RolloutFinding CheckRollback(long number, IReadOnlyList<ConsulRevision> revisions, Cause? cause)
    {
        var notes = new List<string>();
        if (revisions.Any(revision => revision.Revision == number && revision.NeverCompleted))
        {
            long? lastCompleted = RevisionHistory.FindLastCompleted(revisions)?.Revision;
            notes.Add($"The rollout of revision {number} was never completed.");
            if (lastCompleted is not null)
            {
                notes.Add($"To return to the last revision that all servers ran, use -ToRevision {lastCompleted}.");
            }
        }

        if (cause is { NeedsRevertAtSource: true })
        {
            notes.Add(
                "A rollback restores only the Pod template, and does not correct the source of the "
                    + $"problem. {cause.Text}"
            );
        }
        return new RolloutFinding { Notes = notes };
    }

    /// <summary>
    /// Refuses a rate of 0 that no read would reveal in time, because Consul first lets a burst of 1,000 requests
    /// through.
    /// </summary>
    /// <remarks>Consul 1.8 ignores that rate.</remarks>
    public static PlanRefusal? CheckZeroRpcRate(ObservedWorkload workload, RolloutChange change)
    {
        bool setsZeroRate = change.Differences.Any(static difference =>
            difference is { Key: { Group: SetupKey.Configuration, Name: "limits.rpc_rate" }, After: "0" }
        );
        if (
            !setsZeroRate
            || ImageReference.Parse(workload.Image) is { IsConsul: true, Version: { Major: 1, Minor: <= 8 } }
        )
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.ServerConfigInvalid,
            $"With 'limits.rpc_rate' set to 0, the servers of '{workload.FullName}' would soon refuse all requests.",
            "To remove the limit, set it to -1. To skip this check, use -Force."
        );
    }

    /// <summary>Returns whether an operation stops a server that runs, and that has to start again.</summary>
    public static bool StopsRunningServer(OperationView view) =>
        view.Operation.Kind is not (OperationKind.Resize or OperationKind.Resume)
        && !UpdateWithoutRestart.CanUpdateAllServers(view)
        && view.Pods.Any(pod => pod.Running && view.Operation.Includes(pod.Name));

    public static RolloutFinding CheckUnfinishedProtection(OperationView view)
    {
        if (
            view.Operation.Purpose == RunPurpose.Protection
            || view.Observation is not { State: null, Set.Workload.PendingProtection: { } goal }
        )
        {
            return RolloutFinding.None;
        }

        string command = new Suggestion.Protect(goal).ToCommandText(view.Workload);
        return RolloutFinding.Warn(
            $"Protect-ConsulPetSet is not complete for '{view.Workload.Name}'. To complete it, run: {command}"
        );
    }

    public static RolloutFinding CheckCertificate(
        OperationView view,
        RolloutChange change,
        IReadOnlyList<ObservedCertificate> certificates,
        Waivers waivers
    )
    {
        Decision<CertificateRotationStep> decision = CertificatePlanner.DecideBeforeRestart(view.Set, certificates);
        if (view.Operation.Kind == OperationKind.Suspend)
        {
            // Afterwards, all servers start together, with the certificate in the Secret.
            const string Note =
                "The certificate has expired. Replace it before you resume the set, "
                + "or the servers cannot connect to each other.";
            return decision.Refusal is null ? RolloutFinding.None : new RolloutFinding { Notes = [Note] };
        }

        if (decision.Step is null)
        {
            return decision.Refusal is { } refusal && !CanReplaceCertificate(view, change)
                ? CreateExpiredFinding(view, refusal, waivers)
                : RolloutFinding.None;
        }

        string setName = view.Workload.Name;
        return new RolloutFinding
        {
            Warnings =
            [
                $"The certificate that '{setName}' uses has expired or expires soon. "
                    + "All servers first load the renewed certificate.",
            ],
            Steps =
            [
                new(
                    FirstStepKind.LoadCertificate,
                    new("load the renewed certificate on all servers of", setName, "without a restart")
                ),
            ],
        };
    }

    /// <summary>
    /// Returns whether another tool has changed what servers read at their start, and no server has started with it
    /// yet.
    /// </summary>
    /// <param name="filesChanged">When another tool last changed a configuration file. Null if that is unknown.</param>
    public static bool HasUntriedFiles(OperationView view, RolloutChange change, DateTimeOffset? filesChanged)
    {
        // Without a ready server, the operation is a repair, and there is no quorum to lose.
        ObservedPod[] readyPods = [.. view.Set.Pods.Where(static pod => pod.Ready)];
        if (readyPods.Length == 0)
        {
            return false;
        }

        bool hasUntriedTemplate =
            view is { Operation.Kind: OperationKind.Update, Workload.DeploymentTool: not null }
            && change.Differences.Any(difference =>
                difference.Key != SetupKey.Image
                && difference.Key.Group != SetupKey.Resources
                && difference.After == change.Template[difference.Key]
                && readyPods.All(pod => difference.Servers.Contains(pod.Name))
            );
        return hasUntriedTemplate || readyPods.All(StartedBeforeChange);

        bool StartedBeforeChange(ObservedPod pod)
        {
            DateTimeOffset? startTime = pod.RunningSince ?? pod.StartedAt;
            return startTime is not null && filesChanged is not null && startTime.Value < filesChanged.Value;
        }
    }

    /// <summary>Returns whether Pods that keep running get settings that an update has just put together.</summary>
    public static bool SendsNewSettings(OperationView view) =>
        view.Operation.Kind == OperationKind.Update
        && view.Pods.Any(pod => view.FindUpdate(pod) is { NeedsFiles: true, Method: < UpdateMethod.NewPod });

    // An init container can issue the certificate, so that a restart is the only way to renew it.
    private static RolloutFinding CreateExpiredFinding(OperationView view, PlanRefusal refusal, Waivers waivers)
    {
        if (view.Workload.Credentials.ServerCertificate is not null)
        {
            return RolloutFinding.Refuse(refusal);
        }

        if (waivers.CertificateReload)
        {
            const string Risk =
                "The certificate has expired. A server that restarts cannot return, "
                + "unless its new Pod gets a valid certificate.";
            return new RolloutFinding { Risks = [Risk] };
        }

        Advice advice = "If each new Pod gets a new certificate, use -Force. " + refusal.Advice;
        return RolloutFinding.Refuse(refusal with { Advice = advice });
    }

    // If the certificate comes from a known Secret, only another Secret can replace it. Otherwise, anything but the
    // image can.
    private static bool CanReplaceCertificate(OperationView view, RolloutChange change)
    {
        if (view.Operation.Kind is not (OperationKind.Update or OperationKind.Undo))
        {
            return false;
        }

        return view.Workload.Credentials.ServerCertificate is { } secret
            ? change.Differences.Any(difference =>
                difference.Key.Group == SetupKey.OtherField && difference.Before == secret.Name
            )
            : change.Differences.Any(static difference => difference.Key != SetupKey.Image);
    }
}
