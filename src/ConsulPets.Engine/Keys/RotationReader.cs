using ConsulPets.Keys;

namespace ConsulPets.Engine.Keys;

/// <summary>Reads which rotations of a set are not complete.</summary>
internal sealed class RotationReader(ClusterConnection cluster, ObservedWorkload workload)
{
    public async Task<UnfinishedRotations> ReadAsync(CancellationToken cancellationToken)
    {
        Task<bool> gossipKeyCheck = TryCheckAsync(workload.Credentials.GossipKey, IsGossipKeyRotatingAsync);
        Task<bool> certificateCheck = TryCheckAsync(workload.Credentials.ServerCertificate, IsCertificateRotatingAsync);
        Task<bool> caCheck = TryCheckAsync(workload.Credentials.CAKey, IsCARotatingAsync);
        await Task.WhenAll(gossipKeyCheck, certificateCheck, caCheck);
        bool rotatesGossipKey = await gossipKeyCheck;
        bool rotatesCertificate = await certificateCheck;
        bool rotatesCA = await caCheck;

        // The rotation of the CA includes that of the certificate.
        return new UnfinishedRotations(rotatesGossipKey, rotatesCertificate && !rotatesCA, rotatesCA);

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

    private async Task<bool> TryCheckAsync(CredentialReference? secret, Func<Task<bool>> read) =>
        secret is not null
        && await cluster.TryAsync($"{workload.FullName}: cannot check for an unfinished rotation", read);
}
