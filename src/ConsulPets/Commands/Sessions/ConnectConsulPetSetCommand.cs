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

    [Parameter]
    public SwitchParameter AllowOtherUsers { get; set; }

    protected override async Task ProcessAsync()
    {
        ClusterConnection cluster = await OpenAsync();
        ObservedWorkload set = await Resolver.FindOnePetSetAsync(cluster, PetSet);
        ConsulTls tls = await ReadTlsSettingsAsync();
        SessionRequest request = Resolver.CreateSessionRequest(cluster, set) with
        {
            Via = Via,
            IsViaSpecified = IsBound(nameof(Via)),
            Tls = tls,
        };
        if (SetEnvironment)
        {
            request = KeepTokenOfOpenSession(request);
        }

        PetSetSession session = await PetSetSessions.OpenAsync(
            cluster,
            request,
            SkipCertificateCheck,
            (newSession, observation) => OfferAsync(cluster, newSession, observation),
            StopToken
        );
        await WarnAboutMissingFileAsync(nameof(CACertificate), tls.CAFile);
        await WarnAboutMissingFileAsync(nameof(ClientCertificate), tls.CertificateFile);
        await WriteAsync(session.ToSession());
    }

    // The token of a session comes before the one in the set's Secret, but does not replace one that the user has set.
    private SessionRequest KeepTokenOfOpenSession(SessionRequest request)
    {
        ObservedWorkload set = request.Workload;
        PetSetSession? session = PetSetSessions.FindForSet(RunspaceId, request.Connection, set.Namespace, set.Name);
        if (request.IsTokenSpecified || session?.Request is not { IsTokenSpecified: true, Token: { } token })
        {
            return request;
        }

        if (!session.HasSetEnvironment && HasUserSetToken())
        {
            return request;
        }

        return request with
        {
            Token = token,
            IsTokenSpecified = true,
        };
    }

    // consul-template reads CONSUL_TOKEN and CONSUL_TOKEN_FILE.
    private bool HasUserSetToken() =>
        ConsulAddress.HasTokenInEnvironment
        || ExportedVariables.InheritsSpecifiedToken
        || ConsulEnvironment.GetString("CONSUL_TOKEN") is not null
        || ConsulEnvironment.GetString("CONSUL_TOKEN_FILE") is not null
        || PetSetSessions
            .List(RunspaceId)
            .Any(static session => session.HasSetEnvironment && session.Request.IsTokenSpecified);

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
            await session.OpenPortAsync(LocalPort, AllowOtherUsers, SkipCertificateCheck, cluster.Clock, StopToken);
        }

        if (!SetEnvironment)
        {
            return;
        }

        var credentials = new PetSetCredentials(cluster.Api, set.Workload);
        await session.ExportAsync(credentials, set.Consul!, HasUserSetToken(), StopToken);
        if (credentials.HasToken)
        {
            await NotifyAsync(
                $"CONSUL_HTTP_TOKEN now has the management token of {set.Workload.FullName}, so each program that you "
                    + "start has full access to Consul. To export another token, connect with -Token."
            );
        }
        else if (set.Consul!.HasAcls && session.Request.Token is null)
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
