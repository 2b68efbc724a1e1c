using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// The settings that a result shows. -ServerConfig accepts them, and keeps each setting that is left out here.
/// </summary>
internal static class VisibleSettings
{
    private static readonly JsonSerializerOptions SingleLineOptions = new(JsonObjects.Readable)
    {
        WriteIndented = false,
    };

    /// <summary>Returns the name of the ConfigMap with the settings. Null if the module did not name it.</summary>
    public static string? FindConfigMapName(JsonElement podSpec, string set)
    {
        foreach (JsonElement volume in podSpec.Items("volumes"))
        {
            if (volume.TextOrNull("configMap", "name") is { } name && ServerConfigMaps.IsGeneratedName(name, set))
            {
                return name;
            }
        }

        return null;
    }

    public static DeferredSettings? CreateDeferred(KubernetesConnection connection, ObservedWorkload workload)
    {
        if (workload.SettingsConfigMap is not { } name)
        {
            return null;
        }

        return new DeferredSettings(name, Read);

        string? Read() => Task.Run(() => ReadAsync(connection, workload.Namespace, name)).GetAwaiter().GetResult();
    }

    // The command can have ended, so the request uses neither its streams nor its token.
    private static Task<string?> ReadAsync(KubernetesConnection connection, string namespaceName, string name)
    {
        var cluster = new ClusterConnection(new KubernetesApi(connection));
        return cluster.ReadOptionalAsync(
            async deadline =>
            {
                JsonElement? map = await cluster.Api.FindAsync(
                    KubernetesResource.ConfigMaps,
                    namespaceName,
                    name,
                    deadline
                );
                return map?.TextOrNull("data", ServerConfigMaps.File) is { } text ? FormatWithoutSecrets(text) : null;
            },
            CancellationToken.None
        );
    }

    private static string? FormatWithoutSecrets(string text)
    {
        if (ServerConfigText.ParseOrNull(text) is not { } settings)
        {
            return null;
        }

        // -ServerConfig refuses these two.
        ServerConfiguration.Set(settings, "datacenter", null);
        ServerConfiguration.Set(settings, "bootstrap_expect", null);
        RemoveSecrets(settings);
        return settings.ToJsonString(SingleLineOptions);
    }

    // An update replaces a list as a whole, so a list with one secret is left out as a whole.
    private static void RemoveSecrets(JsonObject settings)
    {
        foreach ((string name, JsonNode? value) in settings.ToArray())
        {
            if (value is JsonObject block && !IsSecretBlock(name))
            {
                RemoveSecrets(block);
            }
            else if (value is null || HasSecret(name, value))
            {
                settings.Remove(name);
            }
        }
    }

    private static bool HasSecret(string name, JsonNode? value)
    {
        if (
            IsSecretBlock(name)
            || (value is JsonObject block && block.Any(static entry => HasSecret(entry.Key, entry.Value)))
        )
        {
            return true;
        }

        if (value is JsonArray list && list.Any(item => HasSecret(name, item)))
        {
            return true;
        }

        string text = $"\"{name}\": {value?.ToJsonString(SingleLineOptions)}";
        return value?.GetValueKind() is JsonValueKind.String or JsonValueKind.Array && SecretPatterns.HasSecret(text);
    }

    // The names inside these blocks do not show that their values are secret.
    private static bool IsSecretBlock(string name) => name.ToUpperInvariant() is "TOKENS" or "HEADER";
}
