using System.Collections.Concurrent;
using System.Globalization;

namespace ConsulPets.Engine.Sessions;

/// <summary>
/// Connects a command to Consul agents: through the specified session, otherwise through the latest session with the
/// set, otherwise through the API server's Pod proxy.
/// </summary>
/// <param name="token">The command's own ACL token.</param>
/// <param name="defaultToken">The token unless a session has one; null for the token in the set's Secret.</param>
internal sealed class SessionRoute(
    KubernetesApi api,
    Guid owner,
    PetSetSession? session,
    string? token,
    string? defaultToken,
    bool skipVerification = false
) : IAgentRoute
{
    // A set can get a token and a CA while a command runs.
    private readonly ConcurrentDictionary<
        (string Uid, CredentialReferences References),
        PetSetCredentials
    > credentials = new();

    private string? replacementToken;

    /// <summary>Returns whether a namespace must not receive the default token.</summary>
    public Func<string, bool> IsUntrustedNamespace { get; init; } = static _ => false;

    public string? FindTokenProblem(ObservedWorkload workload) =>
        credentials.GetValueOrDefault((workload.Uid, workload.Credentials))?.SecretProblem;

    public WithheldToken? FindWithheldToken(ObservedWorkload workload)
    {
        if ((token ?? FindSession(workload)?.Request.Token) is not null || !ConsulAddress.HasTokenInEnvironment)
        {
            return null;
        }

        if (!ConsulAddress.IsEnvironmentFor(null))
        {
            return defaultToken is "" ? null : WithheldToken.ForAddress;
        }

        return IsUntrustedNamespace(workload.Namespace) ? WithheldToken.ForNamespace(workload.Namespace) : null;
    }

    public void ReplaceToken(string newToken)
    {
        replacementToken = newToken;
        credentials.Clear();
    }

    public AgentConnection Connect(ObservedWorkload workload, ObservedPod pod)
    {
        AgentConnection agent = CreateConnection(workload, pod);
        return replacementToken is null ? agent : agent.ReplaceSpecifiedToken(replacementToken);
    }

    private AgentConnection CreateConnection(ObservedWorkload workload, ObservedPod pod)
    {
        if (session is not null && !session.IsConnectedTo(api.Connection, workload.Namespace, workload.Name))
        {
            throw new ConsulPetsException(
                ErrorId.SessionMismatch,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Session {session.Id} is connected to '{session.Namespace}/{session.PetSet}', "
                        + $"not to '{workload.FullName}'."
                ),
                "Omit -Session, or specify the set that it is connected to.",
                workload.FullName
            );
        }

        // An empty token is no secret, and must not turn into the management token.
        bool isWithheld = token is not null || (defaultToken is not "" && IsUntrustedNamespace(workload.Namespace));
        string? environmentToken = isWithheld ? null : defaultToken;
        if (FindSession(workload) is { } activeSession)
        {
            return activeSession.ConnectTo(api, workload, pod, token, skipVerification, environmentToken);
        }

        string? aclToken = token ?? environmentToken;
        PetSetCredentials setCredentials = credentials.GetOrAdd(
            (workload.Uid, workload.Credentials),
            static (_, set) => new PetSetCredentials(set.api, set.workload),
            (api, workload)
        );
        var agent = AgentConnection.ThroughApiServer(api, workload.Namespace, pod, aclToken, setCredentials);
        agent.PodThatNeedsAcls = token is null ? pod : null;
        return agent;
    }

    private PetSetSession? FindSession(ObservedWorkload workload) =>
        session ?? PetSetSessions.FindForSet(owner, api.Connection, workload.Namespace, workload.Name);
}
