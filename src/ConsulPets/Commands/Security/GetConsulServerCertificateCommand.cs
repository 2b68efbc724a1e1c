using System.Management.Automation;
using ConsulPets.Engine.Security;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Gets the certificate that each Consul server uses, with its expiry date.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulServerCertificate")]
[OutputType(typeof(ConsulServerCertificate))]
public sealed class GetConsulServerCertificateCommand : PetSetListCmdlet
{
    private protected override async Task ProcessAsync(ClusterConnection cluster, ObservedWorkload set)
    {
        var reader = new CertificateReader(cluster.Api, set);
        IEnumerable<ConsulServerCertificate> certificates = await reader.ReadAllAsync(
            cluster,
            WriteErrorAsync,
            StopToken
        );
        await WriteAllAsync(certificates);
    }
}
