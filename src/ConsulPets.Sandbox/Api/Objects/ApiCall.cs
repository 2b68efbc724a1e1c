using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api.Tables;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Store;
using Microsoft.AspNetCore.Http;

namespace ConsulPets.Sandbox.Api.Objects;

/// <summary>A request for a kind that is served.</summary>
internal sealed record ApiCall(HttpContext Http, RequestInfo Request, ResourceKind Kind)
{
    public IQueryCollection Query => Http.Request.Query;

    /// <summary>Whether the client, like "kubectl get", asks for a table.</summary>
    public bool WantsTable { get; } =
        Http.Request.Headers.Accept.ToString().Split(',')[0].Contains("as=Table", StringComparison.Ordinal);

    public bool IsDryRun => Query["dryRun"] == "All";

    public string ApiVersion => Kind.ApiVersion(Request.Version);

    public WriteRequest WriteOptions =>
        new(FieldManager, Request.Version, Request.Subresource.Length == 0 ? null : Request.Subresource, IsDryRun);

    private string FieldManager => Query.GetString("fieldManager") ?? GetClientName();

    /// <summary>Returns the object in the requested version and form.</summary>
    public ReadOnlyMemory<byte> Serialize(StoredObject item)
    {
        if (WantsTable)
        {
            return JsonSerializer.SerializeToUtf8Bytes(Table.Create(Kind, [item], item.Revision), JsonText.Options);
        }

        if (Request.Version == Kind.Versions[0])
        {
            return item.Utf8;
        }

        JsonObject json = item.Copy();
        json["apiVersion"] = ApiVersion;
        return JsonSerializer.SerializeToUtf8Bytes(json, JsonText.Options);
    }

    public Task AnswerAsync(StoredObject item, int code = 200) => Responses.SendAsync(Http, code, Serialize(item));

    private string GetClientName()
    {
        string product = Http.Request.Headers.UserAgent.ToString().Split('/')[0];
        return product.Length > 0 ? product : "unknown";
    }
}
