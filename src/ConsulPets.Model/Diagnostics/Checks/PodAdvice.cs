namespace ConsulPets.Diagnostics;

/// <summary>
/// The advice on the start guard and on the probe that waits for a vote. Both need new Pods, so one command adds both.
/// </summary>
internal static class PodAdvice
{
    public static CheckVerdict AdviseGuard(CheckSubject subject, CheckVerdict verdict)
    {
        const string Risk =
            "Without the start guard, this version can drop writes of the service mesh while a server starts.";
        if (!LacksGuard(subject.Observation))
        {
            return verdict;
        }

        return CanRunGuard(subject.Observation)
            ? Advise(subject, verdict, $"{Risk} To add the guard")
            : verdict.Advise($"{Risk} The guard does not suit scripts or Bitnami's image. See {ServerStart.Guide}.");
    }

    /// <param name="purpose">The words before the command.</param>
    public static CheckVerdict Advise(CheckSubject subject, CheckVerdict verdict, string purpose)
    {
        ObservedWorkload workload = subject.Workload;
        Suggestion change = SuggestChange(subject);
        return verdict.Advise(
            $"{purpose}, run: {change.ToCommandText(workload)}",
            IsChangedByCommand(workload) ? change : null
        );
    }

    /// <summary>Lets the command that completes a waiting change add both, so that Pods are replaced once.</summary>
    public static CheckVerdict AddToWaitingChange(CheckSubject subject, CheckVerdict verdict)
    {
        bool onlyWaits =
            verdict.Fix == new Suggestion.Update()
            && !subject.Workload.HasOperation
            && subject.Observation.Pods.All(static pod => pod.Ready);
        bool hasAddition = NeedsGuard(subject.Observation) || NeedsProbe(subject);
        bool canAdd = onlyWaits && hasAddition && IsChangedByCommand(subject.Workload);
        return canAdd ? verdict with { Fix = SuggestChange(subject) } : verdict;
    }

    private static Suggestion.Change SuggestChange(CheckSubject subject) =>
        new($"{NeedsGuard(subject.Observation):-StartGuard}{NeedsProbe(subject):-ReadyWhenVoting}");

    // For other tools, the command only returns a patch.
    private static bool IsChangedByCommand(ObservedWorkload workload) =>
        workload.DeploymentTool is null || workload.IsPlainChartRelease;

    private static bool NeedsGuard(PetSetObservation set) => LacksGuard(set) && CanRunGuard(set);

    private static bool LacksGuard(PetSetObservation set) => set.CanDropWrites && !set.Workload.HasStartGuard;

    private static bool CanRunGuard(PetSetObservation set) =>
        !ImageReference.Parse(set.Workload.Image).IsBitnami && !set.Servers.Any(CanRunScripts);

    private static bool CanRunScripts(ObservedServer server) =>
        server.Settings.GetValueOrDefault("EnableLocalScriptChecks") == "true"
        || server.Settings.GetValueOrDefault("DisableRemoteExec") == "false"
        || ServerStart.RunsScripts($"watches {server.Settings.GetValueOrDefault("Watches")}");

    private static bool NeedsProbe(CheckSubject subject)
    {
        ObservedWorkload workload = subject.Workload;
        bool lacksToken = workload.IsPlainChartRelease && subject.Find(SetEvidence.Probe)?.Access == ProbeAccess.Denied;
        bool canHaveProbe = workload is { Kind: PetSetKind.StatefulSet, StartsInOrder: false };
        return canHaveProbe && (!workload.IsReadyWhenVoting || lacksToken);
    }
}
