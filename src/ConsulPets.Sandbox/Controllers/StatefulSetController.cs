using System.Globalization;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>
/// Runs StatefulSets with the steps of the real controller (Kubernetes source,
/// pkg/controller/statefulset/stateful_set_control.go). As in a real cluster, a Pod that does not become ready also
/// blocks a rollback until somebody deletes it (kubernetes issue 67250).
/// </summary>
internal sealed class StatefulSetController(ControllerContext context)
    : WorkloadController(
        context,
        "statefulset-controller",
        ResourceKinds.StatefulSets,
        "controller.kubernetes.io/hash",
        ResourceKinds.Claims
    )
{
    protected override TimeSpan? Sync(StoredObject set)
    {
        if (set.IsBeingDeleted)
        {
            return null;
        }

        List<StoredObject> pods = SyncOwnership(set, ResourceKinds.Pods, name => ParseOrdinal(set, name) is not null);
        (StoredObject updateRevision, IReadOnlyList<StoredObject> revisions) = SyncRevisions(set, pods);
        StoredObject currentRevision = revisions.FirstOrDefault(revision =>
            revision.Name == set.Json.GetString("status", "currentRevision")
        ) ?? updateRevision;
        try
        {
            Dictionary<int, StoredObject> podsByOrdinal = pods.ToDictionary(pod => ParseOrdinal(set, pod.Name)!.Value);
            ReconcilePods(new Round(set, currentRevision, updateRevision, podsByOrdinal));
        }
        finally
        {
            WriteStatus(set, BuildStatus(set, pods, currentRevision.Name, updateRevision.Name));
        }

        return FindTimeUntilNextAvailablePod(set, pods);
    }

    protected override string? GetRevisionName(StoredObject workload, StoredObject pod) =>
        pod.Labels.GetString(RevisionLabel);

    private static int? ParseOrdinal(StoredObject set, string podName)
    {
        if (!podName.StartsWith($"{set.Name}-", StringComparison.Ordinal))
        {
            return null;
        }

        ReadOnlySpan<char> suffix = podName.AsSpan(set.Name.Length + 1);
        return int.TryParse(suffix, NumberStyles.None, CultureInfo.InvariantCulture, out int ordinal) ? ordinal : null;
    }

    private void ReconcilePods(Round round)
    {
        ChangeClaimOwners(round);
        for (int ordinal = 0; ordinal < round.Replicas; ordinal++)
        {
            bool isAvailable = EnsurePod(round, ordinal);
            if (!isAvailable && !round.IsParallel)
            {
                return;
            }
        }

        IEnumerable<KeyValuePair<int, StoredObject>> surplusByOrdinal = round.Pods.Where(pod =>
            pod.Key >= round.Replicas
        );
        StoredObject[] surplusPods =
        [
            .. surplusByOrdinal.OrderByDescending(static pod => pod.Key).Select(static pod => pod.Value),
        ];
        StoredObject? firstUnavailable = surplusPods.LastOrDefault(pod => !IsAvailable(round, pod));
        foreach (StoredObject pod in surplusPods)
        {
            // With OrderedReady, a Pod is removed if it is available, or if it blocks the other Pods.
            bool canRemove = round.IsParallel || pod == firstUnavailable || IsAvailable(round, pod);
            if (canRemove && !pod.IsBeingDeleted)
            {
                DeletePodWithEvent(round, pod);
            }

            if (!round.IsParallel)
            {
                return;
            }
        }

        if (!round.IsOnDelete)
        {
            ReplaceNextOutdatedPod(round);
        }
    }

    // A claim is deleted with its owner, so the retention policy decides who owns it.
    private static StoredObject? FindClaimOwner(Round round, int ordinal, StoredObject pod)
    {
        JsonObject? policy = round.Set.Json.GetObject("spec", "persistentVolumeClaimRetentionPolicy");
        if (ordinal >= round.Replicas && policy.GetString("whenScaled") == "Delete")
        {
            return pod;
        }

        return policy.GetString("whenDeleted") == "Delete" ? round.Set : null;
    }

    // Claims without a Pod keep their owner.
    private void ChangeClaimOwners(Round round)
    {
        foreach ((int ordinal, StoredObject pod) in round.Pods)
        {
            StoredObject? owner = FindClaimOwner(round, ordinal, pod);
            string[] ownerUids = owner is null ? [] : [owner.Uid];
            foreach (JsonObject template in round.Set.Json.GetObjects("spec", "volumeClaimTemplates"))
            {
                StoredObject? claim = Registry.Find(
                    ResourceKinds.Claims,
                    round.Set.Namespace,
                    GetClaimName(round, template, ordinal)
                );
                if (
                    claim is null
                    || Owner.ReadAll(claim).Select(static reference => reference.Uid).SequenceEqual(ownerUids)
                )
                {
                    continue;
                }

                UpdateObject(
                    claim,
                    json =>
                    {
                        Owner.Remove(json, round.Set.Uid);
                        Owner.Remove(json, pod.Uid);
                        if (owner is not null)
                        {
                            json.GetOrAddObject("metadata")["ownerReferences"] = new JsonArray(
                                Owner.CreateReference(owner)
                            );
                        }
                    },
                    WriteRequest.Controller
                );
            }
        }
    }

    // Creates a missing Pod, or deletes a finished Pod. Returns whether the Pod is available.
    private bool EnsurePod(Round round, int ordinal)
    {
        if (!round.Pods.TryGetValue(ordinal, out StoredObject? pod))
        {
            CreateClaims(round, ordinal);
            CreatePod(round, ordinal);
            return false;
        }

        if (PodState.HasFinished(pod.Json))
        {
            if (!pod.IsBeingDeleted)
            {
                DeletePodWithEvent(round, pod);
            }

            return false;
        }

        if (PodState.GetPhase(pod.Json) == "Pending")
        {
            CreateClaims(round, ordinal);
        }

        return IsAvailable(round, pod);
    }

    private void ReplaceNextOutdatedPod(Round round)
    {
        for (int ordinal = round.Replicas - 1; ordinal >= round.Partition; ordinal--)
        {
            // A Pod that was created in this round is not available yet.
            StoredObject? pod = round.Pods.GetValueOrDefault(ordinal);
            if (pod is { IsBeingDeleted: false } && pod.Labels.GetString(RevisionLabel) != round.UpdateRevision.Name)
            {
                DeletePodWithEvent(round, pod);
                return;
            }

            if (pod is null || !IsAvailable(round, pod))
            {
                return;
            }
        }
    }

    private bool IsAvailable(Round round, StoredObject pod) =>
        !pod.IsBeingDeleted && PodState.GetTimeUntilAvailable(pod.Json, round.Set.Json, Now) == TimeSpan.Zero;

    private void DeletePodWithEvent(Round round, StoredObject pod)
    {
        string action = $"delete Pod {pod.Name} in StatefulSet {round.Set.Name}";
        WriteWithEvent(
            round.Set,
            "Delete",
            () => DeletePod(pod),
            _ => $"{action} successful",
            $"{action} failed error"
        );
    }

    private void CreateClaims(Round round, int ordinal)
    {
        foreach (JsonObject template in round.Set.Json.GetObjects("spec", "volumeClaimTemplates"))
        {
            string name = GetClaimName(round, template, ordinal);
            if (Registry.Find(ResourceKinds.Claims, round.Set.Namespace, name) is not null)
            {
                continue;
            }

            var claim = (JsonObject)template.DeepClone();
            claim.Remove("status");
            claim.GetOrAddObject("metadata")["name"] = name;
            foreach ((string label, string value) in round.Set.Json.GetStringMap("spec", "selector", "matchLabels"))
            {
                claim.GetOrAddObject("metadata", "labels")[label] = value;
            }

            string podDescription = $"Pod {round.GetPodName(ordinal)} in StatefulSet {round.Set.Name}";
            WriteWithEvent(
                round.Set,
                "Create",
                () => Registry.Create(ResourceKinds.Claims, round.Set.Namespace, claim, WriteRequest.Controller),
                _ => $"create Claim {name} {podDescription} success",
                $"create Claim {name} for {podDescription} failed error"
            );
        }
    }

    private void CreatePod(Round round, int ordinal)
    {
        StoredObject revision =
            !round.IsOnDelete && ordinal < round.Partition ? round.CurrentRevision : round.UpdateRevision;
        JsonObject pod = BuildPod(round.Set, revision.Json.GetObject("data", "spec", "template")!, revision.Name);
        string name = round.GetPodName(ordinal);
        pod.GetOrAddObject("metadata")["name"] = name;
        JsonObject labels = pod.GetOrAddObject("metadata", "labels");
        labels["statefulset.kubernetes.io/pod-name"] = name;
        labels["apps.kubernetes.io/pod-index"] = ordinal.ToString(CultureInfo.InvariantCulture);
        JsonObject spec = pod.GetOrAddObject("spec");
        spec["hostname"] = name;
        if (round.Set.Json.GetString("spec", "serviceName") is { Length: > 0 } service)
        {
            spec["subdomain"] = service;
        }

        // A claim replaces a volume of the template with the same name.
        JsonObject[] templates = [.. round.Set.Json.GetObjects("spec", "volumeClaimTemplates")];
        string?[] names = [.. templates.Select(static template => template.GetString("metadata", "name"))];
        IEnumerable<JsonNode> claims = templates.Select(template => new JsonObject
        {
            ["name"] = template.GetString("metadata", "name"),
            ["persistentVolumeClaim"] = new JsonObject { ["claimName"] = GetClaimName(round, template, ordinal) },
        });
        IEnumerable<JsonObject> otherVolumes = spec.GetObjects("volumes")
            .Where(volume => !names.Contains(volume.GetString("name")));
        spec["volumes"] = new JsonArray([.. claims, .. otherVolumes.Select(static volume => volume.DeepClone())]);
        string action = $"create Pod {name} in StatefulSet {round.Set.Name}";
        WriteWithEvent(
            round.Set,
            "Create",
            () => Registry.Create(ResourceKinds.Pods, round.Set.Namespace, pod, WriteRequest.Controller),
            _ => $"{action} successful",
            $"{action} failed error"
        );
    }

    private static string GetClaimName(Round round, JsonObject template, int ordinal) =>
        $"{template.GetString("metadata", "name")}-{round.GetPodName(ordinal)}";

    private JsonObject BuildStatus(
        StoredObject set,
        List<StoredObject> pods,
        string currentRevision,
        string updateRevision
    )
    {
        int CountPods(string revision) =>
            pods.Count(pod => !pod.IsBeingDeleted && pod.Labels.GetString(RevisionLabel) == revision);

        long replicas = set.Json.GetNumber("spec", "replicas") ?? 1;
        TimeSpan?[] readyPodWaits =
        [
            .. pods.Select(pod => PodState.GetTimeUntilAvailable(pod.Json, set.Json, Now))
                .Where(static remainingTime => remainingTime is not null),
        ];
        bool isRolloutComplete =
            CountPods(updateRevision) == replicas && readyPodWaits.Length == replicas && pods.Count == replicas;
        if (isRolloutComplete && set.Json.GetString("spec", "updateStrategy", "type") != "OnDelete")
        {
            currentRevision = updateRevision;
        }

        return new JsonObject
        {
            ["observedGeneration"] = set.Json.GetNumber("metadata", "generation"),
            ["replicas"] = pods.Count,
            ["readyReplicas"] = readyPodWaits.Length,
            ["currentReplicas"] = CountPods(currentRevision),
            ["updatedReplicas"] = CountPods(updateRevision),
            ["availableReplicas"] = readyPodWaits.Count(static remainingTime => remainingTime == TimeSpan.Zero),
            ["currentRevision"] = currentRevision,
            ["updateRevision"] = updateRevision,
            ["collisionCount"] = 0,
        };
    }

    /// <summary>The StatefulSet, its revisions, and its Pods by ordinal, as one reconciliation reads them.</summary>
    private sealed record Round(
        StoredObject Set,
        StoredObject CurrentRevision,
        StoredObject UpdateRevision,
        IReadOnlyDictionary<int, StoredObject> Pods
    )
    {
        public int Replicas { get; } = (int)(Set.Json.GetNumber("spec", "replicas") ?? 1);

        public bool IsParallel { get; } = Set.Json.GetString("spec", "podManagementPolicy") == "Parallel";

        public bool IsOnDelete { get; } = Set.Json.GetString("spec", "updateStrategy", "type") == "OnDelete";

        // Pods below this ordinal keep the current template.
        public int Partition { get; } =
            (int)(Set.Json.GetNumber("spec", "updateStrategy", "rollingUpdate", "partition") ?? 0);

        public string GetPodName(int ordinal) => string.Create(CultureInfo.InvariantCulture, $"{Set.Name}-{ordinal}");
    }
}
