using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

public class PetSetManifestTests
{
    private static readonly PetSetSpecification Plain = new() { Name = "consul", Namespace = "infra" };

    private static JsonObject One(PetSetSpecification specification, string kind, string? name = null) =>
        PetSetManifest
            .Build(specification, "v1")
            .Single(item =>
                item.Resource.Kind == kind && (name is null || (string)item.Json["metadata"]!["name"]! == name)
            )
            .Json;

    private static JsonObject Server(PetSetSpecification specification) =>
        JsonNode.Parse((string)One(specification, "ConfigMap")["data"]!["server.json"]!)!.AsObject();

    private static JsonNode Pod(PetSetSpecification specification, string kind = "StatefulSet") =>
        One(specification, kind)["spec"]!["template"]!["spec"]!;

    [Fact]
    public void The_workload_comes_last() =>
        Assert.Equal(
            ["ServiceAccount", "ConfigMap", "Service", "Service", "PodDisruptionBudget", "StatefulSet"],
            PetSetManifest.Build(Plain, "v1").Select(static item => item.Resource.Kind)
        );

    [Fact]
    public void Required_labels_replace_labels_of_the_user()
    {
        PetSetSpecification specification = Plain with
        {
            Template = GivenPods.Settings("""{"Label":{"team":"a","app.kubernetes.io/instance":"wrong"}}"""),
        };
        Assert.All(PetSetManifest.Build(specification, "v1"), static item =>
        {
            JsonNode labels = item.Json["metadata"]!["labels"]!;
            Assert.Equal("infra", (string)item.Json["metadata"]!["namespace"]!);
            Assert.Equal(
                ("consulpets", "consul", "a"),
                (
                    (string)labels["app.kubernetes.io/managed-by"]!,
                    (string)labels["app.kubernetes.io/instance"]!,
                    (string)labels["team"]!
                )
            );
        });
        JsonNode spec = One(specification, "StatefulSet")["spec"]!;
        Assert.All(spec["selector"]!["matchLabels"]!.AsObject(), label =>
            Assert.Equal((string)label.Value!, (string)spec["template"]!["metadata"]!["labels"]![label.Key]!)
        );
        Assert.True(
            JsonNode.DeepEquals(
                spec["selector"]!["matchLabels"],
                One(specification, "Service", "consul")["spec"]!["selector"]
            )
        );
    }

    [Fact]
    public void The_headless_Service_publishes_unready_Pods_and_both_gossip_protocols()
    {
        JsonNode spec = One(Plain, "Service", "consul")["spec"]!;
        Assert.Equal(("None", true), ((string)spec["clusterIP"]!, (bool)spec["publishNotReadyAddresses"]!));
        Assert.Equal(
            ["8301/TCP", "8301/UDP"],
            spec["ports"]!
                .AsArray()
                .Select(static port => $"{port!["port"]}/{port["protocol"]}")
                .Where(static port => port.StartsWith("8301", StringComparison.Ordinal))
        );
        Assert.Equal("consul", (string)One(Plain, "StatefulSet")["spec"]!["serviceName"]!);
    }

    [Fact]
    public void Port_names_are_valid_and_Services_refer_to_existing_ports()
    {
        string[] ports =
        [
            .. Pod(Plain)["containers"]![0]!["ports"]!.AsArray().Select(static port => (string)port!["name"]!),
        ];
        Assert.Equal(ports.Distinct(), ports);
        Assert.All(ports, static name => Assert.Matches("^[a-z0-9]([a-z0-9-]{0,13}[a-z0-9])?$", name));
        foreach (string service in new[] { "consul", "consul-client" })
        {
            Assert.All(One(Plain, "Service", service)["spec"]!["ports"]!.AsArray(), port =>
                Assert.Contains((string)port!["targetPort"]!, ports)
            );
        }
    }

    [Fact]
    public void A_Pod_runs_without_root_and_is_ready_when_it_has_a_leader()
    {
        JsonNode pod = Pod(Plain);
        JsonNode container = pod["containers"]![0]!;
        Assert.True((bool)pod["securityContext"]!["runAsNonRoot"]!);
        Assert.Equal("RuntimeDefault", (string?)pod["securityContext"]!["seccompProfile"]!["type"]);
        Assert.True((bool)container["securityContext"]!["readOnlyRootFilesystem"]!);
        Assert.Contains(
            "/v1/status/leader",
            container["readinessProbe"]!["exec"]!["command"]!.ToJsonString(),
            StringComparison.Ordinal
        );
        Assert.Null(container["livenessProbe"]);
        Assert.Equal(
            [
                "agent",
                "-server",
                "-advertise=$(POD_IP)",
                "-bind=$(POD_IP)",
                "-retry-join=consul.$(POD_NAMESPACE).svc",
                SettingsOverlay.Argument,
            ],
            container["args"]!.AsArray().Select(static word => (string)word!)
        );
        string[] volumes = [.. pod["volumes"]!.AsArray().Select(static volume => (string)volume!["name"]!), "data"];
        Assert.All(container["volumeMounts"]!.AsArray(), mount => Assert.Contains((string)mount!["name"]!, volumes));
        Assert.Equal(
            "consul-server",
            (string)
                pod["volumes"]!.AsArray().Single(static volume => (string)volume!["name"]! == "config")!["configMap"]![
                    "name"
                ]!
        );
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 2)]
    [InlineData(5, 3)]
    public void Bootstrap_settings_match_the_number_of_servers(int replicas, int quorum)
    {
        JsonObject server = Server(Plain with { Replicas = replicas, Datacenter = "dc9" });
        Assert.Equal(
            (replicas, quorum, "dc9", true),
            (
                (int)server["bootstrap_expect"]!,
                (int)server["autopilot"]!["min_quorum"]!,
                (string)server["datacenter"]!,
                (bool)server["leave_on_terminate"]!
            )
        );
        Assert.Null(server["retry_join"]);
    }

    [Fact]
    public void A_join_address_in_ServerConfig_replaces_the_default()
    {
        PetSetSpecification own = Plain with { ServerConfigJson = """{"retry_join":["10.0.0.1"]}""" };
        Assert.DoesNotContain(Pod(own)["containers"]![0]!["args"]!.AsArray(), static word =>
            ((string)word!).StartsWith("-retry-join", StringComparison.Ordinal)
        );
    }

    // Otherwise, a copy in another namespace would join the original servers.
    [Fact]
    public void Only_metadata_contains_the_namespace()
    {
        foreach (
            ManifestObject item in PetSetManifest.Build(
                Plain with
                {
                    Security = new PetSetSecurity(true, true, true),
                },
                "v1"
            )
        )
        {
            item.Json["metadata"]!.AsObject().Remove("namespace");
            Assert.DoesNotContain(Plain.Namespace, item.Json.ToJsonString(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void ServerConfig_replaces_defaults_and_merges_nested_objects()
    {
        JsonObject server = Server(
            Plain with
            {
                ServerConfigJson =
                    """{"leave_on_terminate":false,"autopilot":{"cleanup_dead_servers":false},"retry_join":["a","b"],"acl":{"enabled":true}}""",
            }
        );
        Assert.False((bool)server["leave_on_terminate"]!);
        Assert.Equal("""{"min_quorum":2,"cleanup_dead_servers":false}""", server["autopilot"]!.ToJsonString());
        Assert.Equal("""["a","b"]""", server["retry_join"]!.ToJsonString());
        Assert.Equal("""{"enabled":true}""", server["acl"]!.ToJsonString());
    }

    [Theory]
    [InlineData("[1]")]
    [InlineData("{")]
    [InlineData("3")]
    public void A_ServerConfig_other_than_a_JSON_object_is_rejected(string json) =>
        Assert.Equal(
            ErrorId.ServerConfigInvalid,
            Assert.Throws<ConsulPetsException>(() => Server(Plain with { ServerConfigJson = json })).ErrorId
        );

    [Theory]
    [InlineData("10")]
    [InlineData("0.5Mi")]
    [InlineData("10GB")]
    [InlineData("x")]
    public void A_storage_size_without_a_valid_unit_is_rejected(string size)
    {
        ConsulPetsException exception = Assert.Throws<ConsulPetsException>(() =>
            PetSetManifest.Check(Plain with { StorageSize = size })
        );
        Assert.Equal((ErrorId.InvalidArgument, (object)"StorageSize"), (exception.ErrorId, exception.Target));
    }

    [Theory]
    [InlineData("log_levle", "log_level")]
    [InlineData("datacentre", "datacenter")]
    [InlineData("retryJoin", "retry_join")]
    [InlineData("port", "ports")]
    public void A_misspelled_setting_is_rejected_with_a_suggestion(string key, string suggestion)
    {
        string settings = new JsonObject { [key] = "x" }.ToJsonString();
        ConsulPetsException exception = Assert.Throws<ConsulPetsException>(() =>
            PetSetManifest.Check(Plain with { ServerConfigJson = settings })
        );
        Assert.Equal(ErrorId.ServerConfigInvalid, exception.ErrorId);
        Assert.Contains($"'{suggestion}'", exception.RecommendedAction, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unknown_setting_causes_a_warning()
    {
        Assert.Contains(
            "'quantum_mode'",
            Assert.Single(PetSetManifest.Check(Plain with { ServerConfigJson = """{"quantum_mode":1}""" })),
            StringComparison.Ordinal
        );
        Assert.Empty(
            PetSetManifest.Check(
                Plain with
                {
                    ServerConfigJson = """{"log_level":"DEBUG","Limits":{},"feature_gates":{}}""",
                }
            )
        );
    }

    [Fact]
    public void A_StatefulSet_retains_its_volumes_and_starts_in_parallel()
    {
        JsonNode spec = One(Plain with { StorageClass = "fast", StorageSize = "5Gi" }, "StatefulSet")["spec"]!;
        Assert.Equal("Parallel", (string)spec["podManagementPolicy"]!);
        Assert.Equal(
            """{"whenDeleted":"Retain","whenScaled":"Retain"}""",
            spec["persistentVolumeClaimRetentionPolicy"]!.ToJsonString()
        );
        JsonNode claim = spec["volumeClaimTemplates"]![0]!["spec"]!;
        Assert.Equal(
            ("fast", "5Gi"),
            ((string)claim["storageClassName"]!, (string)claim["resources"]!["requests"]!["storage"]!)
        );
        Assert.Null(One(Plain, "StatefulSet")["spec"]!["volumeClaimTemplates"]![0]!["spec"]!["storageClassName"]);
        Assert.Equal(
            ["spec.minReadySeconds", "spec.persistentVolumeClaimRetentionPolicy"],
            PetSetManifest.Build(Plain, "v1")[^1].OptionalFields
        );
    }

    [Theory]
    [InlineData(PetSetKind.StatefulSet, true)]
    [InlineData(PetSetKind.DaemonSet, false)]
    public void Ephemeral_sets_and_DaemonSets_have_no_volume_claims(PetSetKind kind, bool ephemeral)
    {
        PetSetSpecification specification = Plain with { Kind = kind, Ephemeral = ephemeral };
        JsonNode spec = One(specification, kind.ToString())["spec"]!;
        Assert.Null(spec["volumeClaimTemplates"]);
        Assert.Null(spec["persistentVolumeClaimRetentionPolicy"]);
        Assert.NotNull(
            Pod(specification, kind.ToString())["volumes"]!
                .AsArray()
                .Single(static volume => (string)volume!["name"]! == "data")!["emptyDir"]
        );
    }

    [Fact]
    public void A_DaemonSet_has_no_PodDisruptionBudget_and_no_replicas()
    {
        IReadOnlyList<ManifestObject> objects = PetSetManifest.Build(Plain with { Kind = PetSetKind.DaemonSet }, "v1");
        Assert.DoesNotContain(objects, static item => item.Resource.Kind == "PodDisruptionBudget");
        Assert.Null(objects[^1].Json["spec"]!["replicas"]);
        Assert.Null(objects[^1].Json["spec"]!["serviceName"]);
        Assert.DoesNotContain(PetSetManifest.Build(Plain, null), static item =>
            item.Resource.Kind == "PodDisruptionBudget"
        );
        Assert.Equal("policy/v1beta1", (string)PetSetManifest.Build(Plain, "v1beta1")[4].Json["apiVersion"]!);
    }

    [Fact]
    public void Scheduling_settings_are_in_the_Pod_template()
    {
        JsonNode pod = Pod(
            Plain with
            {
                Template = GivenPods.Settings(
                    """
                    {"Resources":{"limits":{"memory":"1Gi"}}, "Toleration":[{"key":"k"}], "NodeSelector":{"disk":"ssd"}, "PriorityClass":"high",
                     "ImagePullSecret":["s1","s2"]}
                    """
                ),
                Image = "registry/consul:1",
            }
        );
        Assert.Equal("""{"limits":{"memory":"1Gi"}}""", pod["containers"]![0]!["resources"]!.ToJsonString());
        Assert.Equal("""[{"key":"k"}]""", pod["tolerations"]!.ToJsonString());
        Assert.Equal("""{"disk":"ssd"}""", pod["nodeSelector"]!.ToJsonString());
        Assert.Equal("""[{"name":"s1"},{"name":"s2"}]""", pod["imagePullSecrets"]!.ToJsonString());
        Assert.Equal(
            ("high", "registry/consul:1"),
            ((string)pod["priorityClassName"]!, (string)pod["containers"]![0]!["image"]!)
        );
    }

    // The hash of a template identifies an interrupted operation, and another template would restart the servers. This
    // is the value of version 0.3.
    [Fact]
    public void Templates_of_existing_sets_are_the_same_as_in_the_last_release()
    {
        JsonArray templates =
        [
            .. Enumerable
                .Range(0, 200)
                .Select(static seed =>
                    PodTemplate.Build(
                        RandomSpecification.Create(seed) with
                        {
                            ReadyWhenVoting = false,
                            PrefersZones = false,
                            HasSettingsOverlay = false,
                            HasServiceLabel = false,
                            HasGuard = false,
                        }
                    )
                ),
        ];
        Assert.Equal(
            "dee05893ee725950",
            OperationAnnotation.ComputeHash(System.Text.Json.JsonSerializer.SerializeToElement(templates))
        );
    }
}
