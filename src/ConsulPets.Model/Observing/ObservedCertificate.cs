namespace ConsulPets.Observing;

/// <param name="Owner">The server, or the name of the CA.</param>
internal sealed record ObservedCertificate(string Owner, DateTimeOffset NotAfter)
{
    /// <summary>
    /// How long before its end a certificate needs attention. The Secret is read only in this period.
    /// </summary>
    public static readonly TimeSpan ExpiryWarningPeriod = TimeSpan.FromDays(30);

    // cert-manager, Vault, and Consul renew a certificate before the last tenth of its lifetime, and some last only
    // hours.
    private const int LifetimeDivisor = 10;

    public DateTimeOffset NotBefore { get; init; }

    /// <summary>The name of the CA that has issued it.</summary>
    public string? Issuer { get; init; }

    /// <summary>The subject and the issuer of each certificate that the server sends, with its own one first.</summary>
    public IReadOnlyList<string> Chain { get; init; } = [];

    public IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>Whether the server has asked for a certificate of the client (<c>verify_incoming</c>).</summary>
    public bool AsksForClient { get; init; }

    /// <summary>Whether the Secret has a certificate that lasts longer, which the server has not loaded.</summary>
    public bool IsRenewed { get; init; }

    /// <summary>Whether no CA of the set lasts longer, so that a new certificate would not either.</summary>
    public bool EndsWithCA { get; init; }

    /// <summary>The tool that writes the Secret, for example cert-manager. Null if there is none.</summary>
    public string? Manager { get; init; }

    /// <summary>Returns whether less than a period and less than a tenth of the lifetime remain.</summary>
    public bool IsNearEnd(DateTimeOffset now, TimeSpan period)
    {
        TimeSpan remainingTime = NotAfter - now;
        TimeSpan lifetime = NotAfter - NotBefore;
        return remainingTime < period && remainingTime < lifetime / LifetimeDivisor;
    }
}
