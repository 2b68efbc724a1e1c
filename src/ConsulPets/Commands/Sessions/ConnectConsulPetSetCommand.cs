using System.Management.Automation;
using ConsulPets.Engine.Sessions;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Opens a session: a connection to a pet set that other commands use by default.</summary>
[Cmdlet(VerbsCommunications.Connect, "ConsulPetSet")]
[OutputType(typeof(ConsulSession))]
public sealed class ConnectConsulPetSetCommand : OnePetSetCmdlet
{
    [Parameter(Position = 1)]
    public ConsulRoute Via { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? CACertificate { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? ClientCertificate { get; set; }

    protected override async Task ProcessAsync()
    {
        ClusterConnection cluster = await OpenAsync();
        ObservedWorkload set = await FindOnePetSetAsync(cluster, PetSet);
        ConsulTls tls = await ReadTlsSettingsAsync();
        bool isDiscovered = IsDiscoveredNamespace(cluster.Api.Connection, set.Namespace);
        var request = new SessionRequest(
            cluster.Api.Connection,
            set,
            Via,
            isDiscovered ? FindSpecifiedToken() : FindToken(),
            RunspaceId,
            tls,
            isDiscovered
        )
        {
            IsViaSpecified = IsBound(nameof(Via)),
        };
        PetSetSession session = PetSetSessions.Prepare(request, TimeProvider.System);
        bool isOpen = false;
        try
        {
            // A session is open only after an agent answered through it. -SkipCertificateCheck applies to this request
            // alone.
            var testConnection = new ClusterConnection(cluster.Api)
            {
                OnDetail = LogVerbose,
                Route = new SessionRoute(cluster.Api, RunspaceId, session, null, null, SkipCertificateCheck),
            };
            PetSetObservation observation = await testConnection.Observer.ObserveAsync(set, default, StopToken);
            if (observation.Consul is null)
            {
                throw ConsulPreconditions.Check(observation)!.ToException(set.Name);
            }

            session.Datacenter = observation.ToPetSet().Datacenter;
            PetSetSessions.Add(session);
            isOpen = true;
            await WriteAsync(session.ToSession());
        }
        finally
        {
            if (!isOpen)
            {
                session.Dispose();
            }
        }
    }

    private async Task<ConsulTls> ReadTlsSettingsAsync()
    {
        ConsulTls tls = ConsulTls.FromEnvironment();
        if (CACertificate is not null)
        {
            tls = tls with { CAFile = await ResolvePathAsync(CACertificate), CAFolder = null };
        }

        if (ClientCertificate is not null)
        {
            tls = tls with { CertificateFile = await ResolvePathAsync(ClientCertificate), KeyFile = null };
        }

        return tls;
    }
}
