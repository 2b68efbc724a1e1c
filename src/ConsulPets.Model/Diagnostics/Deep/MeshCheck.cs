using ConsulPets.Mesh;

namespace ConsulPets.Diagnostics;

/// <summary>Checks whether the injector, its Pods, and the custom resources agree with Consul.</summary>
internal static class MeshCheck
{
    public const string Name = "Mesh";

    private static readonly TimeSpan LongestTakeover = TimeSpan.FromMinutes(3);

    public static CheckVerdict Run(CheckSubject subject)
    {
        MeshFaults? faults = subject.Surroundings.Deep!.Mesh;
        if (faults is { Exist: true })
        {
            return Failed(faults, subject.Workload);
        }

        bool canHaveMesh = faults?.View.Pods.Count > 0 || subject.Workload.IsOfChart;
        if (
            canHaveMesh
            && faults?.View.Unread.FirstOrDefault(static one =>
                one.Failure is { IsDenied: false, ErrorId: not ErrorId.ServerLacksMemory }
            )
                is (var part, { } failure)
        )
        {
            return subject.Unreadable(part, failure);
        }

        if (faults is null || !faults.View.Injectors.Any())
        {
            return CheckVerdict.Skipped(
                "No injector of consul-k8s "
                    + $"{(faults?.View.HasAllPods == false ? "in this namespace " : null)}uses these servers."
            );
        }

        string[] notes = [.. faults.Notes()];
        string resources = faults.View is { Resources: { } all, Entries: not null }
            ? $" and {Phrases.Count(all.Count, "custom resource")}"
            : string.Empty;
        string found = $"Found no fault of the mesh in {Phrases.Count(faults.View.Pods.Count, "Pod")}{resources}.";
        return CheckVerdict.Passed(string.Join(' ', [found, .. notes])) with { IsNotable = notes.Length > 0 };
    }

    private static CheckVerdict Failed(MeshFaults faults, ObservedWorkload set)
    {
        (string? advice, Suggestion? fix) = NextStep(faults, set);
        string?[] sentences = [.. faults.Sentences(), advice, .. MeshCure.Unrestartable(faults), .. faults.Notes()];
        string[] workloads = MeshFaults.Workloads([
            .. faults.Crashing,
            .. faults.WithoutToken,
            .. faults.Unregistered,
            .. faults.WithoutCA,
        ]);
        return CheckVerdict.Failed(
            string.Join(' ', sentences.OfType<string>()),
            fix,
            [.. workloads, .. faults.Differing.Select(static resource => $"{resource}")]
        );
    }

    private static (string? Advice, Suggestion? Fix) NextStep(MeshFaults faults, ObservedWorkload set)
    {
        MeshView view = faults.View;
        if (view.BrokenLogins.Count > 0)
        {
            (string advice, ShellCommand? repair) = MeshCure.RepairLogins(set);
            return (repair is null ? advice : $"{advice} Then run: {set.Scope.Locate(repair)}.", null);
        }

        if (view.WithOldDomain.Count > 0)
        {
            return ("Restart the servers, and check again.", new Suggestion.Restart());
        }

        if (faults.Crashing is [{ Id: var pod }, ..])
        {
            return (null, new Suggestion.Show($"kubectl logs {pod.Name} --tail 20 --namespace {pod.Namespace}"));
        }

        // A Pod that is created without an injector is rejected, or gets no sidecar.
        if (!view.Injectors.Any(injector => injector.IsSettled(view.Taken)))
        {
            return ("No injector is ready. Check again when one is.", null);
        }

        // Another restart would begin the wait again.
        if (
            faults is { NeedsSync: true, IsInjectorBroken: false }
            && view.Injectors.All(injector => view.Taken - injector.Started < LongestTakeover)
        )
        {
            return ($"{MeshCure.LeaseNote} Check again after that time.", null);
        }

        bool withInjector = faults.IsInjectorBroken || faults.NeedsSync;
        return MeshCure.Restarts(faults, withInjector).FirstOrDefault() is { } command
            ? (
                $"Restart {(withInjector ? "the injector" : "these workloads")}, and check again.",
                new Suggestion.Configure(command)
            )
            : (null, null);
    }
}
