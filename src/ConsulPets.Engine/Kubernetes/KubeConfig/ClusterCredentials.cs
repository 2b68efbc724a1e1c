namespace ConsulPets.Engine.Kubernetes;

/// <summary>What identifies an account to the API server. It is not a record, which would print the token.</summary>
internal sealed class ClusterCredentials(string? authorization, ClientCertificate? certificate)
{
    /// <summary>The value of the Authorization header.</summary>
    public string? Authorization => authorization;

    public ClientCertificate? Certificate => certificate;

    public bool IsSameAs(ClusterCredentials other) =>
        Authorization == other.Authorization && ClientCertificate.AreSame(Certificate, other.Certificate);
}

internal interface ICredentialSource
{
    /// <summary>Returns the credentials for the next request.</summary>
    /// <param name="rejected">The credentials that the API server has just rejected, if any.</param>
    Task<ClusterCredentials> GetAsync(ClusterCredentials? rejected, CancellationToken cancellationToken);
}

/// <summary>Credentials in a kubeconfig, or in files that another program can renew.</summary>
/// <param name="tokenFile">A file that takes precedence over <paramref name="authorization"/>.</param>
internal sealed class StoredCredentials(
    string? authorization,
    TokenFile? tokenFile,
    Func<ClientCertificate?> readCertificate
) : ICredentialSource
{
    private readonly Func<ClientCertificate?> reloadCertificate = readCertificate;
    private volatile ClientCertificate? certificate = readCertificate();

    public bool IsEmpty => authorization is null && tokenFile is null && certificate is null;

    public async Task<ClusterCredentials> GetAsync(ClusterCredentials? rejected, CancellationToken cancellationToken)
    {
        if (rejected is not null || certificate is { IsExpired: true })
        {
            certificate = reloadCertificate();
        }

        if (tokenFile is null)
        {
            return new ClusterCredentials(authorization, certificate);
        }

        string token = await tokenFile.ReadAsync(cancellationToken);
        return new ClusterCredentials($"Bearer {token}", certificate);
    }
}
