using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// The credentials that a set stores for its clients: the ACL token and the CA certificate. They are read once.
/// </summary>
internal sealed partial class PetSetCredentials(KubernetesApi api, ObservedWorkload workload) : ITokenSource
{
    private string? token;
    private string? certificate;
    private bool skipsTokenRead;
    private bool isTokenMissing;
    private bool isTokenRejected;
    private bool isTokenUnknown;
    private bool wasTokenAccepted;

    public bool HasToken => token is not null;

    /// <summary>Whether only a name suggests that the token belongs to the set.</summary>
    public bool IsTokenGuessed => HasToken && !wasTokenAccepted && workload.Credentials.IsTokenGuessed;

    /// <summary>
    /// Whether the token is the management token that New-ConsulPetSet created. It has all permissions.
    /// </summary>
    public bool HasManagementToken =>
        HasToken && workload.IsCreatedByModule && workload.TokenSecret == SecretNames.Token(workload.Name);

    /// <summary>
    /// What is wrong with the Secret that should contain the token. Null if it has been of use, or was not needed.
    /// </summary>
    public string? SecretProblem
    {
        get
        {
            if (workload.Credentials.Token is not { } reference || TokenProblem is not null)
            {
                return null;
            }

            if (isTokenRejected || (isTokenUnknown && !wasTokenAccepted))
            {
                return $"Consul does not know the token in the Secret '{reference.Name}'. "
                    + "The token might be from an earlier installation.";
            }

            return isTokenMissing
                ? $"The Secret '{reference.Name}' with the ACL token does not exist or is empty."
                : null;
        }
    }

    /// <summary>
    /// Why the account cannot read the token. This matters only if Consul denies a request, because a set without ACLs
    /// has no token.
    /// </summary>
    public ConsulPetsException? TokenProblem { get; private set; }

    public async Task<string?> GetTokenAsync(CancellationToken cancellationToken)
    {
        if (token is not null || skipsTokenRead || isTokenRejected || workload.Credentials.Token is not { } reference)
        {
            return token;
        }

        bool isRequired = workload.TokenSecret is not null;
        try
        {
            token = (await ReadAsync(reference, "ACL token", "Specify a token with -Token", cancellationToken))?.Trim();
        }
        catch (ConsulPetsException exception) when (!isRequired && exception.ErrorId == ErrorId.KubernetesForbidden)
        {
            TokenProblem = exception;
        }

        if (token is null && isRequired)
        {
            throw new ConsulPetsException(
                ErrorId.TokenSecretNotFound,
                $"Cannot read the ACL token of '{workload.Name}', "
                    + $"because the Secret '{workload.Namespace}/{reference.Name}' is missing or empty.",
                $"Specify a token with -Token. {ConsulPreconditions.NewTokenAdvice}",
                $"{workload.Namespace}/{reference.Name}"
            );
        }

        isTokenMissing = token is null;
        skipsTokenRead = isTokenMissing;
        return token;
    }

    /// <summary>
    /// Returns the only token that an agent accepts if it restarted without a leader. It allows requests about the
    /// agent itself. Null if the set has none, or if the account cannot read it.
    /// </summary>
    public Task<string?> FindRecoveryTokenAsync(CancellationToken cancellationToken) =>
        FindConfiguredTokenAsync(RecoverySetting(), cancellationToken);

    /// <summary>
    /// Returns the management token that each new leader creates if Consul lacks it. Null if the set is not known to
    /// have one.
    /// </summary>
    public async Task<string?> FindInitialTokenAsync(CancellationToken cancellationToken)
    {
        // The chart passes the token of the variable ACL_BOOTSTRAP_TOKEN on the command line.
        bool isInVariable = workload is { TokenSecret: null, Credentials: { Token: not null, IsTokenGuessed: false } };
        return isInVariable
            ? await GetTokenAsync(cancellationToken)
            : await FindConfiguredTokenAsync(InitialSetting(), cancellationToken);
    }

    /// <summary>Returns the token with which the servers answer DNS queries. Null if no Secret has one.</summary>
    public Task<string?> FindDnsTokenAsync(CancellationToken cancellationToken) =>
        workload.TokenSecret is null
            ? Task.FromResult<string?>(null)
            : FindConfiguredTokenAsync(DnsSetting(), cancellationToken);

    /// <summary>
    /// Reads the token again for the next request. Helm's job creates it after the first start of the servers.
    /// </summary>
    public void AllowTokenReread() => skipsTokenRead = false;

    /// <summary>Remembers that Consul does not know the token, at least not yet.</summary>
    public void ReportUnknownToken() => isTokenUnknown = true;

    /// <summary>Remembers that the token is valid, even if a server that has just started does not know it.</summary>
    public void ReportAcceptedToken() => wasTokenAccepted = true;

    /// <summary>Continues without the token.</summary>
    public void RejectToken()
    {
        token = null;
        isTokenRejected = true;
    }

    public async Task<string?> GetCACertificateAsync(CancellationToken cancellationToken)
    {
        if (certificate is null && workload.Credentials.CACertificate is { } reference)
        {
            const string Alternative = "Specify the certificate with Connect-ConsulPetSet -CACertificate";
            certificate = await ReadAsync(reference, "CA certificate", Alternative, cancellationToken);
        }

        return certificate;
    }

    private async Task<string?> FindConfiguredTokenAsync(Regex setting, CancellationToken cancellationToken)
    {
        // A later file overrides an earlier one.
        string[] ownSecrets = workload.TokenSecret is null ? [] : [SecretNames.ServerSecrets(workload.Name)];
        foreach (string name in ownSecrets.Concat(workload.ExtraSecrets.Reverse()))
        {
            string configuration = await ReadConfigurationAsync(name, cancellationToken);
            if (setting.Matches(configuration).LastOrDefault() is { } match)
            {
                return match.Groups["token"].Value;
            }
        }

        return null;
    }

    // Empty if the account cannot read the Secret.
    private async Task<string> ReadConfigurationAsync(string secretName, CancellationToken cancellationToken)
    {
        try
        {
            JsonElement secret = await api.FindAsync(
                KubernetesResource.Secrets,
                workload.Namespace,
                secretName,
                cancellationToken
            ) ?? default;
            IEnumerable<string?> files =
                from key in secret.Map("data").Keys
                where Path.GetExtension(key) is ".json" or ".hcl"
                select SecretData.FindEntry(secret, key);
            return string.Join('\n', files);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesForbidden)
        {
            return string.Empty;
        }
    }

    // JSON or HCL, without lines that are comments.
    [GeneratedRegex(
        """(?m)^(?!\s*(#|//)).*agent_(master|recovery)"?\s*[:=]\s*"(?<token>[^"\s]+)""",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex RecoverySetting();

    [GeneratedRegex(
        """(?m)^(?!\s*(#|//)).*\b(master|initial_management)"?\s*[:=]\s*"(?<token>[^"\s]+)""",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex InitialSetting();

    [GeneratedRegex("\"dns\":\"(?<token>[^\"]+)", RegexOptions.CultureInvariant)]
    private static partial Regex DnsSetting();

    private async Task<string?> ReadAsync(
        CredentialReference reference,
        string description,
        string alternative,
        CancellationToken cancellationToken
    )
    {
        bool isSecret = reference.Kind == KubernetesResource.Secrets.Kind;
        try
        {
            KubernetesResource resource = isSecret ? KubernetesResource.Secrets : KubernetesResource.ConfigMaps;
            JsonElement json = await api.FindAsync(resource, workload.Namespace, reference.Name, cancellationToken)
                ?? default;
            return isSecret ? SecretData.FindEntry(json, reference.Key) : json.TextOrNull("data", reference.Key);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesForbidden)
        {
            string path = $"{workload.Namespace}/{reference.Name}";
            throw new ConsulPetsException(
                exception.ErrorId,
                $"Cannot read the {description} of '{workload.Name}' from the {reference.Kind} '{reference.Name}'. "
                    + $"{exception.Message}",
                $"{alternative}, or get permission for the verb 'get' on the {reference.Kind} '{path}'.",
                path,
                exception
            );
        }
    }
}
