using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Patching;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Api.Objects;

/// <summary>Answers create, update, patch, and delete.</summary>
internal sealed class ObjectWriter(ObjectRegistry registry)
{
    public async Task CreateAsync(ApiCall call)
    {
        JsonObject json = await ReadBodyAsync(call);
        StoredObject item = registry.Create(call.Kind, call.Request.Namespace, json, call.WriteOptions);
        await call.AnswerAsync(item, 201);
    }

    public async Task UpdateAsync(ApiCall call)
    {
        JsonObject json = await ReadBodyAsync(call);
        await call.AnswerAsync(Update(call, _ => (JsonObject)json.DeepClone()));
    }

    public async Task PatchAsync(ApiCall call)
    {
        JsonNode patch = await call.Http.Request.ReadJsonAsync()
            ?? throw ApiException.BadRequest("the body must be a patch");
        string type = (call.Http.Request.ContentType ?? string.Empty).Split(';')[0];
        switch (type, patch)
        {
            case ("application/apply-patch+yaml", JsonObject desiredObject):
                (StoredObject appliedObject, bool isNew) = Apply(call, desiredObject);
                await call.AnswerAsync(appliedObject, isNew ? 201 : 200);
                break;
            case ("application/merge-patch+json", JsonObject changes):
                await call.AnswerAsync(Update(call, live => ObjectPatch.Apply(live, changes)));
                break;
            case ("application/strategic-merge-patch+json", JsonObject changes):
                await call.AnswerAsync(Update(call, live => ObjectPatch.Apply(live, changes, isStrategic: true)));
                break;
            default:
                throw new ApiException(415, "UnsupportedMediaType", $"a patch of type \"{type}\" is not supported");
        }
    }

    /// <summary>Answers "kubectl scale", which reads and sets only the number of replicas.</summary>
    public async Task ScaleAsync(ApiCall call)
    {
        JsonObject? desiredScale = call.Request.Verb == "get" ? null : await call.Http.Request.ReadObjectAsync();
        JsonObject? SetReplicas(JsonObject live)
        {
            // Go clients omit a zero. A patch keeps what it omits.
            long? defaultReplicas = call.Request.Verb == "update" ? 0 : live.GetNumber("spec", "replicas");
            live.GetOrAddObject("spec")["replicas"] = desiredScale.GetNumber("spec", "replicas") ?? defaultReplicas;
            return live;
        }

        StoredObject item = registry.Update(
            call.Kind,
            call.Request.Namespace,
            call.Request.Name,
            live => desiredScale is null ? null : SetReplicas(live),
            call.WriteOptions
        );
        await Responses.SendAsync(
            call.Http,
            200,
            new JsonObject
            {
                ["kind"] = "Scale",
                ["apiVersion"] = "autoscaling/v1",
                ["metadata"] = new JsonObject { ["name"] = item.Name, ["namespace"] = item.Namespace },
                ["spec"] = new JsonObject { ["replicas"] = item.Json.GetNumber("spec", "replicas") },
                ["status"] = new JsonObject { ["replicas"] = item.Json.GetNumber("status", "replicas") ?? 0 },
            }
        );
    }

    public async Task DeleteAsync(ApiCall call)
    {
        JsonObject? options = await call.Http.Request.ReadObjectAsync();
        (StoredObject item, _) = registry.Delete(
            call.Kind,
            call.Request.Namespace,
            call.Request.Name,
            ReadDeleteOptions(call, options)
        );
        await call.AnswerAsync(item);
    }

    /// <summary>Reads DeleteOptions, which clients send in the body or in the query.</summary>
    public static DeleteRequest ReadDeleteOptions(ApiCall call, JsonObject? options) =>
        new(
            options.GetNumber("gracePeriodSeconds") ?? call.Query.GetNumber("gracePeriodSeconds"),
            options.GetString("propagationPolicy") ?? call.Query.GetString("propagationPolicy"),
            options.GetString("preconditions", "uid"),
            options.GetString("preconditions", "resourceVersion"),
            call.IsDryRun || options.GetStrings("dryRun").Any()
        );

    private static async Task<JsonObject> ReadBodyAsync(ApiCall call)
    {
        JsonObject json = await call.Http.Request.ReadObjectAsync()
            ?? throw ApiException.BadRequest("the body must be an object");
        RequireSame("kind", json.GetString("kind"), call.Kind.Kind);
        RequireSame("apiVersion", json.GetString("apiVersion"), call.ApiVersion);
        RequireSameNamespaceAndName(call, json);
        return json;
    }

    private static void RequireSameNamespaceAndName(ApiCall call, JsonObject json)
    {
        if (call.Kind.IsNamespaced)
        {
            RequireSame("metadata.namespace", json.GetString("metadata", "namespace"), call.Request.Namespace);
        }

        if (call.Request.Name.Length > 0)
        {
            RequireSame("metadata.name", json.GetString("metadata", "name"), call.Request.Name);
        }
    }

    private static void RequireSame(string field, string? bodyValue, string urlValue)
    {
        if (!string.IsNullOrEmpty(bodyValue) && bodyValue != urlValue)
        {
            throw ApiException.BadRequest($"{field} is \"{bodyValue}\" in the body, and \"{urlValue}\" in the URL");
        }
    }

    private StoredObject Update(ApiCall call, Func<JsonObject, JsonObject> change) =>
        registry.Update(call.Kind, call.Request.Namespace, call.Request.Name, change, call.WriteOptions);

    private (StoredObject Written, bool IsNew) Apply(ApiCall call, JsonObject desiredObject)
    {
        string manager = call.Query.GetString("fieldManager")
            ?? throw ApiException.BadRequest("fieldManager is required for apply patch");
        RequireSameNamespaceAndName(call, desiredObject);
        WriteRequest request = call.WriteOptions with { SetsManagedFields = true };
        var write = new FieldWrite(manager, call.ApiVersion, request.Subresource, registry.Clock.GetUtcNow());
        JsonObject Merge(JsonObject? live) =>
            ServerSideApply.Apply(live, (JsonObject)desiredObject.DeepClone(), write, call.Query.IsFlagSet("force"));

        while (true)
        {
            try
            {
                return (registry.Update(call.Kind, call.Request.Namespace, call.Request.Name, Merge, request), false);
            }
            catch (ApiException exception) when (exception.Code == 404 && request.Subresource is null)
            {
                // An object that does not exist is created.
            }

            try
            {
                JsonObject newObject = Merge(null);
                newObject.GetOrAddObject("metadata")["name"] = call.Request.Name;
                return (registry.Create(call.Kind, call.Request.Namespace, newObject, request), true);
            }
            catch (ApiException exception) when (exception.Reason == "AlreadyExists")
            {
                // It was created in the meantime, so it is updated.
            }
        }
    }
}
