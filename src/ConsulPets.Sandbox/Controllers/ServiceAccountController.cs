using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>Creates the default ServiceAccount and the CA certificate in each namespace.</summary>
internal sealed class ServiceAccountController(ControllerContext context)
    : Controller(
        context,
        "serviceaccount-controller",
        ResourceKinds.Namespaces,
        ResourceKinds.ServiceAccounts,
        ResourceKinds.ConfigMaps
    )
{
    protected override TimeSpan? Sync(StoredObject item)
    {
        if (!item.IsBeingDeleted)
        {
            CreateIfMissing(ResourceKinds.ServiceAccounts, item.Name, "default", []);
            CreateIfMissing(
                ResourceKinds.ConfigMaps,
                item.Name,
                "kube-root-ca.crt",
                new JsonObject { ["data"] = new JsonObject { ["ca.crt"] = Context.CaPem } }
            );
        }

        return null;
    }

    private void CreateIfMissing(ResourceKind kind, string namespaceName, string name, JsonObject json)
    {
        if (Registry.Find(kind, namespaceName, name) is null)
        {
            json["metadata"] = new JsonObject { ["name"] = name };
            Registry.Create(kind, namespaceName, json, WriteRequest.Controller);
        }
    }
}

/// <summary>
/// Writes a token into each Secret that asks for one, and deletes the Secret with its ServiceAccount.
/// </summary>
internal sealed class TokenController(ControllerContext context)
    : Controller(context, "tokens-controller", ResourceKinds.Secrets, ResourceKinds.ServiceAccounts)
{
    private const string AccountUidAnnotation = "kubernetes.io/service-account.uid";

    protected override IEnumerable<StoredObject> ListObjects() =>
        base.ListObjects()
            .Where(static secret => secret.Json.GetString("type") == "kubernetes.io/service-account-token");

    protected override TimeSpan? Sync(StoredObject secret)
    {
        string name = secret.Json.GetString("metadata", "annotations", "kubernetes.io/service-account.name")
            ?? string.Empty;
        StoredObject? account = Registry.Find(ResourceKinds.ServiceAccounts, secret.Namespace, name);
        string? uid = secret.Json.GetString("metadata", "annotations", AccountUidAnnotation);
        if (account is null || (uid is not null && uid != account.Uid))
        {
            Registry.Delete(ResourceKinds.Secrets, secret.Namespace, secret.Name, new DeleteRequest(Uid: secret.Uid));
        }
        else if (secret.Json.GetString("data", "token") is null)
        {
            UpdateObject(secret, json => WriteToken(json, account), WriteRequest.Controller);
        }

        return null;
    }

    private static string ToBase64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    // The API server finds the token in the Secret, so it needs no signature.
    private void WriteToken(JsonObject json, StoredObject account)
    {
        json.GetOrAddObject("metadata", "annotations")[AccountUidAnnotation] = account.Uid;
        JsonObject data = json.GetOrAddObject("data");
        data["ca.crt"] = ToBase64(Context.CaPem);
        data["namespace"] = ToBase64(account.Namespace);
        data["token"] = ToBase64(Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(48)));
    }
}
