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
        JsonNode securedSpec = PodTemplate.Build(
            specification with
            {
                Security = new PetSetSecurity(true, true, true),
            }
        )["spec"]!;
        JsonNode secured = securedSpec["containers"]![0]!;
        if (from == ProtectionStages.Of(default))
        {
            container["args"]!.AsArray().Add((JsonNode)PodTemplate.SecretsArgument);
            Copy(securedSpec, spec, "volumes", PetSetVolumes.SecretsVolume);
            Copy(secured, container, "volumeMounts", PetSetVolumes.SecretsVolume);
        }

        if (to.Tls != from.Tls)
        {
            ChangePorts(container["ports"]!.AsArray(), Named(secured["ports"], "https")!, to.Tls);
            if (to.Tls == ProtectionStage.Required)
            {
                container["readinessProbe"] = secured["readinessProbe"]!.DeepClone();
                Copy(secured, container, "env", "CONSUL_HTTP_ADDR", "CONSUL_CACERT", "CONSUL_TLS_SERVER_NAME");
            }
        }

        JsonObject annotations = (template["metadata"]!["annotations"] ??= new JsonObject()).AsObject();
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
    public static IEnumerable<(string Service, JsonObject Patch)> ServicePatches(PetSetObjects set, ProtectionStage tls)
    {
        string[] names = [set.Workload.Name, PetSetManifest.ClientServiceName(set.Workload.Name)];
        foreach (
            LiveObject service in names
                .Select(name => set.Find(KubernetesResource.Services.Kind, name))
                .OfType<LiveObject>()
        )
        {
            JsonObject spec = service.Json.GetProperty("spec").Copy("ports");
            if (
                spec["ports"] is JsonArray ports
                && ChangePorts(ports, PetSetManifest.ServicePort("https", 8501, "TCP", "https"), tls)
            )
            {
                yield return (
                    service.Name,
                    new JsonObject
                    {
                        ["metadata"] = service.Json.GetProperty("metadata").Copy("resourceVersion"),
                        ["spec"] = spec,
                    }
                );
            }
        }
    }

    /// <summary>
    /// Returns the user's additions to the Consul container that can override settings, or stop a server without the
    /// plain port.
    /// </summary>
    public static IEnumerable<string> Conflicts(JsonElement container, bool changesTls)
    {
        string[] options =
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
        return container
            .Texts("args")
            .Except([PodTemplate.SecretsArgument, SettingsOverlay.Argument])
            .Select(static argument => argument.Split('=')[0])
            .Concat(container.Items("env").Select(static variable => variable.Text("name")))
            .Intersect(options)
            .Concat(fields.Where(field => container.Find(field) is not null));
    }

    // Returns whether the ports changed.
    private static bool ChangePorts(JsonArray ports, JsonNode https, ProtectionStage tls)
    {
        bool isMissing = tls != ProtectionStage.Off && Named(ports, "https") is null;
        if (isMissing)
        {
            ports.Insert(0, https.DeepClone());
        }

        return (tls == ProtectionStage.Required && ports.Remove(Named(ports, "http"))) || isMissing;
    }

    private static void Copy(JsonNode source, JsonNode target, string list, params string[] names)
    {
        JsonArray items = target[list]!.AsArray();
        foreach (string name in names)
        {
            items.Remove(Named(items, name));
            items.Add(Named(source[list], name)!.DeepClone());
        }
    }

    private static JsonNode? Named(JsonNode? list, string name) =>
        list!.AsArray().FirstOrDefault(item => (string?)item!["name"] == name);
}
