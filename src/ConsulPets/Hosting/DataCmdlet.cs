using System.Management.Automation;
using ConsulPets.Engine.Keys;

namespace ConsulPets.Hosting;

/// <summary>A command for the data of one pet set, or of the Consul cluster at an address.</summary>
public abstract class DataCmdlet : ClusterCmdlet
{
    private static readonly string[] KubernetesParameters =
    [
        "PetSet",
        nameof(Namespace),
        nameof(Context),
        nameof(KubeConfig),
        nameof(Session),
    ];

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? Address { get; set; }

    /// <summary>The location in the parameters, from the command line or from the current input object.</summary>
    private protected DataLocation BoundLocation =>
        new()
        {
            Address = Address,
            KubeConfig = KubeConfig,
            Context = Context,
            Namespace = Namespace,
        };

    /// <summary>The start of the progress, before the name of the pet set.</summary>
    private protected virtual string Activity => "Reading";

    /// <summary>Connects to the address or the pet set, and refuses servers whose data can be outdated.</summary>
    /// <inheritdoc cref="OpenSourceAsync"/>
    private protected async Task<DataSource> OpenForReadingAsync(
        DataLocation location,
        PetSetReference? petSet,
        Func<PetSetObservation, ObservedPod> chooseServer,
        bool acceptsStale
    )
    {
        DataSource source = await OpenSourceAsync(location, petSet, chooseServer);
        if (source.Consul.HasLeader)
        {
            return source;
        }

        string problem = $"{source.Name} has no leader, so the data of each server can be outdated.";
        if (!acceptsStale)
        {
            throw new ConsulPetsException(
                ErrorId.NoConsulLeader,
                problem,
                "Retry when Consul has a leader. To read what one server has now, add -Stale.",
                source.Name
            );
        }

        await WarnAsync(problem);
        return source;
    }

    /// <summary>Connects to an address, else to a pet set, else to the address in the environment.</summary>
    /// <param name="petSet">The pet set that replaces the one in the location, or null.</param>
    /// <param name="chooseServer">A method of <see cref="ReadOrder"/>.</param>
    private protected async Task<DataSource> OpenSourceAsync(
        DataLocation location,
        PetSetReference? petSet,
        Func<PetSetObservation, ObservedPod> chooseServer
    )
    {
        DataSource source = await ConnectAsync(location, petSet, chooseServer);
        source.Scope = await ScopeReader.ReadAsync(source, StopToken);
        return source;
    }

    private async Task<DataSource> ConnectAsync(
        DataLocation location,
        PetSetReference? petSet,
        Func<PetSetObservation, ObservedPod> chooseServer
    )
    {
        if (location.Address is { } address)
        {
            return await OpenAddressAsync(address);
        }

        TargetResolver resolver = Resolver.At(location);
        petSet ??= location.PetSet is { } name ? new PetSetReference(name) : null;
        try
        {
            return await OpenPetSetAsync(resolver, petSet, chooseServer);
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.KubeConfigNotFound or ErrorId.PetSetNotFound
                && resolver.FindDefaultAddress(petSet) is { } defaultAddress
            )
        {
            return await OpenAddressAsync(defaultAddress);
        }
    }

    private async Task<DataSource> OpenAddressAsync(string address)
    {
        if (Array.Find(KubernetesParameters, WasSpecified) is { } parameter)
        {
            throw ErrorRecords.InvalidArgument(
                $"-Address and -{parameter} cannot be used together.",
                "Omit one of the two parameters.",
                address
            );
        }

        ConsulClient agent = await Resolver.ConnectToAddressAsync(address);
        return new DataSource(address, agent, await ConsulObserver.AskAsync(agent, default, StopToken));
    }

    private async Task<DataSource> OpenPetSetAsync(
        TargetResolver resolver,
        PetSetReference? petSet,
        Func<PetSetObservation, ObservedPod> chooseServer
    )
    {
        ClusterConnection cluster = await OpenAsync(resolver);
        PetSetObservation set;
        using (new ReadAhead(resolver.GetCommandCache(cluster, petSet).Reads, StopToken))
        {
            ObservedWorkload workload = await resolver.FindOnePetSetAsync(cluster, petSet);
            set = await cluster.Observer.ObserveAsync(workload, default, StopToken);
        }

        if (set.Consul is null)
        {
            throw ConsulPreconditions.Check(set)!.ToException(set.Workload.Name);
        }

        return new DataSource(WithProgress(cluster, $"{Activity} {set.Workload.FullName}"), set, chooseServer(set));
    }
}
