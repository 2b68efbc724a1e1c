using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Refuses parameters that would store a secret in plain text. A secret that the set has already stored there passes,
/// because repeating it does no more harm.
/// </summary>
internal static class SecretRefusals
{
    /// <param name="storedSettings">The set's configuration file. Null for a new set.</param>
    /// <exception cref="ConsulPetsException">ServerConfigSecret.</exception>
    public static void CheckSettings(string? settings, string? storedSettings, string setName) =>
        CheckSettings(
            settings,
            ServerConfiguration.TryParse(storedSettings ?? "{}") ?? [],
            $"Remove the secret from -ServerConfig. Add it to the entry '{SecretNames.ConfigurationEntry}' of the "
                + $"Secret '{SecretNames.ServerSecrets(setName)}', and restart the servers. A set has this Secret "
                + "if it uses gossip encryption, TLS, or ACLs, whose keys and tokens the module generates. "
                + "For the commands, run: Get-Help Update-ConsulPetSet -Examples"
        );

    /// <summary>Checks the settings for a set whose configuration another tool manages.</summary>
    /// <exception cref="ConsulPetsException">ServerConfigSecret.</exception>
    public static void CheckUnmanagedSettings(string settings) =>
        CheckSettings(
            settings,
            [],
            "Put the setting in a Secret that the servers read as a configuration file. With HashiCorp's chart, "
                + "add that Secret to the Helm value 'server.extraVolumes', with 'type: secret' and 'load: true'."
        );

    /// <param name="storedWorkload">The set's workload. Null for a new set.</param>
    /// <exception cref="ConsulPetsException">InvalidArgument.</exception>
    public static void CheckAnnotations(TemplateChange change, JsonElement? storedWorkload)
    {
        if (change.Values.GetValueOrDefault(PodSetting.Annotation) is not JsonObject annotations)
        {
            return;
        }

        // The name of an annotation proves nothing, because such an annotation usually says where a secret is.
        foreach ((string name, JsonNode? value) in annotations)
        {
            string? storedValue = storedWorkload?.Template().Annotations().GetValueOrDefault(name);
            if (FindNew($"{value}", $"{storedValue}") is { } secret)
            {
                throw new ConsulPetsException(
                    ErrorId.InvalidArgument,
                    $"The annotation '{name}' contains {secret}, and everyone who can list Pods could read it.",
                    "Keep the value in a Secret, and let the program that reads the annotation get it from there.",
                    PodSetting.Annotation.Parameter
                );
            }
        }
    }

    private static void CheckSettings(string? settings, JsonObject storedSettings, string advice)
    {
        string storedText = storedSettings.ToJsonString(JsonObjects.Readable);
        foreach ((string name, JsonNode? value) in ServerConfigText.Parse(settings ?? "{}"))
        {
            var setting = new JsonObject { [name] = value?.DeepClone() };
            if (FindNew(setting.ToJsonString(JsonObjects.Readable), storedText) is { } secret)
            {
                throw new ConsulPetsException(
                    ErrorId.ServerConfigSecret,
                    $"The setting '{name}' in -ServerConfig contains {secret}, "
                        + "and many users can read the ConfigMap with the configuration.",
                    advice,
                    "ServerConfig"
                );
            }
        }
    }

    private static FoundSecret? FindNew(string text, string storedText) =>
        SecretPatterns.Find(text).Except(SecretPatterns.Find(storedText)).FirstOrDefault();
}
