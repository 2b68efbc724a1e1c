namespace ConsulPets.Engine.Security;

/// <summary>
/// Lets the changes of one token take turns, because Consul has no check-and-set for policies. Each token has its own
/// Lease, so it waits neither for other tokens nor for a rollout.
/// </summary>
internal sealed class TokenLock(ClusterConnection cluster, PetSetObservation set, string part)
{
    /// <summary>Whether to wait for another command, instead of failing with PetSetIsLocked.</summary>
    public bool Waits { get; init; } = true;

    /// <summary>Whether the change also runs if the account has no permission for Leases.</summary>
    public bool IsOptional { get; init; }

    public static string GetPart(string tokenName) => $"token {tokenName}";

    /// <summary>Plans without the Lease, so another command can revoke a token between two reads of the plan.</summary>
    public static async Task<T> PlanAsync<T>(Func<Task<T>> plan)
    {
        try
        {
            return await plan();
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.ConsulPermissionDenied or ErrorId.ConsulRequestFailed)
        {
            return await plan();
        }
    }

    /// <exception cref="ConsulPetsException">PetSetIsLocked, LeaseLost, and the errors of the change.</exception>
    public async Task RunAsync(Func<Task> change, CancellationToken cancellationToken)
    {
        await using OperationLease? lease = IsOptional
            ? await cluster.TryAsync($"cannot lock the {part}", TakeAsync, ErrorId.KubernetesForbidden)
            : await TakeAsync();
        RequestPrecondition.Set(() => lease is { HasExpired: true } ? CreateLostError() : null);
        await change();

        // The sets that form one Consul cluster share their tokens, so they all use the Lease of the first set.
        async Task<OperationLease> TakeAsync()
        {
            PetSetObservation observation = await new NeighborFinder(cluster).AddNeighborsAsync(set, cancellationToken);
            ObservedWorkload owner = observation
                .Neighbors.Select(static neighbor => neighbor.Workload)
                .Append(set.Workload)
                .MinBy(static workload => workload.FullName, StringComparer.Ordinal)!;
            return await OperationLease.TakeAsync(cluster, owner, Waits, cancellationToken, part);
        }
    }

    private ConsulPetsException CreateLostError() =>
        new(
            ErrorId.LeaseLost,
            $"Cannot renew the Lease for the {part} of '{set.Workload.Name}'. "
                + "The API server did not respond in time, or this computer slept.",
            "Run the command again. It continues where it stopped.",
            set.Workload.FullName
        );
}
