using System.Globalization;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Admission;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Patching;

namespace ConsulPets.Sandbox.Store;

/// <summary>
/// Applies the rules for writes of all kinds: defaults, validation, unique IDs, generations, conflicts, finalizers, and
/// grace periods. The API and the controllers write through it.
/// </summary>
/// <param name="addresses">The addresses for Services. By default, they start at 127.0.200.1.</param>
internal sealed class ObjectRegistry(ObjectStore store, TimeProvider clock, ServiceAddresses? addresses = null)
{
    private static readonly string[] ServerFields =
    [
        "uid",
        "creationTimestamp",
        "deletionTimestamp",
        "deletionGracePeriodSeconds",
        "generation",
        "resourceVersion",
    ];

    private readonly ServiceAddresses addresses = addresses ?? new ServiceAddresses(0);

    public ObjectStore Store => store;

    public TimeProvider Clock => clock;

    /// <summary>
    /// Returns an object, or null if it does not exist. The namespace is ignored for cluster-wide kinds.
    /// </summary>
    public StoredObject? Find(ResourceKind kind, string namespaceName, string name) =>
        store.Get(kind.Key(namespaceName, name));

    /// <summary>
    /// Returns the objects of a kind by namespace and name. Without a namespace, it returns the objects of all
    /// namespaces.
    /// </summary>
    public IReadOnlyList<StoredObject> List(ResourceKind kind, string? namespaceName = null) =>
        store.List(kind.Group, kind.Plural, namespaceName).Items;

    /// <param name="namespaceName">The namespace. It is ignored for cluster-wide kinds.</param>
    /// <param name="json">The object. The caller must not change it afterwards.</param>
    /// <returns>The object as it was written, or would be in a dry run.</returns>
    /// <exception cref="ApiException">
    /// The object exists, its namespace does not exist, or a value is invalid.
    /// </exception>
    public StoredObject Create(ResourceKind kind, string namespaceName, JsonObject json, WriteRequest request)
    {
        JsonObject metadata = json.GetOrAddObject("metadata");
        string name = GetOrGenerateName(metadata, kind);
        if (kind.IsNamespaced)
        {
            RequireNamespace(kind, namespaceName, name);
            metadata["namespace"] = namespaceName;
        }

        ObjectKey key = kind.Key(namespaceName, name);
        if (store.Get(key) is not null)
        {
            throw ApiException.AlreadyExists(kind, name);
        }

        if (kind.HasStatus && request.Manager != WriteRequest.Controller.Manager)
        {
            json.Remove("status");
        }

        foreach (string field in ServerFields)
        {
            metadata.Remove(field);
        }

        if (!request.SetsManagedFields)
        {
            metadata.Remove("managedFields");
        }

        metadata["uid"] = Guid.NewGuid().ToString();
        metadata["creationTimestamp"] = JsonText.FormatTimestamp(clock.GetUtcNow());
        if (kind.HasGeneration)
        {
            metadata["generation"] = 1;
        }

        Admit(kind, json, null, request);
        if (request.DryRun)
        {
            return new StoredObject(key, json, 0);
        }

        return store.Write(key, null, json) ?? throw ApiException.AlreadyExists(kind, name);
    }

    /// <summary>Changes an object. If another writer was faster, the change runs again on the latest version.</summary>
    /// <param name="namespaceName">The namespace. It is ignored for cluster-wide kinds.</param>
    /// <param name="change">
    /// Receives a copy of the object and returns the object to write, or null to write nothing. An outdated
    /// <c>resourceVersion</c> is a conflict.
    /// </param>
    /// <returns>The object after the write.</returns>
    /// <exception cref="ApiException">
    /// The object does not exist, the write conflicts, or a value is invalid.
    /// </exception>
    public StoredObject Update(
        ResourceKind kind,
        string namespaceName,
        string name,
        Func<JsonObject, JsonObject?> change,
        WriteRequest request
    )
    {
        while (true)
        {
            StoredObject live = Find(kind, namespaceName, name) ?? throw ApiException.NotFound(kind, name);
            if (change(live.Copy()) is not { } desiredObject)
            {
                return live;
            }

            JsonObject json = Merge(kind, live, desiredObject, request);
            if (JsonNode.DeepEquals(json, live.Json))
            {
                return live;
            }

            if (request.DryRun)
            {
                return new StoredObject(live.Key, json, live.Revision);
            }

            bool isGone = Deletion.IsFinished(kind, json);
            StoredObject? writtenObject = isGone ? store.Remove(live) : store.Write(live.Key, live, json);
            if (writtenObject is not null)
            {
                return writtenObject;
            }
        }
    }

    /// <summary>
    /// Deletes an object. If a grace period or a finalizer keeps the object, it only marks the object.
    /// </summary>
    /// <returns>The object, and whether it is gone.</returns>
    /// <exception cref="ApiException">The object does not exist, or is not the requested one.</exception>
    public (StoredObject Object, bool IsGone) Delete(
        ResourceKind kind,
        string namespaceName,
        string name,
        DeleteRequest request
    )
    {
        while (true)
        {
            StoredObject live = Find(kind, namespaceName, name) ?? throw ApiException.NotFound(kind, name);
            RequirePreconditions(kind, live, request);
            JsonObject json = live.Copy();
            Deletion.Mark(kind, json, request, clock.GetUtcNow());
            bool isGone = Deletion.IsFinished(kind, json);
            if (request.DryRun || (!isGone && JsonNode.DeepEquals(json, live.Json)))
            {
                return (live, isGone);
            }

            StoredObject? writtenObject = isGone ? store.Remove(live) : store.Write(live.Key, live, json);
            if (writtenObject is not null)
            {
                return (writtenObject, isGone);
            }
        }
    }

    private static string GetOrGenerateName(JsonObject metadata, ResourceKind kind)
    {
        if (metadata.GetString("name") is { Length: > 0 } name)
        {
            return name;
        }

        if (metadata.GetString("generateName") is not { Length: > 0 } prefix)
        {
            var problem = new FieldProblem(
                "FieldValueRequired",
                "metadata.name",
                "Required value: name or generateName is required"
            );
            throw ApiException.Invalid(kind, string.Empty, [problem]);
        }

        string generatedName = prefix + RandomSuffix();
        metadata["name"] = generatedName;
        return generatedName;
    }

    /// <summary>
    /// Returns five characters for a generated name. Like Kubernetes, it omits vowels and look-alikes.
    /// </summary>
    internal static string RandomSuffix() => new(Random.Shared.GetItems<char>("bcdfghjklmnpqrstvwxz2456789", 5));

    private static void RequirePreconditions(ResourceKind kind, StoredObject live, DeleteRequest request)
    {
        if (request.Uid is not null && request.Uid != live.Uid)
        {
            throw ApiException.PreconditionFailed(
                kind,
                live.Name,
                "UID",
                request.Uid,
                live.Uid,
                "deleted and then recreated"
            );
        }

        string version = live.Revision.ToString(CultureInfo.InvariantCulture);
        if (request.ResourceVersion is not null && request.ResourceVersion != version)
        {
            throw ApiException.PreconditionFailed(
                kind,
                live.Name,
                "ResourceVersion",
                request.ResourceVersion,
                version,
                "modified"
            );
        }
    }

    private void RequireNamespace(ResourceKind kind, string namespaceName, string name)
    {
        StoredObject namespaceObject = Find(ResourceKinds.Namespaces, string.Empty, namespaceName)
            ?? throw ApiException.NotFound(ResourceKinds.Namespaces, namespaceName);

        if (namespaceObject.IsBeingDeleted)
        {
            throw ApiException.Forbidden(
                kind,
                name,
                $"unable to create new content in namespace {namespaceName} because it is being terminated"
            );
        }
    }

    // Fields that the writer cannot change come from the live object.
    private JsonObject Merge(ResourceKind kind, StoredObject live, JsonObject desiredObject, WriteRequest request)
    {
        JsonObject metadata = desiredObject.GetOrAddObject("metadata");
        string? version = metadata.GetString("resourceVersion");
        if (!string.IsNullOrEmpty(version) && version != live.Revision.ToString(CultureInfo.InvariantCulture))
        {
            throw ApiException.Conflict(kind, live.Name);
        }

        if (metadata.GetString("uid") is { Length: > 0 } uid && uid != live.Uid)
        {
            throw ApiException.Conflict(
                kind,
                live.Name,
                $"Precondition failed: UID in precondition: {uid}, UID in object meta: {live.Uid}"
            );
        }

        if (request.Subresource == "status")
        {
            JsonObject updatedObject = live.Copy();
            updatedObject.SetOrRemove("status", desiredObject["status"]);
            updatedObject["status"].DropNulls();
            if (request.SetsManagedFields)
            {
                updatedObject.GetOrAddObject("metadata").SetOrRemove("managedFields", metadata["managedFields"]);
            }

            RecordManagedFields(kind, live.Json, updatedObject, request);
            return updatedObject;
        }

        foreach (string field in (ReadOnlySpan<string>)["name", "namespace", .. ServerFields])
        {
            metadata.SetOrRemove(field, live.Json.GetNode("metadata", field));
        }

        metadata.SetOrRemove(
            "managedFields",
            metadata["managedFields"] ?? live.Json.GetNode("metadata", "managedFields")
        );
        if (kind.HasStatus)
        {
            desiredObject.SetOrRemove("status", live.Json["status"]);
        }

        Admit(kind, desiredObject, live.Json, request);
        if (kind.HasGeneration && !JsonNode.DeepEquals(desiredObject["spec"], live.Json["spec"]))
        {
            metadata["generation"] = (live.Json.GetNumber("metadata", "generation") ?? 0) + 1;
        }

        return desiredObject;
    }

    private void Admit(ResourceKind kind, JsonObject json, JsonObject? live, WriteRequest request)
    {
        if (kind != ResourceKinds.ControllerRevisions)
        {
            // The data of a ControllerRevision is opaque, so the API server keeps its nulls.
            json.DropNulls();
        }

        json["apiVersion"] = kind.ApiVersion();
        json["kind"] = kind.Kind;
        Defaults.Fill(store, kind, json, live);
        IReadOnlyList<FieldProblem> problems = Validation.FindProblems(kind, json, live);
        if (problems.Count > 0)
        {
            throw ApiException.Invalid(kind, json.GetString("metadata", "name") ?? string.Empty, problems);
        }

        RecordManagedFields(kind, live, json, request);

        // The API server allocates addresses after it has recorded the owners of the fields, so allocated addresses
        // have no owner.
        if (kind == ResourceKinds.Services)
        {
            addresses.Allocate(json, List(kind));
        }
    }

    private void RecordManagedFields(ResourceKind kind, JsonObject? before, JsonObject after, WriteRequest request)
    {
        if (!request.SetsManagedFields && request.Manager is not null)
        {
            var write = new FieldWrite(
                request.Manager,
                kind.ApiVersion(request.Version),
                request.Subresource,
                clock.GetUtcNow()
            );
            ManagedFields.RecordUpdate(before, after, write);
        }
    }
}
