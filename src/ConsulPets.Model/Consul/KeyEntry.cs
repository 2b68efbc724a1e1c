using System.Text.Json;

namespace ConsulPets.Consul;

/// <summary>Where Consul Enterprise stores a key.</summary>
internal sealed record KeyScope(string Partition, string Namespace)
{
    public static readonly KeyScope Default = new("default", "default");

    /// <summary>The scope as the end of a URL's query.</summary>
    public string Query => $"&ns={Uri.EscapeDataString(Namespace)}&partition={Uri.EscapeDataString(Partition)}";
}

/// <summary>An entry of Consul's key/value store.</summary>
internal sealed record KeyEntry(string Name, byte[] Value)
{
    // The default limits of a transaction. Newer versions allow 128 operations.
    public const int MaxTransactionOperations = 64;
    public const int MaxTransactionBytes = 512 * 1024;

    /// <summary>The limit for a name from the user. A transaction has room for such a name.</summary>
    public const int MaxNameLength = 65_536;

    // Field names, numbers, and the scope.
    private const int OperationBytes = 320;

    // A longer name is probably a file with values, which a script has passed by mistake.
    private const int MaxShownLength = 200;
    private const int ShownStart = 30;

    /// <summary>Whether a message can quote the whole name.</summary>
    public bool IsShownWhole => Name.Length <= (Name.Contains('\n') ? ShownStart : MaxShownLength);

    public ulong Flags { get; init; }

    /// <summary>
    /// The index of the last change. For a write, the index that the key must have, or 0 if it must not exist.
    /// </summary>
    public long Index { get; init; }

    public bool IsLocked { get; init; }

    /// <summary>Whether a write deletes the key.</summary>
    public bool IsDeletion { get; init; }

    /// <summary>Whether Consul rejects the name, so that its entry is unknown.</summary>
    public bool IsRejected { get; init; }

    public KeyScope Scope { get; init; } = KeyScope.Default;

    /// <summary>Whether the name is not UTF-8, so that <see cref="Name"/> is not exact.</summary>
    public bool HasBinaryName { get; init; }

    /// <summary>The most bytes that a write takes in a transaction, which contains the value as Base64.</summary>
    public int EncodedSize =>
        OperationBytes + JsonEncodedText.Encode(Name).EncodedUtf8Bytes.Length + ((Value.Length + 2) / 3 * 4);

    /// <summary>
    /// Whether a URL can name the key. Proxies and Consul reject other names, or normalize them and write another key.
    /// </summary>
    public bool FitsUrl =>
        Name == Name.Trim()
        && !Name.Contains('%')
        && !$"/{Name}".Contains("//", StringComparison.Ordinal)
        && !Name.Split('/').Intersect([".", ".."]).Any();

    public bool HasContentOf(KeyEntry? other) =>
        other is not null && Flags == other.Flags && Value.AsSpan().SequenceEqual(other.Value);

    /// <summary>Returns the name for a message: without characters that control a terminal, and not too long.</summary>
    public override string ToString()
    {
        string start = IsShownWhole ? Name : $"{Name[..ShownStart]}...";
        return string.Concat(
            start.Select(static character =>
                char.IsControl(character) ? $"\\x{(int)character:x2}" : character.ToString()
            )
        );
    }
}
