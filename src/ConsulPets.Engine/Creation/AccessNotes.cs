using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Security;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Creation;

/// <summary>What applications need to use a set that was created from parameters.</summary>
internal static class AccessNotes
{
    /// <summary>Reads the date from the Secret, which an earlier set can have left. Null if that fails.</summary>
    public static async Task<DateTimeOffset?> FindCertificateExpiryAsync(
        ClusterConnection cluster,
        ObservedWorkload set,
        CancellationToken cancellationToken
    )
    {
        StoredCertificate? certificate = await cluster.TryAsync("cannot read the certificate of the servers", () =>
            new CertificateSecret(cluster.Api, set).ReadAsync(cancellationToken)
        );
        return certificate?.NotAfter;
    }

    public static IEnumerable<string> Create(
        PetSetSpecification specification,
        ObservedWorkload set,
        DateTimeOffset? certificateExpiry
    )
    {
        PetSetSecurity security = specification.Security;
        string host = $"{ServiceSelectors.GetClientServiceName(set.Name)}.{set.Namespace}.svc";
        string url = security.Tls ? $"https://{host}:8501" : $"http://{host}:8500";
        yield return $"Created {set.FullName}. Applications reach it at {url}.";
        if (set.CAConfigMap is { } configMap)
        {
            yield return $"The CA certificate is the entry '{SecretNames.CACertificateEntry}' of the "
                + $"ConfigMap '{configMap}'.";
        }

        if (certificateExpiry is { } expiry)
        {
            string date = FormattableString.Invariant($"{expiry.UtcDateTime:yyyy-MM-dd}");
            yield return $"The certificate of the servers is valid until {date}. Nothing renews it automatically.";
        }

        if (set.TokenSecret is { } secret)
        {
            yield return $"The management token is the entry '{SecretNames.TokenEntry}' of the Secret '{secret}'.";
        }

        if (security.Acl)
        {
            string application = set.Scope.FormatCommand(
                $"New-ConsulToken app {set.Name} -ReadKey app/ -SecretNamespace {set.Namespace}"
            );
            string dns = set.Scope.FormatCommand($"New-ConsulToken dns {set.Name} -For Dns");
            yield return "To give an application a token for its keys, replace 'app' with its name, and run:"
                + $"\n  {application}";
            yield return $"DNS needs a token too. To make sure that it answers, run:\n  {dns}";
        }

        SecurityFeature[] missingFeatures = GetMissingFeatures(specification);
        if (missingFeatures.Length > 0)
        {
            string command = new Suggestion.Protect(new ProtectionGoal(missingFeatures, Enforce: false)).ToCommandText(
                set
            );
            string advice =
                specification.Replicas < ProtectionPlanner.MinServers
                    ? "Protect-ConsulPetSet can secure it when it has three servers."
                    : $"To start securing it, run:\n  {command}";
            yield return $"The set lacks {ProtectionStages.Describe(missingFeatures)}. {advice}";
        }

        yield return "Applications that hold locks or register services need a client agent. "
            + "See docs/runbooks/connect-applications.md in the module folder.";
    }

    // If -ServerConfig has settings for security, the module cannot tell what is on.
    private static SecurityFeature[] GetMissingFeatures(PetSetSpecification specification)
    {
        JsonObject userSettings = ServerConfiguration.TryParse(specification.ServerConfigJson ?? "{}") ?? [];
        if (
            userSettings.Any(static setting =>
                setting.Key.ToLowerInvariant() is "encrypt" or "tls" or "cert_file" or "acl"
            )
        )
        {
            return [];
        }

        PetSetSecurity security = specification.Security;
        (SecurityFeature Feature, bool IsOn)[] features =
        [
            (SecurityFeature.Gossip, security.GossipEncryption),
            (SecurityFeature.Tls, security.Tls),
            (SecurityFeature.Acl, security.Acl),
        ];
        return [.. features.Where(static entry => !entry.IsOn).Select(static entry => entry.Feature)];
    }
}
