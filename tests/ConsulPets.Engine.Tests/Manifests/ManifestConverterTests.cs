using System.Collections.Specialized;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

public class ManifestConverterTests : ConversionTest
{
    private const string Pods = "spec.template.spec";
    private const string Server = $"{Pods}.containers[0]";

    [Fact]
    public void The_PetSet_of_the_article_is_converted()
    {
        ConvertedManifest converted = Examples.Converted(Examples.PetSet);
        Assert.Equal(
            [
                "22 Added spec.publishNotReadyAddresses true",
                "25 Changed apiVersion apps/v1",
                "26 Changed kind StatefulSet",
                "31 Added spec.selector {\"matchLabels\":{\"app\":\"consul\"}}",
                "31 Added spec.updateStrategy {\"type\":\"OnDelete\"}",
                "37 Removed spec.template.metadata.annotations['pod.alpha.kubernetes.io/initialized']",
                $"39 Changed {Pods}.terminationGracePeriodSeconds 30",
                $"42 Changed {Server}.imagePullPolicy IfNotPresent",
                $"49 Removed {Server}.args[4]",
                $"50 Removed {Server}.args[5]",
                $"76 Removed {Server}.volumeMounts[0]",
                $"79 Changed {Server}.volumeMounts[1].mountPath /consul/data",
                $"88 Removed {Pods}.volumes[1]",
            ],
            converted.Changes()
        );
        Assert.Equal(
            ["43", "87"],
            converted
                .Changes(notes: true)
                .Where(static change => change.Contains("Noted", StringComparison.Ordinal))
                .Select(static change => change.Split(' ')[0])
        );
        Assert.Equal(["Service", "StatefulSet"], converted.Manifests.Select(static manifest => manifest.Kind));
        Assert.All(converted.Manifests.SelectMany(static manifest => manifest.Changes), static change =>
            Assert.True(change.Reason.Length > 10)
        );
        Assert.Equal(
            ["agent", "-server", "-client", "0.0.0.0", "-bootstrap-expect", "3", "-retry-join", "consul", "-ui"],
            (object?[])At(converted.Manifests[1], "spec", "template", "spec", "containers", "0", "args")!
        );
        Assert.Null(At(converted.Manifests[1], "spec", "template", "metadata", "annotations"));
    }

    [Fact]
    public void The_DaemonSet_of_the_article_is_converted()
    {
        ConvertedManifest converted = Examples.Converted(Examples.DaemonSet);
        Assert.Equal(
            ["14", "17", "24", "24", "33", "39", "40", "51", "52", "62"],
            converted.Changes().Select(static change => change.Split(' ')[0])
        );
        Assert.Equal(
            "daemon",
            ((OrderedDictionary)At(converted.Manifests[1], "spec", "selector", "matchLabels")!)
                .Keys.Cast<string>()
                .Single()
        );
    }

    public static TheoryData<string, string, string[]> Rules =>
        new()
        {
            { "apps/v1beta1", "apps/v1", [] },
            { "apps/v1beta1\nkind: StatefulSet", "apps/v1beta1\nkind: PetSet", ["never contained the kind"] },
            { "apps/v1beta1", "apps/v1alpha2", ["never contained the kind"] },
            { "apps/v1beta1", "apps/v1beta2", ["1 Changed apiVersion apps/v1"] },
            {
                "  updateStrategy: { type: RollingUpdate }\n",
                "",
                ["1 Changed apiVersion apps/v1", "7 Added spec.updateStrategy {\"type\":\"OnDelete\"}"]
            },
            {
                "  selector: { matchLabels: { app: consul } }\n",
                "",
                ["1 Changed apiVersion apps/v1", "7 Added spec.selector {\"matchLabels\":{\"app\":\"consul\"}}"]
            },
            { "matchLabels: { app: consul }", "matchLabels: { app: other }", ["the selector requires"] },
            { "matchLabels: { app: consul }", "", ["the selector is empty"] },
            { "      labels: { app: consul }", "      annotations: {}", ["have no labels"] },
            { "  template:", "  templates:", ["has no spec.template"] },
            {
                "/consul/data",
                "/data",
                ["1 Changed apiVersion apps/v1", $"18 Changed {Server}.volumeMounts[0].mountPath /consul/data"]
            },
            { "/consul/data", "/consul", ["1 Changed apiVersion apps/v1"] },
            {
                "args: [agent, -server]",
                "args: [agent, -server, -data-dir=/data]",
                ["1 Changed apiVersion apps/v1", $"18 Changed {Server}.volumeMounts[0].mountPath /data"]
            },
            {
                "args: [agent, -server]",
                "args: [agent, -server, -data-dir=/consul/data/x]",
                ["1 Changed apiVersion apps/v1"]
            },
            {
                "args: [agent, -server]",
                "args: [agent, -server, -recursor=8.8.8.8]",
                ["1 Changed apiVersion apps/v1", $"16 Removed {Server}.args[2]"]
            },
            {
                "args: [agent, -server]",
                "args: [agent, -recursor, 1.1.1.1, -server]",
                ["1 Changed apiVersion apps/v1", $"16 Removed {Server}.args[1]", $"16 Removed {Server}.args[2]"]
            },
            {
                "args: [agent, -server]",
                "args: [agent, -server, -recursor, 10.0.0.10]",
                ["1 Changed apiVersion apps/v1"]
            },
            {
                "        image:",
                "        imagePullPolicy: Always\n        image:",
                ["1 Changed apiVersion apps/v1", $"15 Changed {Server}.imagePullPolicy IfNotPresent"]
            },
            {
                "    spec:",
                "    spec:\n      terminationGracePeriodSeconds: 0",
                ["1 Changed apiVersion apps/v1", $"13 Changed {Pods}.terminationGracePeriodSeconds 30"]
            },
            { "    spec:", "    spec:\n      terminationGracePeriodSeconds: 5", ["1 Changed apiVersion apps/v1"] },
            {
                "metadata: { name: data }",
                "metadata: { name: data, annotations: { volume.alpha.kubernetes.io/storage-class: anything } }",
                [
                    "1 Changed apiVersion apps/v1",
                    "20 Removed "
                        + "spec.volumeClaimTemplates[0].metadata.annotations['volume.alpha.kubernetes.io/storage-class']",
                ]
            },
            {
                "metadata: { name: consul }",
                "metadata: { name: consul, uid: 1-2, resourceVersion: '7' }\nstatus: { replicas: 3 }",
                [
                    "1 Changed apiVersion apps/v1",
                    "3 Removed metadata.uid",
                    "3 Removed metadata.resourceVersion",
                    "4 Removed status",
                ]
            },
            {
                "        args:",
                "        ports: [{ containerPort: 8500, name: Consul_HTTP_API_port }]\n        args:",
                ["1 Changed apiVersion apps/v1", $"16 Changed {Server}.ports[0].name consul-http-api"]
            },
            {
                "        args:",
                "        ports: [{ containerPort: 8500, name: consul-http-api }, { containerPort: 1, name: "
                    + "consul-http-api-2 }, { containerPort: 2, name: '8500' }]\n        args:",
                [
                    "1 Changed apiVersion apps/v1",
                    $"16 Changed {Server}.ports[1].name consul-http-a-2",
                    $"16 Changed {Server}.ports[2].name port-8500",
                ]
            },
            {
                "      labels: { app: consul }",
                "      labels: { app: consul }\n      annotations:\n        pod.beta.kubernetes.io/init-containers: "
                    + "'[{\"name\":\"wait\",\"image\":\"busybox\"}]'",
                [
                    "1 Changed apiVersion apps/v1",
                    "13 Removed spec.template.metadata.annotations['pod.beta.kubernetes.io/init-containers']",
                    $"15 Added {Pods}.initContainers [{{\"name\":\"wait\",\"image\":\"busybox\"}}]",
                ]
            },
            {
                "      labels: { app: consul }",
                "      labels: { app: consul }\n      annotations: { pod.beta.kubernetes.io/init-containers: '{}' }",
                ["must contain a JSON array"]
            },
        };

    [Theory]
    [MemberData(nameof(Rules))]
    public void Each_rule_changes_only_its_field(string part, string wanted, string[] changes)
    {
        Assert.Contains(part, Set, StringComparison.Ordinal);
        string text = Set.Replace(part, wanted, StringComparison.Ordinal);
        if (changes is [{ } problem] && !char.IsAsciiDigit(problem[0]))
        {
            ConsulPetsException exception = Assert.Throws<ConsulPetsException>(() =>
                ManifestConverter.Convert(text, "old.yml")
            );
            Assert.Equal(ErrorId.ManifestNotConvertible, exception.ErrorId);
            Assert.Matches("^old.yml, line [0-9]+, column [0-9]+: ", exception.Message);
            Assert.Contains(problem, exception.Message, StringComparison.Ordinal);
            return;
        }

        Assert.Equal(changes, Examples.Converted(text).Changes());
    }

    [Fact]
    public void A_renamed_port_is_renamed_in_probes_and_Services()
    {
        string text =
            Set.Replace(
                "        args:",
                "        ports: [{ containerPort: 8500, name: consul_http }]\n"
                    + "        livenessProbe: { httpGet: { port: consul_http, path: / } }\n        args:",
                StringComparison.Ordinal
            )
            + "\n---\n{ apiVersion: v1, kind: Service, metadata: { name: consul }, spec: { selector: { app: "
            + "consul }, ports: [{ port: 80, targetPort: consul_http }] } }\n---\n"
            + "{ apiVersion: v1, kind: Service, metadata: { name: other }, spec: { selector: { app: other }, "
            + "ports: [{ port: 80, targetPort: consul_http }] } }\n";
        ConvertedManifest converted = Examples.Converted(text);
        Assert.Equal(
            "consul-http",
            At(
                converted.Manifests[0],
                "spec",
                "template",
                "spec",
                "containers",
                "0",
                "livenessProbe",
                "httpGet",
                "port"
            )
        );
        Assert.Equal("consul-http", At(converted.Manifests[1], "spec", "ports", "0", "targetPort"));
        Assert.Equal("consul_http", At(converted.Manifests[2], "spec", "ports", "0", "targetPort"));
    }

    [Fact]
    public void The_annotation_for_unready_endpoints_becomes_a_field()
    {
        string text =
            Set
            + "\n---\napiVersion: v1\nkind: Service\nmetadata:\n  name: web\n  annotations:\n"
            + "    service.alpha.kubernetes.io/tolerate-unready-endpoints: \"true\"\nspec:\n"
            + "  selector: { app: consul }\n";
        ConvertedManifest converted = Examples.Converted(text);
        Assert.Equal(true, At(converted.Manifests[1], "spec", "publishNotReadyAddresses"));
        Assert.Null(At(converted.Manifests[1], "metadata", "annotations"));
    }

    [Fact]
    public void Rules_for_Consul_servers_do_not_apply_to_other_applications()
    {
        string text = Examples
            .PetSet.Replace("\"agent\"", "start", StringComparison.Ordinal)
            .Replace("consul", "zookeeper", StringComparison.Ordinal);
        Assert.Equal(
            ["25", "26", "31", "31", "37"],
            Examples.Converted(text).Changes().Select(static change => change.Split(' ')[0])
        );
    }

    [Theory]
    [InlineData("- { name: CONSUL_DATA_DIR, value: /data }", "/data")]
    [InlineData("- { name: CONSUL_DATA_DIR, valueFrom: { configMapKeyRef: { name: a, key: b } } }", "/data")]
    [InlineData("- { name: OTHER, value: /data }", "/consul/data")]
    public void The_data_volume_follows_the_variable_CONSUL_DATA_DIR(string variable, string folder)
    {
        ConvertedManifest converted = ManifestConverter.Convert(
            Examples.PetSet.Replace("        env:\n", $"        env:\n        {variable}\n", StringComparison.Ordinal),
            null
        );
        Assert.Equal(
            folder,
            At(converted.Manifests[1], "spec", "template", "spec", "containers", "0", "volumeMounts", "0", "mountPath")
        );
    }

    /// <summary>The entry point of the image sets -data-dir only if the first argument is "agent".</summary>
    [Theory]
    [InlineData("args: [consul, agent, -server]", "{\"data_dir\": \"/data\"}", "/data")]
    [InlineData("args: [consul, agent, -server]", "# data_dir = \"/old\"\ndata_dir = \"/data\"", "/data")]
    [InlineData("args: [consul, agent, -server]", "data_dir = \"/opt/consul\"", "/opt/consul")]
    [InlineData("args: [agent, -server]", "data_dir = \"/data\"", "/consul/data")]
    [InlineData("args: [agent, -server, --data-dir, /data]", "", "/data")]
    [InlineData("args: [agent, -server, -data-dir=/old, -data-dir=/data/consul]", "", "/data")]
    [InlineData("args: [agent, -server, '-hcl=data_dir = \"/data\"', -data-dir=/old]", "", "/data")]
    [InlineData("command: [consul, agent, -server]", "", "/data")]
    [InlineData("args: [consul, agent, -server, -data-dir=$(FOLDER)]", "", "/data")]
    [InlineData("command: [consul]\n        args: [agent, -server]", "data_dir = \"/data\"", "/data")]
    [InlineData(
        "command: [docker-entrypoint.sh]\n        args: [agent, -server]",
        "data_dir = \"/data\"",
        "/consul/data"
    )]
    [InlineData("command: [sh, -c, 'exec consul agent -server -data-dir=\"/data\"']", "", "/data")]
    [InlineData(
        "args: [consul, agent, -server]\n        env: [{ name: CONSUL_LOCAL_CONFIG, value: "
            + "'{\"data_dir\":\"/data\"}' }]",
        "",
        "/data"
    )]
    [InlineData(
        "args: [consul, agent, -server]\n        env: [{ name: CONSUL_LOCAL_CONFIG, value: "
            + "'{\"data_dir\":\"/consul/data\"}' }]",
        "",
        "/consul/data"
    )]
    public void The_data_volume_stays_where_the_data_is(string command, string configuration, string folder)
    {
        string set = Set.Replace("args: [agent, -server]", command, StringComparison.Ordinal)
            .Replace(
                "mountPath: /consul/data }",
                "mountPath: /data }\n        - { name: config, mountPath: /etc/consul }",
                StringComparison.Ordinal
            )
            .Replace(
                "      containers:",
                "      volumes: [{ name: config, configMap: { name: config } }]\n      containers:",
                StringComparison.Ordinal
            );
        string map =
            "\n---\napiVersion: v1\nkind: ConfigMap\nmetadata: { name: config }\n"
            + $"data: {{ server: {System.Text.Json.JsonSerializer.Serialize(configuration)} }}\n";
        ConvertedManifest converted = Examples.Converted(set + map);
        Assert.Equal(
            folder,
            At(converted.Manifests[0], "spec", "template", "spec", "containers", "0", "volumeMounts", "0", "mountPath")
        );
    }
}
