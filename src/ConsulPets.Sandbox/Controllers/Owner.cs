using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>One of an object's owner references.</summary>
internal sealed record Owner(string Uid, ObjectKey? Key, bool IsController, bool BlocksDeletion)
{
    public static IEnumerable<Owner> Of(StoredObject item) =>
        item.Json.Items("metadata", "ownerReferences").Select(reference => FromJson(reference, item.Namespace));

    public static Owner? ControllerOf(StoredObject item) => Of(item).FirstOrDefault(static owner => owner.IsController);

    /// <summary>Returns the reference that a controller adds to the objects that it creates.</summary>
    public static JsonObject Reference(StoredObject owner) =>
        new()
        {
            ["apiVersion"] = owner.Json.Text("apiVersion"),
            ["kind"] = owner.Json.Text("kind"),
            ["name"] = owner.Name,
            ["uid"] = owner.Uid,
            ["controller"] = true,
            ["blockOwnerDeletion"] = true,
        };

    /// <summary>Removes the references to one owner.</summary>
    public static void Remove(JsonObject json, string uid)
    {
        if (json.At("metadata", "ownerReferences") is not JsonArray references)
        {
            return;
        }

        references.RemoveAll(reference => reference.Text("uid") == uid);
        if (references.Count == 0)
        {
            json.Make("metadata").Remove("ownerReferences");
        }
    }

    private static Owner FromJson(JsonObject reference, string namespaceName)
    {
        ResourceKind? kind = ResourceKinds.OfManifest(reference.Text("apiVersion"), reference.Text("kind"));
        string name = reference.Text("name") ?? string.Empty;
        return new Owner(
            reference.Text("uid") ?? string.Empty,
            kind?.Key(namespaceName, name),
            IsController: reference.Truth("controller") == true,
            BlocksDeletion: reference.Truth("blockOwnerDeletion") == true
        );
    }
}
