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
            ? Secret(secret, SecretNames.TokenEntry)
            : null;
        CredentialReference? ca = SecretNames.CAConfigMap(annotations) is { } configMap
            ? new CredentialReference("ConfigMap", configMap, SecretNames.CACertificateEntry)
            : null;
        CredentialReference? configuration = Mounted(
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
                CAKey = ca is null ? null : Secret(ca.Name, SecretNames.CAKeyEntry),
                ServerCertificate = ca is null ? null : configuration with { Key = SecretNames.CertificateEntry },
                GossipKey = configuration,
            };
        }

        // A job of the chart creates the token's Secret after the first start, so the template does not refer to it.
        string? release = IsOfChart(workload, name) ? name[..^ChartSuffix.Length] : null;
        ca ??= Mounted(workload, "consul-ca-cert", SecretNames.CertificateEntry);
        token ??= OfVariable(workload, "ACL_BOOTSTRAP_TOKEN");
        CredentialReference? certificate = Mounted(workload, "consul-server-cert", SecretNames.CertificateEntry);
        return new CredentialReferences
        {
            Token = token
                ?? (release is null ? null : Secret($"{release}-bootstrap-acl-token", SecretNames.TokenEntry)),
            IsTokenGuessed = token is null && release is not null,
            CACertificate = ca,
            CAKey =
                release is not null && ca?.Name == $"{release}-ca-cert"
                    ? Secret($"{release}-ca-key", SecretNames.KeyEntry)
                    : null,
            IsIssuedByChart = release is not null && certificate?.Name == $"{release}-server-cert",
            ServerCertificate = certificate,
            GossipKey = OfVariable(workload, "GOSSIP_KEY"),
        };
    }

    private static CredentialReference Secret(string name, string key) => new("Secret", name, key);

    private static bool IsOfChart(JsonElement workload, string name) =>
        name.EndsWith(ChartSuffix, StringComparison.Ordinal)
        && workload.Template().Labels() is { } labels
        && labels.GetValueOrDefault("component") == "server"
        && labels.GetValueOrDefault("chart") == "consul-helm";

    private static CredentialReference? OfVariable(JsonElement workload, string variable) =>
        workload
            .PodSpec()
            .Items("containers")
            .SelectMany(static container => container.Items("env"))
            .Where(candidate => candidate.Text("name") == variable)
            .Select(static found => found.Find("valueFrom", "secretKeyRef"))
            .OfType<JsonElement>()
            .Select(static source => Secret(source.Text("name"), source.Text("key")))
            .FirstOrDefault();

    private static CredentialReference? Mounted(JsonElement workload, string volume, string file) =>
        workload
            .PodSpec()
            .Items("volumes")
            .Where(candidate => candidate.Text("name") == volume)
            .Select(static found => found.Find("secret"))
            .OfType<JsonElement>()
            .Select(source => Secret(source.Text("secretName"), KeyOf(source, file)))
            .FirstOrDefault();

    private static string KeyOf(JsonElement source, string file) =>
        source
            .Items("items")
            .Where(item => item.Text("path") == file)
            .Select(static item => item.Text("key"))
            .FirstOrDefault(file);
}
