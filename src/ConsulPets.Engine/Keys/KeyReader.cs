using System.Runtime.CompilerServices;
using System.Text.Json;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Keys;

/// <summary>Reads live keys in batches from the leader, because a follower can lack the last write.</summary>
internal sealed class KeyReader(DataSource source)
{
    private readonly HashSet<string> repeatedNames = [];

    /// <summary>Whether Consul has reported that ACLs hide keys.</summary>
    public bool IsFiltered { get; private set; }

    /// <summary>Returns one key. Null if it does not exist.</summary>
    public async Task<KeyEntry?> FindAsync(string name, CancellationToken cancellationToken)
    {
        List<KeyEntry>? keys = await FindByUrlAsync(name, cancellationToken);
        return keys is null ? await FindByTransactionAsync(name, cancellationToken) : keys.FirstOrDefault();
    }

    /// <summary>Returns whether Consul is known to reject a name, which depends on its version.</summary>
    public async Task<bool> IsRejectedAsync(string name, CancellationToken cancellationToken)
    {
        if (await FindByUrlAsync(name, cancellationToken) is not null)
        {
            return false;
        }

        try
        {
            return await source.Agent.ReadKeysAsync([name], source.Scope, cancellationToken) is null;
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.KubernetesForbidden or ErrorId.ConsulPermissionDenied)
        {
            // A transaction is a PUT, which an account that only reads can be denied.
            source.Cluster?.OnVerbose?.Invoke($"cannot check the name '{new KeyEntry(name, [])}': {exception.Message}");
            return false;
        }
    }

    /// <summary>
    /// Returns the keys that match a pattern, and then fails if ACLs can have hidden one. A name without a wildcard
    /// selects that key and the folder of that name, so 'shop' never selects 'shopping/'.
    /// </summary>
    public async IAsyncEnumerable<KeyEntry> ReadCompletelyAsync(
        KeyPattern pattern,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        if (!pattern.HasWildcard)
        {
            string name = pattern.Prefix;
            string folder = name.EndsWith('/') ? name : $"{name}/";
            if (name != folder && await FindBesideFolderAsync(name, cancellationToken) is { } namedKey)
            {
                yield return namedKey;
            }

            pattern = new KeyPattern($"{KeyPattern.Escape(folder)}*");
        }

        await foreach (KeyEntry key in ReadAllAsync(pattern.Prefix, pattern.Matches, cancellationToken))
        {
            yield return key;
        }

        if (await CheckCompleteAsync(pattern.Prefix, cancellationToken) is { } error)
        {
            throw error;
        }
    }

    /// <summary>Returns the matching keys in the order of their names. A key that cannot be read is an error.</summary>
    /// <inheritdoc cref="ReadBatchesAsync"/>
    public async IAsyncEnumerable<KeyEntry> ReadAllAsync(
        string prefix,
        Func<string, bool> isMatch,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await foreach (KeyBatch batch in ReadBatchesAsync(prefix, isMatch, cancellationToken))
        {
            foreach (KeyEntry key in await CompleteAsync(batch, onUnreadable: null, cancellationToken))
            {
                await RequireExactNameAsync(key.Name, cancellationToken);
                yield return key;
            }
        }
    }

    /// <summary>Returns all keys of a batch, sorted by name.</summary>
    /// <param name="onUnreadable">Receives the error for a key that cannot be read. Null to throw that error.</param>
    public async Task<IEnumerable<KeyEntry>> CompleteAsync(
        KeyBatch batch,
        Action<ConsulPetsException>? onUnreadable,
        CancellationToken cancellationToken
    )
    {
        List<KeyEntry> keys = [.. batch.Keys];
        foreach (string name in batch.UnreadNames)
        {
            try
            {
                await RequireExactNameAsync(name, cancellationToken);
                if (await FindAsync(name, cancellationToken) is { } key)
                {
                    keys.Add(key);
                }
            }
            catch (ConsulPetsException exception) when (onUnreadable is not null && !exception.EndsCommand)
            {
                onUnreadable(exception);
            }
        }

        return keys.OrderBy(static key => key.Name, StringComparer.Ordinal);
    }

    /// <summary>Returns an error if ACLs can have hidden a key from the lists so far. Otherwise, null.</summary>
    public async Task<ConsulPetsException?> CheckCompleteAsync(string prefix, CancellationToken cancellationToken)
    {
        string keys = prefix.Length == 0 ? "keys" : $"keys that start with '{new KeyEntry(prefix, [])}'";
        if (IsFiltered)
        {
            return new ConsulPetsException(
                ErrorId.ConsulResultsFiltered,
                $"ACLs hide some {keys} in {source.Name}.",
                "Use -Token to specify a token that can read all of these keys, or specify a longer prefix.",
                source.Name
            );
        }

        if (await source.Agent.CanDetectFilteringAsync(source.Consul.Members, cancellationToken))
        {
            return null;
        }

        return new ConsulPetsException(
            ErrorId.ConsulResultsFiltered,
            $"ACLs can hide {keys} in {source.Name}. "
                + "Consul reports hidden keys only to a request with a token, and only from version 1.11 on.",
            "Use -Token to specify a token that can read these keys. Before Consul 1.11, use a management token.",
            source.Name
        );
    }

    /// <summary>
    /// Returns the matching keys. The batches follow the order of the names, and each batch is read only when the
    /// caller asks for it.
    /// </summary>
    /// <param name="prefix">The text with which each matching name starts.</param>
    public async IAsyncEnumerable<KeyBatch> ReadBatchesAsync(
        string prefix,
        Func<string, bool> isMatch,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        (KeyRange scope, string[] names) = await ListAroundAsync(prefix, cancellationToken);
        repeatedNames.UnionWith(names.Where((name, index) => index > 0 && name == names[index - 1]));
        long? maxValueBytes = await source.Agent.ReadMaxValueBytesAsync(cancellationToken);
        var batches = new KeyBatches(names, maxValueBytes ?? KeyEntry.MaxTransactionBytes);
        while (batches.ReadCount < names.Length)
        {
            await source.RequireFreeMemoryAsync(batches.EstimateSize(1), cancellationToken);
            KeySelection selection = batches.SelectNext(source.FreeMemory, scope, isMatch);
            KeyBatch batch = await source.ReadAsync(
                batches.EstimateSize(selection.KeyCount),
                agent => ReadBatchAsync(agent, selection, isMatch, cancellationToken),
                cancellationToken
            );

            // A batch that was skipped says nothing about the size of the values.
            long receivedBytes = selection.Ranges.Count == 0 ? ReadSize.BatchBytes : source.ReceivedBytes;
            batches = batches.Advance(selection.KeyCount, receivedBytes);
            yield return batch;
        }
    }

    /// <summary>Returns a key whose name a URL cannot contain. Null if it does not exist.</summary>
    /// <remarks>A transaction is a PUT, which needs more permissions in Kubernetes than a read.</remarks>
    private async Task<KeyEntry?> FindByTransactionAsync(string name, CancellationToken cancellationToken)
    {
        string problem = $"Cannot read the key '{new KeyEntry(name, [])}', because a URL cannot contain its name.";
        Dictionary<string, KeyEntry>? keys;
        try
        {
            keys = await source.Agent.ReadKeysAsync([name], source.Scope, cancellationToken);
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            string message = $"{problem} {exception.Message}";
            throw new ConsulPetsException(exception.ErrorId, message, exception.Advice, name, exception);
        }

        return keys is not null
            ? keys.GetValueOrDefault(name)
            : throw new ConsulPetsException(
                ErrorId.ConsulRequestFailed,
                $"Consul rejects the name of the key '{new KeyEntry(name, [])}'.",
                "If an earlier version of Consul has stored the key, save a snapshot, and read the key with "
                    + "Get-ConsulSnapshotKey. To delete it, use Remove-ConsulKey.",
                name
            );
    }

    /// <summary>Returns the keys and the folders that are directly in a folder.</summary>
    public async Task<string[]> ListFolderAsync(string folder, CancellationToken cancellationToken) =>
        await ListNamesAsync(KeyRange.Around(folder), "&separator=/", cancellationToken) ?? [];

    /// <summary>Returns the names of the keys with a prefix.</summary>
    public async Task<string[]> ListNamesAsync(string prefix, CancellationToken cancellationToken)
    {
        (_, string[] names) = await ListAroundAsync(prefix, cancellationToken);
        return [.. names.Where(name => name.StartsWith(prefix, StringComparison.Ordinal))];
    }

    // Lists a range that contains the prefix, and that Consul accepts.
    private async Task<(KeyRange Scope, string[] Names)> ListAroundAsync(
        string prefix,
        CancellationToken cancellationToken
    )
    {
        KeyRange scope = KeyRange.Around(prefix);
        if (await ListNamesAsync(scope, string.Empty, cancellationToken) is { } names)
        {
            return (scope, names);
        }

        scope = KeyRange.Around(string.Empty);
        return (scope, await ListNamesAsync(scope, string.Empty, cancellationToken) ?? []);
    }

    // A token for the prefix 'shop/' cannot read the key 'shop'.
    private async Task<KeyEntry?> FindBesideFolderAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return await FindAsync(name, cancellationToken);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.ConsulPermissionDenied)
        {
            Advice advice = $"To select only the keys below this name, specify '{new KeyEntry(name, [])}/'. ";
            throw new ConsulPetsException(exception.ErrorId, exception.Message, advice + exception.Advice, name);
        }
    }

    // Null if a URL cannot contain the name, or if Consul rejects it.
    private async Task<List<KeyEntry>?> FindByUrlAsync(string name, CancellationToken cancellationToken)
    {
        // A range distrusts U+FFFD, because it gets its names from a list. Here, that character means itself.
        if (KeyRange.ForKey(name.Replace('\uFFFD', '_')) is not { } range)
        {
            return null;
        }

        return await ReadRangeAsync(source.Agent, range with { Start = name }, cancellationToken);
    }

    // Consul lists a byte that is not UTF-8 as U+FFFD, which is also a valid character. A name with such a byte is
    // either not found under the listed text, or it is listed beside the valid name with the same text.
    private async Task RequireExactNameAsync(string listedName, CancellationToken cancellationToken)
    {
        if (!listedName.Contains('\uFFFD'))
        {
            return;
        }

        if (repeatedNames.Contains(listedName) || await FindAsync(listedName, cancellationToken) is null)
        {
            throw new ConsulPetsException(
                ErrorId.ConsulRequestFailed,
                $"The name of the key '{new KeyEntry(listedName, [])}' is not UTF-8, "
                    + "so Consul does not return it exactly.",
                "Let the program that has written the key rename it. "
                    + "To read its value, save a snapshot, and use Get-ConsulSnapshotKey.",
                listedName
            );
        }
    }

    // Null if Consul rejects the prefix.
    private async Task<string[]?> ListNamesAsync(KeyRange scope, string options, CancellationToken cancellationToken)
    {
        var names = new List<string>();
        DataList list = DataKinds.Keys(scope, null) with { Path = $"v1/kv/{scope.Path}?keys{options}" };
        ListOutcome outcome = await source.ReadAsync(
            list.EstimateBytes,
            agent => StreamAsync(agent, list, name => names.Add(name.GetString()!), cancellationToken),
            cancellationToken
        );
        return outcome.IsRejected ? null : [.. names.Order(StringComparer.Ordinal)];
    }

    private async Task<KeyBatch> ReadBatchAsync(
        ConsulClient agent,
        KeySelection selection,
        Func<string, bool> isMatch,
        CancellationToken cancellationToken
    )
    {
        var keys = new List<KeyEntry>();
        var unreadNames = new List<string>(selection.Names);
        foreach (KeyRange[] group in selection.Ranges.Chunk(LargeReader.ParallelRequests))
        {
            List<KeyEntry>?[] lists = await Task.WhenAll(
                group.Select(range => ReadRangeAsync(agent, range, cancellationToken))
            );
            foreach ((KeyRange range, List<KeyEntry>? list) in group.Zip(lists))
            {
                if (list is not null)
                {
                    keys.AddRange(list.Where(key => isMatch(key.Name)));
                    unreadNames.RemoveAll(range.Contains);
                }
            }
        }

        return new KeyBatch(keys, unreadNames);
    }

    // Null if Consul rejects the name.
    private async Task<List<KeyEntry>?> ReadRangeAsync(
        ConsulClient agent,
        KeyRange range,
        CancellationToken cancellationToken
    )
    {
        var keys = new List<KeyEntry>();
        ListOutcome outcome = await StreamAsync(
            agent,
            DataKinds.Keys(range, null),
            key => keys.Add(ConsulClient.ParseKey(key)),
            cancellationToken
        );
        return outcome.IsRejected ? null : keys;
    }

    private async Task<ListOutcome> StreamAsync(
        ConsulClient agent,
        DataList list,
        Action<JsonElement> onItem,
        CancellationToken cancellationToken
    )
    {
        ListOutcome outcome = await agent.StreamListAsync(
            source.Narrow(list),
            !source.Consul.HasLeader,
            onItem,
            cancellationToken
        );
        if (outcome.IsFiltered)
        {
            IsFiltered = true;
        }

        return outcome;
    }
}

/// <summary>The matching keys of one read.</summary>
/// <param name="Keys">The keys with their values, in no particular order.</param>
/// <param name="UnreadNames">The other keys, which only <see cref="KeyReader.FindAsync"/> reads.</param>
internal sealed record KeyBatch(IReadOnlyList<KeyEntry> Keys, IReadOnlyList<string> UnreadNames);
