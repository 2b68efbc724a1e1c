namespace ConsulPets.Engine.Observing;

/// <summary>Compares every kind of data of the healthy servers, once.</summary>
internal sealed class DataSurveyor(ClusterConnection cluster, PetSetObservation set)
{
    private readonly DataReading reading = new(cluster, set, new(cluster, set) { Waits = true })
    {
        LongestCatchUp = TimeSpan.FromSeconds(30),
        FewestReadings = 3,
    };
    private readonly List<string> omitted = [];
    private ServerStore[] stores = [];
    private int omittedKeys;

    /// <summary>Returns the result. A difference counts also if a later list cannot be read.</summary>
    public async Task<DataSurvey> SurveyAsync(CancellationToken cancellationToken)
    {
        ObservedFailure? failure = null;
        try
        {
            await (reading.Pods.Length < 2 ? Task.CompletedTask : CompareAsync(cancellationToken));
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            failure = PetSetObserver.FailureOf(exception);
        }

        if (omittedKeys > 0)
        {
            omitted.Add(
                $"For {Phrases.Count(omittedKeys, "key")}, only the name was compared, "
                    + "because Consul does not accept it in a URL."
            );
        }

        return new()
        {
            Comparison = reading.Result,
            Items = reading.Items,
            SnapshotIndexes = reading
                .Pods.Zip(stores)
                .ToDictionary(static one => one.First.Name, static one => one.Second.SnapshotIndex),
            Omitted = omitted,
            Failure = failure,
        };
    }

    private async Task CompareAsync(CancellationToken cancellationToken)
    {
        ReadAhead.End();
        long started = cluster.Clock.GetTimestamp();
        if (await reading.CanBeFilteredAsync(cancellationToken))
        {
            throw new ConsulPetsException(
                ErrorId.ConsulResultsFiltered,
                $"{DataReading.Unverifiable}.",
                "Use -Token to specify a management token.",
                reading.Pods[0].Name
            );
        }

        await reading.StartAsync(cancellationToken);
        stores = await Task.WhenAll(reading.Agents.Select(agent => agent.StoreAsync(cancellationToken)));
        await reading.CompareCatalogAsync(DataKinds.ServicesAndChecks, [DataKinds.AllEntries], cancellationToken);
        foreach (DataList list in DataKinds.Others(stores, reading.OldestVersion))
        {
            await CompareAsync(list, cancellationToken);
        }

        // Consul Enterprise lists the names of only one namespace at a time.
        string?[] namespaces = reading.HasNamespaces
            ? [.. await reading.NamesAsync(DataKinds.NamespaceNames, cancellationToken)]
            : [null];
        foreach (string? namespaceName in namespaces)
        {
            await CompareKeysAsync(namespaceName, cancellationToken);
        }

        double seconds = cluster.Clock.GetElapsedTime(started).TotalSeconds;
        cluster.OnDetail?.Invoke(
            FormattableString.Invariant(
                $"compared {reading.Items} items of {reading.Pods.Length} servers in {seconds:0.00} seconds"
            )
        );
    }

    private async Task CompareAsync(DataList list, CancellationToken cancellationToken)
    {
        try
        {
            await reading.CompareAsync([list], reading.SizeOf(list), cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (list.IsOptional && exception.ErrorId == ErrorId.ConsulPermissionDenied)
        {
            cluster.OnDetail?.Invoke(exception.Message);
            omitted.Add($"The {list.Content} were not compared, because that needs {list.Permission}.");
        }
    }

    private async Task CompareKeysAsync(string? namespaceName, CancellationToken cancellationToken)
    {
        DataList names = DataKinds.KeyNames(namespaceName);
        var pieces = new KeyPieces(
            await reading.NamesAsync(names, cancellationToken),
            stores.Max(static store => store.LargestValue)
        );
        var unread = new HashSet<string>();
        while (pieces.Done < pieces.Names.Length)
        {
            cluster.OnWaiting?.Invoke(
                FormattableString.Invariant($"compared {100L * pieces.Done / pieces.Names.Length}% of the keys")
            );

            // With less room than this, the pieces would be so small that the comparison takes too long.
            await reading.Reader.RequireRoomAsync(
                reading.Pods,
                new(Math.Min(ReadSize.Piece, SizeOf(pieces.Names.Length - pieces.Done).Bytes)),
                cancellationToken
            );
            IReadOnlyList<KeyRange> ranges = pieces.Next(reading.Pods.Min(reading.Reader.SpareOf));
            int keys = Math.Max(1, ranges.Sum(static range => range.Count));
            DataList[] lists = [.. ranges.Select(range => DataKinds.Keys(range, namespaceName))];
            IReadOnlyCollection<DataList> rejected =
                ranges.Count == 0 ? [] : await reading.CompareAsync(lists, SizeOf(keys), cancellationToken);
            KeyRange[] accepted = [.. ranges.Where((_, index) => !rejected.Contains(lists[index]))];
            unread.UnionWith(
                pieces.Names.Skip(pieces.Done).Take(keys).Where(name => !accepted.Any(range => range.Contains(name)))
            );
            pieces = pieces.After(keys, reading.Reader.Received);
        }

        if (unread.Count > 0)
        {
            omittedKeys += unread.Count;
            DataList unreadNames = names with
            {
                Items = json => [.. names.Items(json).Where(one => unread.Contains(one.Item.Name))],
            };
            await CompareAsync(unreadNames, cancellationToken);
        }

        // A server cannot return more than it holds, whatever size it allows for a value.
        ReadSize SizeOf(int keys) => new(Math.Min(pieces.SizeOf(keys).Bytes, reading.Sizes?.Heap ?? long.MaxValue));
    }
}
