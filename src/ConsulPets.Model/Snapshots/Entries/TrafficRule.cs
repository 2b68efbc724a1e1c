namespace ConsulPets.Snapshots;

/// <summary>
/// Finds the writes that would allow traffic that was denied both in the snapshot and before the restore.
/// </summary>
/// <param name="Saved">The whole snapshot, including the items that the user did not select.</param>
/// <param name="AllowsByDefault">Whether traffic that matches no intention is known to be allowed.</param>
internal sealed record TrafficRule(MeshAccess Saved, MeshAccess Before, bool AllowsByDefault)
{
    public static bool AppliesTo(EntryWrite write) => MeshAccess.Kinds.Contains(write.Saved.Kind);

    /// <summary>
    /// Returns an example of the traffic that a write would open, for a message. Null if the write is safe now.
    /// </summary>
    /// <param name="currentAccess">The state after the writes that have succeeded.</param>
    public string? OpenedBy(EntryWrite write, MeshAccess currentAccess)
    {
        if (!AppliesTo(write))
        {
            return null;
        }

        MeshName writtenDestination = MeshAccess.DestinationOf(write.Saved.Entry);
        IEnumerable<MeshName> destinations =
            writtenDestination.Name == MeshName.Any
                ? Saved.Destinations.Union(Before.Destinations)
                : [writtenDestination];
        MeshAccess accessAfterWrite = currentAccess.After(write);

        // One intention with an exact source affects no other source, and a destination can have thousands.
        MeshName[] sources = [.. MeshAccess.Empty.After(write).SourcesOf(writtenDestination).Distinct()];
        MeshName? onlySource = sources.Length == 1 && sources[0].Name != MeshName.Any ? sources[0] : null;
        return destinations
            .SelectMany(destination => DescribeOpenedTraffic(accessAfterWrite, destination, onlySource))
            .Min(StringComparer.Ordinal);
    }

    /// <summary>
    /// Returns the writes that stay unsafe even if Consul accepts all others, each with the traffic that it would open.
    /// </summary>
    public Dictionary<EntryWrite, string> NeverSafe(IEnumerable<EntryWrite> writes)
    {
        MeshAccess currentAccess = Before;
        List<EntryWrite> pendingWrites = [.. writes];
        bool madeProgress = true;
        while (madeProgress)
        {
            madeProgress = false;
            foreach (EntryWrite write in pendingWrites.ToArray())
            {
                if (OpenedBy(write, currentAccess) is null)
                {
                    currentAccess = currentAccess.After(write);
                    pendingWrites.Remove(write);
                    madeProgress = true;
                }
            }
        }

        return pendingWrites.ToDictionary(static write => write, write => OpenedBy(write, currentAccess)!);
    }

    public static EntryItem Withheld(EntryItem item, string traffic) =>
        item with
        {
            State = KeyState.Withheld,
            Problem = (
                $"the write could allow {traffic} that is denied both in the snapshot and now",
                "Also restore the intentions and the config entries that restrict this traffic in the "
                    + "snapshot. If an intention or a config entry for that destination was added after the "
                    + "snapshot, check whether you can delete it."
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
            && !Saved.IsPermissive(destination)
            && !Before.IsPermissive(destination)
        )
        {
            yield return $"traffic without mutual TLS to '{destination}'";
        }

        IEnumerable<MeshName> sources = onlySource is null
            ? Saved.SourcesOf(destination).Union(Before.SourcesOf(destination))
            : [onlySource];
        foreach (MeshName source in sources)
        {
            IntentionEffect effect = GetEffect(accessAfterWrite);
            if (!effect.IsWithin(GetEffect(Saved)) && !effect.IsWithin(GetEffect(Before)))
            {
                yield return $"traffic '{IntentionJson.NameOf(source.Origin.Peer, $"{source}", $"{destination}")}'";
            }

            IntentionEffect GetEffect(MeshAccess access) =>
                access.Decide(source, destination) ?? (AllowsByDefault ? IntentionEffect.Allow : IntentionEffect.Deny);
        }
    }
}
