using System.Text.Json;
using ConsulPets.Mesh;

namespace ConsulPets.Engine.Mesh;

internal static class InjectorLeaseReader
{
    /// <summary>Returns the faults with the Lease, if the advice depends on it and the account can read it.</summary>
    public static async Task<MeshFaults> AddAsync(
        ClusterConnection cluster,
        MeshFaults faults,
        CancellationToken cancellationToken
    )
    {
        if (!faults.NeedsSync || faults.View.Injectors.FirstOrDefault() is not { } injector)
        {
            return faults;
        }

        return faults with
        {
            Lease = await cluster.ReadOptionalAsync(ReadAsync, cancellationToken),
        };

        async Task<InjectorLease?> ReadAsync(CancellationToken timeoutToken)
        {
            JsonElement? item = await cluster.Api.FindAsync(
                KubernetesResource.Leases,
                injector.Id.Namespace,
                ChartNames.InjectorLease,
                timeoutToken
            );
            return item is { } lease
                ? new InjectorLease(lease.Text("spec", "holderIdentity"), lease.Time("spec", "acquireTime"))
                : null;
        }
    }
}
