namespace ConsulPets.Security;

/// <summary>What is wrong with the tokens in the Secrets of the servers.</summary>
internal sealed record ObservedServerTokens
{
    /// <summary>Whether the replacement of the management token is not complete.</summary>
    public bool IsRotating { get; init; }

    /// <summary>Whether the settings have a management token that was replaced or deleted.</summary>
    public bool CanReviveOtherToken { get; init; }

    /// <summary>Whether Consul does not know the token for DNS, as after a restore of older data.</summary>
    public bool LacksDnsToken { get; init; }

    /// <summary>The healthy servers that answer no DNS query, although the settings have a valid token.</summary>
    public IReadOnlyList<string> ServersWithoutDns { get; init; } = [];

    /// <summary>The revoked tokens that Consul accepts again.</summary>
    public Result<IReadOnlyList<AclToken>> RevivedTokens { get; init; } = new(ObservedFailure.NotApplicable);
}
