using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>
/// Reads the certificates of the client agents that run in the namespace of a set. Consul does not report them, so they
/// come from the Secrets and ConfigMaps of each Pod, and from its HTTPS port. No token is sent to an agent.
/// </summary>
internal sealed class AgentTrustReader(
    ClusterConnection cluster,
    PetSetObservation set,
    X509Certificate2 previousCA,
    X509Certificate2 nextCA
)
{
    private readonly Dictionary<(string Kind, string Name), X509Certificate2Collection> certificateCache = [];

    public async Task<IReadOnlyList<AgentTrust>> ReadAsync(CancellationToken cancellationToken)
    {
        ObservedMember[] agents = ClientAgents.GetMembers(set);
        if (agents.Length == 0)
        {
            return [];
        }

        bool verifiesAgents = await cluster.TryAsync(set.Workload.FullName, () =>
            cluster.Agent(set).VerifiesAgentsAsync(cancellationToken)
        );
        var results = new List<AgentTrust>();
        IReadOnlyList<JsonElement> pods = await cluster.Api.ListAsync(
            KubernetesResource.Pods,
            set.Workload.Namespace,
            null,
            null,
            cancellationToken
        );
        foreach (JsonElement pod in pods)
        {
            ObservedMember? member = agents.FirstOrDefault(agent => agent.Address == pod.Text("status", "podIP"));
            if (member is null)
            {
                continue;
            }

            ObservedPod observedPod = WorkloadReader.ParsePod(pod);
            if (!observedPod.Running || observedPod.Deleting)
            {
                continue;
            }

            X509Certificate2[] mountedCertificates = await ReadMountedCertificatesAsync(pod, cancellationToken);
            using X509Certificate2? servedCertificate = await FindServedCertificateAsync(
                observedPod,
                cancellationToken
            );
            X509Certificate2[] agentCertificates = servedCertificate is null
                ? ExcludeCAs(mountedCertificates)
                : [servedCertificate];
            bool trustsOnlyPreviousCA = ContainsOnlyPreviousCA(mountedCertificates);
            bool needsNewCertificate = verifiesAgents && AreIssuedOnlyByPreviousCA(agentCertificates);
            results.Add(new AgentTrust(member.Name, trustsOnlyPreviousCA, needsNewCertificate));
        }

        return results;
    }

    private X509Certificate2[] ExcludeCAs(X509Certificate2[] certificates) =>
        [.. certificates.Where(certificate => !IsSame(certificate, previousCA) && !IsSame(certificate, nextCA))];

    private bool ContainsOnlyPreviousCA(X509Certificate2[] certificates) =>
        certificates.Any(certificate => IsSame(certificate, previousCA))
        && !certificates.Any(certificate => IsSame(certificate, nextCA));

    private bool AreIssuedOnlyByPreviousCA(X509Certificate2[] certificates) =>
        certificates.Any(certificate => CertificateAuthority.HasIssued(previousCA, certificate))
        && !certificates.Any(certificate => CertificateAuthority.HasIssued(nextCA, certificate));

    private static bool IsSame(X509Certificate2 left, X509Certificate2 right) =>
        left.RawDataMemory.Span.SequenceEqual(right.RawDataMemory.Span);

    private async Task<X509Certificate2?> FindServedCertificateAsync(
        ObservedPod pod,
        CancellationToken cancellationToken
    ) =>
        pod.TlsPort is null
            ? null
            : await cluster.TryAsync(pod.Name, () =>
                new CertificateReader(cluster.Api, set.Workload).ReadAsync(pod, cancellationToken)
            );

    // The rotation replaces the certificate in the Secret of the servers, from which agents can mount the gossip keys.
    private async Task<X509Certificate2[]> ReadMountedCertificatesAsync(
        JsonElement pod,
        CancellationToken cancellationToken
    )
    {
        var references = new TemplateReferences(
            JsonSerializer.SerializeToElement(new { spec = new { template = pod } })
        );
        var certificates = new List<X509Certificate2>();
        foreach (
            string name in references.Secrets.Where(name => name != set.Workload.Credentials.ServerCertificate?.Name)
        )
        {
            certificates.AddRange(await ReadCertificatesAsync(KubernetesResource.Secrets, name, cancellationToken));
        }

        foreach (string name in references.ConfigMaps)
        {
            certificates.AddRange(await ReadCertificatesAsync(KubernetesResource.ConfigMaps, name, cancellationToken));
        }

        return [.. certificates];
    }

    private async Task<X509Certificate2Collection> ReadCertificatesAsync(
        KubernetesResource resource,
        string name,
        CancellationToken cancellationToken
    )
    {
        if (certificateCache.TryGetValue((resource.Kind, name), out X509Certificate2Collection? certificates))
        {
            return certificates;
        }

        certificates = [];
        certificateCache[(resource.Kind, name)] = certificates;
        JsonElement item = await cluster.TryAsync(name, () =>
            cluster.Api.FindAsync(resource, set.Workload.Namespace, name, cancellationToken)
        ) ?? default;
        foreach ((string entry, string text) in item.Map("data"))
        {
            try
            {
                certificates.ImportFromPem(
                    resource == KubernetesResource.Secrets ? SecretData.FindEntry(item, entry) : text
                );
            }
            catch (CryptographicException exception)
            {
                cluster.OnVerbose?.Invoke($"{resource.Kind} {name}, entry '{entry}': {exception.Message}");
            }
        }

        return certificates;
    }
}
