using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Observing;

/// <summary>Finds the license of Consul Enterprise.</summary>
internal static partial class ServerLicense
{
    public const string Variable = "CONSUL_LICENSE";
    public const string PathVariable = "CONSUL_LICENSE_PATH";

    private const string VaultFolder = "/vault/secrets/";

    /// <summary>Returns the entry with the license: the only one, or <c>key</c>.</summary>
    /// <exception cref="ConsulPetsException">SecretIncomplete, KubernetesForbidden.</exception>
    public static async Task<CredentialReference> FindAsync(
        KubernetesApi api,
        string namespaceName,
        string name,
        CancellationToken cancellationToken
    )
    {
        string path = $"{namespaceName}/{name}";
        JsonElement? json = await api.FindAsync(KubernetesResource.Secrets, namespaceName, name, cancellationToken);
        string entry = json?.Map("data").Keys.ToArray() is [var onlyEntry] ? onlyEntry : "key";
        if (SecretData.FindEntry(json ?? default, entry) is not null)
        {
            return new CredentialReference("Secret", name, entry);
        }

        string problem = json is null ? "does not exist" : $"has no license in the entry '{entry}'";
        string suggestedName = json is null ? name : "NAME";
        throw new ConsulPetsException(
            ErrorId.SecretIncomplete,
            $"The Secret '{path}' {problem}.",
            Advice.Run(
                "Specify a Secret with the license in the entry 'key'. To create one",
                $"kubectl create secret generic {suggestedName} --namespace "
                    + $"{namespaceName} --from-file=key=consul.hclic"
            ),
            path
        );
    }

    /// <summary>Returns the entry that a Consul container gets as <see cref="Variable"/>.</summary>
    public static CredentialReference? FindReference(JsonElement container)
    {
        JsonElement licenseVariable = container
            .Items("env")
            .FirstOrDefault(static variable => variable.Text("name") == Variable);
        if (licenseVariable.Find("valueFrom", "secretKeyRef") is not { } source)
        {
            return null;
        }

        return new CredentialReference("Secret", source.Text("name"), source.Text("key"));
    }

    /// <summary>
    /// Returns <c>license_path</c> from the ConfigMaps of a Pod template. Null if it is not set, or if the account
    /// cannot read them.
    /// </summary>
    public static Task<string?> FindConfiguredPathAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        JsonElement template,
        CancellationToken cancellationToken
    ) =>
        cluster.TryAsync(
            $"{workload.FullName}: cannot read license_path",
            async () =>
                FindPath(await new ServerConfigMaps(cluster.Api).ReadFilesAsync(workload, template, cancellationToken)),
            ErrorId.KubernetesForbidden
        );

    /// <summary>
    /// Returns whether Consul cannot start in a helper Pod, because Vault's agent writes the license only into the Pods
    /// of the servers.
    /// </summary>
    /// <param name="template">The Pod template of the servers.</param>
    public static bool IsMissingWithoutVault(JsonElement template, JsonElement helperContainer)
    {
        var image = ImageReference.Parse(helperContainer.Text("image"));
        bool needsLicense = image is { IsEnterprise: true, Version: not { Major: 1, Minor: < 10 } };
        bool usesVault = template.Text("metadata", "annotations", "vault.hashicorp.com/agent-inject") == "true";
        JsonElement[] variables = [.. helperContainer.Items("env")];
        string path = variables.LastOrDefault(static variable => variable.Text("name") == PathVariable).Text("value");
        bool hasOtherSource =
            variables.Any(static variable => variable.Text("name") == Variable)
            || helperContainer
                .Items("volumeMounts")
                .Any(mount => path.StartsWith(mount.Text("mountPath"), StringComparison.Ordinal));
        return needsLicense && usesVault && path.StartsWith(VaultFolder, StringComparison.Ordinal) && !hasOtherSource;
    }

    /// <param name="texts">JSON, HCL, or command lines.</param>
    public static string? FindPath(IEnumerable<string> texts) =>
        texts.SelectMany(static text => LicensePathRegex().Matches(text)).LastOrDefault()?.Groups[1].Value;

    [GeneratedRegex(
        """^(?![ \t]*(?:#|//)).*\blicense_path[\\"]*\s*[=:]\s*\\?"(/[^"\\]+)""",
        RegexOptions.CultureInvariant | RegexOptions.Multiline
    )]
    private static partial Regex LicensePathRegex();
}
