using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Creation;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Security;
using ConsulPets.Engine.Storage;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Creation;

/// <summary>Reads what <see cref="DefaultProtections"/> needs to know about the name of a new set.</summary>
internal sealed class ProtectionReader(ClusterConnection cluster, PetSetSpecification specification)
{
    /// <summary>Returns the protections that the set gets if the user does not choose them.</summary>
    public async Task<PetSetSecurity> ReadDefaultAsync(bool adoptsVolumes, CancellationToken cancellationToken)
    {
        PetSetSecurity? current = await FindInExistingSetAsync(cancellationToken);
        if (current is null && adoptsVolumes)
        {
            current = await FindInEarlierSetAsync(cancellationToken);
        }

        bool joinsOtherServers = NewServerConfiguration.JoinsOtherServers(specification);
        return DefaultProtections.Choose(specification.Name, current, joinsOtherServers);
    }

    // Only the checks of -ServerConfig use this result, and they do not depend on gossip.
    private async Task<PetSetSecurity?> FindInExistingSetAsync(CancellationToken cancellationToken)
    {
        IEnumerable<ObservedWorkload> workloads = await cluster.Observer.FindWorkloadsAsync(
            specification.Namespace,
            specification.Name,
            cancellationToken
        );
        if (workloads.FirstOrDefault() is not { } workload)
        {
            return null;
        }

        return new PetSetSecurity(
            GossipEncryption: false,
            Tls: workload.CAConfigMap is not null,
            Acl: workload.TokenSecret is not null
        );
    }

    // A removal that keeps the volumes also keeps the Secret of the servers.
    private async Task<PetSetSecurity?> FindInEarlierSetAsync(CancellationToken cancellationToken)
    {
        if (specification.Ephemeral || specification.Kind == PetSetKind.DaemonSet)
        {
            return null;
        }

        var volumes = new PetSetClaims(cluster, specification.Namespace, specification.Name);
        IReadOnlyList<JsonElement> claims = await volumes.ListAsync([PetSetVolumes.DataVolume], cancellationToken);
        if (claims.All(KubernetesJson.IsDeleting))
        {
            return null;
        }

        string name = SecretNames.ServerSecrets(specification.Name);
        JsonElement? secret = await new PetSetSecrets(cluster.Api).FindAsync(
            specification.Namespace,
            name,
            cancellationToken
        );
        if (secret is null)
        {
            cluster.OnPlanNote?.Invoke(
                $"The earlier set left no Secret '{name}', so the servers inherit no gossip encryption, TLS, or ACLs."
            );
            return default(PetSetSecurity);
        }

        JsonObject configuration = SecretData.ParseConfiguration(secret.Value);
        return new PetSetSecurity(
            GossipEncryption: configuration["encrypt"] is not null,
            Tls: SecretData.FindEntry(secret.Value, SecretNames.CertificateEntry) is not null,
            Acl: configuration["acl"]?["tokens"] is not null
        );
    }
}
