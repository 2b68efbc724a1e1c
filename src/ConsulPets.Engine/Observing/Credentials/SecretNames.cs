namespace ConsulPets.Engine.Observing;

/// <summary>The names of a set's Secrets, their entries, and the annotations that refer to them.</summary>
internal static class SecretNames
{
    /// <summary>The annotation of a workload with the name of the Secret that contains its ACL token.</summary>
    public const string TokenAnnotation = "consulpets.io/token-secret";

    /// <summary>The annotation of a workload with the name of the ConfigMap that contains its CA certificate.</summary>
    public const string CAAnnotation = "consulpets.io/ca-config-map";

    // The names of version 0.1. Its sets keep them.
    private const string LegacyCAAnnotation = "consulpets.io/authority";

    public const string CACertificateEntry = "ca.crt";

    public const string CAKeyEntry = "ca.key";

    public const string CertificateEntry = "tls.crt";

    public const string KeyEntry = "tls.key";

    /// <summary>The part of the servers' configuration that contains secrets.</summary>
    public const string ConfigurationEntry = "secrets.json";

    /// <summary>The gossip keys without the other secrets of the configuration, for client agents.</summary>
    public const string KeyringEntry = "gossip-keyring";

    public const string TokenEntry = "token";

    // The only token that the API of an agent accepts after a restart without a leader. Consul 1.11 renamed it to
    // agent_recovery, but supports both names.
    public const string RecoveryToken = "agent_master";

    /// <summary>The volume with the Secret <see cref="Recovery"/>.</summary>
    public const string RecoveryVolume = "recovery-token";

    /// <summary>Returns the name of the Secret with the recovery token for the servers of HashiCorp's chart.</summary>
    public static string Recovery(string set) => $"{set}-recovery-token";

    /// <summary>Returns the name of the Secret that the servers mount.</summary>
    public static string ServerSecrets(string set) => $"{set}-server-secrets";

    /// <summary>Returns the name of the Secret with the management token.</summary>
    public static string Token(string set) => $"{set}-token";

    /// <summary>
    /// Returns the name of the Secret with the CA's key, which no Pod mounts, and of the ConfigMap with its
    /// certificate.
    /// </summary>
    public static string CA(string set) => $"{set}-ca";

    /// <summary>Returns the name that version 0.1 used instead of <see cref="CA"/>.</summary>
    public static string LegacyCA(string set) => $"{set}-authority";

    /// <summary>
    /// Returns the name of the ConfigMap with the CA certificate, from the annotations of a workload.
    /// </summary>
    public static string? FindCAConfigMap(IReadOnlyDictionary<string, string> annotations) =>
        annotations.GetValueOrDefault(CAAnnotation) ?? annotations.GetValueOrDefault(LegacyCAAnnotation);

    public static IEnumerable<string> GetRequired(string set, PetSetSecurity security)
    {
        (bool IsNeeded, string Name)[] secrets =
        [
            (security.Tls, CA(set)),
            (security.Acl, Token(set)),
            (security.HasAnyFeature, ServerSecrets(set)),
        ];
        return secrets.Where(static secret => secret.IsNeeded).Select(static secret => secret.Name);
    }

    /// <summary>Returns the Secrets that jobs of HashiCorp's chart create, and that an uninstallation keeps.</summary>
    public static IReadOnlyList<string> GetFromChartJobs(string set)
    {
        const string Suffix = "-server";
        if (!set.EndsWith(Suffix, StringComparison.Ordinal))
        {
            return [];
        }

        string prefix = set[..^Suffix.Length];
        return [$"{prefix}-bootstrap-acl-token", $"{prefix}-gossip-encryption-key"];
    }

    public static IReadOnlyList<string> GetAll(string set) => [.. GetRequired(set, PetSetSecurity.All), LegacyCA(set)];
}
