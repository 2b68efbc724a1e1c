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

    [Parameter]
    [ValidateRange(0, ushort.MaxValue)]
    public int LocalPort { get; set; }

    [Parameter]
    public SwitchParameter SetEnvironment { get; set; }

    protected override async Task ProcessAsync()
    {
        ClusterConnection cluster = await OpenAsync();
        ObservedWorkload set = await Resolver.FindOnePetSetAsync(cluster, PetSet);
        SessionRequest request = Resolver.CreateSessionRequest(cluster, set) with
        {
            Via = Via,
            IsViaSpecified = IsBound(nameof(Via)),
            Tls = await ReadTlsSettingsAsync(),
        };
        string? tokenNote = cluster.Route!.FindWithheldToken(set)?.DescribeReplacement(set);
        PetSetSession session = await PetSetSessions.OpenAsync(
            cluster,
            request,
            SkipCertificateCheck,
            (newSession, observation) => OfferAsync(cluster, newSession, observation),
            StopToken
        );
        if (SetEnvironment && tokenNote is not null)
        {
            await NotifyAsync(tokenNote);
        }

        await WarnAboutMissingFileAsync(nameof(CACertificate), request.Tls.CAFile);
        await WarnAboutMissingFileAsync(nameof(ClientCertificate), request.Tls.CertificateFile);
        await WriteAsync(session.ToSession());
    }

    // A connection that needs the file has failed by now, so this one works without it.
    private async Task WarnAboutMissingFileAsync(string parameter, string? file)
    {
        if (IsBound(parameter) && !File.Exists(file))
        {
            await WarnAsync(
                $"The file '{file}' does not exist, so this connection does not use -{parameter}. "
                    + "Correct the path, or omit the parameter."
            );
        }
    }

    private async Task OfferAsync(ClusterConnection cluster, PetSetSession session, PetSetObservation set)
    {
        if (SetEnvironment || IsBound(nameof(LocalPort)))
        {
            await OnPipelineThreadAsync(RunspacePorts.CloseWithRunspace);
            await session.OpenPortAsync(LocalPort, SkipCertificateCheck, cluster.Clock, StopToken);
        }

        if (!SetEnvironment)
        {
            return;
        }

        var credentials = new PetSetCredentials(cluster.Api, set.Workload);
        await session.ExportAsync(credentials, set.Consul!, StopToken);
        if (set.Consul!.HasAcls && session.Request.Token is null && !credentials.HasToken)
        {
            await WarnAsync(
                $"{set.Workload.FullName} has ACLs, but no token was found for CONSUL_HTTP_TOKEN, "
                    + "so Consul can deny requests. To set a token, connect with -Token."
            );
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
