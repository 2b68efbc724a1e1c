namespace ConsulPets.Engine.Consul;

/// <summary>
/// Provides the ACL token of a set if the user has specified none, and learns whether Consul accepts it.
/// </summary>
internal interface ITokenSource
{
    bool HasToken { get; }

    bool IsTokenGuessed { get; }

    bool HasManagementToken { get; }

    ConsulPetsException? TokenProblem { get; }

    Task<string?> GetTokenAsync(CancellationToken cancellationToken);

    Task<string?> FindRecoveryTokenAsync(CancellationToken cancellationToken);

    void AllowTokenReread();

    void ReportUnknownToken();

    void ReportAcceptedToken();

    void RejectToken();
}
