namespace ConsulPets.Security;

/// <summary>The Secret of an application, which can be missing or belong to another tool.</summary>
/// <param name="Token">The name of the token.</param>
internal sealed record TokenSecret(string Namespace, string Token)
{
    public string Name => TokenNames.GetSecretName(Token);

    public string Path => $"{Namespace}/{Name}";

    /// <summary>Null if the Secret does not exist.</summary>
    public string? Uid { get; init; }

    public string Version { get; init; } = string.Empty;

    /// <summary>When its entries were last written. Null if that is unknown.</summary>
    public DateTimeOffset? Written { get; init; }

    /// <summary>Whether New-ConsulToken has created it, possibly for another Consul.</summary>
    public bool HasLabel { get; init; }

    /// <summary>Whether New-ConsulToken has created it for this token of this Consul.</summary>
    public bool IsOwn { get; init; }

    public IReadOnlyDictionary<string, string?> Entries { get; init; } = new Dictionary<string, string?>();

    public bool Has(IReadOnlyDictionary<string, string?> entries) =>
        entries.All(entry => Entries.GetValueOrDefault(entry.Key) == entry.Value);
}
