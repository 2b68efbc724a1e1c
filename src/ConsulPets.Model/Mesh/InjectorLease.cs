namespace ConsulPets.Mesh;

/// <summary>The Lease that an injector must hold before it writes to Consul.</summary>
/// <param name="Holder">The name of a Pod, an underscore, and a random ID. Empty if nobody holds the Lease.</param>
internal sealed record InjectorLease(string Holder, DateTimeOffset? Acquired)
{
    /// <summary>
    /// How long a new injector can wait for the Lease of the previous one. The Lease lasts 90 seconds, and the injector
    /// tries to take it every 15 to 33 seconds, so the wait is about two minutes at most. The rest is a margin.
    /// </summary>
    public static readonly TimeSpan MaxTakeoverTime = TimeSpan.FromMinutes(3);

    private static readonly TimeSpan FirstSyncTime = TimeSpan.FromSeconds(30);

    /// <summary>Returns why to wait for injectors that have just started. Null if waiting does not help.</summary>
    /// <param name="lease">Null if it was not read.</param>
    public static string? FindReasonToWait(InjectorLease? lease, MeshView view)
    {
        if (lease is null)
        {
            return "The injector has just started, and may still be waiting for the Lease of the previous one. "
                + "If the fault remains after three minutes, restart the injector.";
        }

        if (lease.Acquired is not { } acquired || !view.Injectors.Any(IsHolder))
        {
            return $"{MeshRemedy.LeaseNote} Check again after that time.";
        }

        return view.Taken - acquired < FirstSyncTime
            ? "The injector has just begun to write to Consul. Check again in 30 seconds."
            : null;

        // An earlier process in the same Pod has the same name.
        bool IsHolder(MeshPod injector) =>
            lease.Holder.Split('_')[0] == injector.Id.Name && injector.Started is { } started && started <= acquired;
    }
}
