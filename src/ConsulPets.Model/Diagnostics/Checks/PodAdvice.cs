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
        bool addsGuard = LacksGuard(subject.Observation) && CanRunGuard(subject.Observation);
        var change = new Suggestion.Change($"{addsGuard:-StartGuard}{NeedsProbe(subject):-ReadyWhenVoting}");

        // For other tools, the command only returns a patch.
        bool changesSet = workload.DeploymentTool is null || workload.IsPlainChartRelease;
        return verdict.Advise($"{purpose}, run: {change.ToCommandText(workload)}", changesSet ? change : null);
    }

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
