using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// A recovery token for the servers of HashiCorp's chart. Its file is mounted into the last folder that their command
/// already loads, which changes no field that Helm owns.
/// </summary>
internal static class ChartRecoveryToken
{
    public const string Path = $"{Folder}/{File}";

    private const string Folder = "/consul/extra-config";
    private const string File = "recovery-token.json";

    public static bool CanBeLoadedBy(JsonElement container) =>
        ConsulContainer.GetConfigurationPaths(container).Contains(Folder);

    public static bool IsIn(JsonObject template) =>
        template
            .ObjectsAt("spec.volumes[]")
            .Any(static volume => (string?)volume["name"] == SecretNames.RecoveryVolume);

    public static void AddTo(JsonObject template, string set)
    {
        if (IsIn(template))
        {
            return;
        }

        var volume = new JsonObject
        {
            ["name"] = SecretNames.RecoveryVolume,
            ["secret"] = new JsonObject { ["secretName"] = SecretNames.Recovery(set) },
        };
        var mount = new JsonObject
        {
            ["name"] = SecretNames.RecoveryVolume,
            ["mountPath"] = Path,
            ["subPath"] = File,
            ["readOnly"] = true,
        };
        template["spec"]!["volumes"]!.AsArray().Add((JsonNode)volume);
        PodTemplateEditor.GetParentObject(template, PodSetting.Image)["volumeMounts"]!.AsArray().Add((JsonNode)mount);
    }

    /// <summary>Returns the Secret with a new token.</summary>
    public static JsonObject CreateSecret(ObservedWorkload workload)
    {
        var tokens = new JsonObject { [SecretNames.RecoveryToken] = Guid.NewGuid().ToString() };
        var configuration = new JsonObject { ["acl"] = new JsonObject { ["tokens"] = tokens } };
        return new JsonObject
        {
            ["apiVersion"] = KubernetesResource.Secrets.ApiVersion,
            ["kind"] = KubernetesResource.Secrets.Kind,
            ["metadata"] = new JsonObject
            {
                ["name"] = SecretNames.Recovery(workload.Name),
                ["namespace"] = workload.Namespace,
                ["labels"] = new JsonObject { [PetSetLabels.ManagedBy] = PetSetLabels.Manager },
            },
            ["data"] = SecretData.Encode([new(File, configuration.ToJsonString())]),
        };
    }
}
