using ConsulPets.Keys;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Keys;

/// <summary>Compares the keys of a folder or a file with those in Consul.</summary>
/// <param name="keepsLines">Whether to keep the lines that differ. Otherwise, no value from Consul is kept.</param>
internal sealed class KeyComparer(DataSource target, KeySource source, bool keepsLines)
{
    private readonly KeyReader reader = new(target);
    private readonly HashSet<string> unseenNames = [.. source.Keys.Keys];
    private readonly List<KeyDifference> differences = [];

    /// <summary>Returns all differences, sorted by name. Without a prefix, no key counts as removed.</summary>
    /// <exception cref="ConsulPetsException">ConsulResultsFiltered, NoConsulLeader, and others.</exception>
    public async Task<KeyDifference[]> CompareAllAsync(CancellationToken cancellationToken)
    {
        bool hasPrefix = source.Prefix.Length > 0;
        await ReadAsync(readsWholePrefix: hasPrefix, cancellationToken);
        if (await reader.CheckCompleteAsync(source.Prefix, cancellationToken) is not { } error)
        {
            return GetDifferences();
        }

        if (hasPrefix)
        {
            throw error;
        }

        // Only the keys of the source matter, and Consul denies the request for a single key instead of hiding it.
        foreach (string name in unseenNames.ToArray())
        {
            if (await reader.FindAsync(name, cancellationToken) is { } key)
            {
                Compare(key);
            }
        }

        return GetDifferences();
    }

    /// <summary>Returns the keys of the source that are not known to be equal. A hidden key counts as added.</summary>
    public async Task<KeyDifference[]> FindWritesAsync(CancellationToken cancellationToken)
    {
        try
        {
            await ReadAsync(readsWholePrefix: false, cancellationToken);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.ConsulPermissionDenied)
        {
            // A token can write keys that it cannot list. The plan reads each of them.
            target.Cluster?.OnVerbose?.Invoke($"cannot list the keys: {exception.Message}");
        }

        return GetDifferences();
    }

    /// <summary>Returns the keys that an import without -Force would refuse.</summary>
    /// <remarks>The import reads each key in a transaction, which an account that only reads can be denied.</remarks>
    public static async Task<KeyEditReport> FindRefusalsAsync(
        DataSource target,
        KeyDifference[] differences,
        CancellationToken cancellationToken
    )
    {
        long maxValueBytes = await target.Agent.ReadMaxValueBytesAsync(cancellationToken) ?? long.MaxValue;
        var reader = new KeyReader(target);
        var report = new KeyEditReport(target.Name, KeyEditKind.Import);
        foreach (KeyDifference difference in differences)
        {
            string name = difference.Edit.Name;
            if (KeyImportRules.FindRefusal(difference, maxValueBytes) is { } refusal)
            {
                report[name] = refusal;
            }
            else if (KeyImportRules.CanBeRejected(name) && await reader.IsRejectedAsync(name, cancellationToken))
            {
                report[name] = KeyState.Rejected;
            }
        }

        return report;
    }

    private async Task ReadAsync(bool readsWholePrefix, CancellationToken cancellationToken)
    {
        if (!target.Consul.HasLeader)
        {
            throw new ConsulPetsException(
                ErrorId.NoConsulLeader,
                $"Cannot compare the keys, because {target.Name} has no leader.",
                "Retry when Consul has a leader.",
                target.Name
            );
        }

        IAsyncEnumerable<KeyEntry> keys = readsWholePrefix
            ? reader.ReadAllAsync(source.Prefix, IsInPrefix, cancellationToken)
            : reader.ReadAllAsync(source.GetCommonStart(), source.Keys.ContainsKey, cancellationToken);
        await foreach (KeyEntry key in keys)
        {
            Compare(key);
        }

        bool IsInPrefix(string name) => name.StartsWith(source.Prefix, StringComparison.Ordinal);
    }

    private void Compare(KeyEntry key)
    {
        unseenNames.Remove(key.Name);
        if (KeyImportRules.Compare(source, key, target.Location) is { } difference)
        {
            differences.Add(AddLines(difference, key));
        }
    }

    private KeyDifference AddLines(KeyDifference difference, KeyEntry? currentKey) =>
        keepsLines ? difference with { Lines = KeyLines.Compare(difference.Edit, currentKey) } : difference;

    private KeyDifference[] GetDifferences()
    {
        IEnumerable<KeyDifference> addedKeys = unseenNames.Select(name =>
            AddLines(new KeyDifference(ConsulKeyChange.Added, source.Keys[name]), null)
        );
        return [.. differences.Concat(addedKeys).OrderBy(static key => key.Edit.Name, StringComparer.Ordinal)];
    }
}
