using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>Reads which rotations of a set are not complete.</summary>
internal sealed class RotationReader(ClusterConnection cluster, ObservedWorkload workload)
{
    public async Task<UnfinishedRotations> ReadAsync(CancellationToken cancellationToken)
    {
        Task<Result<ObservedRotation>> gossipKey = TryCheckAsync(
            workload.Credentials.GossipKey,
            IsGossipKeyRotatingAsync
        );
        Task<Result<ObservedRotation>> certificate = TryCheckAsync(
            workload.Credentials.ServerCertificate,
            IsCertificateRotatingAsync
        );
        Task<Result<ObservedRotation>> ca = TryCheckAsync(workload.Credentials.CAKey, IsCARotatingAsync);
        await Task.WhenAll(gossipKey, certificate, ca);

        // The rotation of the CA includes that of the certificate.
        var rotations = new UnfinishedRotations { GossipKey = await gossipKey, CA = await ca };
        return rotations.CA.Shows(static rotation => rotation.IsUnfinished)
            ? rotations
            : rotations with
            {
                Certificate = await certificate,
            };

        async Task<bool> IsGossipKeyRotatingAsync()
        {
            (StoredGossipKeys keys, _) = await new GossipKeySecret(cluster.Api, workload).ReadAsync(cancellationToken);
            return keys.Next is not null || keys.Previous is not null;
        }

        async Task<bool> IsCertificateRotatingAsync()
        {
            var secret = new CertificateSecret(cluster.Api, workload);
            StoredCertificate certificate = await secret.ReadAsync(cancellationToken);
            return certificate.IsRotating;
        }

        async Task<bool> IsCARotatingAsync()
        {
            StoredCAs storedCAs = await new CAStore(cluster.Api, workload).ReadAsync(cancellationToken);
            return storedCAs.Previous is not null && storedCAs.Next is null;
        }
    }

    private async Task<Result<ObservedRotation>> TryCheckAsync(CredentialReference? secret, Func<Task<bool>> read)
    {
        Result<ObservedRotation> rotation = await TolerantRead.RunAsync(async () =>
            secret is null ? null : new ObservedRotation(await read())
        );
        if (rotation.Failure is { } failure)
        {
            cluster.OnVerbose?.Invoke(
                $"{workload.FullName}: cannot check for an unfinished rotation: {failure.Message}"
            );
        }

        return rotation;
    }
}
