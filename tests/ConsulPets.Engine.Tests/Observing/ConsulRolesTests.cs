using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Observing;

public class ConsulRolesTests
{
    private const string ServerConfig = """{"server": true, "bootstrap_expect": 3}""";

    private const string HelmServer = """
        exec /usr/local/bin/docker-entrypoint.sh consul agent \
          -advertise="${ADVERTISE_IP}" \
          -config-dir=/consul/config \
          -config-file=/consul/extra-config/extra-from-values.json
        """;

    private const string OldHelmServer = """
        CONSUL_FULLNAME="shop"
        exec /bin/consul agent \
          -advertise="${POD_IP}" \
          -bootstrap-expect=3 \
          -data-dir=/consul/data \
          -server
        """;

    private const string OldHelmClient = """
        exec /bin/consul agent -node="${NODE}" -client=0.0.0.0 -config-dir=/consul/config -retry-join=shop-server-0 -domain=consul
        """;

    private const string Vault = """
        until curl -s localhost:8500; do echo "waiting for consul agent"; done
        exec vault server -config=/tmp/storageconfig.hcl
        """;

    // Labels of the Pods, then one or more containers. A text for the command is the script of a shell.
    public static TheoryData<string, string, string, string, string> Workloads() =>
        new()
        {
            // Servers
            {
                "HashiCorp's chart",
                "Server",
                "app: consul, chart: consul-helm, component: server",
                "{name: consul, image: hashicorp/consul:1.22.0}",
                HelmServer
            },
            {
                "HashiCorp's chart with another image",
                "Server",
                "app: consul, chart: consul-helm, component: server",
                "{name: consul, image: registry.example/infra/discovery:1}",
                HelmServer
            },
            {
                "HashiCorp's chart 0.20",
                "Server",
                "app: consul, component: server",
                "{name: consul, image: 'consul:1.7.2'}",
                OldHelmServer
            },
            {
                "HashiCorp's chart with another name",
                "Server",
                "app: sd, component: server",
                "{name: consul, image: 'consul:1.7.2'}",
                HelmServer
            },
            {
                "Bitnami's chart",
                "Server",
                "app.kubernetes.io/name: consul",
                "{name: consul, image: 'bitnami/consul:1.21', env: [{name: CONSUL_BOOTSTRAP_EXPECT, value: "
                    + "'3'}], ports: [{containerPort: 8300}]}",
                ""
            },
            {
                "Bitnami's image without settings",
                "Server",
                "app: sd",
                "{name: sd, image: 'docker.io/bitnamilegacy/consul:1.21'}",
                ""
            },
            {
                "Bitnami's chart with a wrong image",
                "Server",
                "app.kubernetes.io/name: consul",
                "{name: consul, image: nginx, env: [{name: CONSUL_BOOTSTRAP_EXPECT, value: '3'}]}",
                ""
            },
            {
                "kelseyhightower/consul-on-kubernetes",
                "Server",
                "app: consul",
                "{name: consul, image: 'consul:0.7.2', args: [agent, -data-dir=/var/lib/consul, -server, "
                    + "-bootstrap-expect=3, -client=0.0.0.0]}",
                ""
            },
            {
                "only -bootstrap-expect",
                "Server",
                "app: sd",
                "{name: sd, image: consul, args: [agent, -bootstrap-expect, '3']}",
                ""
            },
            { "double dashes", "Server", "app: sd", "{name: sd, image: consul, args: [agent, --server=true]}", "" },
            {
                "settings as an option",
                "Server",
                "app: sd",
                "{name: sd, image: consul, args: [agent, '-hcl=server = true']}",
                ""
            },
            {
                "development mode",
                "Server",
                "app: sd",
                "{name: sd, image: consul, args: [agent, -dev, -client=0.0.0.0]}",
                ""
            },
            {
                "CONSUL_LOCAL_CONFIG",
                "Server",
                "app: sd",
                "{name: sd, image: consul, args: [agent], env: [{name: CONSUL_LOCAL_CONFIG, value: "
                    + "'{\"server\":true}'}]}",
                ""
            },
            {
                "the server port",
                "Server",
                "app: sd",
                "{name: sd, image: consul, args: [agent, -config-dir=/etc/c], ports: [{containerPort: 8300}]}",
                ""
            },
            {
                "settings in a mounted ConfigMap",
                "Server",
                "app: sd",
                "{name: sd, image: consul, args: [agent, -config-dir=/etc/c], volumeMounts: [{name: config, "
                    + "mountPath: /etc/c}]}",
                ""
            },
            {
                "settings in a ConfigMap as variables",
                "Server",
                "app: sd",
                "{name: sd, image: consul, args: [agent], envFrom: [{configMapRef: {name: config}}]}",
                ""
            },
            {
                "an unusual image that runs consul",
                "Server",
                "app: sd",
                "{name: sd, image: acme/discovery}",
                "mkdir -p /data\n/opt/consul agent -server &\nwait"
            },
            {
                "an unusual image with options of Consul",
                "Server",
                "app: sd",
                "{name: sd, image: acme/discovery, args: [agent, -server, -config-dir=/etc/c]}",
                ""
            },
            {
                "an unusual image with a port",
                "Server",
                "app: sd",
                "{name: sd, image: nginx, args: [agent, -server], ports: [{containerPort: 8300}]}",
                ""
            },
            {
                "an unusual image with labels",
                "Server",
                "app: consul, component: server",
                "{name: sd, image: acme/discovery}",
                ""
            },
            {
                "a proxy before Consul",
                "Server",
                "component: server",
                "{name: proxy, image: envoy}, {name: consul, image: consul, args: [agent]}",
                ""
            },
            // Not servers
            {
                "a client of HashiCorp's chart",
                "Client",
                "app: consul, component: client",
                "{name: consul, image: consul, ports: [{containerPort: 8300}]}",
                OldHelmClient
            },
            {
                "a client with Bitnami's image",
                "Client",
                "app: sd",
                "{name: sd, image: bitnami/consul, env: [{name: CONSUL_AGENT_MODE, value: client}], ports: "
                    + "[{containerPort: 8300}]}",
                ""
            },
            {
                "an agent",
                "Agent",
                "app: sd",
                "{name: sd, image: consul, args: [agent, -retry-join=-server.example, -client=0.0.0.0]}",
                ""
            },
            {
                "an agent with -server=false",
                "Agent",
                "app: sd",
                "{name: sd, image: consul, args: [agent, -server=false]}",
                ""
            },
            {
                "an agent with other ConfigMaps",
                "Agent",
                "app: sd",
                "{name: app, image: app, volumeMounts: [{name: config, mountPath: /etc/app}]}, {name: "
                    + "agent, image: consul, args: [agent]}",
                ""
            },
            {
                "Vault with a Consul client",
                "Agent",
                "app.kubernetes.io/name: vault, component: server",
                "{name: vault, image: hashicorp/vault}, {name: consul, image: consul, args: [agent, "
                    + "-retry-join=consul], ports: [{containerPort: 8300}]}",
                ""
            },
            {
                "Vault",
                "Unclear",
                "app.kubernetes.io/name: vault, component: server",
                "{name: vault, image: hashicorp/vault, ports: [{containerPort: 8600}]}",
                Vault
            },
            {
                "Nomad",
                "Unclear",
                "app: nomad, component: server",
                "{name: nomad, image: hashicorp/nomad, args: [agent, -server, -bootstrap-expect=3]}",
                ""
            },
            {
                "k3s",
                "None",
                "app: k3s",
                "{name: k3s, image: rancher/k3s, args: [agent, --server-url, 'https://k3s:6443']}",
                ""
            },
            {
                "k3s with a server",
                "Unclear",
                "app: k3s",
                "{name: k3s, image: rancher/k3s, args: [agent, --server, 'https://k3s:6443']}",
                ""
            },
            {
                "consul-template",
                "Unclear",
                "component: server",
                "{name: c, image: 'hashicorp/consul-template:0.40', args: [agent, -server]}",
                ""
            },
            {
                "consul-dataplane",
                "None",
                "component: server",
                "{name: c, image: 'hashicorp/consul-dataplane:1.4'}",
                "consul-dataplane -addresses=consul-server"
            },
            {
                "the control plane",
                "None",
                "component: connect-injector",
                "{name: c, image: 'hashicorp/consul-k8s-control-plane:1.4'}",
                "exec consul-k8s-control-plane inject-connect -default-inject=true"
            },
            { "another application", "None", "app: web, component: server", "{name: web, image: nginx}", "" },
        };

    [Theory]
    [MemberData(nameof(Workloads))]
    public void Role_follows_from_what_a_workload_shows(
        string what,
        string expected,
        string labels,
        string containers,
        string script
    )
    {
        JsonElement workload = Workload(labels, containers, script);
        Assert.Equal(
            (what, expected),
            (what, $"{ConsulRoles.Detect(workload, PetSetKind.StatefulSet, [ConfigMap(ServerConfig)])}")
        );
    }

    [Theory]
    [InlineData("""{"server": true}""", true)]
    [InlineData("datacenter = \"dc1\"\nserver = true", true)]
    [InlineData("bootstrap_expect = 3", true)]
    [InlineData("exec consul agent -server -data-dir=/data", true)]
    [InlineData("""{"server": false, "verify_server_hostname": true}""", false)]
    [InlineData("# server = true\nnon_voting_server = true", false)]
    [InlineData("server { enabled = true }", false)]
    public void Configuration_file_shows_a_server(string file, bool isServer)
    {
        JsonElement workload = Workload(
            "app: sd",
            "{name: c, image: consul, args: [agent], volumeMounts: [{name: config, mountPath: /etc/c}]}",
            ""
        );
        Assert.Equal(
            isServer ? ConsulRole.Server : ConsulRole.Agent,
            ConsulRoles.Detect(workload, PetSetKind.StatefulSet, [ConfigMap(file)])
        );
    }

    [Fact]
    public void Port_of_a_DaemonSet_does_not_show_a_server()
    {
        JsonElement workload = Workload(
            "app: consul",
            "{name: consul, image: consul, args: [agent], ports: [{containerPort: 8300}]}",
            ""
        );
        Assert.Equal(ConsulRole.Agent, ConsulRoles.Detect(workload, PetSetKind.DaemonSet, []));
    }

    [Theory]
    [InlineData("labels: {app.kubernetes.io/component: server}", "consul")]
    [InlineData("labels: {app.kubernetes.io/name: consul, app.kubernetes.io/component: server}", "acme/discovery")]
    [InlineData("labels: {app.kubernetes.io/managed-by: consulpets}", "nginx")]
    [InlineData("annotations: {consulpets.io/operation: '{}'}", "nginx")]
    public void Workload_can_be_marked_without_a_restart(string metadata, string image) =>
        Assert.Equal(
            ConsulRole.Server,
            ConsulRoles.Detect(
                Workload("app: sd", $"{{name: sd, image: {image}}}", "", metadata),
                PetSetKind.DaemonSet,
                []
            )
        );

    private static JsonElement Workload(string labels, string containers, string script, string metadata = "labels: {}")
    {
        JsonObject workload = Read(
            $$"""
            apiVersion: apps/v1
            kind: StatefulSet
            metadata:
              name: set
              {{metadata}}
            spec:
              template:
                metadata:
                  labels: { {{labels}} }
                spec:
                  volumes: [{name: config, configMap: { name: config } }]
                  containers: [{{containers}}]
            """
        );
        if (script.Length > 0)
        {
            workload["spec"]!["template"]!["spec"]!["containers"]![0]!["command"] = new JsonArray(
                "/bin/sh",
                "-ec",
                script
            );
        }

        return JsonSerializer.SerializeToElement(workload);
    }

    private static JsonElement ConfigMap(string file) =>
        JsonSerializer.SerializeToElement(
            new JsonObject
            {
                ["metadata"] = new JsonObject { ["name"] = "config" },
                ["data"] = new JsonObject { ["server.json"] = file },
            }
        );

    private static JsonObject Read(string yaml) => ManifestConverter.Read(yaml, null)[0];
}
