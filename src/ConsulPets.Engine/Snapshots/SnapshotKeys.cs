using System.Text;
using System.Text.Unicode;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// The selected keys of a snapshot. Each method reads the file again, so that no values stay in memory.
/// </summary>
/// <param name="name">The file or the backup, for messages.</param>
/// <param name="scope">Null for the keys of all namespaces and partitions.</param>
internal sealed class SnapshotKeys(Stream file, string name, IEnumerable<string> selection, KeyScope? scope = null)
{
    // By default, Consul accepts 512 KiB for a value, and 1 MiB for a request with a name.
    private const int MaxNameBytes = 4 * 1024 * 1024;
    private const int MaxValueBytes = 64 * 1024 * 1024;

    private readonly KeyPattern[] patterns = [.. selection.Select(static text => new KeyPattern(text))];
    private readonly IReadOnlyList<KeyEntry>? loadedKeys;

    /// <summary>Creates a selection of keys that were already read from a verified file.</summary>
    public SnapshotKeys(string name, IReadOnlyList<KeyEntry> keys)
        : this(Stream.Null, name, []) => loadedKeys = keys;

    /// <summary>Exact names that are selected too. There can be far more of them than of patterns.</summary>
    public HashSet<string> Names { get; init; } = [];

    /// <summary>
    /// Verifies the file, and finds the patterns that match no key. Call this first, because the checksums follow the
    /// keys.
    /// </summary>
    /// <exception cref="ConsulPetsException">SnapshotInvalid.</exception>
    public async Task<(SnapshotContent Content, IReadOnlyList<KeyPattern> Unmatched)> VerifyAsync(
        CancellationToken cancellationToken
    )
    {
        List<KeyPattern> unmatchedPatterns = [.. patterns];
        SnapshotContent content = await ReadAsync(
            key =>
            {
                unmatchedPatterns.RemoveAll(pattern => pattern.Matches(key.Name));
                return Task.CompletedTask;
            },
            cancellationToken
        );
        return (content, unmatchedPatterns);
    }

    /// <summary>Passes the keys in groups that fit into a transaction. A larger key is a group of its own.</summary>
    public async Task ForEachBatchAsync(Func<IReadOnlyList<KeyEntry>, Task> work, CancellationToken cancellationToken)
    {
        List<KeyEntry> batch = [];
        int size = 0;
        if (loadedKeys is null)
        {
            await ReadAsync(AddAsync, cancellationToken);
        }
        else
        {
            foreach (KeyEntry key in loadedKeys)
            {
                await AddAsync(key);
            }
        }
        await work(batch);

        async Task AddAsync(KeyEntry key)
        {
            bool exceedsSize = batch.Count > 0 && size + key.EncodedSize > KeyEntry.MaxTransactionBytes;
            if (batch.Count == KeyEntry.MaxTransactionOperations || exceedsSize)
            {
                await work(batch);
                batch = [];
                size = 0;
            }

            batch.Add(key);
            size += key.EncodedSize;
        }
    }

    public ConsulPetsException CreateNotFoundError(KeyPattern pattern) =>
        new(
            ErrorId.SnapshotKeyNotFound,
            $"No key in '{name}' matches '{pattern.Text}'.",
            "Check the case, and end a prefix with *. To list the keys, use Get-ConsulSnapshotKey without -Key.",
            pattern.Text
        );

    public ConsulPetsException CreateInvalidError(string problem) =>
        RestoreRules.RefuseInvalidFile($"Cannot read the keys of '{name}': {problem}.").ToException(name);

    private async Task<SnapshotContent> ReadAsync(Func<KeyEntry, Task> onKey, CancellationToken cancellationToken)
    {
        file.Position = 0;
        SnapshotContent content = await SnapshotReader.ReadAsync(file, cancellationToken, record =>
        {
            KeyEntry key = Parse(record);
            if (!IsSelected(key))
            {
                return Task.CompletedTask;
            }

            CheckLimits(key);
            return onKey(key);
        });
        return content.Problem is { } problem ? throw CreateInvalidError(problem) : content;
    }

    private bool IsSelected(KeyEntry key) =>
        (scope is null || key.Scope == scope)
        && (Names.Contains(key.Name) || patterns.Any(pattern => pattern.Matches(key.Name)));

    private void CheckLimits(KeyEntry key)
    {
        if (key.Value.Length > MaxValueBytes || Encoding.UTF8.GetByteCount(key.Name) > MaxNameBytes)
        {
            throw new ConsulPetsException(
                ErrorId.SnapshotInvalid,
                $"A key in '{name}' exceeds the limit of 4 MiB for its name or 64 MiB for its value.",
                "Use -Key to select other keys, or restore the whole snapshot.",
                name
            );
        }
    }

    // The record is a DirEntry (hashicorp/consul, agent/structs/structs.go). One more byte shows that a field exceeds
    // its limit.
    private static KeyEntry Parse(MessagePackReader reader)
    {
        var key = new KeyEntry(string.Empty, []);
        reader.ReadFields(field =>
        {
            KeyEntry? updatedKey = TryReadField(reader, field, key);
            key = updatedKey ?? key;
            return updatedKey;
        });
        return key;
    }

    // Returns the key with the value of the field, or null if the field is not needed.
    private static KeyEntry? TryReadField(MessagePackReader reader, string field, KeyEntry key)
    {
        switch (field)
        {
            case "Key":
                byte[] nameBytes = reader.ReadBytes(MaxNameBytes + 1);
                return key with { Name = StoredName.Decode(nameBytes), HasBinaryName = !Utf8.IsValid(nameBytes) };
            case "Value":
                return key with { Value = reader.ReadBytes(MaxValueBytes + 1) };
            case "Flags":
                return key with { Flags = (ulong)reader.ReadNumber() };
            case "ModifyIndex":
                return key with { Index = reader.ReadNumber() };
            case "Session":
                return key with { IsLocked = reader.ReadText().Length > 0 };
            case "Namespace":
                string namespaceName = reader.ReadText();
                return namespaceName.Length == 0
                    ? key
                    : key with
                    {
                        Scope = key.Scope with { Namespace = namespaceName },
                    };
            case "Partition":
                string partition = reader.ReadText();
                return partition.Length == 0 ? key : key with { Scope = key.Scope with { Partition = partition } };
            default:
                return null;
        }
    }
}
