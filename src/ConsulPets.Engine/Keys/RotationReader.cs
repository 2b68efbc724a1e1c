using ConsulPets.Keys;

namespace ConsulPets.Engine.Keys;

/// <summary>Reads which rotations of a set are not complete.</summary>
internal sealed class RotationReader(ClusterConnection cluster, ObservedWorkload workload)
{
    public async Task<UnfinishedRotations> ReadAsync(CancellationToken cancellationToken)
    {
        bool[] found = await Task.WhenAll(
            TryAsync(workload.Credentials.GossipKey, async () =>
                (await new GossipKeySecret(cluster.Api, workload).ReadAsync(cancellationToken)).Keys
                    is { Next: not null }
                        or { Previous: not null }
            ),
            TryAsync(workload.Credentials.ServerCertificate, async () =>
                (await new CertificateSecret(cluster.Api, workload).ReadAsync(cancellationToken)).IsRotating
            ),
            TryAsync(workload.Credentials.CAKey, async () =>
                await new CAStore(cluster.Api, workload).ReadAsync(cancellationToken)
                    is { Previous: not null, Next: null }
            )
        );

        // The rotation of the CA includes that of the certificate.
        return new UnfinishedRotations(found[0], found[1] && !found[2], found[2]);
    }

    private async Task<bool> TryAsync(CredentialReference? secret, Func<Task<bool>> read) =>
        secret is not null
        && await cluster.TryAsync($"{workload.FullName}: cannot check for an unfinished rotation", read);
}
