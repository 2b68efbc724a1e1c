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
    ResourceKind related
) : Controller(context, name, kind, ResourceKinds.Pods, ResourceKinds.ControllerRevisions, related)
{
    /// <summary>The label with the revision that a Pod was created from.</summary>
    protected const string RevisionLabel = "controller-revision-hash";

    /// <summary>
    /// Returns the objects that a workload owns. Adopts orphans that its selector matches, and releases objects that it
    /// no longer matches.
    /// </summary>
    protected List<StoredObject> OwnedBy(
        StoredObject workload,
        ResourceKind ownedKind,
        Func<string, bool>? isOwnName = null
    )
    {
        ObjectSelector selector = ObjectSelector.OfManifest(workload.Json.Part("spec", "selector"));
        var owned = new List<StoredObject>();
        foreach (StoredObject item in Registry.List(ownedKind, workload.Namespace))
        {
            Owner? owner = Owner.ControllerOf(item);
            if (owner is null ? item.IsBeingDeleted : owner.Uid != workload.Uid)
            {
                continue;
            }

            bool isMatch = selector.Matches(item.Json) && isOwnName?.Invoke(item.Name) != false;
            if (isMatch == owner is null)
            {
                Change(item, json => ChangeOwner(json, workload, isMatch), WriteRequest.Controller);
            }

            if (isMatch)
            {
                owned.Add(item);
            }
        }

        return owned;
    }

    /// <summary>
    /// Returns the revision of the current template, and all revisions. Deletes old revisions that no Pod uses.
    /// </summary>
    protected (StoredObject Latest, IReadOnlyList<StoredObject> All) Revise(
        StoredObject workload,
        IReadOnlyList<StoredObject> pods
    )
    {
        List<StoredObject> all = [.. OwnedBy(workload, ResourceKinds.ControllerRevisions).OrderBy(Number)];
        var template = (JsonObject)workload.Json.Part("spec", "template")!.DeepClone();
        template["$patch"] = "replace";
        var data = new JsonObject { ["spec"] = new JsonObject { ["template"] = template } };
        long next = all.Count == 0 ? 1 : Number(all[^1]) + 1;
        StoredObject? latest = all.LastOrDefault(revision => JsonNode.DeepEquals(revision.Json["data"], data));
        if (latest is null)
        {
            latest = CreateRevision(workload, data, next);
            all.Add(latest);
        }
        else if (latest != all[^1])
        {
            // After a rollback, the old revision is in use again under a new number.
            Change(latest, json => json["revision"] = next, WriteRequest.Controller);
        }

        HashSet<string?> used =
        [
            latest.Name,
            workload.Json.Text("status", "currentRevision"),
            .. pods.Select(pod => RevisionName(workload, pod)),
        ];
        StoredObject[] unused = [.. all.Where(revision => !used.Contains(revision.Name))];
        foreach (StoredObject old in unused.SkipLast((int)(workload.Json.Number("spec", "revisionHistoryLimit") ?? 10)))
        {
            Registry.Delete(ResourceKinds.ControllerRevisions, workload.Namespace, old.Name, new DeleteRequest());
        }

        return (latest, all);
    }

    /// <summary>Returns the name of the revision that a Pod was created from.</summary>
    protected abstract string? RevisionName(StoredObject workload, StoredObject pod);

    protected static JsonObject PodFromTemplate(StoredObject workload, JsonObject template, string revision)
    {
        var pod = (JsonObject)template.DeepClone();
        pod.Remove("$patch");
        JsonObject metadata = pod.Make("metadata");
        metadata.Remove("name");
        metadata["generateName"] = $"{workload.Name}-";
        metadata["ownerReferences"] = new JsonArray(Owner.Reference(workload));
        metadata.Make("labels")[RevisionLabel] = revision;
        return pod;
    }

    /// <summary>Creates or deletes an object for a workload, and records the result as an event.</summary>
    protected void Do(
        StoredObject workload,
        string verb,
        Func<StoredObject> write,
        Func<string, string> describe,
        string failure
    )
    {
        try
        {
            StoredObject written = write();
            Event(workload, "Normal", $"Successful{verb}", describe(written.Name));
        }
        catch (ApiException refusal) when (refusal.Code != 404 && refusal.Reason != "AlreadyExists")
        {
            Event(workload, "Warning", $"Failed{verb}", $"{failure}: {refusal.Message}");
            throw;
        }
    }

    protected StoredObject Delete(StoredObject pod) =>
        Registry.Delete(ResourceKinds.Pods, pod.Namespace, pod.Name, new DeleteRequest(Uid: pod.Uid)).Object;

    protected void WriteStatus(StoredObject workload, JsonObject status) =>
        Change(workload, json => json["status"] = status.DeepClone(), WriteRequest.Status);

    private static long Number(StoredObject revision) => revision.Json.Number("revision") ?? 0;

    private void ChangeOwner(JsonObject json, StoredObject workload, bool isAdopted)
    {
        Owner.Remove(json, workload.Uid);

        // A workload that was deleted with --cascade=orphan must not adopt its Pods again.
        if (isAdopted && Registry.Store.Get(workload.Key) is { IsBeingDeleted: false } live && live.Uid == workload.Uid)
        {
            IEnumerable<JsonNode> others = json.Items("metadata", "ownerReferences")
                .Select(static one => one.DeepClone());
            json.Make("metadata")["ownerReferences"] = new JsonArray([.. others, Owner.Reference(workload)]);
        }
    }

    private StoredObject CreateRevision(StoredObject workload, JsonObject data, long number)
    {
        string hash = Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes(data.ToJsonString())).AsSpan(0, 5)
        );
        var labels = (JsonObject)(data.Part("spec", "template", "metadata", "labels") ?? []).DeepClone();
        labels[hashLabel] = hash;
        var metadata = new JsonObject
        {
            ["name"] = $"{workload.Name}-{hash}",
            ["labels"] = labels,
            ["ownerReferences"] = new JsonArray(Owner.Reference(workload)),
        };
        if (workload.Json.Part("metadata", "annotations") is { } annotations)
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
