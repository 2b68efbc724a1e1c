using System.Text.Json;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// Reads a page of a Kubernetes list with one object in memory at a time. A page of Pods with sidecars has about 10 MB.
/// </summary>
/// <param name="onItem">Receives each object, which is valid only during the call.</param>
internal sealed class ListPage(Action<JsonElement> onItem)
{
    private string? field;

    public bool HasItems { get; private set; }

    /// <summary>The token for the next page. Empty for the last one.</summary>
    public string ContinueToken { get; private set; } = string.Empty;

    /// <exception cref="JsonException">The text is not complete JSON.</exception>
    public Task<long> ReadAsync(Stream json, CancellationToken cancellationToken) =>
        JsonList.ReadTokensAsync(json, Read, cancellationToken);

    private bool Read(ref Utf8JsonReader reader, ReadOnlyMemory<byte> json)
    {
        if (reader.TokenType == JsonTokenType.PropertyName)
        {
            field = reader.GetString();
            HasItems |= field == "items";
        }

        if (reader is not { TokenType: JsonTokenType.StartObject, CurrentDepth: > 0 })
        {
            return true;
        }

        if (!JsonDocument.TryParseValue(ref reader, out JsonDocument? document))
        {
            return false;
        }

        using (document)
        {
            if (field == "items")
            {
                onItem(document.RootElement);
            }
            else if (field == "metadata")
            {
                ContinueToken = document.RootElement.Text("continue");
            }
        }

        return true;
    }
}
