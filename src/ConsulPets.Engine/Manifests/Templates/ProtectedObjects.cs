using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Gives the Pod template and the Services of a running set those parts of a new secured set that a stage needs.
/// </summary>
internal static class ProtectedObjects
{
    /// <param name="specification">The name and the datacenter of the set.</param>
    public static void ChangeTemplate(
        JsonObject template,
        PetSetSpecification specification,
        ProtectionStages from,
        ProtectionStages to
    )
    {
        JsonNode spec = template["spec"]!;
        JsonNode container = spec["containers"]![ConsulContainer.IndexOf(JsonSerializer.SerializeToElement(spec))]!;
        PetSetSpecification securedSet = specification with { Security = PetSetSecurity.All };
        JsonNode securedSpec = PodTemplate.Build(securedSet)["spec"]!;
        JsonNode securedContainer = securedSpec["containers"]![0]!;
        if (from == ProtectionStages.Create(default))
        {
            container["args"]!.AsArray().Add((JsonNode)PodTemplate.SecretsArgument);
            CopyItems(securedSpec, spec, "volumes", PetSetVolumes.SecretsVolume);
            CopyItems(securedContainer, container, "volumeMounts", PetSetVolumes.SecretsVolume);
        }

        if (to.Tls != from.Tls)
        {
            ChangePorts(container["ports"]!.AsArray(), FindByName(securedContainer["ports"], "https")!, to.Tls);
            if (to.Tls == ProtectionStage.Required)
            {
                container["readinessProbe"] = securedContainer["readinessProbe"]!.DeepClone();
                CopyItems(
                    securedContainer,
                    container,
                    "env",
                    "CONSUL_HTTP_ADDR",
                    "CONSUL_CACERT",
                    "CONSUL_TLS_SERVER_NAME"
                );
            }
        }

        template["metadata"]!["annotations"] ??= new JsonObject();
        JsonObject annotations = template["metadata"]!["annotations"]!.AsObject();
        annotations.Remove(ProtectionStages.AnnotationName);
        if (to.Annotation is { } stages)
        {
            annotations[ProtectionStages.AnnotationName] = stages;
        }
        else if (annotations.Count == 0)
        {
            template["metadata"]!.AsObject().Remove("annotations");
        }
    }

    /// <summary>Returns the patches for the set's Services whose ports do not fit a stage of TLS.</summary>
    public static IEnumerable<(string Service, JsonObject Patch)> CreateServicePatches(
        PetSetObjects set,
        ProtectionStage tls
    )
    {
        string[] names = [set.Workload.Name, ServiceSelectors.GetClientServiceName(set.Workload.Name)];
        foreach (string name in names)
        {
            LiveObject? service = set.Find(KubernetesResource.Services.Kind, name);
            if (service is null)
            {
                continue;
            }

            JsonObject spec = service.Json.GetProperty("spec").Copy("ports");
            if (spec["ports"] is not JsonArray ports)
            {
                continue;
            }

            bool hasChanged = ChangePorts(ports, PetSetManifest.BuildServicePort("https", 8501, "TCP", "https"), tls);
            if (hasChanged)
            {
                JsonObject metadata = service.Json.GetProperty("metadata").Copy("resourceVersion");
                yield return (service.Name, new JsonObject { ["metadata"] = metadata, ["spec"] = spec });
            }
        }
    }

    /// <summary>
    /// Returns the user's additions to the Consul container that can override settings, or stop a server without the
    /// plain port.
    /// </summary>
    public static IEnumerable<string> FindConflicts(JsonElement container, bool changesTls)
    {
        string[] conflictingOptions =
        [
            "-encrypt",
            "-hcl",
            "-config-dir",
            "-config-file",
            "-domain",
            "-http-port",
            "-https-port",
            "CONSUL_LOCAL_CONFIG",
        ];
        string[] fields = changesTls ? ["command", "livenessProbe", "startupProbe"] : ["command"];
        IEnumerable<string> argumentNames = container
            .Texts("args")
            .Except([PodTemplate.SecretsArgument, SettingsOverlay.Argument])
            .Select(static argument => argument.Split('=')[0]);
        IEnumerable<string> variableNames = container.Items("env").Select(static variable => variable.Text("name"));
        IEnumerable<string> usedFields = fields.Where(field => container.Find(field) is not null);
        return argumentNames.Concat(variableNames).Intersect(conflictingOptions).Concat(usedFields);
    }

    // Returns whether the ports changed.
    private static bool ChangePorts(JsonArray ports, JsonNode https, ProtectionStage tls)
    {
        bool addsHttps = tls != ProtectionStage.Off && FindByName(ports, "https") is null;
        if (addsHttps)
        {
            ports.Insert(0, https.DeepClone());
        }

        if (tls != ProtectionStage.Required)
        {
            return addsHttps;
        }

        bool removedHttp = ports.Remove(FindByName(ports, "http"));
        return addsHttps || removedHttp;
    }

    private static void CopyItems(JsonNode source, JsonNode target, string field, params string[] names)
    {
        JsonArray items = target[field]!.AsArray();
        foreach (string name in names)
        {
            items.Remove(FindByName(items, name));
            items.Add(FindByName(source[field], name)!.DeepClone());
        }
    }

    private static JsonNode? FindByName(JsonNode? list, string name) =>
        list!.AsArray().FirstOrDefault(item => (string?)item!["name"] == name);
}
