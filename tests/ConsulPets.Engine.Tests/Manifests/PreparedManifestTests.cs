using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

public class PreparedManifestTests
{
    private static readonly ManifestOverrides None = new(null, null, null, null);

    private static JsonObject[] Objects(string manifest) =>
        [
            .. Examples
                .Converted(manifest)
                .Manifests.Select(static manifest => JsonSerializer.SerializeToNode(manifest.Content)!.AsObject()),
        ];

    private static PreparedManifest PetSet(ManifestOverrides? overrides = null) =>
        PreparedManifest.Prepare(Objects(Examples.PetSet), overrides ?? None, "default");

    private static JsonNode Pods(PreparedManifest prepared) => prepared.Objects[^1]["spec"]!["template"]!["spec"]!;

    [Fact]
    public void The_workload_is_read_and_comes_last()
    {
        PreparedManifest prepared = PetSet();
        Assert.Equal(
            ("consul", "default", PetSetKind.StatefulSet, 3, "consul", true),
            (
                prepared.Specification.Name,
                prepared.Specification.Namespace,
                prepared.Specification.Kind,
                prepared.Specification.Replicas,
                prepared.Specification.Image,
                prepared.Specification.Ephemeral
            )
        );
        Assert.Equal(["Service", "StatefulSet"], prepared.Objects.Select(static item => (string)item["kind"]!));
        PreparedManifest cattle = PreparedManifest.Prepare(Objects(Examples.DaemonSet), None, "default");
        Assert.Equal((PetSetKind.DaemonSet, 3), (cattle.Specification.Kind, cattle.Specification.Replicas));
        Assert.Null(cattle.CreateBudgetIfMissing("v1"));
    }

    [Fact]
    public void Objects_get_the_labels_of_the_set_without_changing_selectors()
    {
        PreparedManifest prepared = PetSet();
        Assert.All(prepared.Objects, static item =>
        {
            Assert.Equal("consulpets", (string?)item["metadata"]!["labels"]!["app.kubernetes.io/managed-by"]);
            Assert.Equal("consul", (string?)item["metadata"]!["labels"]!["app.kubernetes.io/instance"]);
        });
        Assert.Equal(
            "{\"matchLabels\":{\"app\":\"consul\"}}",
            prepared.Objects[^1]["spec"]!["selector"]!.ToJsonString()
        );
        Assert.Equal(
            "{\"app\":\"consul\"}",
            prepared.Objects[^1]["spec"]!["template"]!["metadata"]!["labels"]!.ToJsonString()
        );
    }

    [Fact]
    public void Existing_labels_are_kept()
    {
        JsonObject[] objects = Objects(Examples.PetSet);
        objects[1]["metadata"]!["labels"] = new JsonObject { ["app.kubernetes.io/managed-by"] = "Helm" };
        Assert.Equal(
            "Helm",
            (string?)
                PreparedManifest.Prepare(objects, None, "default").Objects[^1]["metadata"]!["labels"]![
                    "app.kubernetes.io/managed-by"
                ]
        );
    }

    [Fact]
    public void A_PodDisruptionBudget_is_added_if_missing()
    {
        JsonObject budget = PetSet().CreateBudgetIfMissing("v1beta1")!;
        Assert.Equal(
            ("policy/v1beta1", 1, "consul"),
            (
                (string?)budget["apiVersion"],
                (int)budget["spec"]!["maxUnavailable"]!,
                (string?)budget["spec"]!["selector"]!["matchLabels"]!["app"]
            )
        );
        Assert.Null(With("consul").CreateBudgetIfMissing("v1"));
        Assert.NotNull(With("another").CreateBudgetIfMissing("v1"));

        static PreparedManifest With(string app) =>
            PreparedManifest.Prepare(
                [
                    .. Objects(Examples.PetSet),
                    new JsonObject
                    {
                        ["apiVersion"] = "policy/v1",
                        ["kind"] = "PodDisruptionBudget",
                        ["metadata"] = new JsonObject { ["name"] = "own" },
                        ["spec"] = new JsonObject
                        {
                            ["selector"] = new JsonObject { ["matchLabels"] = new JsonObject { ["app"] = app } },
                        },
                    },
                ],
                None,
                "default"
            );
    }

    [Fact]
    public void Only_hooks_of_an_installation_are_created_and_in_the_order_of_Helm()
    {
        string[] hooks =
        [
            "post-install",
            "pre-delete",
            "post-delete,pre-rollback",
            "test-success",
            "test",
            "pre-upgrade",
            "",
            "pre-install, Pre-Upgrade",
            "crd-install",
            "post-delete,post-install",
        ];
        IEnumerable<JsonObject> jobs = hooks.Select(
            static (hook, index) =>
                new JsonObject
                {
                    ["apiVersion"] = "batch/v1",
                    ["kind"] = "Job",
                    ["metadata"] = new JsonObject
                    {
                        ["name"] = $"job{index}",
                        ["annotations"] = new JsonObject
                        {
                            ["helm.sh/hook"] = hook,
                            ["helm.sh/hook-weight"] = hook == "crd-install" ? "-5" : null,
                        },
                    },
                }
        );
        PreparedManifest prepared = PreparedManifest.Prepare([.. Objects(Examples.PetSet), .. jobs], None, "default");
        Assert.Equal(
            ["job8", "job7", "consul", "job0", "job9", "consul"],
            prepared.Objects.Select(static item => (string)item["metadata"]!["name"]!)
        );
        Assert.Equal(
            ["job1", "job2", "job3", "job4", "job5", "job6"],
            prepared
                .Changes.Where(static change => change.Action == ManifestAction.Noted)
                .Select(static change => change.Name)
        );
    }

    [Fact]
    public void A_new_image_applies_only_to_the_server_container()
    {
        JsonObject[] objects = Objects(Examples.PetSet);
        objects[1]["spec"]!["template"]!["spec"]!["containers"]!
            .AsArray()
            .Insert(0, new JsonObject { ["name"] = "side", ["image"] = "busybox" });
        PreparedManifest prepared = PreparedManifest.Prepare(
            objects,
            None with
            {
                Image = "hashicorp/consul:1.21.4",
            },
            "default"
        );
        Assert.Equal(
            ["busybox", "hashicorp/consul:1.21.4"],
            Pods(prepared)["containers"]!.AsArray().Select(static container => (string)container!["image"]!)
        );
        Assert.Contains(prepared.Changes, static change =>
            change is { Path: "spec.template.spec.containers[1].image", From: "consul", To: "hashicorp/consul:1.21.4" }
        );
    }

    [Theory]
    [InlineData("\"3\"", "\"5\"")]
    [InlineData("\"-bootstrap-expect=3\"", "\"-bootstrap-expect=5\"")]
    public void A_new_size_changes_bootstrap_expect(string written, string wanted)
    {
        string manifest = Examples.PetSet.Replace(
            "- \"-bootstrap-expect\"\n        - \"3\"",
            written == "\"3\"" ? "- \"-bootstrap-expect\"\n        - \"3\"" : $"- {written}",
            StringComparison.Ordinal
        );
        PreparedManifest prepared = PreparedManifest.Prepare(Objects(manifest), None with { Replicas = 5 }, "default");
        Assert.Equal(5, prepared.Specification.Replicas);
        Assert.Contains(wanted, Pods(prepared)["containers"]![0]!["args"]!.ToJsonString(), StringComparison.Ordinal);
        Assert.DoesNotContain(
            written,
            Pods(prepared)["containers"]![0]!["args"]!.ToJsonString(),
            StringComparison.Ordinal
        );
        Assert.Equal(5, (int)prepared.Objects[^1]["spec"]!["replicas"]!);
    }

    [Fact]
    public void A_new_name_changes_only_names_and_references()
    {
        const string More = """

            ---
            apiVersion: v1
            kind: ConfigMap
            metadata: { name: consul-server }
            data: { server.json: "{ \"node_name\": \"consul\" }" }
            ---
            apiVersion: v1
            kind: ConfigMap
            metadata: { name: unrelated }
            """;
        string manifest =
            Examples.PetSet.Replace(
                "      volumes:\n",
                "      serviceAccountName: consul\n      volumes:\n      - name: config\n"
                    + "        configMap: { name: consul-server }\n",
                StringComparison.Ordinal
            ) + More;
        PreparedManifest prepared = PreparedManifest.Prepare(Objects(manifest), None with { Name = "east" }, "default");
        Assert.Equal(
            ["east", "east-server", "unrelated", "east"],
            prepared.Objects.Select(static item => (string)item["metadata"]!["name"]!)
        );
        JsonObject set = prepared.Objects[^1];
        Assert.Equal("east", (string?)set["spec"]!["serviceName"]);
        Assert.Equal("east", (string?)set["spec"]!["selector"]!["matchLabels"]!["app"]);
        Assert.Equal("east", (string?)set["spec"]!["template"]!["metadata"]!["labels"]!["app"]);
        Assert.Equal("east", (string?)prepared.Objects[0]["spec"]!["selector"]!["app"]);
        Assert.Equal("east-server", (string?)Pods(prepared)["volumes"]![0]!["configMap"]!["name"]);
        Assert.Equal("consul", (string?)Pods(prepared)["serviceAccountName"]);
        Assert.Equal("consul", (string?)Pods(prepared)["containers"]![0]!["name"]);
        Assert.Equal("consul-data", (string?)Pods(prepared)["volumes"]![1]!["name"]);
        string[] arguments =
        [
            .. Pods(prepared)["containers"]![0]!["args"]!.AsArray().Select(static argument => (string)argument!),
        ];
        Assert.Equal("east", arguments[Array.IndexOf(arguments, "-retry-join") + 1]);
        Assert.Contains("consul", (string?)prepared.Objects[1]["data"]!["server.json"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-retry-join=consul", "-retry-join=east")]
    [InlineData("-retry-join=consul.infra.svc:8301", "-retry-join=east.infra.svc:8301")]
    [InlineData("-retry-join=consul-0.consul", "-retry-join=east-0.east")]
    [InlineData("-retry-join=consul-0.consul.$(NAMESPACE).svc:8301", "-retry-join=east-0.east.$(NAMESPACE).svc:8301")]
    [InlineData("-retry-join=consul.consul.svc", "-retry-join=east.consul.svc")]
    [InlineData("-retry-join=provider=k8s label_selector=app", "-retry-join=provider=k8s label_selector=app")]
    public void A_new_name_changes_the_join_address(string written, string wanted)
    {
        string manifest = Examples.PetSet.Replace(
            "- \"-retry-join\"\n        - \"consul\"",
            $"- \"{written}\"",
            StringComparison.Ordinal
        );
        Assert.Contains(
            $"\"{wanted}\"",
            Pods(PreparedManifest.Prepare(Objects(manifest), None with { Name = "east" }, "default"))["containers"]![
                0
            ]!["args"]!.ToJsonString(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_partition_is_added_only_to_rolling_updates()
    {
        Assert.Equal("{\"type\":\"OnDelete\"}", PetSet().Objects[^1]["spec"]!["updateStrategy"]!.ToJsonString());
        JsonObject[] objects = Objects(Examples.PetSet);
        objects[1]["spec"]!.AsObject().Remove("updateStrategy");
        Assert.Equal(
            "{\"type\":\"RollingUpdate\",\"rollingUpdate\":{\"partition\":0}}",
            PreparedManifest.Prepare(objects, None, "default").Objects[^1]["spec"]!["updateStrategy"]!.ToJsonString()
        );
    }

    [Theory]
    [InlineData(null, null, "default")]
    [InlineData("infra", null, "infra")]
    [InlineData(null, "own", "own")]
    [InlineData("own", "own", "own")]
    public void The_namespace_comes_from_the_command_the_manifest_or_the_context(
        string? asked,
        string? written,
        string wanted
    )
    {
        JsonObject[] objects = Objects(Examples.PetSet);
        if (written is not null)
        {
            objects[1]["metadata"]!["namespace"] = written;
        }

        Assert.Equal(
            wanted,
            PreparedManifest.Prepare(objects, None with { Namespace = asked }, "default").Specification.Namespace
        );
    }
}
