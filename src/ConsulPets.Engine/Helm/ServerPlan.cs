using System.Text.Json;
using ConsulPets.Engine.Operations;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Helm;

/// <summary>What a change of a Helm release does to its servers.</summary>
/// <param name="Object">The StatefulSet or DaemonSet, as it is and as Helm will write it.</param>
/// <param name="Request">The request for each rollout of the change.</param>
internal sealed record ServerPlan(
    ObservedWorkload Workload,
    PlannedObject Object,
    ServerFiles Files,
    OperationRequest Request
)
{
    /// <summary>The rollout as it would run after Helm. Null if no server needs one.</summary>
    public PreparedRollout? Rehearsal { get; init; }

    /// <summary>The preparer of <see cref="Rehearsal"/>, which sees the files as Helm will write them.</summary>
    public RolloutPreparer? Rehearser { get; init; }

    public PreparedRollout? Resize { get; init; }

    /// <summary>Null if the volumes keep their size.</summary>
    public string? VolumeSize { get; init; }

    /// <summary>Null also if the volumes are replaced, and only the resize makes that possible.</summary>
    public VolumeChange? Volumes { get; init; }

    /// <summary>Whether the command must hold the servers, because the new manifest does not.</summary>
    public bool NeedsHold { get; init; }

    /// <summary>Whether the servers have never had a leader, so that Helm itself can change their number.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>Whether an earlier Helm has written everything already, so that the rollout need not wait.</summary>
    public bool RollsOutFirst { get; init; }

    /// <summary>Whether the rollout also gives the servers the start guard.</summary>
    public bool AddsGuard { get; init; }

    /// <inheritdoc cref="ReleasePlan.IsPartial"/>
    public bool IsPartial { get; init; }

    public string Image => ConsulContainer.Find(Object.Result!.Value.PodSpec()).Text("image");

    /// <summary>The other images that working servers run. These servers can restart with the new files.</summary>
    public IReadOnlyList<ObservedPod> OutdatedServers =>
        Files.AreChanged && Rehearsal is not null
            ? [.. Rehearsal.Observation.Set.Pods.Where(pod => pod.Ready && pod.Image != Image)]
            : [];

    public IEnumerable<ConsulPetStep> SizeSteps =>
        [.. Resize?.Plan(Resize.Observation).Steps ?? [], .. Volumes?.Steps ?? []];

    /// <summary>The steps before Helm runs.</summary>
    public IEnumerable<ConsulPetStep> FirstSteps
    {
        get
        {
            List<ConsulPetStep> steps = [];
            bool hasNewImage = Rehearsal is not null && Rehearsal.Observation.Set.Pods.Any(pod => pod.Image != Image);
            if (hasNewImage || Files.AreChanged)
            {
                steps.Add(new("try the image and the settings of", Workload.Name, "in temporary Pods"));
            }

            steps.AddRange(SnapshotSteps.Select(static step => step.PlanStep));
            steps.AddRange(SizeSteps);
            steps.AddRange(RollsOutFirst ? ServerSteps : []);
            if (NeedsHold)
            {
                steps.Add(new("hold the Pods of", Workload.Name, "so that Kubernetes replaces none of them"));
            }

            return steps;
        }
    }

    /// <summary>The steps after Helm has written its objects.</summary>
    public IEnumerable<ConsulPetStep> LastSteps =>
        [
            .. RollsOutFirst ? [] : ServerSteps,
            .. NeedsHold
                ? [new("end the hold of", Workload.Name, "when all servers are updated")]
                : (ConsulPetStep[])[],
        ];

    public IEnumerable<FirstStep> SnapshotSteps =>
        Rehearsal?.Findings.Steps.Where(static step => step.Kind == FirstStepKind.SaveSnapshot) ?? [];

    public IEnumerable<string> Notes
    {
        get
        {
            List<string?> notes = [DescribeResize(), DescribeVolumes()];
            if (Rehearsal is null)
            {
                return [.. notes.OfType<string>(), "No server restarts for Helm's change."];
            }

            notes.AddRange(Rehearsal.Effect.Describe());
            if (Rehearsal.Plan(Rehearsal.Observation).UpdateMethods is [_, ..] methods)
            {
                notes.AddRange(["How:", .. methods.Select(static method => $"- {method}")]);
            }

            notes.Add(AddsGuard ? StartGuardRules.DescribeFallback(Rehearsal.View) : null);
            if (OutdatedServers is [var server, ..])
            {
                notes.Add($"If {server.Image} rejects the new settings, the servers get {Image} before Helm runs.");
            }

            return [.. notes.OfType<string>(), .. Rehearsal.Findings.Notes];
        }
    }

    public IEnumerable<string> Risks
    {
        get
        {
            IEnumerable<string> warnings = Rehearsal?.Effect.GetWarnings(Rehearsal.View) ?? [];
            PreparedRollout?[] rollouts = [Resize, Volumes?.Rollout, Rehearsal];
            return warnings
                .Union(DescribeMissingMounts())
                .Union(rollouts.SelectMany(static rollout => rollout?.Findings.Risks ?? []));
        }
    }

    // The other steps of the rehearsal write the template, which Helm does instead.
    private IEnumerable<ConsulPetStep> ServerSteps =>
        Rehearsal?.Plan(Rehearsal.Observation).Steps.Where(static step => step.Server is not null) ?? [];

    private string? DescribeResize() =>
        Resize is null
            ? null
            : $"The number of servers changes from {Workload.Replicas} to {Resize.Operation.Replicas}.";

    private string? DescribeVolumes()
    {
        string? replacement = Volumes is null
            ? "After the resize, each server restarts with an empty volume, one at a time."
            : Volumes.Replacement;
        return VolumeSize is null ? null : $"The volumes grow to {VolumeSize}. {replacement}".TrimEnd();
    }

    // 'consul validate' does not open the files that settings name, so no trial shows this.
    private IEnumerable<string> DescribeMissingMounts() =>
        from path in GetMountPaths(Object.Result!.Value).Except(GetMountPaths(Object.Live!.Value))
        where Files.Settings.Values.Values.Any(setting => setting.StartsWith(path, StringComparison.Ordinal))
        select $"The new settings need files in {path}, which only new Pods have. "
            + "A server that crashes before its turn cannot start again until the command reaches it.";

    private static IEnumerable<string> GetMountPaths(JsonElement workload) =>
        ConsulContainer.Find(workload.PodSpec()).Items("volumeMounts").Select(static mount => mount.Text("mountPath"));
}
