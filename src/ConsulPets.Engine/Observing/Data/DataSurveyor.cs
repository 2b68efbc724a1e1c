namespace ConsulPets.Engine.Observing;

/// <summary>Compares the data of the healthy servers, once.</summary>
/// <param name="isPatient">Whether to wait for a server that is behind, or that has little free memory.</param>
internal sealed class DataSurveyor(ClusterConnection cluster, PetSetObservation set, bool isPatient = true)
{
    private readonly DataBatchReader batchReader = new(
        cluster,
        set,
        new LargeReader(cluster, set) { WaitsForMemory = isPatient }
    )
    {
        CatchUpTimeout = TimeSpan.FromSeconds(isPatient ? 30 : 3),
        MinReads = 3,
    };
    private readonly List<string> omissions = [];
    private ServerStore[] stores = [];
    private int omittedKeyCount;

    /// <summary>Returns the result. A difference counts also if a later list cannot be read.</summary>
    public Task<DataSurvey> SurveyAsync(CancellationToken cancellationToken) =>
        RunAsync(CompareAllAsync, cancellationToken);

    /// <summary>Compares only the config entries that Consul can drop at its start.</summary>
    /// <returns>Null if no server can have dropped one, or if there is no second server to compare it with.</returns>
    public static async Task<DataSurvey?> SurveyEntriesAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        bool canLackEntries = set.CanDropWrites && set.Servers.Any(static server => !server.Start.IsGuarded);
        if (!canLackEntries || ReadOrder.GetHealthyPods(set).Length < 2)
        {
            return null;
        }

        var surveyor = new DataSurveyor(cluster, set, isPatient: false);
        return await surveyor.RunAsync(surveyor.CompareEntriesAsync, cancellationToken);
    }

    private async Task<DataSurvey> RunAsync(Func<CancellationToken, Task> compare, CancellationToken cancellationToken)
    {
        ObservedFailure? failure = null;
        try
        {
            if (batchReader.Pods.Length >= 2)
            {
                await compare(cancellationToken);
            }
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            failure = PetSetObserver.ToFailure(exception);
        }

        if (omittedKeyCount > 0)
        {
            omissions.Add(
                $"For {Phrases.Count(omittedKeyCount, "key")}, only the name was compared, "
                    + "because Consul does not accept it in a URL."
            );
        }

        return new()
        {
            Comparison = batchReader.Result,
            ItemCount = batchReader.ItemCount,
            SnapshotIndexes = batchReader
                .Pods.Zip(stores)
                .ToDictionary(static pair => pair.First.Name, static pair => pair.Second.SnapshotIndex),
            OmissionNotes = omissions,
            Failure = failure,
        };
    }

    private async Task StartAsync(CancellationToken cancellationToken)
    {
        ReadAhead.DiscardPrefetchedResponses();
        if (await batchReader.CanBeFilteredAsync(cancellationToken))
        {
            throw new ConsulPetsException(
                ErrorId.ConsulResultsFiltered,
                $"{DataBatchReader.UnverifiableAclsReason}.",
                "Use -Token to specify a management token.",
                batchReader.Pods[0].Name
            );
        }

        await batchReader.StartAsync(cancellationToken);
        stores = await Task.WhenAll(batchReader.Agents.Select(agent => agent.ReadStoreAsync(cancellationToken)));
    }

    private async Task CompareEntriesAsync(CancellationToken cancellationToken)
    {
        await StartAsync(cancellationToken);
        ReadSize size = batchReader.EstimateSize(DataKinds.AllEntries);
        await batchReader.CompareAsync(DataKinds.DroppableEntries, size, cancellationToken);
    }

    private async Task CompareAllAsync(CancellationToken cancellationToken)
    {
        long startedAt = cluster.Clock.GetTimestamp();
        await StartAsync(cancellationToken);
        await batchReader.CompareCatalogAsync(DataKinds.ServicesAndChecks, [DataKinds.AllEntries], cancellationToken);
        foreach (DataList list in DataKinds.GetOtherLists(stores, batchReader.OldestVersion))
        {
            await CompareAsync(list, cancellationToken);
        }

        // Consul Enterprise lists the names of only one namespace at a time.
        string?[] namespaces = batchReader.HasNamespaces
            ? [.. await batchReader.ReadNamesAsync(DataKinds.NamespaceNames, cancellationToken)]
            : [null];
        foreach (string? namespaceName in namespaces)
        {
            await CompareKeysAsync(namespaceName, cancellationToken);
        }

        double seconds = cluster.Clock.GetElapsedTime(startedAt).TotalSeconds;
        cluster.OnVerbose?.Invoke(
            FormattableString.Invariant(
                $"compared {batchReader.ItemCount} items of {batchReader.Pods.Length} servers in {seconds:0.00} seconds"
            )
        );
    }

    private async Task CompareAsync(DataList list, CancellationToken cancellationToken)
    {
        try
        {
            await batchReader.CompareAsync([list], batchReader.EstimateSize(list), cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (list.IsOptional && exception.ErrorId == ErrorId.ConsulPermissionDenied)
        {
            cluster.OnVerbose?.Invoke(exception.Message);
            omissions.Add($"The {list.Description} were not compared, because that needs {list.Permission}.");
        }
    }

    private async Task CompareKeysAsync(string? namespaceName, CancellationToken cancellationToken)
    {
        DataList nameList = DataKinds.KeyNames(namespaceName);
        string[] keyNames = await batchReader.ReadNamesAsync(nameList, cancellationToken);
        var batches = new KeyBatches(keyNames, stores.Max(static store => store.MaxValueBytes));
        var unreadKeys = new HashSet<string>();
        while (batches.ReadCount < batches.Names.Length)
        {
            cluster.OnWaiting?.Invoke(
                FormattableString.Invariant($"compared {100L * batches.ReadCount / batches.Names.Length}% of the keys")
            );

            // With less free memory than this, the batches would be so small that the comparison takes too long.
            long remainingBytes = EstimateSize(batches.Names.Length - batches.ReadCount).Bytes;
            var minBatchSize = new ReadSize(Math.Min(ReadSize.BatchBytes, remainingBytes));
            await batchReader.Reader.RequireFreeMemoryAsync(batchReader.Pods, minBatchSize, cancellationToken);

            long freeMemory = batchReader.Pods.Min(batchReader.Reader.GetFreeMemory);
            IReadOnlyList<KeyRange> ranges = batches.GetNextBatch(freeMemory);
            int keyCount = Math.Max(1, ranges.Sum(static range => range.Count));
            DataList[] lists = [.. ranges.Select(range => DataKinds.Keys(range, namespaceName))];
            IReadOnlyCollection<DataList> rejectedLists =
                ranges.Count == 0
                    ? []
                    : await batchReader.CompareAsync(lists, EstimateSize(keyCount), cancellationToken);
            KeyRange[] acceptedRanges = [.. ranges.Where((_, index) => !rejectedLists.Contains(lists[index]))];
            unreadKeys.UnionWith(
                batches
                    .Names.Skip(batches.ReadCount)
                    .Take(keyCount)
                    .Where(name => !acceptedRanges.Any(range => range.Contains(name)))
            );
            batches = batches.Advance(keyCount, batchReader.Reader.ReceivedBytes);
        }

        if (unreadKeys.Count > 0)
        {
            omittedKeyCount += unreadKeys.Count;
            DataList unreadNames = nameList with
            {
                ParseItems = json => [.. nameList.ParseItems(json).Where(pair => unreadKeys.Contains(pair.Item.Name))],
            };
            await CompareAsync(unreadNames, cancellationToken);
        }

        // A server cannot return more than it holds, whatever size it allows for a value.
        ReadSize EstimateSize(int keyCount) =>
            new(Math.Min(batches.EstimateSize(keyCount).Bytes, batchReader.Sizes?.Heap ?? long.MaxValue));
    }
}
