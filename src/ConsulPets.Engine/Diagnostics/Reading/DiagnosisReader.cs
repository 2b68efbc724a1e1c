using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Keys;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads what the checks and the causes need besides an observation. What both need is read once.</summary>
internal sealed partial class DiagnosisReader(ClusterConnection cluster, PetSetObservation set)
{
    private readonly ObservedWorkload workload = set.Workload;
    private readonly CapacityReader capacity = new(cluster, set);
    private Task<JsonElement>? live;
    private Task<IReadOnlyList<ObservedNode>>? nodes;
    private Task<IReadOnlyList<ObservedCertificate>>? certificates;
    private Task<TemplateSources>? sources;

    /// <summary>Returns the certificates that the servers use.</summary>
    public Task<IReadOnlyList<ObservedCertificate>> CertificatesAsync(CancellationToken cancellationToken) =>
        certificates ??= CertificateReader.InUseAsync(cluster, set, cancellationToken);

    public async Task<IReadOnlyList<ObservedCertificate>> CACertificatesAsync(CancellationToken cancellationToken)
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(
            await new PetSetCredentials(cluster.Api, workload).CACertificateAsync(cancellationToken)
        );
        return
        [
            .. authorities.Select(static certificate => new ObservedCertificate(
                certificate.Subject,
                certificate.NotAfter
            )),
        ];
    }

    /// <summary>Returns what a new Pod depends on, and tries it with short-lived Pods.</summary>
    public async Task<ObservedStart> ColdStartAsync(CancellationToken cancellationToken)
    {
        ReadAhead.End();

        // The search for a cause has a time limit, which can have ended its read.
        sources = sources is { IsCompletedSuccessfully: true } ? sources : null;
        TemplateSources template = await SourcesAsync(cancellationToken);
        ObservedStart start = StartReader.Read(set, template);
        return start with
        {
            Trial = await new ColdStartTrial(cluster, set, template.Workload).RunAsync(start, cancellationToken),
        };
    }

    private Task<JsonElement> LiveAsync(CancellationToken cancellationToken) =>
        live ??= cluster.GetAsync(workload, cancellationToken);

    private async Task<TemplateSources> SourcesAsync(CancellationToken cancellationToken) =>
        await (sources ??= TemplateSources.ReadAsync(cluster, await LiveAsync(cancellationToken), cancellationToken));

    /// <param name="name">Null for all nodes.</param>
    private async Task<IReadOnlyList<ObservedNode>> NodesAsync(string? name, CancellationToken cancellationToken)
    {
        string? selector = name is null ? null : $"metadata.name={name}";
        IReadOnlyList<JsonElement> found = await cluster.Api.ListAsync(
            KubernetesResource.Nodes,
            null,
            null,
            selector,
            cancellationToken
        );
        return [.. found.Select(PlacementReader.Node).OrderBy(static node => node.Name, PetNameOrder.Instance)];
    }
}
