namespace ConsulPets.Services;

/// <param name="AllowsConnections">What applies if no intention matches.</param>
/// <param name="DnsOmitsWarnings">The setting <c>dns_config.only_passing</c>.</param>
internal sealed record AccessSettings(
    bool HasAcls,
    bool AllowsConnections,
    bool DnsOmitsWarnings = false,
    bool HasMesh = true,
    string? DnsDomain = null
);
