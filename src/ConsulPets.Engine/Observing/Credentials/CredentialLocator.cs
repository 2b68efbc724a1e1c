using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// Finds out where a workload's credentials are stored, from its annotations, its Pod template, and the names that
/// HashiCorp's Helm chart uses (hashicorp/consul-k8s, charts/consul/templates/server-statefulset.yaml).
/// </summary>
internal static class CredentialLocator
{
    private const string ChartSuffix = "-server";

    public static CredentialReferences Locate(JsonElement workload)
    {
        string name = workload.Name();
        Dictionary<string, string> annotations = workload.Annotations();
        CredentialReference? token = annotations.TryGetValue(SecretNames.TokenAnnotation, out string? secret)
            ? ReferToSecret(secret, SecretNames.TokenEntry)
            : null;
        CredentialReference? ca = SecretNames.FindCAConfigMap(annotations) is { } configMap
            ? new CredentialReference("ConfigMap", configMap, SecretNames.CACertificateEntry)
            : null;
        CredentialReference? configuration = FindMountedSecret(
            workload,
            PetSetVolumes.SecretsVolume,
            SecretNames.ConfigurationEntry
        );
        if (configuration?.Name == SecretNames.ServerSecrets(name))
        {
            return new CredentialReferences
            {
                Token = token,
                CACertificate = ca,
                CAKey = ca is null ? null : ReferToSecret(ca.Name, SecretNames.CAKeyEntry),
                ServerCertificate = ca is null ? null : configuration with { Key = SecretNames.CertificateEntry },
                GossipKey = configuration,
            };
        }

        // A job of the chart creates the token's Secret after the first start, so the template does not refer to it.
        string? release = IsFromHelmChart(workload, name) ? name[..^ChartSuffix.Length] : null;
        ca ??= FindMountedSecret(workload, "consul-ca-cert", SecretNames.CertificateEntry);
        token ??= FindSecretInVariable(workload, "ACL_BOOTSTRAP_TOKEN");
        CredentialReference? certificate = FindMountedSecret(
            workload,
            "consul-server-cert",
            SecretNames.CertificateEntry
        );
        CredentialReference? chartToken = release is null
            ? null
            : ReferToSecret($"{release}-bootstrap-acl-token", SecretNames.TokenEntry);
        bool hasChartCA = release is not null && ca?.Name == $"{release}-ca-cert";
        return new CredentialReferences
        {
            Token = token ?? chartToken,
            IsTokenGuessed = token is null && release is not null,
            CACertificate = ca,
            CAKey = hasChartCA ? ReferToSecret($"{release}-ca-key", SecretNames.KeyEntry) : null,
            IsIssuedByChart = release is not null && certificate?.Name == $"{release}-server-cert",
            ServerCertificate = certificate,
            GossipKey = FindSecretInVariable(workload, "GOSSIP_KEY"),
        };
    }

    /// <inheritdoc cref="ObservedWorkload.ExtraSecrets"/>
    public static IEnumerable<string> FindExtraSecrets(JsonElement workload)
    {
        const string Prefix = "userconfig-";
        string[] loadedFolders = [.. ConsulContainer.GetConfigurationPaths(ConsulContainer.Find(workload.PodSpec()))];
        JsonElement[] volumes = [.. workload.PodSpec().Items("volumes")];
        return volumes
            .Where(static volume => volume.Text("name").StartsWith(Prefix, StringComparison.Ordinal))
            .Where(volume => loadedFolders.Contains($"/consul/userconfig/{volume.Text("name")[Prefix.Length..]}"))
            .Concat(volumes.Where(static volume => volume.Text("name") == SecretNames.RecoveryVolume))
            .Select(static volume => volume.TextOrNull("secret", "secretName"))
            .OfType<string>();
    }

    private static CredentialReference ReferToSecret(string name, string key) => new("Secret", name, key);

    private static bool IsFromHelmChart(JsonElement workload, string name) =>
        name.EndsWith(ChartSuffix, StringComparison.Ordinal)
        && workload.Template().Labels() is { } labels
        && labels.GetValueOrDefault("component") == "server"
        && labels.GetValueOrDefault("chart") == "consul-helm";

    private static CredentialReference? FindSecretInVariable(JsonElement workload, string variable) =>
        workload
            .PodSpec()
            .Items("containers")
            .SelectMany(static container => container.Items("env"))
            .Where(candidate => candidate.Text("name") == variable)
            .Select(static match => match.Find("valueFrom", "secretKeyRef"))
            .OfType<JsonElement>()
            .Select(static source => ReferToSecret(source.Text("name"), source.Text("key")))
            .FirstOrDefault();

    private static CredentialReference? FindMountedSecret(JsonElement workload, string volume, string file) =>
        workload
            .PodSpec()
            .Items("volumes")
            .Where(candidate => candidate.Text("name") == volume)
            .Select(static match => match.Find("secret"))
            .OfType<JsonElement>()
            .Select(source => ReferToSecret(source.Text("secretName"), GetKeyOfFile(source, file)))
            .FirstOrDefault();

    private static string GetKeyOfFile(JsonElement source, string file) =>
        source
            .Items("items")
            .Where(item => item.Text("path") == file)
            .Select(static item => item.Text("key"))
            .FirstOrDefault(file);
}
