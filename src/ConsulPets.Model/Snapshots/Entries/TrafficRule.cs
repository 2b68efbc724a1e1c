namespace ConsulPets.Snapshots;

/// <summary>
/// Finds the writes that would allow traffic that was denied both in the snapshot and before the restore.
/// </summary>
/// <param name="SnapshotAccess">The whole snapshot, including the items that the user did not select.</param>
/// <param name="AllowsByDefault">Whether traffic that matches no intention is known to be allowed.</param>
internal sealed record TrafficRule(MeshAccess SnapshotAccess, MeshAccess InitialAccess, bool AllowsByDefault)
{
    public static bool AppliesTo(EntryWrite write) => MeshAccess.Kinds.Contains(write.Saved.Kind);

    /// <summary>
    /// Returns an example of the traffic that a write would open, for a message. Null if the write is safe now.
    /// </summary>
    /// <param name="currentAccess">The state after the writes that have succeeded.</param>
    public string? FindOpenedTraffic(EntryWrite write, MeshAccess currentAccess)
    {
        if (!AppliesTo(write))
        {
            return null;
        }

        MeshName writtenDestination = MeshAccess.GetDestination(write.Saved.Entry);
        IEnumerable<MeshName> destinations =
            writtenDestination.Name == MeshName.Any
                ? SnapshotAccess.Destinations.Union(InitialAccess.Destinations)
                : [writtenDestination];
        MeshAccess accessAfterWrite = currentAccess.Apply(write);

        // One intention with an exact source affects no other source, and a destination can have thousands.
        MeshName[] sources = [.. MeshAccess.Empty.Apply(write).GetSources(writtenDestination).Distinct()];
        MeshName? onlySource = sources.Length == 1 && sources[0].Name != MeshName.Any ? sources[0] : null;
        return destinations
            .SelectMany(destination => DescribeOpenedTraffic(accessAfterWrite, destination, onlySource))
            .Min(StringComparer.Ordinal);
    }

    /// <summary>
    /// Returns the writes that stay unsafe even if Consul accepts all others, each with the traffic that it would open.
    /// </summary>
    public Dictionary<EntryWrite, string> FindUnsafeWrites(IEnumerable<EntryWrite> writes)
    {
        MeshAccess currentAccess = InitialAccess;
        List<EntryWrite> pendingWrites = [.. writes];
        bool madeProgress = true;
        while (madeProgress)
        {
            madeProgress = false;
            foreach (EntryWrite write in pendingWrites.ToArray())
            {
                if (FindOpenedTraffic(write, currentAccess) is null)
                {
                    currentAccess = currentAccess.Apply(write);
                    pendingWrites.Remove(write);
                    madeProgress = true;
                }
            }
        }

        return pendingWrites.ToDictionary(static write => write, write => FindOpenedTraffic(write, currentAccess)!);
    }

    public static EntryItem MarkWithheld(EntryItem item, string traffic) =>
        item with
        {
            State = KeyState.Withheld,
            Problem = (
                $"the write could allow {traffic} that is denied both in the snapshot and now",
                "Also restore the intentions and the config entries that restrict this traffic in the "
                    + "snapshot. If an intention or a config entry for that destination was added after the "
                    + "snapshot, check whether you can delete it. "
                    + "That loses its rules, so first save them with Save-ConsulSnapshot."
            ),
        };

    private IEnumerable<string> DescribeOpenedTraffic(
        MeshAccess accessAfterWrite,
        MeshName destination,
        MeshName? onlySource
    )
    {
        if (
            accessAfterWrite.IsPermissive(destination)
            && !SnapshotAccess.IsPermissive(destination)
            && !InitialAccess.IsPermissive(destination)
        )
        {
            yield return $"traffic without mutual TLS to '{destination}'";
        }

        IEnumerable<MeshName> sources = onlySource is null
            ? SnapshotAccess.GetSources(destination).Union(InitialAccess.GetSources(destination))
            : [onlySource];
        foreach (MeshName source in sources)
        {
            IntentionEffect effect = GetEffect(accessAfterWrite);
            if (!effect.IsSubsetOf(GetEffect(SnapshotAccess)) && !effect.IsSubsetOf(GetEffect(InitialAccess)))
            {
                yield return $"traffic '{IntentionJson.FormatName(source.Origin.Peer, $"{source}", $"{destination}")}'";
            }

            IntentionEffect GetEffect(MeshAccess access) =>
                access.FindEffect(source, destination)
                ?? (AllowsByDefault ? IntentionEffect.Allow : IntentionEffect.Deny);
        }
    }
}
