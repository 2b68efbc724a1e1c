using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Manifests;

/// <summary>The configuration file of the servers of a new set.</summary>
internal static class NewServerConfiguration
{
    /// <summary>The setting with which the servers issue certificates to client agents.</summary>
    public const string AgentTlsSetting = "auto_encrypt.allow_tls";

    /// <summary>Returns the configuration of a new set. The user's settings replace the defaults.</summary>
    public static string Build(PetSetSpecification specification)
    {
        var configuration = new JsonObject
        {
            ["server"] = true,
            ["datacenter"] = specification.Datacenter,
            ["data_dir"] = PetSetVolumes.DataFolder,
            ["bootstrap_expect"] = specification.Replicas,
            ["client_addr"] = "0.0.0.0",

            // A server that starts before DNS knows the others waits for the next attempt. Consul's default is 30 s.
            // The Pod's arguments contain -retry-join.
            ["retry_interval"] = "3s",

            // Otherwise a restarted server, with its old ID and a new address, disturbs the leader until gossip reports
            // the old address as failed (hashicorp/consul-k8s#3000).
            ["leave_on_terminate"] = true,

            // Prevents autopilot from removing so many servers that the quorum shrinks (hashicorp/consul#5922). Consul
            // reads it only during bootstrap. Later, Resize-ConsulPetSet changes it through the API.
            ["autopilot"] = new JsonObject { ["min_quorum"] = RaftQuorum.Majority(specification.Replicas) },
        };
        ProtectionSettings.Apply(
            configuration,
            ProtectionStages.Create(default),
            ProtectionStages.Create(specification.Security)
        );
        if (specification.Security.Acl && FindOtherPrimary(specification) is not null)
        {
            // Otherwise, the servers accept no new token while the primary is unavailable.
            configuration["acl"]!["enable_token_replication"] = true;
        }

        if (specification.AcceptsAgentsByDefault && CanIssueAgentCertificates(specification))
        {
            ServerConfiguration.Set(configuration, AgentTlsSetting, true);
        }

        if (specification.ServesUIByDefault && !ConfiguresUI(specification.ServerConfigJson))
        {
            // Every version accepts this name, and 'ui_config' of Consul 1.9 overrides it.
            configuration["ui"] = true;
        }

        return ServerConfiguration.Merge(configuration, specification.ServerConfigJson);
    }

    /// <summary>
    /// Returns the settings of a new set without those in -ServerConfig that other parameters set. The
    /// configuration file of an existing server usually has them. Contradictions stay, and
    /// <see cref="ServerConfiguration.Check"/> refuses them.
    /// </summary>
    public static SpecifiedSettings WithoutRedundantSettings(SpecifiedSettings parameters)
    {
        if (
            parameters.Template.ServerConfigJson is not { } text
            || ServerConfiguration.TryParse(text) is not { } settings
        )
        {
            return parameters;
        }

        string? datacenter = parameters.Datacenter;
        string? configuredDatacenter = settings["datacenter"]?.ToString();
        if (configuredDatacenter is not null && (datacenter is null || datacenter == configuredDatacenter))
        {
            datacenter = configuredDatacenter;
            settings.Remove("datacenter");
        }

        int replicas = parameters.Replicas ?? PetSetSpecification.DefaultReplicas;
        if (settings["bootstrap_expect"]?.ToString() == FormattableString.Invariant($"{replicas}"))
        {
            settings.Remove("bootstrap_expect");
        }

        return parameters with
        {
            Datacenter = datacenter,
            Template = parameters.Template with { ServerConfigJson = settings.ToJsonString() },
        };
    }

    /// <summary>Checks the user's settings against those that a set controls.</summary>
    /// <inheritdoc cref="ReservedSettings.Check"/>
    public static IReadOnlyList<string> CheckReservedSettings(
        string currentSettings,
        string settings,
        int servers,
        bool hasGeneratedObjects
    )
    {
        JsonObject newSettings = ServerConfigText.Parse(currentSettings);
        ServerConfiguration.Merge(newSettings, ServerConfigText.Parse(settings));
        JsonObject oldSettings = ServerConfigText.Parse(currentSettings);
        var change = new SettingsChange(
            path => FindValue(oldSettings, path),
            path => FindValue(newSettings, path),
            servers,
            hasGeneratedObjects
        );
        return ReservedSettings.Check(change);
    }

    /// <summary>Returns whether the user's settings specify which servers to join.</summary>
    public static bool HasJoinAddresses(string? settings) =>
        settings is not null && ServerConfigText.Parse(settings)["retry_join"] is not (null or JsonArray { Count: 0 });

    /// <summary>Returns whether the user's settings turn on ACLs.</summary>
    public static bool EnablesAcls(string? settings) =>
        FindValue(ServerConfigText.Parse(settings ?? "{}"), "acl.enabled") == "true";

    /// <summary>Returns whether the user's settings connect the servers to those of another set.</summary>
    public static bool JoinsOtherServers(PetSetSpecification specification) =>
        FindOtherPrimary(specification) is not null
        || GetJoinAddresses(specification).Any(address => !IsOwnService(address, specification));

    /// <summary>Returns the addresses that the user's settings join, also in other datacenters.</summary>
    public static IEnumerable<string> GetJoinAddresses(PetSetSpecification specification)
    {
        JsonObject settings = ServerConfigText.Parse(specification.ServerConfigJson ?? "{}");
        string[] joinSettings = ["retry_join", "retry_join_wan", "start_join", "start_join_wan"];
        return joinSettings
            .SelectMany(name => settings[name] as JsonArray ?? [])
            .Select(static address => $"{address}");
    }

    /// <summary>
    /// Returns a note if the servers join the user's addresses instead of their own Service. With both, they could form
    /// their own cluster while the other servers are unreachable.
    /// </summary>
    public static string? FindJoinNote(PetSetSpecification specification)
    {
        if (!HasJoinAddresses(specification.ServerConfigJson))
        {
            return null;
        }

        return specification.Replicas == 1
            ? "A single server starts its own cluster, so it cannot join the servers in 'retry_join'. "
                + "To add servers to an existing cluster, create at least three."
            : $"The servers join only the addresses in 'retry_join', and not their own Service '{specification.Name}'. "
                + "Change 'retry_join' before you retire those addresses.";
    }

    /// <summary>Returns the primary datacenter. Null if it is the set's own.</summary>
    public static string? FindOtherPrimary(PetSetSpecification specification)
    {
        JsonObject settings = ServerConfigText.Parse(specification.ServerConfigJson ?? "{}");
        string? primary = settings["primary_datacenter"]?.ToString();
        if (string.IsNullOrEmpty(primary))
        {
            return null;
        }

        return primary.Equals(specification.Datacenter, StringComparison.OrdinalIgnoreCase) ? null : primary;
    }

    // Without ACLs, everybody would get a certificate. The setting also turns on the CA of the service mesh, even
    // against 'connect.enabled', and the CA of a secondary datacenter works only if the primary has one.
    private static bool CanIssueAgentCertificates(PetSetSpecification specification)
    {
        JsonObject settings = ServerConfigText.Parse(specification.ServerConfigJson ?? "{}");
        bool turnsMeshOff = FindValue(settings, "connect.enabled") == "false";
        bool isSecondary = FindOtherPrimary(specification) is not null;
        bool turnsAclsOff =
            FindValue(settings, "acl.enabled") == "false" || FindValue(settings, "acl.default_policy") == "allow";
        return specification.Security is { Tls: true, Acl: true } && !turnsAclsOff && !turnsMeshOff && !isSecondary;
    }

    private static bool IsOwnService(string address, PetSetSpecification specification)
    {
        string[] labels = address.Split(':')[0].Split('.');
        bool namesPod = labels.Length > 1 && PodNaming.ParseOrdinal(labels[0], specification.Name) is not null;
        string[] service = namesPod ? labels[1..] : labels;
        return service[0] == specification.Name && (service.Length == 1 || service[1] == specification.Namespace);
    }

    // Consul refuses a folder for the UI together with the built-in UI.
    private static bool ConfiguresUI(string? settings)
    {
        JsonObject configuration = ServerConfigText.Parse(settings ?? "{}");
        string[] paths = ["ui", "ui_dir", "ui_config.enabled", "ui_config.dir"];
        return paths.Any(path => ServerConfiguration.Find(configuration, path) is not null);
    }

    private static string? FindValue(JsonObject configuration, string path)
    {
        JsonNode? value = ServerConfiguration.Find(configuration, path);
        // Consul reads a list with one item as that item.
        if (value is JsonArray { Count: 1 } list)
        {
            value = list[0];
        }

        string text = $"{value}";
        return text.Length == 0 ? null : text.ToLowerInvariant();
    }
}
