using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>One of an object's owner references.</summary>
internal sealed record Owner(string Uid, ObjectKey? Key, bool IsController, bool BlocksDeletion)
{
    public static IEnumerable<Owner> ReadAll(StoredObject item) =>
        item.Json.GetObjects("metadata", "ownerReferences").Select(reference => FromJson(reference, item.Namespace));

    public static Owner? FindController(StoredObject item) =>
        ReadAll(item).FirstOrDefault(static owner => owner.IsController);

    /// <summary>Returns the reference that a controller adds to the objects that it creates.</summary>
    public static JsonObject CreateReference(StoredObject owner) =>
        new()
        {
            ["apiVersion"] = owner.Json.GetString("apiVersion"),
            ["kind"] = owner.Json.GetString("kind"),
            ["name"] = owner.Name,
            ["uid"] = owner.Uid,
            ["controller"] = true,
            ["blockOwnerDeletion"] = true,
        };

    /// <summary>Removes the references to one owner.</summary>
    public static void Remove(JsonObject json, string uid)
    {
        if (json.GetNode("metadata", "ownerReferences") is not JsonArray references)
        {
            return;
        }

        references.RemoveAll(reference => reference.GetString("uid") == uid);
        if (references.Count == 0)
        {
            json.GetOrAddObject("metadata").Remove("ownerReferences");
        }
    }

    private static Owner FromJson(JsonObject reference, string namespaceName)
    {
        ResourceKind? kind = ResourceKinds.FindByKind(reference.GetString("apiVersion"), reference.GetString("kind"));
        string name = reference.GetString("name") ?? string.Empty;
        return new Owner(
            reference.GetString("uid") ?? string.Empty,
            kind?.Key(namespaceName, name),
            IsController: reference.GetBoolean("controller") == true,
            BlocksDeletion: reference.GetBoolean("blockOwnerDeletion") == true
        );
    }
}
