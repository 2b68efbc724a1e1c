using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>
/// Deletes objects whose owners are gone, and completes deletions that wait for dependents or orphan them.
/// </summary>
internal sealed class GarbageController(ControllerContext context)
    : Controller(context, "garbage-collector-controller", Kinds[0], Kinds)
{
    private static readonly ResourceKind[] Kinds =
    [
        .. ResourceKinds.All.Where(static kind => kind != ResourceKinds.Events),
    ];

    private ILookup<string, (StoredObject Item, Owner Owner)>? dependentsByOwnerUid;

    protected override void BeginRound() =>
        dependentsByOwnerUid = ListObjects()
            .SelectMany(static item => Owner.ReadAll(item).Select(owner => (Item: item, Owner: owner)))
            .ToLookup(static pair => pair.Owner.Uid);

    protected override IEnumerable<StoredObject> ListObjects() => Kinds.SelectMany(kind => Registry.List(kind));

    protected override TimeSpan? Sync(StoredObject item)
    {
        if (item.IsBeingDeleted)
        {
            FinishDeletion(item);
            return null;
        }

        Owner[] owners = [.. Owner.ReadAll(item)];
        if (owners.Length > 0 && owners.All(IsGone))
        {
            Registry.Delete(
                ResourceKinds.Find(item.Key.Group, item.Key.Resource)!,
                item.Namespace,
                item.Name,
                new DeleteRequest(Uid: item.Uid)
            );
        }

        return null;
    }

    private static void RemoveFinalizers(JsonObject json) =>
        (json.GetNode("metadata", "finalizers") as JsonArray)?.RemoveAll(static name =>
            name.GetString() is Deletion.Orphan or Deletion.Foreground
        );

    private static bool HasFinalizer(StoredObject item, string finalizer) =>
        item.Json.GetStrings("metadata", "finalizers").Contains(finalizer);

    // An owner that is deleted in the foreground waits for its dependents, so they count as abandoned too.
    private bool IsGone(Owner owner)
    {
        if (owner.Key is null)
        {
            // The API server does not know this kind, so it cannot check the owner.
            return false;
        }

        StoredObject? ownerObject = Registry.Store.Get(owner.Key);
        if (ownerObject is null || ownerObject.Uid != owner.Uid)
        {
            return true;
        }

        return owner.BlocksDeletion && ownerObject.IsBeingDeleted && HasFinalizer(ownerObject, Deletion.Foreground);
    }

    private void FinishDeletion(StoredObject item)
    {
        bool isOrphaning = HasFinalizer(item, Deletion.Orphan);
        if (!isOrphaning && !HasFinalizer(item, Deletion.Foreground))
        {
            return;
        }

        StoredObject[] remainingDependents =
        [
            .. dependentsByOwnerUid!
                [item.Uid]
                .Where(pair => isOrphaning || pair.Owner.BlocksDeletion)
                .Select(static pair => pair.Item),
        ];
        if (isOrphaning)
        {
            foreach (StoredObject dependent in remainingDependents)
            {
                UpdateObject(dependent, json => Owner.Remove(json, item.Uid), WriteRequest.Controller);
            }
        }

        // The finalizer is removed in a round that finds no dependents, so no dependent that was created in the
        // meantime is lost.
        if (remainingDependents.Length == 0)
        {
            UpdateObject(item, RemoveFinalizers, WriteRequest.Controller);
        }
    }
}
