using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using ConsulPets.Keys;

namespace ConsulPets.Engine.Keys;

/// <summary>
/// Reads the certificates of the client agents that run in the namespace of a set. Consul does not report them, so they
/// come from the Secrets and ConfigMaps of each Pod, and from its HTTPS port. No token is sent to an agent.
/// </summary>
internal sealed class AgentTrustReader(
    ClusterConnection cluster,
    PetSetObservation set,
    X509Certificate2 previous,
    X509Certificate2 next
)
{
    private readonly Dictionary<(string Kind, string Name), X509Certificate2Collection> stored = [];

    public async Task<IReadOnlyList<AgentTrust>> ReadAsync(CancellationToken cancellationToken)
    {
        ObservedMember[] agents = ClientAgents.Of(set);
        if (agents.Length == 0)
        {
            return [];
        }

        bool isVerified = await cluster.TryAsync(set.Workload.FullName, () =>
            cluster.Agent(set).VerifiesAgentsAsync(cancellationToken)
        );
        var found = new List<AgentTrust>();
        foreach (
            JsonElement pod in await cluster.Api.ListAsync(
                KubernetesResource.Pods,
                set.Workload.Namespace,
                null,
                null,
                cancellationToken
            )
        )
        {
            ObservedMember? member = agents.FirstOrDefault(agent => agent.Address == pod.Text("status", "podIP"));
            if (member is not null && WorkloadReader.Pod(pod) is { Running: true, Deleting: false } observed)
            {
                X509Certificate2[] mounted = await MountedAsync(pod, cancellationToken);
                using X509Certificate2? presented = await PresentedAsync(observed, cancellationToken);
                X509Certificate2[] own = presented is null
                    ? [.. mounted.Where(one => !IsSame(one, previous) && !IsSame(one, next))]
                    : [presented];
                found.Add(
                    new AgentTrust(
                        member.Name,
                        mounted.Any(one => IsSame(one, previous)) && !mounted.Any(one => IsSame(one, next)),
                        isVerified
                            && own.Any(one => CertificateAuthority.HasIssued(previous, one))
                            && !own.Any(one => CertificateAuthority.HasIssued(next, one))
                    )
                );
            }
        }

        return found;
    }

    private static bool IsSame(X509Certificate2 one, X509Certificate2 other) =>
        one.RawDataMemory.Span.SequenceEqual(other.RawDataMemory.Span);

    private async Task<X509Certificate2?> PresentedAsync(ObservedPod pod, CancellationToken cancellationToken) =>
        pod.TlsPort is null
            ? null
            : await cluster.TryAsync(pod.Name, () =>
                new CertificateReader(cluster.Api, set.Workload).ReadAsync(pod, cancellationToken)
            );

    // The rotation replaces the certificate in the Secret of the servers, from which agents can mount the gossip keys.
    private async Task<X509Certificate2[]> MountedAsync(JsonElement pod, CancellationToken cancellationToken)
    {
        var references = new TemplateReferences(
            JsonSerializer.SerializeToElement(new { spec = new { template = pod } })
        );
        var certificates = new List<X509Certificate2>();
        foreach (
            string name in references.Secrets.Where(name => name != set.Workload.Credentials.ServerCertificate?.Name)
        )
        {
            certificates.AddRange(await StoredAsync(KubernetesResource.Secrets, name, cancellationToken));
        }

        foreach (string name in references.ConfigMaps)
        {
            certificates.AddRange(await StoredAsync(KubernetesResource.ConfigMaps, name, cancellationToken));
        }

        return [.. certificates];
    }

    private async Task<X509Certificate2Collection> StoredAsync(
        KubernetesResource resource,
        string name,
        CancellationToken cancellationToken
    )
    {
        if (stored.TryGetValue((resource.Kind, name), out X509Certificate2Collection? certificates))
        {
            return certificates;
        }

        stored[(resource.Kind, name)] = certificates = [];
        JsonElement item = await cluster.TryAsync(name, () =>
            cluster.Api.FindAsync(resource, set.Workload.Namespace, name, cancellationToken)
        ) ?? default;
        foreach ((string entry, string text) in item.Map("data"))
        {
            try
            {
                certificates.ImportFromPem(
                    resource == KubernetesResource.Secrets ? SecretData.Entry(item, entry) : text
                );
            }
            catch (CryptographicException exception)
            {
                cluster.OnDetail?.Invoke($"{resource.Kind} {name}, entry '{entry}': {exception.Message}");
            }
        }

        return certificates;
    }
}
