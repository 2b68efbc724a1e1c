using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

internal static class PodChecks
{
    private const int ToleratedRestartsPerDay = 3;

    public static CheckVerdict Pods(CheckSubject subject)
    {
        ObservedWorkload workload = subject.Workload;
        IReadOnlyList<ObservedPod> pods = subject.Observation.Pods;
        if ((PodCauses.NodeNotReady(subject.Clues) ?? LogCauses.OldData(subject.Clues)) is { } cause)
        {
            return CheckVerdict.Of(cause);
        }

        string[] missing =
        [
            .. workload
                .WantedOrdinals.Where(ordinal => !pods.Any(pod => pod.OrdinalIn(workload) == ordinal))
                .Select(ordinal => $"{workload.Name}-{ordinal}"),
        ];
        Cause? rejection = PodCauses.Rejected(subject.Clues);
        ObservedPod[] failed = [.. Failed(subject).Where(static pod => ImageProblem(pod) is null)];
        if (failed.Length > 0 && rejection is null)
        {
            return CheckVerdict.Failed(
                string.Join(" ", failed.Take(3).Select(static pod => Phrases.Sentence(PetSetHealth.NotReady(pod)))),
                subject.IsAlone(failed[0]) ? null : Fix(subject.Observation, failed[0]),
                Clues.Names(failed)
            );
        }

        if (pods.Count < workload.Replicas || missing.Length > 0)
        {
            string detail =
                missing.Length > 0
                    ? $"Missing: {Phrases.List(missing)}."
                    : $"{pods.Count} of {workload.Replicas} Pods exist.";
            detail += rejection is null ? string.Empty : $" {rejection.Detail}";
            return CheckVerdict.Failed(detail, new Suggestion.Show($"kubectl describe {subject.KubectlName}"), missing);
        }

        ObservedPod[] notReady = [.. pods.Where(static pod => !pod.Ready)];
        if (notReady.Length > 0)
        {
            string[] states =
            [
                .. notReady.Select(static pod => pod.Phase == "Running" ? pod.Name : $"{pod.Name} ({pod.Phase})"),
            ];
            return CheckVerdict.Warning(
                $"Not ready yet: {Phrases.List(states)}.",
                notReady.All(pod => pod.Deleting || subject.IsStarting(pod)) ? subject.Wait() : null,
                Clues.Names(notReady)
            );
        }

        string? doubt = UnguardedRestarts(subject);
        if (
            pods.FirstOrDefault(pod =>
                pod.Restarts
                > ToleratedRestartsPerDay * Math.Max(1, (subject.Observation.Taken - pod.Created).TotalDays)
            ) is
            { } restarting
        )
        {
            return CheckVerdict.Warning(
                $"{restarting.Name} restarted {restarting.Restarts} times.{doubt}",
                Logs(workload, restarting),
                restarting.Name
            );
        }

        return CheckVerdict.Passed($"{pods.Count} of {workload.Replicas} Pods are ready.{doubt}") with
        {
            IsNotable = doubt is not null,
        };
    }

    // A command compares the servers that it restarts in place. After a crash, nothing has done that.
    private static string? UnguardedRestarts(CheckSubject subject)
    {
        IReadOnlyList<ObservedLoad> loads = subject.Surroundings.Loads.Value ?? [];
        string[] servers =
        [
            .. from pod in subject.Observation.Pods
            where pod.Restarts > (pod.Restarted?.Restarts + 1 ?? 0)
            where !subject.Observation.Servers.Any(server => server.Pod == pod.Name && server.Start.IsGuarded)
            select pod.Name,
        ];
        if (
            servers.Length == 0
            || subject.Surroundings.Deep is not null
            || !subject.Observation.CanDropWrites
            || !loads.Any(static load => load.HasMeshData)
        )
        {
            return null;
        }

        string risk =
            $" {Phrases.List(servers)} restarted without the start guard, and can lack intentions or proxies. "
            + "To compare the data";
        return Advice.Run(risk, $"Test-ConsulPetSet {subject.Name} -Deep").In(subject.Workload.Scope);
    }

    public static CheckVerdict Image(PetSetObservation set)
    {
        ObservedPod[] waiting = [.. set.Pods.Where(static pod => ImageProblem(pod) is not null)];
        if (waiting.Length == 0)
        {
            string[] images = [.. set.Pods.Select(static pod => pod.Image).Distinct()];
            return images.Length == 0
                ? CheckVerdict.Skipped("There are no Pods.")
                : CheckVerdict.Passed($"Available: {Phrases.List(images)}.");
        }

        ObservedWaiting problem = ImageProblem(waiting[0])!;
        return CheckVerdict.Failed(
            $"{Phrases.List(Clues.Names(waiting))} cannot get the image {problem.Image} ({problem.Reason}).",
            Fix(set, waiting[0]),
            Clues.Names(waiting)
        );
    }

    /// <summary>Returns the Pods that do not become ready without help.</summary>
    public static IReadOnlyList<ObservedPod> Failed(CheckSubject subject) =>
        [
            .. subject.Observation.Pods.Where(pod =>
                IsOnFailedNode(subject, pod)
                || ImageProblem(pod) is not null
                || (
                    pod is { Ready: false, Deleting: false }
                    && (pod.PhaseDetail is not null || !subject.IsStarting(pod))
                    && !PetSetHealth.LacksOnlyVote(subject.Observation, pod)
                )
            ),
        ];

    private static bool IsOnFailedNode(CheckSubject subject, ObservedPod pod) =>
        subject.Surroundings.Nodes.Value?.Any(node => node.Name == pod.Node && !node.Ready) == true;

    private static ObservedWaiting? ImageProblem(ObservedPod pod) =>
        pod.Waiting.FirstOrDefault(static waiting => waiting.IsImageProblem);

    /// <summary>
    /// Returns the command that ends a rollout whose Pod does not work. Null if the Pod is not from a rollout.
    /// </summary>
    public static Suggestion? Rollback(PetSetObservation set, ObservedPod pod)
    {
        IReadOnlyList<ObservedPod> outdated = UpdateChecks.Outdated(set);
        if (outdated.Contains(pod))
        {
            return null;
        }

        if (
            pod is { Running: false, Restarts: > 0 }
            && ImageProblem(pod) is null
            && VersionChange.Of(set, pod.Image) is { To: { } older } change
            && older.Series < change.Servers[^1].Build.Series
        )
        {
            // An older version crashes on newer data. Another rollback would continue the one that has caused this.
            return new Suggestion.Update(change.Servers[^1].Pod.Image, UnhealthyFirst: true);
        }

        // If a rollback has written its template and has not helped, the rollout was not the cause.
        bool helps = set.Workload.Operation switch
        {
            { Kind: OperationKind.Update } => true,
            { Kind: OperationKind.Undo } undo => undo.TemplateHash != undo.Written.TemplateHash,
            _ => outdated.Count > 0,
        };
        return helps ? new Suggestion.Undo() : null;
    }

    /// <summary>
    /// Returns the command that shows the log of a container, or of its previous run if it has restarted.
    /// </summary>
    public static Suggestion Logs(ObservedWorkload workload, ObservedPod pod, string? container = null)
    {
        string? other = container == pod.Container ? null : container;
        bool previous = other is not null || (pod.Restarts > 0 && !(pod.RunningSince < pod.ReadyChanged && !pod.Ready));
        return new Suggestion.Show(
            $"Get-ConsulPetLog {workload.Name} -Pet {pod.Name}{other:-Container}{previous:-Previous} -Tail 50"
        );
    }

    private static Suggestion Fix(PetSetObservation set, ObservedPod pod)
    {
        ObservedWaiting? image = ImageProblem(pod);
        bool isConsulImage = image?.Image == pod.Image;
        if (isConsulImage && set.Workload.Image != pod.Image)
        {
            // The template was corrected. Kubernetes does not replace a Pod that never became ready (kubernetes#67250).
            return new Suggestion.Restart([pod.Name], Waits: false);
        }

        if (
            (isConsulImage || pod is { Running: false, Restarts: > 0 } or { Node: null, PhaseDetail: not null })
            && Rollback(set, pod) is { } rollback
        )
        {
            return rollback;
        }

        if (isConsulImage && pod.Image != ConsulRelease.Image && BootstrapRules.HasNothingToLose(set))
        {
            return new Suggestion.Update(ConsulRelease.Image, UnhealthyFirst: true);
        }

        var status = new Suggestion.Show(
            $"Get-ConsulPet {pod.Name} -PetSet {set.Workload.Name} | Format-List Name, Status, Message"
        );

        // Only events show why a volume is not mounted. During a back-off, older kubelets also omit why a pull failed.
        var events = new Suggestion.Show($"kubectl describe pod {pod.Name}");
        return pod switch
        {
            _ when image is { Reason: "ImagePullBackOff" }
                    && !image.Message.Contains("ErrImagePull", StringComparison.Ordinal) => events,
            _ when image is not null => status,
            { Restarts: > 0 } or { Running: true } => Logs(set.Workload, pod),
            { PhaseDetail: not null } => status,
            _ => events,
        };
    }
}
