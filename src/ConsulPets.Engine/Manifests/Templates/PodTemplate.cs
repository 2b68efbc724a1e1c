using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Manifests;

/// <summary>Builds the Pod template of a new set.</summary>
internal static class PodTemplate
{
    public const string SecretsArgument =
        $"-config-file={PetSetVolumes.SecretsFolder}/{SecretNames.ConfigurationEntry}";

    private const string ConfigFolder = "/consul/config";

    private const int OwnerAndGroupRead = 288; // 0440

    /// <summary>
    /// Returns the ports of a server. Gossip needs TCP and UDP. With TLS, the HTTP API is only available over HTTPS.
    /// </summary>
    public static IReadOnlyList<(string Name, int Number, string Protocol)> GetPorts(PetSetSecurity security) =>
        [
            security.Tls ? ("https", 8501, "TCP") : ("http", 8500, "TCP"),
            ("server", 8300, "TCP"),
            ("serf-lan-tcp", 8301, "TCP"),
            ("serf-lan-udp", 8301, "UDP"),
            ("serf-wan-tcp", 8302, "TCP"),
            ("serf-wan-udp", 8302, "UDP"),
            ("dns-tcp", 8600, "TCP"),
            ("dns-udp", 8600, "UDP"),
        ];

    public static JsonObject Build(PetSetSpecification specification)
    {
        var metadata = new JsonObject
        {
            ["labels"] = PetSetLabels.ToJson(specification.Labels, PetSetLabels.GetSelector(specification.Name)),
        };
        var template = new JsonObject { ["metadata"] = metadata, ["spec"] = BuildPodSpec(specification) };
        TemplateChange settings = SpreadConstraints.AddDefaults(
            specification.Template,
            BuildSelector(specification.Name),
            specification.Replicas
        );
        foreach ((PodSetting setting, JsonNode value) in settings.OrderedValues)
        {
            if (setting != PodSetting.Label)
            {
                PodTemplateEditor.GetParentObject(template, setting)[setting.Field] = setting.ToField(value);
            }
        }

        SetServiceLabel(template, specification.HasServiceLabel);
        if (specification.HasSettingsOverlay)
        {
            SettingsOverlay.AddTo(template);
        }

        if (specification.HasGuard)
        {
            StartGuard.AddTo(template);
        }

        ServerPorts.ApplyConfiguration(template, specification.ServerConfigJson ?? "{}");
        return template;
    }

    /// <summary>Adds or removes <see cref="ServiceLabel"/>, which does not change what a server runs.</summary>
    public static JsonObject SetServiceLabel(JsonObject template, bool isPresent)
    {
        JsonObject? labels = template["metadata"]?["labels"]?.AsObject();
        labels?.Remove(ServiceLabel.Name);
        if (isPresent)
        {
            labels?.Add(ServiceLabel.Name, ServiceLabel.ServingValue);
        }

        return template;
    }

    private static JsonObject BuildPodSpec(PetSetSpecification specification)
    {
        var spec = new JsonObject
        {
            ["serviceAccountName"] = specification.Name,
            ["automountServiceAccountToken"] = false,

            // A server needs 6 to 15 s to leave the cluster (hashicorp/consul, agent/consul/server.go, Leave).
            ["terminationGracePeriodSeconds"] = 30,
            ["securityContext"] = new JsonObject
            {
                ["runAsNonRoot"] = true,
                ["runAsUser"] = 100,
                ["runAsGroup"] = 1000,
                ["fsGroup"] = 1000,

                // The Pod Security Standard "restricted" requires a seccomp profile.
                ["seccompProfile"] = new JsonObject { ["type"] = "RuntimeDefault" },
            },
            ["containers"] = new JsonArray(BuildContainer(specification)),
            ["volumes"] = BuildVolumes(specification),
        };
        UserRange.Adapt(spec["securityContext"]!.AsObject(), specification.HasAssignedUser);
        if (specification.Kind == PetSetKind.StatefulSet)
        {
            spec["affinity"] = BuildAntiAffinity(
                specification.Name,
                specification.PrefersZones
                    ? [PlacementRules.HostnameLabel, PlacementRules.ZoneLabel]
                    : [PlacementRules.HostnameLabel]
            );
        }

        return spec;
    }

    private static JsonObject BuildContainer(PetSetSpecification specification) =>
        new()
        {
            ["name"] = "consul",
            ["image"] = specification.Image,

            // For "agent", the image's entry point adds -data-dir and -config-dir.
            ["args"] = new JsonArray([.. BuildArguments(specification).Select(static argument => (JsonNode)argument)]),
            ["env"] = new JsonArray([.. BuildEnvironment(specification)]),
            ["ports"] = BuildContainerPorts(specification.Security),
            ["resources"] = new JsonObject
            {
                ["requests"] = new JsonObject { ["cpu"] = "100m", ["memory"] = "128Mi" },
            },
            ["readinessProbe"] = ReadinessProbe.Create(specification),
            ["securityContext"] = new JsonObject
            {
                ["allowPrivilegeEscalation"] = false,
                ["readOnlyRootFilesystem"] = true,
                ["capabilities"] = new JsonObject { ["drop"] = new JsonArray("ALL") },
            },
            ["volumeMounts"] = BuildVolumeMounts(specification.Security),
        };

    private static JsonArray BuildContainerPorts(PetSetSecurity security)
    {
        var ports = new JsonArray();
        foreach ((string name, int number, string protocol) in GetPorts(security))
        {
            ports.Add(
                new JsonObject
                {
                    ["name"] = name,
                    ["containerPort"] = number,
                    ["protocol"] = protocol,
                }
            );
        }

        return ports;
    }

    private static string[] BuildArguments(PetSetSpecification specification)
    {
        // The headless Service resolves to all servers. The variable lets a copy of the set in another namespace join
        // its own servers. Without a namespace, the node's search domains would apply while the Service has no Pods.
        string[] joinArguments = NewServerConfiguration.HasJoinAddresses(specification.ServerConfigJson)
            ? []
            : [$"-retry-join={specification.Name}.$(POD_NAMESPACE).svc"];
        string[] secretsArguments = specification.Security.HasAnyFeature ? [SecretsArgument] : [];
        return ["agent", "-server", "-advertise=$(POD_IP)", "-bind=$(POD_IP)", .. joinArguments, .. secretsArguments];
    }

    /// <summary>Returns the name in the certificate that Consul servers verify.</summary>
    public static string GetTlsServerName(PetSetSpecification specification) =>
        $"server.{specification.Datacenter}.consul";

    private static IEnumerable<JsonNode> BuildEnvironment(PetSetSpecification specification)
    {
        yield return BuildFieldRefVariable("POD_IP", "status.podIP");
        yield return BuildFieldRefVariable("POD_NAMESPACE", "metadata.namespace");

        // Otherwise the entry point changes the owner of its folders, which requires root.
        yield return new JsonObject { ["name"] = "CONSUL_DISABLE_PERM_MGMT", ["value"] = "true" };
        if (specification.Security.Tls)
        {
            // For users who run the consul command in the Pod.
            yield return new JsonObject { ["name"] = "CONSUL_HTTP_ADDR", ["value"] = "https://localhost:8501" };
            yield return new JsonObject
            {
                ["name"] = "CONSUL_CACERT",
                ["value"] = $"{PetSetVolumes.SecretsFolder}/{SecretNames.CACertificateEntry}",
            };
            yield return new JsonObject
            {
                ["name"] = "CONSUL_TLS_SERVER_NAME",
                ["value"] = GetTlsServerName(specification),
            };
        }

        if (specification.License is { } license)
        {
            var entry = new JsonObject { ["name"] = license.Name, ["key"] = license.Key };
            yield return new JsonObject
            {
                ["name"] = ServerLicense.Variable,
                ["valueFrom"] = new JsonObject { ["secretKeyRef"] = entry },
            };
        }
    }

    private static JsonObject BuildFieldRefVariable(string name, string path) =>
        new()
        {
            ["name"] = name,
            ["valueFrom"] = new JsonObject
            {
                ["fieldRef"] = new JsonObject { ["apiVersion"] = "v1", ["fieldPath"] = path },
            },
        };

    private static JsonArray BuildVolumeMounts(PetSetSecurity security)
    {
        var mounts = new JsonArray(
            BuildMount(PetSetVolumes.DataVolume, PetSetVolumes.DataFolder),
            BuildMount(PetSetVolumes.ConfigVolume, ConfigFolder),
            BuildMount("tmp", "/tmp")
        );
        if (security.HasAnyFeature)
        {
            mounts.Add(BuildMount(PetSetVolumes.SecretsVolume, PetSetVolumes.SecretsFolder));
        }

        return mounts;
    }

    private static JsonObject BuildMount(string volume, string folder) =>
        new() { ["name"] = volume, ["mountPath"] = folder };

    private static JsonArray BuildVolumes(PetSetSpecification specification)
    {
        var volumes = new JsonArray(
            new JsonObject
            {
                ["name"] = PetSetVolumes.ConfigVolume,
                ["configMap"] = new JsonObject { ["name"] = ServerConfigMaps.GetInitialName(specification.Name) },
            },
            new JsonObject { ["name"] = "tmp", ["emptyDir"] = new JsonObject() }
        );
        if (specification.Security.HasAnyFeature)
        {
            volumes.Add(
                new JsonObject
                {
                    ["name"] = PetSetVolumes.SecretsVolume,
                    ["secret"] = new JsonObject
                    {
                        ["secretName"] = SecretNames.ServerSecrets(specification.Name),
                        ["defaultMode"] = OwnerAndGroupRead,
                    },
                }
            );
        }

        if (specification.Ephemeral || specification.Kind == PetSetKind.DaemonSet)
        {
            volumes.Add(new JsonObject { ["name"] = PetSetVolumes.DataVolume, ["emptyDir"] = new JsonObject() });
        }

        return volumes;
    }

    private static JsonObject BuildSelector(string setName) =>
        new() { ["matchLabels"] = PetSetLabels.ToJson(PetSetLabels.GetSelector(setName)) };

    // A preference, because a requirement would prevent servers from starting if the cluster has fewer nodes than
    // servers.
    private static JsonObject BuildAntiAffinity(string setName, string[] topologyKeys)
    {
        IEnumerable<JsonNode> terms = topologyKeys.Select(key => new JsonObject
        {
            ["weight"] = 100,
            ["podAffinityTerm"] = new JsonObject { ["topologyKey"] = key, ["labelSelector"] = BuildSelector(setName) },
        });
        return new()
        {
            ["podAntiAffinity"] = new JsonObject
            {
                ["preferredDuringSchedulingIgnoredDuringExecution"] = new JsonArray([.. terms]),
            },
        };
    }
}
