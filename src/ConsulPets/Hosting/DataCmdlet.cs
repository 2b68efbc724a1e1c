using System.Management.Automation;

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

    /// <summary>Connects to the address or the pet set, and warns if its data can be outdated.</summary>
    /// <param name="chooseServer">A method of <see cref="ReadOrder"/>.</param>
    private protected async Task<DataSource> OpenForReadingAsync(
        PetSetReference? petSet,
        Func<PetSetObservation, ObservedPod> chooseServer
    )
    {
        DataSource source = await OpenSourceAsync(Address, petSet, chooseServer);
        await WarnIfOutdatedAsync(source);
        return source;
    }

    private protected Task WarnIfOutdatedAsync(DataSource source) =>
        ListCaveats.FindOutdated(source) is { } warning ? WarnAsync(warning) : Task.CompletedTask;

    /// <summary>Connects to an address, else to a pet set, else to the address in the environment.</summary>
    private protected async Task<DataSource> OpenSourceAsync(
        string? address,
        PetSetReference? petSet,
        Func<PetSetObservation, ObservedPod> chooseServer
    )
    {
        if (address is not null)
        {
            return await OpenAddressAsync(address);
        }

        try
        {
            return await OpenPetSetAsync(petSet, chooseServer);
        }
        // The pet set comes first, because released scripts read it while the variable is set.
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.KubeConfigNotFound or ErrorId.PetSetNotFound
                && Resolver.FindDefaultAddress(petSet) is { } defaultAddress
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
        PetSetReference? petSet,
        Func<PetSetObservation, ObservedPod> chooseServer
    )
    {
        ClusterConnection cluster = await OpenAsync();
        PetSetObservation set;
        using (new ReadAhead(Resolver.GetCommandCache(cluster, petSet).Reads, StopToken))
        {
            ObservedWorkload workload = await Resolver.FindOnePetSetAsync(cluster, petSet);
            set = await cluster.Observer.ObserveAsync(workload, default, StopToken);
        }

        if (set.Consul is null)
        {
            throw ConsulPreconditions.Check(set)!.ToException(set.Workload.Name);
        }

        return new DataSource(WithProgress(cluster, $"Reading {set.Workload.FullName}"), set, chooseServer(set));
    }
}
