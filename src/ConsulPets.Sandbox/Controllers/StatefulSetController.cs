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

        List<StoredObject> pods = OwnedBy(set, ResourceKinds.Pods, name => Ordinal(set, name) is not null);
        (StoredObject update, IReadOnlyList<StoredObject> revisions) = Revise(set, pods);
        StoredObject current = revisions.FirstOrDefault(revision =>
            revision.Name == set.Json.Text("status", "currentRevision")
        ) ?? update;
        try
        {
            Act(new Round(set, current, update, pods.ToDictionary(pod => Ordinal(set, pod.Name)!.Value)));
        }
        finally
        {
            WriteStatus(set, Status(set, pods, current.Name, update.Name));
        }

        return pods.Select(pod => PodState.UntilAvailable(pod.Json, set.Json, Now))
            .Where(static left => left > TimeSpan.Zero)
            .Min();
    }

    protected override string? RevisionName(StoredObject workload, StoredObject pod) => pod.Labels.Text(RevisionLabel);

    private static int? Ordinal(StoredObject set, string podName) =>
        podName.StartsWith($"{set.Name}-", StringComparison.Ordinal)
        && int.TryParse(
            podName.AsSpan(set.Name.Length + 1),
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out int ordinal
        )
            ? ordinal
            : null;

    private void Act(Round round)
    {
        ChangeClaimOwners(round);
        for (int ordinal = 0; ordinal < round.Replicas; ordinal++)
        {
            if (!Keep(round, ordinal) && !round.IsParallel)
            {
                return;
            }
        }

        IEnumerable<KeyValuePair<int, StoredObject>> condemned = round.Pods.Where(pod => pod.Key >= round.Replicas);
        StoredObject[] surplus =
        [
            .. condemned.OrderByDescending(static pod => pod.Key).Select(static pod => pod.Value),
        ];
        StoredObject? firstUnavailable = surplus.LastOrDefault(pod => !IsAvailable(round, pod));
        foreach (StoredObject pod in surplus)
        {
            // In order, a Pod is removed if it is available, or if it is the one that blocks the others.
            if (!pod.IsBeingDeleted && (round.IsParallel || pod == firstUnavailable || IsAvailable(round, pod)))
            {
                Remove(round, pod);
            }

            if (!round.IsParallel)
            {
                return;
            }
        }

        if (!round.IsOnDelete)
        {
            Roll(round);
        }
    }

    // The set owns the claims that Kubernetes deletes with it, and a surplus Pod those that go with the Pod. Claims
    // without a Pod keep their owner.
    private void ChangeClaimOwners(Round round)
    {
        JsonObject? policy = round.Set.Json.Part("spec", "persistentVolumeClaimRetentionPolicy");
        foreach ((int ordinal, StoredObject pod) in round.Pods)
        {
            StoredObject? owner =
                ordinal >= round.Replicas && policy.Text("whenScaled") == "Delete" ? pod
                : policy.Text("whenDeleted") == "Delete" ? round.Set
                : null;
            foreach (JsonObject template in round.Set.Json.Items("spec", "volumeClaimTemplates"))
            {
                StoredObject? claim = Registry.Find(
                    ResourceKinds.Claims,
                    round.Set.Namespace,
                    ClaimName(round, template, ordinal)
                );
                if (
                    claim is null
                    || Owner.Of(claim).Select(static one => one.Uid).SequenceEqual(owner is null ? [] : [owner.Uid])
                )
                {
                    continue;
                }

                Change(
                    claim,
                    json =>
                    {
                        Owner.Remove(json, round.Set.Uid);
                        Owner.Remove(json, pod.Uid);
                        if (owner is not null)
                        {
                            json.Make("metadata")["ownerReferences"] = new JsonArray(Owner.Reference(owner));
                        }
                    },
                    WriteRequest.Controller
                );
            }
        }
    }

    // Returns whether the next Pod may be handled.
    private bool Keep(Round round, int ordinal)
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
                Remove(round, pod);
            }

            return false;
        }

        if (PodState.Phase(pod.Json) == "Pending")
        {
            CreateClaims(round, ordinal);
        }

        return IsAvailable(round, pod);
    }

    private void Roll(Round round)
    {
        for (int ordinal = round.Replicas - 1; ordinal >= round.Partition; ordinal--)
        {
            // A Pod that was created in this round is not available yet.
            StoredObject? pod = round.Pods.GetValueOrDefault(ordinal);
            if (pod is { IsBeingDeleted: false } && pod.Labels.Text(RevisionLabel) != round.Update.Name)
            {
                Remove(round, pod);
                return;
            }

            if (pod is null || !IsAvailable(round, pod))
            {
                return;
            }
        }
    }

    private bool IsAvailable(Round round, StoredObject pod) =>
        !pod.IsBeingDeleted && PodState.UntilAvailable(pod.Json, round.Set.Json, Now) == TimeSpan.Zero;

    private void Remove(Round round, StoredObject pod)
    {
        string what = $"delete Pod {pod.Name} in StatefulSet {round.Set.Name}";
        Do(round.Set, "Delete", () => Delete(pod), _ => $"{what} successful", $"{what} failed error");
    }

    private void CreateClaims(Round round, int ordinal)
    {
        foreach (JsonObject template in round.Set.Json.Items("spec", "volumeClaimTemplates"))
        {
            string name = ClaimName(round, template, ordinal);
            if (Registry.Find(ResourceKinds.Claims, round.Set.Namespace, name) is not null)
            {
                continue;
            }

            var claim = (JsonObject)template.DeepClone();
            claim.Remove("status");
            claim.Make("metadata")["name"] = name;
            foreach ((string label, string value) in round.Set.Json.Map("spec", "selector", "matchLabels"))
            {
                claim.Make("metadata", "labels")[label] = value;
            }

            string end = $"Pod {round.PodName(ordinal)} in StatefulSet {round.Set.Name}";
            Do(
                round.Set,
                "Create",
                () => Registry.Create(ResourceKinds.Claims, round.Set.Namespace, claim, WriteRequest.Controller),
                _ => $"create Claim {name} {end} success",
                $"create Claim {name} for {end} failed error"
            );
        }
    }

    private void CreatePod(Round round, int ordinal)
    {
        StoredObject revision = !round.IsOnDelete && ordinal < round.Partition ? round.Current : round.Update;
        JsonObject pod = PodFromTemplate(round.Set, revision.Json.Part("data", "spec", "template")!, revision.Name);
        string name = round.PodName(ordinal);
        pod.Make("metadata")["name"] = name;
        JsonObject labels = pod.Make("metadata", "labels");
        labels["statefulset.kubernetes.io/pod-name"] = name;
        labels["apps.kubernetes.io/pod-index"] = ordinal.ToString(CultureInfo.InvariantCulture);
        JsonObject spec = pod.Make("spec");
        spec["hostname"] = name;
        if (round.Set.Json.Text("spec", "serviceName") is { Length: > 0 } service)
        {
            spec["subdomain"] = service;
        }

        // A claim replaces a volume of the template with the same name.
        JsonObject[] templates = [.. round.Set.Json.Items("spec", "volumeClaimTemplates")];
        string?[] names = [.. templates.Select(static template => template.Text("metadata", "name"))];
        IEnumerable<JsonNode> claims = templates.Select(template => new JsonObject
        {
            ["name"] = template.Text("metadata", "name"),
            ["persistentVolumeClaim"] = new JsonObject { ["claimName"] = ClaimName(round, template, ordinal) },
        });
        IEnumerable<JsonObject> others = spec.Items("volumes").Where(volume => !names.Contains(volume.Text("name")));
        spec["volumes"] = new JsonArray([.. claims, .. others.Select(static volume => volume.DeepClone())]);
        string what = $"create Pod {name} in StatefulSet {round.Set.Name}";
        Do(
            round.Set,
            "Create",
            () => Registry.Create(ResourceKinds.Pods, round.Set.Namespace, pod, WriteRequest.Controller),
            _ => $"{what} successful",
            $"{what} failed error"
        );
    }

    private static string ClaimName(Round round, JsonObject template, int ordinal) =>
        $"{template.Text("metadata", "name")}-{round.PodName(ordinal)}";

    private JsonObject Status(StoredObject set, List<StoredObject> pods, string current, string update)
    {
        int Count(string revision) =>
            pods.Count(pod => !pod.IsBeingDeleted && pod.Labels.Text(RevisionLabel) == revision);

        long replicas = set.Json.Number("spec", "replicas") ?? 1;
        TimeSpan?[] ready =
        [
            .. pods.Select(pod => PodState.UntilAvailable(pod.Json, set.Json, Now))
                .Where(static left => left is not null),
        ];
        bool isRolled = Count(update) == replicas && ready.Length == replicas && pods.Count == replicas;
        if (isRolled && set.Json.Text("spec", "updateStrategy", "type") != "OnDelete")
        {
            current = update;
        }

        return new JsonObject
        {
            ["observedGeneration"] = set.Json.Number("metadata", "generation"),
            ["replicas"] = pods.Count,
            ["readyReplicas"] = ready.Length,
            ["currentReplicas"] = Count(current),
            ["updatedReplicas"] = Count(update),
            ["availableReplicas"] = ready.Count(static left => left == TimeSpan.Zero),
            ["currentRevision"] = current,
            ["updateRevision"] = update,
            ["collisionCount"] = 0,
        };
    }

    private sealed record Round(
        StoredObject Set,
        StoredObject Current,
        StoredObject Update,
        IReadOnlyDictionary<int, StoredObject> Pods
    )
    {
        public int Replicas { get; } = (int)(Set.Json.Number("spec", "replicas") ?? 1);

        public bool IsParallel { get; } = Set.Json.Text("spec", "podManagementPolicy") == "Parallel";

        public bool IsOnDelete { get; } = Set.Json.Text("spec", "updateStrategy", "type") == "OnDelete";

        // Pods below this ordinal keep the current template.
        public int Partition { get; } =
            (int)(Set.Json.Number("spec", "updateStrategy", "rollingUpdate", "partition") ?? 0);

        public string PodName(int ordinal) => string.Create(CultureInfo.InvariantCulture, $"{Set.Name}-{ordinal}");
    }
}
