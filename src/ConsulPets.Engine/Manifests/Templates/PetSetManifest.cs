using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Builds the objects of a new set. <see cref="PodTemplate"/> and <see cref="NewServerConfiguration"/> have the
/// settings of its servers.
/// </summary>
internal static class PetSetManifest
{
    /// <summary>Checks values that Kubernetes would accept although no server can start with them.</summary>
    /// <exception cref="ConsulPetsException">InvalidArgument, ServerConfigInvalid.</exception>
    /// <param name="areNamesAccepted">Whether the image has accepted the names of the settings.</param>
    /// <returns>Warnings.</returns>
    public static IReadOnlyList<string> Check(PetSetSpecification specification, bool areNamesAccepted = false)
    {
        Quantity.CheckVolumeSize(specification.StorageSize);
        return specification.ServerConfigJson is { } settings
            ? ServerConfiguration.Check(settings, specification.Image, areNamesAccepted)
            : [];
    }

    /// <summary>Checks the user's settings against those that the set controls, which depend on TLS.</summary>
    /// <inheritdoc cref="ReservedSettings.Check"/>
    public static IReadOnlyList<string> CheckReservedSettings(PetSetSpecification specification)
    {
        if (specification.ServerConfigJson is not { } settings)
        {
            return [];
        }

        // Whether the set gets 'auto_encrypt' depends on the user's settings, so it cannot conflict with them.
        PetSetSpecification defaults = specification with { ServerConfigJson = null, AcceptsAgentsByDefault = false };
        return NewServerConfiguration.CheckReservedSettings(
            NewServerConfiguration.Build(defaults),
            settings,
            specification.Replicas,
            hasGeneratedObjects: true
        );
    }

    /// <summary>Returns the objects in the order in which to apply them. The workload is the last.</summary>
    /// <param name="policyVersion">
    /// The version of the API group "policy"; null if the cluster does not serve it.
    /// </param>
    public static IReadOnlyList<ManifestObject> Build(PetSetSpecification specification, string? policyVersion)
    {
        var objects = new List<ManifestObject>
        {
            BuildManifestObject(
                KubernetesResource.ServiceAccounts,
                specification,
                specification.Name,
                new JsonObject { ["automountServiceAccountToken"] = false }
            ),
            BuildManifestObject(
                KubernetesResource.ConfigMaps,
                specification,
                ServerConfigMaps.GetInitialName(specification.Name),
                new JsonObject
                {
                    ["data"] = new JsonObject { ["server.json"] = NewServerConfiguration.Build(specification) },
                }
            ),
            BuildManifestObject(
                KubernetesResource.Services,
                specification,
                specification.Name,
                BuildHeadlessService(specification)
            ),
            BuildManifestObject(
                KubernetesResource.Services,
                specification,
                ServiceSelectors.GetClientServiceName(specification.Name),
                BuildClientService(specification)
            ),
        };

        // A PodDisruptionBudget does not support DaemonSets, and draining a node ignores their Pods.
        if (policyVersion is not null && specification.Kind == PetSetKind.StatefulSet)
        {
            var budgetSpec = new JsonObject
            {
                ["maxUnavailable"] = 1,
                ["selector"] = new JsonObject { ["matchLabels"] = BuildSelector(specification) },
            };
            KubernetesResource resource = KubernetesResource.DisruptionBudgets(policyVersion);
            objects.Add(
                BuildManifestObject(
                    resource,
                    specification,
                    specification.Name,
                    new JsonObject { ["spec"] = budgetSpec }
                )
            );
        }

        objects.Add(BuildWorkload(specification));
        return objects;
    }

    /// <summary>Returns the ConfigMap with the CA certificate of a set, for clients.</summary>
    public static ManifestObject BuildCAConfigMap(PetSetSpecification specification, string certificate) =>
        BuildManifestObject(
            KubernetesResource.ConfigMaps,
            specification,
            SecretNames.CA(specification.Name),
            new JsonObject { ["data"] = new JsonObject { [SecretNames.CACertificateEntry] = certificate } }
        );

    /// <summary>Returns the annotations of a workload that lead to its token and its CA.</summary>
    public static JsonObject BuildCredentialAnnotations(PetSetSpecification specification)
    {
        JsonObject annotations = [];
        if (specification.Security.Acl)
        {
            annotations[SecretNames.TokenAnnotation] = SecretNames.Token(specification.Name);
        }

        if (specification.Security.Tls)
        {
            annotations[SecretNames.CAAnnotation] = SecretNames.CA(specification.Name);
        }

        return annotations;
    }

    private static ManifestObject BuildWorkload(PetSetSpecification specification)
    {
        bool isStatefulSet = specification.Kind == PetSetKind.StatefulSet;
        var spec = new JsonObject
        {
            ["selector"] = new JsonObject { ["matchLabels"] = BuildSelector(specification) },
            ["minReadySeconds"] = WorkloadReader.MinReadySeconds,
            ["template"] = PodTemplate.Build(specification),
            ["updateStrategy"] = new JsonObject { ["type"] = "RollingUpdate" },
        };
        if (isStatefulSet)
        {
            spec["serviceName"] = specification.Name;
            spec["replicas"] = specification.Replicas;

            // Servers can start in any order. One that cannot start must not delay the others.
            spec["podManagementPolicy"] = "Parallel";

            // Without the default partition, the controller of Kubernetes 1.20 recreates a deleted Pod from the old
            // template during a rollout (pkg/controller/statefulset, newVersionedStatefulSetPod). Then nothing could
            // replace a wrong image.
            spec["updateStrategy"]!["rollingUpdate"] = new JsonObject { ["partition"] = 0 };
            if (!specification.Ephemeral)
            {
                spec["volumeClaimTemplates"] = new JsonArray(BuildClaimTemplate(specification));
                spec["persistentVolumeClaimRetentionPolicy"] = new JsonObject
                {
                    ["whenDeleted"] = "Retain",
                    ["whenScaled"] = "Retain",
                };
            }
        }

        JsonObject workload = BuildObject(
            KubernetesResource.FromKind(specification.Kind),
            specification,
            specification.Name,
            new JsonObject { ["spec"] = spec }
        );
        if (BuildCredentialAnnotations(specification) is { Count: > 0 } annotations)
        {
            workload["metadata"]!["annotations"] = annotations;
        }

        // StatefulSets support minReadySeconds since Kubernetes 1.22, and the retention policy since 1.23.
        return new ManifestObject(
            KubernetesResource.FromKind(specification.Kind),
            workload,
            isStatefulSet ? ["spec.minReadySeconds", "spec.persistentVolumeClaimRetentionPolicy"] : []
        );
    }

    private static JsonObject BuildClaimTemplate(PetSetSpecification specification) =>
        new()
        {
            ["apiVersion"] = "v1",
            ["kind"] = "PersistentVolumeClaim",
            ["metadata"] = new JsonObject { ["name"] = PetSetVolumes.DataVolume },
            ["spec"] = KubernetesJson.CreateClaimSpec(specification.StorageSize, specification.StorageClass),
        };

    // Servers must find each other before they are ready, because they become ready when they vote.
    private static JsonObject BuildHeadlessService(PetSetSpecification specification) =>
        new()
        {
            ["spec"] = new JsonObject
            {
                ["clusterIP"] = "None",
                ["publishNotReadyAddresses"] = true,
                ["selector"] = BuildSelector(specification),
                ["ports"] = new JsonArray([
                    .. PodTemplate
                        .GetPorts(specification.Security)
                        .Select(static port =>
                            (JsonNode)BuildServicePort(port.Name, port.Number, port.Protocol, port.Name)
                        ),
                ]),
            },
        };

    private static JsonObject BuildClientService(PetSetSpecification specification) =>
        new()
        {
            ["spec"] = new JsonObject
            {
                ["type"] = "ClusterIP",
                ["selector"] = BuildSelector(specification),
                ["ports"] = new JsonArray(
                    specification.Security.Tls
                        ? BuildServicePort("https", 8501, "TCP", "https")
                        : BuildServicePort("http", 8500, "TCP", "http"),
                    BuildServicePort("dns-tcp", 53, "TCP", "dns-tcp"),
                    BuildServicePort("dns-udp", 53, "UDP", "dns-udp")
                ),
            },
        };

    public static JsonObject BuildServicePort(string name, int number, string protocol, string target) =>
        new()
        {
            ["name"] = name,
            ["port"] = number,
            ["protocol"] = protocol,
            ["targetPort"] = target,
        };

    private static ManifestObject BuildManifestObject(
        KubernetesResource resource,
        PetSetSpecification specification,
        string name,
        JsonObject content
    ) => new(resource, BuildObject(resource, specification, name, content), []);

    public static JsonObject BuildObject(
        KubernetesResource resource,
        PetSetSpecification specification,
        string name,
        JsonObject content
    )
    {
        var json = new JsonObject
        {
            ["apiVersion"] = resource.ApiVersion,
            ["kind"] = resource.Kind,
            ["metadata"] = new JsonObject
            {
                ["name"] = name,
                ["namespace"] = specification.Namespace,
                ["labels"] = PetSetLabels.ToJson(specification.Labels, PetSetLabels.GetAll(specification.Name)),
            },
        };
        foreach ((string key, JsonNode? value) in content.ToArray())
        {
            content.Remove(key);
            json[key] = value;
        }

        return json;
    }

    private static JsonObject BuildSelector(PetSetSpecification specification) =>
        PetSetLabels.ToJson(PetSetLabels.GetSelector(specification.Name));
}
