using System.Text.Json.Nodes;

namespace ConsulPets.Sessions;

/// <summary>What a user needs for Consul's web UI.</summary>
internal static class UIRules
{
    /// <summary>The name of the token for the login.</summary>
    public const string LoginToken = "show-consul-ui";

    public static readonly TimeSpan LoginLifetime = TimeSpan.FromHours(8);

    /// <summary>Returns how to get the token for the login without a clipboard.</summary>
    public static Advice SuggestLoginToken(ObservedWorkload workload) =>
        Advice.Run(
            "To log in, you need an ACL token. To print one that only reads",
            $"New-ConsulToken {LoginToken} {workload.Name} -For Reader -ExpiresIn 8h"
        ) + new Advice(" | ForEach-Object Token | ConvertFrom-SecureString -AsPlainText");

    public static ConsulPetsException CreateDisabledError(PetSetObservation set) =>
        new(
            ErrorId.UINotEnabled,
            $"The servers of {set.Workload.FullName} do not serve the UI.",
            SuggestEnabling(set),
            set.Workload.FullName
        );

    private static Advice SuggestEnabling(PetSetObservation set)
    {
        ObservedWorkload workload = set.Workload;
        if (workload.IsFromChart)
        {
            return "Set the chart's value ui.enabled=true, and roll it out as docs/runbooks/helm.md describes.";
        }

        // Consul 1.9 has added 'ui_config', which overrides 'ui'.
        bool hasUIConfig = set.Consul!.Members.Where(static member => member.IsServer)
            .All(static server => ConsulBuild.Parse(server.Build)?.Number >= new Version(1, 9));
        JsonNode settings = JsonNode.Parse(hasUIConfig ? """{"ui_config":{"enabled":true}}""" : """{"ui":true}""")!;
        if (!workload.IsCreatedByModule || workload.DeploymentTool is not null)
        {
            return $"Add {settings.ToJsonString()} to the configuration of the servers, and restart them.";
        }

        return Advice.Run(
            "To turn it on, which restarts each server",
            $"Update-ConsulPetSet {workload.Name} -ServerConfig {settings}"
        );
    }
}
