using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Sandbox.Store;

/// <summary>One version of an object. It is immutable: to change it, write a changed <see cref="Copy"/>.</summary>
/// <param name="json">
/// The object, including its <c>resourceVersion</c>. The caller must not change it afterwards.
/// </param>
/// <param name="revision">The revision of the store that wrote it.</param>
internal sealed class StoredObject(ObjectKey key, JsonObject json, long revision)
{
    private byte[]? utf8;

    public ObjectKey Key => key;

    /// <summary>The object. Do not change it.</summary>
    public JsonObject Json => json;

    /// <summary>The revision of the store that wrote it, which is also its <c>resourceVersion</c>.</summary>
    public long Revision => revision;

    /// <summary>The namespace. Empty for cluster-wide kinds.</summary>
    public string Namespace => key.Namespace;

    public string Name => key.Name;

    public string Uid => json.GetString("metadata", "uid") ?? string.Empty;

    /// <summary>Whether the object waits for a grace period or a finalizer before it is removed.</summary>
    public bool IsBeingDeleted => json.GetString("metadata", "deletionTimestamp") is not null;

    public JsonObject? Labels => json.GetObject("metadata", "labels");

    /// <summary>The serialized object. It is cached because lists and watches send an object often.</summary>
    public ReadOnlyMemory<byte> Utf8 => utf8 ??= JsonSerializer.SerializeToUtf8Bytes(json, JsonText.Options);

    /// <summary>Returns a copy that can be changed.</summary>
    public JsonObject Copy() => (JsonObject)json.DeepClone();
}
