using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Observing;

/// <summary>Finds the license of Consul Enterprise.</summary>
internal static partial class ServerLicense
{
    public const string Variable = "CONSUL_LICENSE";
    public const string PathVariable = "CONSUL_LICENSE_PATH";

    /// <summary>Returns the entry with the license: the only one, or <c>key</c>.</summary>
    /// <exception cref="ConsulPetsException">SecretIncomplete, KubernetesForbidden.</exception>
    public static async Task<CredentialReference> FindAsync(
        KubernetesApi api,
        string namespaceName,
        string name,
        CancellationToken cancellationToken
    )
    {
        var secret = new ServerSecret(api, namespaceName, name);
        JsonElement? found = await secret.FindAsync(cancellationToken);
        string entry = found?.Map("data").Keys.ToArray() is [var only] ? only : "key";
        return SecretData.Entry(found ?? default, entry) is not null
            ? new CredentialReference("Secret", name, entry)
            : throw new ConsulPetsException(
                ErrorId.SecretIncomplete,
                $"The Secret '{secret.Path}' "
                    + $"{(found is null ? "does not exist" : $"has no license in the entry '{entry}'")}.",
                Advice.Run(
                    "Specify a Secret with the license in the entry 'key'. To create one",
                    $"kubectl create secret generic {(found is null ? name : "NAME")} --namespace "
                        + $"{namespaceName} --from-file=key=consul.hclic"
                ),
                secret.Path
            );
    }

    /// <summary>Returns the entry that a Consul container gets as <see cref="Variable"/>.</summary>
    public static CredentialReference? Of(JsonElement server) =>
        server
            .Items("env")
            .FirstOrDefault(static variable => variable.Text("name") == Variable)
            .Find("valueFrom", "secretKeyRef")
            is { } source
            ? new CredentialReference("Secret", source.Text("name"), source.Text("key"))
            : null;

    /// <summary>
    /// Returns <c>license_path</c> from the ConfigMaps of a Pod template. Null if it is not set, or if the account
    /// cannot read them.
    /// </summary>
    public static Task<string?> ConfiguredPathAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        JsonElement template,
        CancellationToken cancellationToken
    ) =>
        cluster.TryAsync(
            $"{workload.FullName}: cannot read license_path",
            async () =>
                PathIn(await new ServerConfigMaps(cluster.Api).FilesAsync(workload, template, cancellationToken)),
            ErrorId.KubernetesForbidden
        );

    /// <param name="texts">JSON, HCL, or command lines.</param>
    public static string? PathIn(IEnumerable<string> texts) =>
        texts.SelectMany(static text => Setting().Matches(text)).LastOrDefault()?.Groups[1].Value;

    [GeneratedRegex(
        """^(?![ \t]*(?:#|//)).*\blicense_path[\\"]*\s*[=:]\s*\\?"(/[^"\\]+)""",
        RegexOptions.CultureInvariant | RegexOptions.Multiline
    )]
    private static partial Regex Setting();
}
