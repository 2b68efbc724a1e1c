using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Observing;

/// <summary>The configuration file of the Consul servers.</summary>
internal static class ServerConfiguration
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    /// <summary>Changes the configuration of an existing set.</summary>
    public static string Change(string current, string settings)
    {
        Check(settings, image: null);
        return Merge(ServerConfigText.Parse(current), settings);
    }

    /// <summary>Checks the value of -ServerConfig.</summary>
    /// <returns>Warnings about settings that only other versions of Consul can know.</returns>
    /// <exception cref="ConsulPetsException">ServerConfigInvalid, ServerConfigSecret.</exception>
    public static IReadOnlyList<string> Check(string settings, string? image)
    {
        JsonObject parsed = ServerConfigText.Parse(settings);
        if (KeyOf(parsed, "datacenter") is not null)
        {
            throw new ConsulPetsException(
                ErrorId.ServerConfigInvalid,
                "-ServerConfig cannot set 'datacenter', because the server certificate must contain the "
                    + "name of the datacenter.",
                "Remove it from -ServerConfig. For a new set, use -Datacenter.",
                "ServerConfig"
            );
        }

        if (KeyOf(parsed, "bootstrap_expect") is not null)
        {
            throw new ConsulPetsException(
                ErrorId.ServerConfigInvalid,
                "-ServerConfig cannot set 'bootstrap_expect': it always equals the number of servers, "
                    + "so that no part of the set can start a second cluster.",
                "Remove it from -ServerConfig. To change the number of servers, use Resize-ConsulPetSet.",
                "ServerConfig"
            );
        }

        JsonObject acl = Block(parsed[KeyOf(parsed, "acl") ?? "acl"]) ?? [];
        if ((KeyOf(acl, "tokens") is null ? PlaintextSecrets.Refused(SecretsIn(settings)) : "acl.tokens") is { } secret)
        {
            throw new ConsulPetsException(
                ErrorId.ServerConfigSecret,
                $"-ServerConfig cannot set '{secret}': the value is secret, "
                    + "and many users can read the ConfigMap with the configuration.",
                "Remove it from -ServerConfig. To store generated secrets in a Secret, "
                    + "use New-ConsulPetSet with -GossipEncryption or -Acl.",
                "ServerConfig"
            );
        }

        var warnings = new List<string>();
        foreach ((string problem, string? correction) in ServerConfigKeys.Check(parsed))
        {
            if (correction is not null && ServerConfigKeys.Cover(image))
            {
                throw new ConsulPetsException(
                    ErrorId.ServerConfigInvalid,
                    $"-ServerConfig contains {problem}. The servers would not start.",
                    correction,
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

    public static IReadOnlyList<FoundSecret> SecretsIn(string settings) =>
        SecretPatterns.Find(ServerConfigText.Parse(settings).ToJsonString(JsonObjects.Readable));

    public static string Datacenter(string text) => TryParse(text)?["datacenter"]?.ToString() ?? "dc1";

    /// <summary>Returns the autopilot settings of several configuration files. Later files take precedence.</summary>
    /// <returns>The settings; null if a file with autopilot settings is not JSON.</returns>
    public static WrittenAutopilot? Autopilot(IReadOnlyList<string> texts)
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

        return new WrittenAutopilot(
            Value<bool>("cleanup_dead_servers"),
            Duration("last_contact_threshold"),
            Value<long>("max_trailing_logs"),
            Value<int>("min_quorum"),
            Duration("server_stabilization_time")
        );

        T? Value<T>(string name)
            where T : struct => settings[name] is JsonValue value && value.TryGetValue(out T found) ? found : null;
        TimeSpan? Duration(string name) => settings[name]?.ToString() is { } text ? ConsulDuration.Parse(text) : null;
    }

    /// <summary>Adds the value of -ServerConfig to a configuration.</summary>
    public static string Merge(JsonObject configuration, string? settings)
    {
        JsonObject changes = settings is null ? [] : ServerConfigText.Parse(settings);
        Merge(configuration, changes);
        return
            changes["domain"] is { } domain
            && domain.ToString() != "consul"
            && (bool?)configuration["verify_server_hostname"] == true
            ? throw new ConsulPetsException(
                ErrorId.ServerConfigInvalid,
                "-ServerConfig cannot set 'domain' for servers with TLS, "
                    + "because their certificate is for the domain 'consul'.",
                "Remove it from -ServerConfig. To use another domain for DNS, set 'alt_domain'.",
                "ServerConfig"
            )
            : configuration.ToJsonString(Indented).ReplaceLineEndings("\n");
    }

    /// <summary>Adds settings to a configuration, or replaces them.</summary>
    public static void Merge(JsonObject target, JsonObject source)
    {
        foreach ((string name, JsonNode? value) in source)
        {
            string key = KeyOf(target, name) ?? name;
            if (
                (value is JsonObject || target[key] is JsonObject)
                && Block(value) is { } inner
                && Block(target[key]) is { } existing
            )
            {
                Merge(existing, inner);
            }
            else
            {
                target[key] = value?.DeepClone();
            }
        }
    }

    /// <summary>Returns a setting by its path, for example <c>acl.enabled</c>.</summary>
    public static JsonNode? Find(JsonObject configuration, string path) =>
        path.Split('.')
            .Aggregate((JsonNode?)configuration, static (parent, name) =>
                Block(parent) is { } block ? block[KeyOf(block, name) ?? name] : null
            );

    /// <summary>Changes a setting by its path. Null removes it.</summary>
    public static void Set(JsonObject configuration, string path, JsonNode? value)
    {
        string[] names = path.Split('.', 2);
        string key = KeyOf(configuration, names[0]) ?? names[0];
        if (names is [_, var rest])
        {
            Set(Block(configuration[key]) ?? (configuration[key] = new JsonObject()).AsObject(), rest, value);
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
    private static string? KeyOf(JsonObject settings, string name) =>
        settings.FirstOrDefault(setting => setting.Key.Equals(name, StringComparison.OrdinalIgnoreCase)).Key;

    // Programs that convert HCL write a block as a list with one item.
    private static JsonObject? Block(JsonNode? value) =>
        (value is JsonArray and [var only] ? only : value) as JsonObject;
}
