using ConsulPets.Mesh;

namespace ConsulPets.Diagnostics;

/// <summary>Checks whether the injector, its Pods, and the custom resources agree with Consul.</summary>
internal static class MeshCheck
{
    public const string Name = "Mesh";

    /// <summary>Without -Deep, the check judges only the custom resources of a release with an injector.</summary>
    public static bool Applies(CollectedEvidence evidence) =>
        PetSetChecks.IsDeep(evidence) || evidence.Find(SetEvidence.Components)?.Injector is not null;

    public static CheckVerdict Run(CheckSubject subject)
    {
        if (!subject.IsDeep && subject.Find(SetEvidence.Components)?.Injector is { } injector)
        {
            return MeshHealth.CheckOnlyResources(subject, injector);
        }

        MeshFaults? faults = subject.Read(SetEvidence.Mesh).IfRead();
        if (faults is { HasFaults: true })
        {
            return ReportFaults(faults, subject);
        }

        if (faults is null)
        {
            return CheckVerdict.Skipped("No injector of consul-k8s uses these servers.");
        }

        MeshView view = faults.View;
        foreach ((string part, ObservedFailure? failure) in view.UnreadParts)
        {
            if (failure is { IsDenied: false })
            {
                CheckVerdict verdict = subject.ReportUnreadable(part, failure);
                bool lacksMemory = failure.ErrorId == ErrorId.ServerLacksMemory;
                return lacksMemory ? verdict with { Fix = CapacityChecks.SuggestHigherMemoryLimit(subject) } : verdict;
            }
        }

        CheckVerdict? result = MeshHealth.Check(view, subject.Observation);
        if (result is null && !view.Injectors.Any())
        {
            string? scope = view.HasAllPods ? null : "in this namespace ";
            result = CheckVerdict.Skipped($"No injector of consul-k8s {scope}uses these servers.");
        }

        string[] unreadParts = [.. view.UnreadParts.Select(static read => read.Part)];
        return result?.NameUnread(string.Join(", ", unreadParts), unreadParts.Length > 0) ?? ReportSuccess(faults);
    }

    private static CheckVerdict ReportSuccess(MeshFaults faults)
    {
        string resources = faults.View is { Resources: { } customResources, Entries: not null }
            ? $" and {Phrases.Count(customResources.Count, "custom resource")}"
            : string.Empty;
        string summary = $"Found no fault of the mesh in {Phrases.Count(faults.View.Pods.Count, "Pod")}{resources}.";
        return CheckVerdict
            .Passed(summary)
            .AddNote(MeshHealth.DescribeBrokenSidecars(faults.View))
            .AddNote(string.Join(' ', faults.GetNotes(withResources: false)));
    }

    private static CheckVerdict ReportFaults(MeshFaults faults, CheckSubject subject)
    {
        (string? advice, Suggestion? fix) = ComponentsCheck.FindReported(subject) is [{ IsJob: true } job, ..]
            ? ($"First complete the {job.Id}, as the check '{ComponentsCheck.Name}' explains.", null)
            : SuggestNextStep(faults, subject.Workload);
        string?[] sentences =
        [
            .. faults.DescribeFaults(),
            advice,
            .. MeshRemedy.DescribeManualRestarts(faults),
            .. faults.GetNotes(withResources: false),
        ];
        string[] workloads = MeshFaults.GetWorkloadNames([
            .. faults.CrashingInjectors,
            .. faults.PodsWithoutToken,
            .. faults.UnregisteredPods,
            .. faults.PodsWithoutCA,
        ]);
        return CheckVerdict.Failed(
            string.Join(' ', sentences.OfType<string>()),
            fix,
            [.. workloads, .. faults.DriftedResources.Select(static resource => $"{resource}")]
        );
    }

    private static (string? Advice, Suggestion? Fix) SuggestNextStep(MeshFaults faults, ObservedWorkload set)
    {
        MeshView view = faults.View;
        if (view.BrokenAuthMethods.Count > 0)
        {
            (string advice, ShellCommand? repair) = MeshRemedy.SuggestLoginRepair(set);
            return (repair is null ? advice : $"{advice} Then run: {set.Scope.FormatCommand(repair)}.", null);
        }

        if (view.ServersWithOldDomain.Count > 0)
        {
            return ("Restart the servers, and check again.", new Suggestion.Restart());
        }

        if (faults.CrashingInjectors is [{ Id: var pod }, ..])
        {
            return (null, new Suggestion.Show($"kubectl logs {pod.Name} --tail 20 --namespace {pod.Namespace}"));
        }

        // A Pod that is created without an injector is rejected, or gets no sidecar.
        if (!view.Injectors.Any(injector => injector.HasFinishedStartup(view.Taken)))
        {
            return ("No injector is ready. Check again when one is.", null);
        }

        // Another restart would begin the wait again.
        bool haveJustStarted = view.Injectors.All(injector =>
            injector.Started is { } startTime && view.Taken - startTime < InjectorLease.MaxTakeoverTime
        );
        bool canSyncSoon = faults is { NeedsSync: true, IsInjectorBroken: false } && haveJustStarted;
        if (canSyncSoon && InjectorLease.FindReasonToWait(faults.Lease, view) is { } reason)
        {
            return (reason, null);
        }

        bool restartsInjector = faults.IsInjectorBroken || faults.NeedsSync;
        ShellCommand? command = MeshRemedy.GetRestartCommands(faults, restartsInjector).FirstOrDefault();
        if (command is null)
        {
            return (null, null);
        }

        string target = restartsInjector ? "the injector" : "these workloads";
        return ($"Restart {target}, and check again.", new Suggestion.Configure(command));
    }
}
