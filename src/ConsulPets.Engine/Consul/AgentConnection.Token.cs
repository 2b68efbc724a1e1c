using System.Collections.Concurrent;

namespace ConsulPets.Engine.Consul;

/// <content>Chooses the token. One that can be for any cluster is kept from servers that have no ACLs.</content>
internal sealed partial class AgentConnection
{
    // Only a restart turns ACLs on or off. Consul logs each question as an error.
    private static readonly ConcurrentDictionary<(string Pod, int Restarts), bool> AclsByProcess = new();

    /// <summary>The agent's Pod, if the agent gets the token only if it has ACLs.</summary>
    public ObservedPod? PodThatNeedsAcls { get; set; }

    /// <summary>Returns a connection to the same agent that sends another token.</summary>
    public AgentConnection WithToken(string otherToken) =>
        new(name, route, getClient, otherToken) { OnRequest = OnRequest, OmitsPassword = OmitsPassword };

    /// <summary>Returns a connection with another token, unless this one uses the set's Secret.</summary>
    public AgentConnection ReplaceSpecifiedToken(string newToken) => token is null ? this : WithToken(newToken);

    private async Task<string?> GetTokenAsync(CancellationToken cancellationToken)
    {
        if (token is null)
        {
            return credentials is null ? null : await credentials.GetTokenAsync(cancellationToken);
        }

        if (PodThatNeedsAcls is not { } pod)
        {
            return token;
        }

        if (!await HasAclsAsync(pod, cancellationToken))
        {
            return null;
        }

        return token.Length > 0 ? token : throw CreateEmptyTokenError();
    }

    private ConsulPetsException CreateEmptyTokenError() =>
        new(
            ErrorId.TokenRequired,
            $"Consul on '{name}' has ACLs, but the token in CONSUL_HTTP_TOKEN or CONSUL_HTTP_TOKEN_FILE is empty.",
            "In a pipeline, check the name of the secret. To use the management token of the pet set, remove the "
                + "variable, for example with: Remove-Item Env:CONSUL_HTTP_TOKEN",
            name
        )
        {
            EndsCommand = true,
        };

    private async Task<bool> HasAclsAsync(ObservedPod pod, CancellationToken cancellationToken)
    {
        if (AclsByProcess.TryGetValue((pod.Uid, pod.Restarts), out bool hasAcls))
        {
            return hasAcls;
        }

        // The path lacks an ID, so the agent answers without a leader: with status 400 if it has ACLs.
        ConsulResponse response = await GetWithoutTokenAsync("v1/acl/token/", cancellationToken);
        hasAcls = !ConsulClient.AclsAreOff(response);
        if (!hasAcls || response.Status == 400)
        {
            AclsByProcess[(pod.Uid, pod.Restarts)] = hasAcls;
        }

        return hasAcls;
    }
}
