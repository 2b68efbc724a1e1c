using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Observing;

/// <summary>The configuration file of the Consul servers.</summary>
internal static class ServerConfiguration
{
    private static readonly JsonSerializerOptions IndentedOptions = new() { WriteIndented = true };

    /// <summary>Changes the configuration of an existing set.</summary>
    public static string Change(string currentText, string settings)
    {
        Check(settings, image: null);
        return Merge(ServerConfigText.Parse(currentText), settings);
    }

    /// <summary>Checks the value of -ServerConfig.</summary>
    /// <param name="areNamesAccepted">Whether the image has accepted the names of the settings.</param>
    /// <returns>Warnings about settings that only other versions of Consul can know.</returns>
    /// <exception cref="ConsulPetsException">ServerConfigInvalid.</exception>
    public static IReadOnlyList<string> Check(string settings, string? image, bool areNamesAccepted = false)
    {
        JsonObject configuration = ServerConfigText.Parse(settings);
        if (FindKey(configuration, "datacenter") is not null)
        {
            throw new ConsulPetsException(
                ErrorId.ServerConfigInvalid,
                "-ServerConfig cannot set 'datacenter', because the server certificate must contain the "
                    + "name of the datacenter.",
                "Remove it from -ServerConfig. For a new set, use -Datacenter.",
                "ServerConfig"
            );
        }

        if (FindKey(configuration, "bootstrap_expect") is not null)
        {
            throw new ConsulPetsException(
                ErrorId.ServerConfigInvalid,
                "-ServerConfig cannot set 'bootstrap_expect': it always equals the number of servers, "
                    + "so that no part of the set can start a second cluster.",
                "Remove it from -ServerConfig. To change the number of servers, use Resize-ConsulPetSet.",
                "ServerConfig"
            );
        }

        var warnings = new List<string>();
        foreach ((string problem, string? correction, string? unknownKey) in ServerConfigKeys.Check(configuration))
        {
            if (unknownKey is not null && areNamesAccepted)
            {
                continue;
            }

            if (correction is not null && ServerConfigKeys.AreKnownFor(image))
            {
                const string TrialAdvice =
                    " If the name is correct, Consul can confirm that. "
                    + "Run the command without -WhatIf, and with an account that can create Pods.";
                throw new ConsulPetsException(
                    ErrorId.ServerConfigInvalid,
                    $"-ServerConfig contains {problem}. The servers would not start.",
                    unknownKey is null ? correction : correction + TrialAdvice,
                    "ServerConfig"
                );
            }

            warnings.Add(
                $"-ServerConfig contains {problem}. The servers do not start unless their version of Consul "
                    + $"accepts it. {correction ?? "Check the spelling."}"
            );
        }

        return warnings;
    }

    public static string ReadDatacenter(string text) => TryParse(text)?["datacenter"]?.ToString() ?? "dc1";

    /// <summary>Returns the autopilot settings of several configuration files. Later files take precedence.</summary>
    /// <returns>The settings; null if a file with autopilot settings is not JSON.</returns>
    public static ConfiguredAutopilot? ParseAutopilot(IReadOnlyList<string> texts)
    {
        JsonObject settings = [];
        foreach (string text in texts.Where(static text => text.Contains("autopilot", StringComparison.Ordinal)))
        {
            if (TryParse(text) is not { } configuration)
            {
                return null;
            }

            Merge(settings, configuration["autopilot"] as JsonObject ?? []);
        }

        return new ConfiguredAutopilot(
            FindValue<bool>("cleanup_dead_servers"),
            FindDuration("last_contact_threshold"),
            FindValue<long>("max_trailing_logs"),
            FindValue<int>("min_quorum"),
            FindDuration("server_stabilization_time")
        );

        T? FindValue<T>(string name)
            where T : struct => settings[name] is JsonValue value && value.TryGetValue(out T result) ? result : null;
        TimeSpan? FindDuration(string name) =>
            settings[name]?.ToString() is { } text ? ConsulDuration.Parse(text) : null;
    }

    /// <summary>Adds the value of -ServerConfig to a configuration.</summary>
    public static string Merge(JsonObject configuration, string? settings)
    {
        JsonObject changes = settings is null ? [] : ServerConfigText.Parse(settings);
        Merge(configuration, changes);
        bool setsCustomDomain = changes["domain"] is { } domain && domain.ToString() != "consul";
        if (setsCustomDomain && (bool?)configuration["verify_server_hostname"] is true)
        {
            throw new ConsulPetsException(
                ErrorId.ServerConfigInvalid,
                "-ServerConfig cannot set 'domain' for servers with TLS, "
                    + "because their certificate is for the domain 'consul'.",
                "Remove it from -ServerConfig. To use another domain for DNS, set 'alt_domain'.",
                "ServerConfig"
            );
        }

        return configuration.ToJsonString(IndentedOptions).ReplaceLineEndings("\n");
    }

    /// <summary>Adds settings to a configuration, or replaces them.</summary>
    public static void Merge(JsonObject target, JsonObject source)
    {
        foreach ((string name, JsonNode? value) in source)
        {
            string key = FindKey(target, name) ?? name;
            if (
                (value is JsonObject || target[key] is JsonObject)
                && AsBlock(value) is { } sourceBlock
                && AsBlock(target[key]) is { } targetBlock
            )
            {
                Merge(targetBlock, sourceBlock);
            }
            else
            {
                target[key] = value?.DeepClone();
            }
        }
    }

    /// <summary>Returns a setting by its path, for example <c>acl.enabled</c>.</summary>
    public static JsonNode? Find(JsonObject configuration, string path)
    {
        JsonNode? node = configuration;
        foreach (string name in path.Split('.'))
        {
            JsonObject? block = AsBlock(node);
            if (block is null)
            {
                return null;
            }

            node = block[FindKey(block, name) ?? name];
        }

        return node;
    }

    /// <summary>Changes a setting by its path. Null removes it.</summary>
    public static void Set(JsonObject configuration, string path, JsonNode? value)
    {
        string[] names = path.Split('.', 2);
        string key = FindKey(configuration, names[0]) ?? names[0];
        if (names is [_, var remainingPath])
        {
            JsonObject? block = AsBlock(configuration[key]);
            if (block is null)
            {
                block = [];
                configuration[key] = block;
            }

            Set(block, remainingPath, value);
        }
        else if (value is null)
        {
            configuration.Remove(key);
        }
        else
        {
            configuration[key] = value.DeepClone();
        }
    }

    /// <summary>Returns a configuration file; null if it is not JSON.</summary>
    public static JsonObject? TryParse(string text)
    {
        try
        {
            return JsonNode.Parse(text) as JsonObject;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    // Consul ignores the case of a key, but refuses two spellings of it.
    private static string? FindKey(JsonObject settings, string name) =>
        settings.FirstOrDefault(setting => setting.Key.Equals(name, StringComparison.OrdinalIgnoreCase)).Key;

    // Programs that convert HCL write a block as a list with one item.
    private static JsonObject? AsBlock(JsonNode? value) =>
        (value is JsonArray and [var item] ? item : value) as JsonObject;
}
