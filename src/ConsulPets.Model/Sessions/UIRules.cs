using System.Text.Json.Nodes;

namespace ConsulPets.Sessions;

/// <summary>What a user needs for Consul's web UI.</summary>
internal static class UIRules
{
    /// <summary>Returns how to get a token. Null if the set has no ACLs.</summary>
    public static Advice? FindLoginAdvice(PetSetObservation set)
    {
        if (set.Consul is not { HasAcls: true })
        {
            return null;
        }

        if (set.Workload.Credentials.Token is not { } secret)
        {
            return "To log in, you need an ACL token. Ask the administrator of Consul for one.";
        }

        string template = $"{{{{index .data `{secret.Key}` | base64decode}}}}";
        return Advice.Run(
                "To log in, you need an ACL token. To copy the management token",
                $"kubectl get secret {secret.Name} --output go-template --template {template}"
            ) + new Advice(" | Set-Clipboard");
    }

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
