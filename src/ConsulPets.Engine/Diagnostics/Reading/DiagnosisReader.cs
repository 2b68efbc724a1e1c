using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Security;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads what the checks and the causes need besides an observation. What both need is read once.</summary>
internal sealed partial class DiagnosisReader(ClusterConnection cluster, PetSetObservation set)
{
    private readonly ObservedWorkload workload = set.Workload;
    private readonly CapacityReader capacity = new(cluster, set);
    private Task<JsonElement>? cachedWorkload;
    private Task<IReadOnlyList<ObservedNode>>? nodes;
    private Task<IReadOnlyList<ObservedCertificate>>? certificates;
    private Task<TemplateSources>? sources;
    private Task<DataHistory>? history;

    /// <summary>Returns the certificates that the servers use.</summary>
    public Task<IReadOnlyList<ObservedCertificate>> ReadCertificatesAsync(CancellationToken cancellationToken) =>
        certificates ??= CertificateReader.ReadServedCertificatesAsync(cluster, set, cancellationToken);

    public async Task<IReadOnlyList<ObservedCertificate>> ReadCACertificatesAsync(CancellationToken cancellationToken)
    {
        var caCertificates = new X509Certificate2Collection();
        caCertificates.ImportFromPem(
            await new PetSetCredentials(cluster.Api, workload).GetCACertificateAsync(cancellationToken)
        );
        return
        [
            .. caCertificates.Select(static certificate => new ObservedCertificate(
                certificate.Subject,
                certificate.NotAfter
            )
            {
                NotBefore = certificate.NotBefore,
            }),
        ];
    }

    /// <summary>Returns what a new Pod depends on, and tries it with short-lived Pods.</summary>
    /// <param name="isDeep">
    /// Whether a failed request becomes a result. Only with -Deep does that result fail a gate.
    /// </param>
    public async Task<ObservedStart> ProbeColdStartAsync(bool isDeep, CancellationToken cancellationToken)
    {
        ReadAhead.DiscardPrefetchedResponses();

        // The search for a cause has a time limit, which can have ended its read.
        if (sources is { IsCompletedSuccessfully: false })
        {
            sources = null;
        }

        TemplateSources template = await ReadSourcesAsync(cancellationToken);
        ObservedStart start = StartReader.Read(set, template);
        var probe = new ColdStartProbe(cluster, set, template.Workload);
        try
        {
            return start with { Trial = await probe.RunAsync(start, cancellationToken) };
        }
        catch (ConsulPetsException exception) when (isDeep && exception.ErrorId == ErrorId.KubernetesRequestFailed)
        {
            // A webhook that is down blocks these Pods too, and the check 'Components' can explain why.
            var failedCheck = new ImageCheck(null, exception.Message, IsConclusive: false);
            return start with { Trial = new StartDryRun { Consul = failedCheck } };
        }
    }

    private Task<JsonElement> ReadWorkloadAsync(CancellationToken cancellationToken) =>
        cachedWorkload ??= cluster.GetAsync(workload, cancellationToken);

    private async Task<TemplateSources> ReadSourcesAsync(CancellationToken cancellationToken)
    {
        if (sources is null)
        {
            JsonElement workloadJson = await ReadWorkloadAsync(cancellationToken);
            sources = TemplateSources.ReadAsync(cluster, workloadJson, cancellationToken);
        }

        return await sources;
    }

    /// <param name="name">Null for all nodes.</param>
    private async Task<IReadOnlyList<ObservedNode>> ReadNodesAsync(string? name, CancellationToken cancellationToken)
    {
        string? selector = name is null ? null : $"metadata.name={name}";
        IReadOnlyList<JsonElement> items = await cluster.Api.ListAsync(
            KubernetesResource.Nodes,
            null,
            null,
            selector,
            cancellationToken
        );
        return [.. items.Select(PlacementReader.ParseNode).OrderBy(static node => node.Name, PodNameComparer.Instance)];
    }
}
