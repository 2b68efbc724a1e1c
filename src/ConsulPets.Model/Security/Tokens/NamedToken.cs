namespace ConsulPets.Security;

/// <summary>What exists under the name of a token.</summary>
/// <param name="Policy">Null if there is none. Another tool can have created it.</param>
/// <param name="LinkedTokens">All tokens with that policy, oldest first.</param>
internal sealed record NamedToken(string Name, AclPolicy? Policy, IReadOnlyList<AclToken> LinkedTokens)
{
    public bool HasOwnPolicy => Policy is not null && TokenNames.FindName(Policy) is not null;

    /// <summary>The tokens of New-ConsulToken. An interrupted replacement leaves two.</summary>
    public IEnumerable<AclToken> OwnTokens =>
        LinkedTokens.Where(token => HasOwnPolicy && TokenNames.FindName(token) == Name);

    public IEnumerable<AclToken> OtherTokens => LinkedTokens.Except(OwnTokens);

    /// <summary>Whether the policy is that of <c>-For Dns</c>.</summary>
    public bool IsForDns => Policy?.Rules == new TokenRequest(Name) { Purpose = ConsulTokenPurpose.Dns }.FormatRules();

    /// <summary>Whether requests without a token have the policy too.</summary>
    public bool IsAnonymous => LinkedTokens.Any(static token => token.AccessorID == AclToken.AnonymousAccessor);
}
