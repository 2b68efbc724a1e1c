using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// The Pod that runs <c>consul version</c> and <c>consul validate</c> with the servers' configuration files, but
/// without their data.
/// </summary>
internal static class ImageCheckPod
{
    /// <summary>Precedes the error of <c>consul validate</c> in the result.</summary>
    public const string ValidationErrorPrefix = "Config validation failed:";

    /// <summary>The index of the Consul program in the command.</summary>
    public const int ProgramIndex = 4;

    private const string Folder = "/consul/image-check";

    /// <param name="node">Null for any node.</param>
    /// <param name="configMap">A ConfigMap of the template that does not exist yet.</param>
    public static JsonObject Build(
        ObservedWorkload workload,
        string name,
        JsonElement template,
        string image,
        string? node,
        JsonObject? configMap
    )
    {
        JsonElement server = ConsulContainer.Find(template.GetProperty("spec"));
        JsonObject pod = BuildWithoutFiles(
            (workload.Namespace, name),
            HelperPod.CreateOwnerReference(workload),
            template,
            image,
            (string?)configMap?["data"]![ServerConfigMaps.File] ?? string.Empty
        );
        JsonNode container = pod["spec"]!["containers"]![0]!;
        foreach (string path in ConsulContainer.GetConfigurationPaths(server))
        {
            container["command"]!.AsArray().Add((JsonNode)path);
        }

        foreach (JsonElement variable in server.Items("env"))
        {
            if (variable.Text("name") == "CONSUL_LOCAL_CONFIG")
            {
                container["env"]!.AsArray().Add(JsonObject.Create(variable));
            }
        }

        if (node is not null)
        {
            pod["spec"]!["nodeName"] = node;
        }

        foreach (JsonElement volume in template.Items("spec", "volumes"))
        {
            bool canHoldConfiguration =
                volume.Find("configMap") is not null
                || volume.Find("secret") is not null
                || volume.Find("projected") is not null;
            bool isNewConfigMap = configMap is not null && volume.Text("configMap", "name") == configMap.Name();

            // The update that mounts the recovery token creates its Secret only after this trial.
            bool isRecoveryToken = volume.Text("name") == SecretNames.RecoveryVolume;
            if (canHoldConfiguration && !isNewConfigMap && !isRecoveryToken)
            {
                pod["spec"]!["volumes"]!.AsArray().Add(JsonObject.Create(volume));
                IEnumerable<JsonElement> mounts = server
                    .Items("volumeMounts")
                    .Where(mount => mount.Text("name") == volume.Text("name") && mount.Find("subPathExpr") is null);
                foreach (JsonElement mount in mounts)
                {
                    container["volumeMounts"]!.AsArray().Add(JsonObject.Create(mount));
                }
            }
        }

        return pod;
    }

    /// <summary>Returns a Pod that validates only the specified settings, and needs no object of the set.</summary>
    /// <param name="owner">Null for a set that does not exist yet.</param>
    public static JsonObject BuildWithoutFiles(
        (string Namespace, string Name) podName,
        JsonObject? owner,
        JsonElement template,
        string image,
        string settings
    )
    {
        JsonElement server = ConsulContainer.Find(template.GetProperty("spec"));
        JsonObject pod = HelperPod.BuildForCommand(
            podName.Name,
            podName.Namespace,
            owner,
            template,
            server,
            ["sh", "-c", ShellScript.ReadWithoutComments("image-check.sh"), "sh", ConsulDetector.GetProgram(server)],
            (HelperPod.CreateEmptyVolume("image-check"), HelperPod.CreateMount("image-check", Folder))
        );
        JsonNode container = pod["spec"]!["containers"]![0]!;
        container["image"] = image;
        container["resources"] = HelperResources.CreateForProgram(server);

        // Everyone who can list Pods reads their variables.
        container["env"] = new JsonArray(HelperPod.CreateVariable("NEW_CONFIG", SecretPatterns.Substitute(settings)));
        return Sidecars.DisableInjection(pod);
    }
}
