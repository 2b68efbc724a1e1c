using System.Text.Json.Nodes;
using static ConsulPets.Observing.ProtectionStage;
using static ConsulPets.Observing.SecurityFeature;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Consul's settings for each stage of a security feature. A new set starts with those of the last stage.
/// </summary>
internal static class ProtectionSettings
{
    // All versions support these settings. The newer "tls" block requires Consul 1.12. Only Raft and RPC need a client
    // certificate, because clients of the HTTP API send a token. A setting without a value must keep Consul's default
    // while the stages change.
    private static readonly Setting[] Settings =
    [
        new(Gossip, "encrypt_verify_incoming", "true", static stage =>
            stage is Prepared or Accepted or Sent ? false : null
        ),
        new(Gossip, "encrypt_verify_outgoing", "true", static stage => stage is Prepared or Accepted ? false : null),
        new(Tls, "ports.http", "8500", FromStage(Required, -1)),
        new(Tls, "ports.https", "-1", FromStage(Accepted, 8501)),
        new(Tls, "ca_file", "", FromStage(Accepted, $"{PetSetVolumes.SecretsFolder}/{SecretNames.CACertificateEntry}")),
        new(Tls, "cert_file", "", FromStage(Accepted, $"{PetSetVolumes.SecretsFolder}/{SecretNames.CertificateEntry}")),
        new(Tls, "key_file", "", FromStage(Accepted, $"{PetSetVolumes.SecretsFolder}/{SecretNames.KeyEntry}")),
        new(Tls, "verify_incoming_rpc", "false", FromStage(Required, true)),
        new(Tls, "verify_outgoing", "false", FromStage(Sent, true)),
        new(Tls, "verify_server_hostname", "false", FromStage(Sent, true)),
        new(Tls, "verify_incoming", "false"),
        new(Tls, "verify_incoming_https", "false"),
        new(Tls, "ca_path", ""),
        new(Tls, "tls", "{}"),
        new(Tls, "domain", "consul"),
        // Old versions switch this port to TLS together with HTTPS.
        new(Tls, "ports.grpc", "-1"),
        new(Acl, "acl.enabled", "false", FromStage(Accepted, true)),
        new(Acl, "acl.default_policy", "allow", static stage => stage == Required ? "deny" : "allow"),
        new(Acl, "acl.enable_token_persistence", null, FromStage(Accepted, true)),
        new(Acl, "acl_datacenter", ""),
    ];

    /// <summary>Changes the settings of the features whose stage changes.</summary>
    public static void Apply(JsonObject configuration, ProtectionStages from, ProtectionStages to)
    {
        foreach (Setting setting in Settings)
        {
            if (setting.ValueAtStage is not null && from[setting.Feature] != to[setting.Feature])
            {
                ServerConfiguration.Set(configuration, setting.Path, setting.ValueAtStage(to[setting.Feature]));
            }
        }
    }

    /// <summary>Returns the settings that do not have the value of their feature's stage.</summary>
    public static IEnumerable<string> FindConflicts(
        JsonObject configuration,
        ProtectionStages stages,
        IReadOnlyList<SecurityFeature> features
    )
    {
        foreach (Setting setting in Settings)
        {
            if (!features.Contains(setting.Feature) || setting.Default is null)
            {
                continue;
            }

            ProtectionStage stage = stages[setting.Feature];
            if (setting.ValueAtStage is null && stage == Required)
            {
                continue;
            }

            string expectedValue = setting.ValueAtStage?.Invoke(stage)?.ToString() ?? setting.Default;
            string actualValue = ServerConfiguration.Find(configuration, setting.Path)?.ToString() ?? setting.Default;
            if (actualValue != expectedValue)
            {
                yield return $"{setting.Path} is not '{expectedValue}'";
            }
        }
    }

    private static Func<ProtectionStage, JsonNode?> FromStage(ProtectionStage firstStage, JsonNode value) =>
        stage => stage >= firstStage ? value : null;

    /// <param name="Default">Consul's default. Null if any value is safe.</param>
    private sealed record Setting(
        SecurityFeature Feature,
        string Path,
        string? Default,
        Func<ProtectionStage, JsonNode?>? ValueAtStage = null
    );
}
