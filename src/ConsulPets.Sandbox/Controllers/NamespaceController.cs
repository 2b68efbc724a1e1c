using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>Deletes the content of a namespace that is being deleted, then the namespace.</summary>
internal sealed class NamespaceController(ControllerContext context)
    : Controller(context, "namespace-controller", ResourceKinds.Namespaces, Kinds)
{
    private static readonly ResourceKind[] Kinds = [.. ResourceKinds.All.Where(static kind => kind.IsNamespaced)];

    protected override TimeSpan? Sync(StoredObject item)
    {
        if (!item.IsBeingDeleted)
        {
            return null;
        }

        bool isEmpty = true;
        foreach (ResourceKind kind in Kinds)
        {
            foreach (StoredObject content in Registry.List(kind, item.Name))
            {
                isEmpty = false;
                if (!content.IsBeingDeleted)
                {
                    Registry.Delete(kind, item.Name, content.Name, new DeleteRequest(Uid: content.Uid));
                }
            }
        }

        if (isEmpty)
        {
            UpdateObject(
                item,
                static json => json.GetOrAddObject("spec")["finalizers"] = new JsonArray(),
                WriteRequest.Controller
            );
        }

        return null;
    }
}
