using System.Collections.Concurrent;
using System.Net;
using System.Security;
using ConsulPets.Engine.Sessions;
using ConsulPets.Sessions;

namespace ConsulPets.Hosting;

/// <content>Chooses the Consul token, and creates the connections that send it.</content>
internal sealed partial class TargetResolver
{
    // Select-Object, binding by property name, and the commands in between pass on only the name of a namespace. So the
    // process remembers whether the user chose a namespace or -AllNamespaces discovered it.
    private static readonly ConcurrentDictionary<(Uri Server, string Namespace), bool> DiscoveredNamespaces = new();

    public SecureString? Token { get; set; }

    public bool SkipCertificateCheck { get; set; }

    /// <summary>Whether -AllNamespaces is specified.</summary>
    public bool SearchesAllNamespaces { get; set; }

    /// <summary>Whether the command never sends the token in $env:CONSUL_HTTP_TOKEN.</summary>
    public bool IgnoresTokenInEnvironment { get; set; }

    /// <summary>Why the last address did not receive the token in the environment, or null.</summary>
    public WithheldToken? TokenWithheldFromAddress { get; private set; }

    /// <summary>Returns the Consul token to use without a session, or null.</summary>
    /// <param name="address">Null for a pet set.</param>
    public string? FindToken(string? address = null)
    {
        // An empty token is no secret, and must not turn into the management token of a pet set.
        bool isEmptyForSet = address is null && ConsulAddress.FindReadableToken() is "";
        bool isForTarget = !SearchesAllNamespaces && ConsulAddress.IsEnvironmentFor(address);
        bool usesEnvironment = !IgnoresTokenInEnvironment && (isForTarget || isEmptyForSet);
        return FindSpecifiedToken() ?? (usesEnvironment ? ConsulAddress.TokenFromEnvironment() : null);
    }

    /// <summary>
    /// Returns and remembers whether -AllNamespaces discovered a namespace that the user never named. Such a namespace
    /// receives no credentials from the environment.
    /// </summary>
    public bool IsDiscoveredNamespace(KubernetesConnection connection, string namespaceName)
    {
        object?[] arguments = [locationSource, .. cmdlet.FlattenArguments()];
        bool? isDiscovered = NamespaceRules.IsOnlyFound(
            namespaceName,
            [connection.Namespace, commandLineLocation.Namespace],
            SearchesAllNamespaces,
            arguments
        );
        if (isDiscovered is null)
        {
            return DiscoveredNamespaces.GetValueOrDefault((connection.Server, namespaceName));
        }

        DiscoveredNamespaces[(connection.Server, namespaceName)] = isDiscovered.Value;
        return isDiscovered.Value;
    }

    /// <summary>Returns the client for the agent at an address, with the token and the certificates for it.</summary>
    public async Task<ConsulClient> ConnectToAddressAsync(string address)
    {
        await WarnAboutSkippedCheckAsync();
        ConsulTls tls = ConsulTls.FromEnvironment();
        tls = tls with { SkipVerification = tls.SkipVerification || SkipCertificateCheck };
        string? token = FindSpecifiedToken() ?? ExportedVariables.FindToken(address) ?? FindToken(address);
        var agent = AgentConnection.ForAddress(ConsulAddress.Parse(address, tls), token);
        agent.OmitsPassword = !ConsulAddress.IsEnvironmentFor(address);
        bool isWithheld = token is null && agent.OmitsPassword && ConsulAddress.HasTokenInEnvironment;
        TokenWithheldFromAddress = isWithheld ? WithheldToken.ForAddress : null;
        return new ConsulClient(agent);
    }

    /// <summary>Returns the request for a session with this command's token, through the Pod proxy.</summary>
    public SessionRequest CreateSessionRequest(ClusterConnection cluster, ObservedWorkload set)
    {
        bool isDiscovered = IsDiscoveredNamespace(cluster.Api.Connection, set.Namespace);
        string? token = isDiscovered && FindToken() is not "" ? FindSpecifiedToken() : FindToken();
        return new SessionRequest(
            cluster.Api.Connection,
            set,
            ConsulRoute.ApiProxy,
            token,
            cmdlet.RunspaceId,
            ConsulTls.FromEnvironment(),
            OmitsPassword: isDiscovered || !ConsulAddress.IsEnvironmentFor(null)
        )
        {
            IsTokenSpecified = Token is not null,
        };
    }

    /// <summary>
    /// Returns the hints from the last run of this command for the same sets, with the same connection and credentials.
    /// </summary>
    public CommandMemory GetCommandCache(ClusterConnection cluster, PetSetReference? reference)
    {
        KubernetesConnection connection = cluster.Api.Connection;
        string namespaceName = ResolveNamespace(cluster, DefaultToSession(reference));
        string sessions = string.Join(',', PetSetSessions.List(cmdlet.RunspaceId).Select(static session => session.Id));
        object credentials = (
            FindSpecifiedToken(),
            FindToken(),
            IsDiscoveredNamespace(connection, namespaceName),
            Session?.Id,
            sessions,
            SkipCertificateCheck
        );
        string? setName = DefaultToSession(reference)?.Name;
        object key = (cmdlet.RunspaceId, cmdlet.GetType(), connection, namespaceName, setName, credentials);
        return CommandMemory.GetOrCreate(key);
    }

    private SessionRoute CreateRoute(KubernetesApi api, PetSetSession? specifiedSession) =>
        new(api, cmdlet.RunspaceId, specifiedSession, FindSpecifiedToken(), FindToken(), SkipCertificateCheck)
        {
            IsUntrustedNamespace = name => IsDiscoveredNamespace(api.Connection, name),
        };

    /// <summary>Returns the value of -Token, or null.</summary>
    private string? FindSpecifiedToken() => Token is null ? null : new NetworkCredential(string.Empty, Token).Password;

    /// <summary>Warns about -SkipCertificateCheck.</summary>
    private Task WarnAboutSkippedCheckAsync() =>
        SkipCertificateCheck
            ? cmdlet.WarnAsync(
                "-SkipCertificateCheck sends the Consul token to a server that is not verified. "
                    + "To verify it, omit the parameter."
            )
            : Task.CompletedTask;
}
