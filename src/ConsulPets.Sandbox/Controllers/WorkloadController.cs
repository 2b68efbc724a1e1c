using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>What StatefulSets and DaemonSets share: owned objects, revisions of the template, and the status.</summary>
internal abstract class WorkloadController(
    ControllerContext context,
    string name,
    ResourceKind kind,
    string hashLabel,
    ResourceKind relatedKind
) : Controller(context, name, kind, ResourceKinds.Pods, ResourceKinds.ControllerRevisions, relatedKind)
{
    /// <summary>The label with the revision that a Pod was created from.</summary>
    protected const string RevisionLabel = "controller-revision-hash";

    /// <summary>
    /// Returns the objects that a workload owns. Adopts orphans that its selector matches, and releases objects that it
    /// no longer matches.
    /// </summary>
    protected List<StoredObject> SyncOwnership(
        StoredObject workload,
        ResourceKind ownedKind,
        Func<string, bool>? matchesName = null
    )
    {
        ObjectSelector selector = ObjectSelector.FromManifest(workload.Json.GetObject("spec", "selector"));
        var ownedObjects = new List<StoredObject>();
        foreach (StoredObject item in Registry.List(ownedKind, workload.Namespace))
        {
            Owner? owner = Owner.FindController(item);
            bool isOwned = owner is not null && owner.Uid == workload.Uid;
            bool canAdopt = owner is null && !item.IsBeingDeleted;
            if (!isOwned && !canAdopt)
            {
                continue;
            }

            bool isMatch = selector.Matches(item.Json) && (matchesName is null || matchesName(item.Name));
            bool shouldAdopt = canAdopt && isMatch;
            bool shouldRelease = isOwned && !isMatch;
            if (shouldAdopt || shouldRelease)
            {
                UpdateObject(item, json => ChangeOwner(json, workload, isMatch), WriteRequest.Controller);
            }

            if (isMatch)
            {
                ownedObjects.Add(item);
            }
        }

        return ownedObjects;
    }

    /// <summary>
    /// Returns the revision of the current template, and all revisions. Deletes old revisions that no Pod uses.
    /// </summary>
    protected (StoredObject Latest, IReadOnlyList<StoredObject> All) SyncRevisions(
        StoredObject workload,
        IReadOnlyList<StoredObject> pods
    )
    {
        List<StoredObject> revisions =
        [
            .. SyncOwnership(workload, ResourceKinds.ControllerRevisions).OrderBy(GetRevisionNumber),
        ];
        var template = (JsonObject)workload.Json.GetObject("spec", "template")!.DeepClone();
        template["$patch"] = "replace";
        var data = new JsonObject { ["spec"] = new JsonObject { ["template"] = template } };
        long nextNumber = revisions.Count == 0 ? 1 : GetRevisionNumber(revisions[^1]) + 1;
        StoredObject? latestRevision = revisions.LastOrDefault(revision =>
            JsonNode.DeepEquals(revision.Json["data"], data)
        );
        if (latestRevision is null)
        {
            latestRevision = CreateRevision(workload, data, nextNumber);
            revisions.Add(latestRevision);
        }
        else if (latestRevision != revisions[^1])
        {
            // After a rollback, the old revision is in use again under a new number.
            UpdateObject(latestRevision, json => json["revision"] = nextNumber, WriteRequest.Controller);
        }

        HashSet<string?> usedNames =
        [
            latestRevision.Name,
            workload.Json.GetString("status", "currentRevision"),
            .. pods.Select(pod => GetRevisionName(workload, pod)),
        ];
        StoredObject[] unusedRevisions = [.. revisions.Where(revision => !usedNames.Contains(revision.Name))];
        int historyLimit = (int)(workload.Json.GetNumber("spec", "revisionHistoryLimit") ?? 10);
        foreach (StoredObject oldRevision in unusedRevisions.SkipLast(historyLimit))
        {
            Registry.Delete(
                ResourceKinds.ControllerRevisions,
                workload.Namespace,
                oldRevision.Name,
                new DeleteRequest()
            );
        }

        return (latestRevision, revisions);
    }

    /// <summary>Returns the name of the revision that a Pod was created from.</summary>
    protected abstract string? GetRevisionName(StoredObject workload, StoredObject pod);

    protected static JsonObject BuildPod(StoredObject workload, JsonObject template, string revision)
    {
        var pod = (JsonObject)template.DeepClone();
        pod.Remove("$patch");
        JsonObject metadata = pod.GetOrAddObject("metadata");
        metadata.Remove("name");
        metadata["generateName"] = $"{workload.Name}-";
        metadata["ownerReferences"] = new JsonArray(Owner.CreateReference(workload));
        metadata.GetOrAddObject("labels")[RevisionLabel] = revision;
        return pod;
    }

    /// <summary>Creates or deletes an object for a workload, and records the result as an event.</summary>
    protected void WriteWithEvent(
        StoredObject workload,
        string verb,
        Func<StoredObject> write,
        Func<string, string> describeSuccess,
        string failurePrefix
    )
    {
        try
        {
            StoredObject writtenObject = write();
            RecordEvent(workload, "Normal", $"Successful{verb}", describeSuccess(writtenObject.Name));
        }
        catch (ApiException exception) when (exception.Code != 404 && exception.Reason != "AlreadyExists")
        {
            RecordEvent(workload, "Warning", $"Failed{verb}", $"{failurePrefix}: {exception.Message}");
            throw;
        }
    }

    protected StoredObject DeletePod(StoredObject pod) =>
        Registry.Delete(ResourceKinds.Pods, pod.Namespace, pod.Name, new DeleteRequest(Uid: pod.Uid)).Object;

    protected void WriteStatus(StoredObject workload, JsonObject status) =>
        UpdateObject(workload, json => json["status"] = status.DeepClone(), WriteRequest.Status);

    /// <summary>Returns null if no ready Pod is still waiting for <c>minReadySeconds</c> to pass.</summary>
    protected TimeSpan? FindTimeUntilNextAvailablePod(StoredObject workload, IEnumerable<StoredObject> pods) =>
        pods.Select(pod => PodState.GetTimeUntilAvailable(pod.Json, workload.Json, Now))
            .Where(static remainingTime => remainingTime is not null && remainingTime.Value > TimeSpan.Zero)
            .Min();

    private static long GetRevisionNumber(StoredObject revision) => revision.Json.GetNumber("revision") ?? 0;

    private void ChangeOwner(JsonObject json, StoredObject workload, bool isAdopted)
    {
        Owner.Remove(json, workload.Uid);

        if (!isAdopted)
        {
            return;
        }

        // A workload that was deleted with --cascade=orphan must not adopt its Pods again.
        StoredObject? liveWorkload = Registry.Store.Get(workload.Key);
        if (liveWorkload is { IsBeingDeleted: false } && liveWorkload.Uid == workload.Uid)
        {
            IEnumerable<JsonNode> otherReferences = json.GetObjects("metadata", "ownerReferences")
                .Select(static reference => reference.DeepClone());
            json.GetOrAddObject("metadata")["ownerReferences"] = new JsonArray([
                .. otherReferences,
                Owner.CreateReference(workload),
            ]);
        }
    }

    private StoredObject CreateRevision(StoredObject workload, JsonObject data, long number)
    {
        string hash = Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes(data.ToJsonString())).AsSpan(0, 5)
        );
        var labels = (JsonObject)(data.GetObject("spec", "template", "metadata", "labels") ?? []).DeepClone();
        labels[hashLabel] = hash;
        var metadata = new JsonObject
        {
            ["name"] = $"{workload.Name}-{hash}",
            ["labels"] = labels,
            ["ownerReferences"] = new JsonArray(Owner.CreateReference(workload)),
        };
        if (workload.Json.GetObject("metadata", "annotations") is { } annotations)
        {
            metadata["annotations"] = annotations.DeepClone();
        }

        var revision = new JsonObject
        {
            ["metadata"] = metadata,
            ["data"] = data,
            ["revision"] = number,
        };
        return Registry.Create(
            ResourceKinds.ControllerRevisions,
            workload.Namespace,
            revision,
            WriteRequest.Controller
        );
    }
}
