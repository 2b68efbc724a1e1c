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
    private const int LongestName = 4 * 1024 * 1024;
    private const int LargestValue = 64 * 1024 * 1024;

    private readonly KeyPattern[] patterns = [.. selection.Select(static text => new KeyPattern(text))];
    private readonly IReadOnlyList<KeyEntry>? loaded;

    /// <summary>Creates a selection of keys that were already read from a verified file.</summary>
    public SnapshotKeys(string name, IReadOnlyList<KeyEntry> keys)
        : this(Stream.Null, name, []) => loaded = keys;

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
        List<KeyPattern> unmatched = [.. patterns];
        return (
            await ReadAsync(
                key => Task.FromResult(unmatched.RemoveAll(pattern => pattern.Matches(key.Name))),
                cancellationToken
            ),
            unmatched
        );
    }

    /// <summary>Passes the keys in groups that fit into a transaction. A larger key is a group of its own.</summary>
    public async Task ForEachBatchAsync(Func<IReadOnlyList<KeyEntry>, Task> work, CancellationToken cancellationToken)
    {
        List<KeyEntry> batch = [];
        int size = 0;
        foreach (KeyEntry key in loaded ?? [])
        {
            await AddAsync(key);
        }

        await (loaded is null ? ReadAsync(AddAsync, cancellationToken) : Task.CompletedTask);
        await work(batch);

        async Task AddAsync(KeyEntry key)
        {
            if (
                batch.Count == KeyEntry.TransactionOperations
                || (batch.Count > 0 && size + key.EncodedSize > KeyEntry.TransactionBytes)
            )
            {
                await work(batch);
                (batch, size) = ([], 0);
            }

            batch.Add(key);
            size += key.EncodedSize;
        }
    }

    public ConsulPetsException NotFound(KeyPattern pattern) =>
        new(
            ErrorId.SnapshotKeyNotFound,
            $"No key in '{name}' matches '{pattern.Text}'.",
            "Check the case, and end a prefix with *. To list the keys, use Get-ConsulSnapshotKey without -Key.",
            pattern.Text
        );

    public ConsulPetsException Invalid(string problem) =>
        RestoreRules.Invalid($"Cannot read the keys of '{name}': {problem}.").ToException(name);

    private async Task<SnapshotContent> ReadAsync(Func<KeyEntry, Task> onKey, CancellationToken cancellationToken)
    {
        file.Position = 0;
        SnapshotContent content = await SnapshotReader.ReadAsync(file, cancellationToken, record =>
            Parse(record) is var key && Selects(key) ? onKey(WithinLimits(key)) : Task.CompletedTask
        );
        return content.Problem is { } problem ? throw Invalid(problem) : content;
    }

    private bool Selects(KeyEntry key) =>
        (scope is null || key.Scope == scope)
        && (Names.Contains(key.Name) || patterns.Any(pattern => pattern.Matches(key.Name)));

    private KeyEntry WithinLimits(KeyEntry key) =>
        key.Value.Length <= LargestValue && Encoding.UTF8.GetByteCount(key.Name) <= LongestName
            ? key
            : throw new ConsulPetsException(
                ErrorId.SnapshotInvalid,
                $"A key in '{name}' exceeds the limit of 4 MiB for its name or 64 MiB for its value.",
                "Use -Key to select other keys, or restore the whole snapshot.",
                name
            );

    // The record is a DirEntry (hashicorp/consul, agent/structs/structs.go). One more byte shows that a field exceeds
    // its limit.
    private static KeyEntry Parse(PackedReader reader)
    {
        var key = new KeyEntry(string.Empty, []);
        reader.Fields(field =>
            field switch
            {
                "Key" when reader.Bytes(LongestName + 1) is var text => key = key with
                {
                    Name = StoredName.Decode(text),
                    HasBinaryName = !Utf8.IsValid(text),
                },
                "Value" => key = key with { Value = reader.Bytes(LargestValue + 1) },
                "Flags" => key = key with { Flags = (ulong)reader.Number() },
                "ModifyIndex" => key = key with { Index = reader.Number() },
                "Session" => key = key with { IsLocked = reader.Text().Length > 0 },
                "Namespace" => key = reader.Text() is [_, ..] text
                    ? key with
                    {
                        Scope = key.Scope with { Namespace = text },
                    }
                    : key,
                "Partition" => key = reader.Text() is [_, ..] text
                    ? key with
                    {
                        Scope = key.Scope with { Partition = text },
                    }
                    : key,
                _ => null,
            }
        );
        return key;
    }
}
