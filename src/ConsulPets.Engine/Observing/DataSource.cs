namespace ConsulPets.Engine.Observing;

/// <summary>
/// The agent through which a command reads or changes data: a server of a pet set, or the agent at an address. The
/// memory limit behind an address is unknown, so it counts as a server without a limit.
/// </summary>
internal sealed class DataSource
{
    private readonly Func<ConsulClient> connect;
    private readonly (LargeReader Reader, ObservedPod Pod)? server;

    /// <summary>Creates the source for a server of a pet set.</summary>
    public DataSource(ClusterConnection cluster, PetSetObservation set, ObservedPod pod)
    {
        Cluster = cluster;
        Set = set;
        Consul = set.Consul!;
        Name = set.Workload.FullName;
        connect = () => cluster.Agent(set.Workload, pod);
        server = (new LargeReader(cluster, set) { WaitsForMemory = true }, pod);
    }

    /// <summary>Creates the source for the agent at an address.</summary>
    public DataSource(string address, ConsulClient agent, ObservedConsul consul)
    {
        Address = address;
        Consul = consul;
        Name = agent.Name;
        connect = () => agent;
    }

    /// <summary>The namespace and the name of the set, or the address, for messages.</summary>
    public string Name { get; }

    /// <summary>The address as the user specified it. Null for a pet set.</summary>
    public string? Address { get; }

    /// <summary>The cluster of the pet set. Null for an address.</summary>
    public ClusterConnection? Cluster { get; }

    /// <summary>The pet set. Null for an address.</summary>
    public PetSetObservation? Set { get; }

    public ObservedConsul Consul { get; }

    /// <summary>Null unless the servers run Consul Enterprise.</summary>
    public KeyScope? Scope { get; set; }

    public DataLocation Location =>
        field ??= new DataLocation
        {
            Address = Address,
            KubeConfig = Set?.KubeConfig,
            Context = Set?.Context,
            Namespace = Set?.Workload.Namespace,
            PetSet = Set?.Workload.Name,
            ServerIds =
            [
                .. Consul
                    .Members.Where(static member => member.IsServer)
                    .Select(static member => member.NodeId)
                    .OfType<string>(),
            ],
        };

    /// <summary>The client for requests that do not grow with the data.</summary>
    public ConsulClient Agent => connect();

    /// <summary>The size of the responses of the last read.</summary>
    public long ReceivedBytes { get; private set; }

    /// <summary>The memory that the server has for the next read.</summary>
    public long FreeMemory => server is var (reader, pod) ? reader.GetFreeMemory(pod) : long.MaxValue;

    /// <summary>Returns the part of a list that is in <see cref="Scope"/>.</summary>
    public DataList Narrow(DataList list) =>
        Scope is null ? list : list with { Path = $"{list.Path}{(list.Path.Contains('?') ? null : '?')}{Scope.Query}" };

    /// <inheritdoc cref="LargeReader.EstimateSizesAsync"/>
    public async Task<DataSizes?> EstimateSizesAsync(CancellationToken cancellationToken) =>
        server is var (reader, pod) ? await reader.EstimateSizesAsync([pod], cancellationToken) : null;

    /// <inheritdoc cref="LargeReader.RequireFreeMemoryAsync"/>
    public Task RequireFreeMemoryAsync(ReadSize size, CancellationToken cancellationToken) =>
        server is var (reader, pod)
            ? reader.RequireFreeMemoryAsync([pod], size, cancellationToken)
            : Task.CompletedTask;

    /// <inheritdoc cref="LargeReader.ReadAsync"/>
    public async Task<T> ReadAsync<T>(
        Func<DataSizes, long> estimateBytes,
        Func<ConsulClient, Task<T>> read,
        CancellationToken cancellationToken
    )
    {
        DataSizes? sizes = server?.Pod.MemoryLimit is null ? null : await EstimateSizesAsync(cancellationToken);
        return await ReadAsync(new ReadSize(sizes is null ? 0 : estimateBytes(sizes)), read, cancellationToken);
    }

    /// <summary>Reads a batch of a known size, if the server has enough free memory.</summary>
    public async Task<T> ReadAsync<T>(
        ReadSize size,
        Func<ConsulClient, Task<T>> read,
        CancellationToken cancellationToken
    )
    {
        if (server is var (reader, pod))
        {
            T[] results = await reader.ReadEachAsync([pod], size, read, cancellationToken);
            ReceivedBytes = reader.ReceivedBytes;
            return results[0];
        }

        long earlierBytes = Agent.ReceivedBytes;
        T result = await read(Agent);
        ReceivedBytes = Agent.ReceivedBytes - earlierBytes;
        return result;
    }

    /// <summary>Returns the result of an optional request, or the default if the token lacks the permission.</summary>
    /// <param name="subject">The start of the verbose message about that.</param>
    public async Task<T?> ReadIfPermittedAsync<T>(string subject, Func<ConsulClient, Task<T>> read)
    {
        try
        {
            return await read(Agent);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.ConsulPermissionDenied)
        {
            Cluster?.OnVerbose?.Invoke($"{subject}: {exception.Message}");
            return default;
        }
    }
}
