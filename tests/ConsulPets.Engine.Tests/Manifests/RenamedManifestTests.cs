using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

/// <summary>
/// A new name or size must replace the old one everywhere, including shell scripts and the servers' configuration.
/// Otherwise a second set joins the cluster of the first one.
/// </summary>
public class RenamedManifestTests
{
    private const string Manifest = """
        apiVersion: v1
        kind: Service
        metadata: { name: consul }
        spec: { clusterIP: None, selector: { app: consul } }
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: { name: consul-config }
        data:
          server.json: '{"bootstrap_expect": 3, "retry_join": ["consul-0.consul.infra.svc", "consul", "10.0.0.1"]}'
          server.hcl: |
            bootstrap_expect = 3
            retry_join = ["consul.infra.svc:8301"]
        ---
        apiVersion: v1
        kind: ServiceAccount
        metadata: { name: consul }
        ---
        apiVersion: v1
        kind: Secret
        metadata: { name: consul-registry }
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: Role
        metadata: { name: consul }
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata: { name: consul }
        roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: consul }
        subjects: [{ kind: ServiceAccount, name: consul }, { kind: ServiceAccount, name: other }]
        ---
        apiVersion: apps/v1
        kind: StatefulSet
        metadata:
          name: consul
          labels: { app.kubernetes.io/name: consul, app.kubernetes.io/instance: consul }
          annotations: { consulpets.io/token-secret: consul-registry }
        spec:
          serviceName: consul
          replicas: 3
          selector: { matchLabels: { app: consul } }
          template:
            metadata: { labels: { app: consul } }
            spec:
              imagePullSecrets: [{ name: consul-registry }]
              affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: x, labelSelector: { matchExpressions: [{ key: app, operator: In, values: [consul] }] } }] } }
              containers:
                - name: consul
                  image: hashicorp/consul:1.21.4
                  command: [/bin/sh, -ec, 'exec consul agent -server -bootstrap-expect=3 -retry-join="consul.infra.svc" -retry-join consul-1.consul']
                  volumeMounts: [{ name: config, mountPath: /consul/config }, { name: data, mountPath: /consul/data }]
              volumes: [{ name: config, configMap: { name: consul-config } }, { name: data, emptyDir: {} }]
        """;

    private static string Prepared(ManifestOverrides overrides, string kind) =>
        PreparedManifest
            .Prepare([.. ManifestConverter.Read(Manifest, null)], overrides, "infra")
            .Objects.Single(item => (string?)item["kind"] == kind)
            .ToJsonString(new() { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping });

    [Theory]
    [InlineData("ConfigMap", "[\\\"east-0.east.infra.svc\\\", \\\"east\\\", \\\"10.0.0.1\\\"]")]
    [InlineData("ConfigMap", "retry_join = [\\\"east.infra.svc:8301\\\"]")]
    [InlineData("StatefulSet", "-retry-join=\\\"east.infra.svc\\\" -retry-join east-1.east")]
    [InlineData("StatefulSet", "\"imagePullSecrets\":[{\"name\":\"east-registry\"}]")]
    [InlineData("StatefulSet", "\"values\":[\"east\"]")]
    [InlineData("StatefulSet", "\"consulpets.io/token-secret\":\"east-registry\"")]
    [InlineData("StatefulSet", "{\"app.kubernetes.io/name\":\"consul\",\"app.kubernetes.io/instance\":\"east\"")]
    [InlineData("RoleBinding", "\"kind\":\"Role\",\"name\":\"east\"}")]
    [InlineData(
        "RoleBinding",
        "[{\"kind\":\"ServiceAccount\",\"name\":\"east\"},{\"kind\":\"ServiceAccount\",\"name\":\"other\"}]"
    )]
    public void References_contain_the_new_name(string kind, string text) =>
        Assert.Contains(
            text,
            Prepared(new ManifestOverrides("east", null, null, null), kind),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("ConfigMap", "{\\\"bootstrap_expect\\\": 5,")]
    [InlineData("ConfigMap", "bootstrap_expect = 5")]
    [InlineData("StatefulSet", "-bootstrap-expect=5 ")]
    [InlineData("StatefulSet", "\"replicas\":5")]
    public void Bootstrap_settings_contain_the_new_size(string kind, string text) =>
        Assert.Contains(text, Prepared(new ManifestOverrides(null, 5, null, null), kind), StringComparison.Ordinal);
}
