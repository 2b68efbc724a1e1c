using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Tests.Observing;

public class CredentialLocatorTests
{
    // As in charts/consul/templates/server-statefulset.yaml of hashicorp/consul-k8s, with global.tls and
    // global.gossipEncryption.
    private const string SecureTemplate = """
        {"volumes":[
          {"name":"config","configMap":{"name":"FULLNAME-server-config"}},
          {"name":"consul-ca-cert","secret":{"secretName":"FULLNAME-ca-cert","items":[{"key":"tls.crt","path":"tls.crt"}]}},
          {"name":"consul-server-cert","secret":{"secretName":"FULLNAME-server-cert"}}],
        "containers":[{"env":[
          {"name":"CONSUL_CACERT","value":"/consul/tls/ca/tls.crt"},
          {"name":"GOSSIP_KEY","valueFrom":{"secretKeyRef":{"name":"FULLNAME-gossip-encryption-key","key":"key"}}}]}]}
        """;

    private const string TemplateWithSecretsOfTheUser = """
        {"volumes":[
          {"name":"consul-ca-cert","secret":{"secretName":"company-ca","items":[{"key":"ca.pem","path":"tls.crt"}]}},
          {"name":"consul-server-cert","secret":{"secretName":"company-cert"}}],
        "containers":[{"env":[
          {"name":"GOSSIP_KEY","valueFrom":{"secretKeyRef":{"name":"company-gossip","key":"gossip"}}},
          {"name":"ACL_BOOTSTRAP_TOKEN","valueFrom":{"secretKeyRef":{"name":"company-token","key":"uuid"}}}]}]}
        """;

    public static TheoryData<string, string, string, string[]> ChartSets() =>
        new()
        {
            {
                "default names",
                "consul-consul",
                SecureTemplate,
                [
                    "Secret consul-consul-bootstrap-acl-token/token",
                    "Secret consul-consul-ca-cert/tls.crt",
                    "Secret consul-consul-ca-key/tls.key",
                    "Secret consul-consul-server-cert/tls.crt",
                    "Secret consul-consul-gossip-encryption-key/key",
                ]
            },
            {
                "fullnameOverride",
                "infra",
                SecureTemplate,
                [
                    "Secret infra-bootstrap-acl-token/token",
                    "Secret infra-ca-cert/tls.crt",
                    "Secret infra-ca-key/tls.key",
                    "Secret infra-server-cert/tls.crt",
                    "Secret infra-gossip-encryption-key/key",
                ]
            },
            {
                "the user's own Secrets",
                "consul-consul",
                TemplateWithSecretsOfTheUser,
                [
                    "Secret company-token/uuid",
                    "Secret company-ca/ca.pem",
                    "",
                    "Secret company-cert/tls.crt",
                    "Secret company-gossip/gossip",
                ]
            },
            {
                "no security",
                "consul-consul",
                "{}",
                ["Secret consul-consul-bootstrap-acl-token/token", "", "", "", ""]
            },
        };

    [Theory]
    [MemberData(nameof(ChartSets))]
    public void Credentials_of_a_Helm_release_are_found(string what, string fullname, string podSpec, string[] expected)
    {
        JsonObject workload = Workload(
            $"{fullname}-server",
            podSpec.Replace("FULLNAME", fullname, StringComparison.Ordinal)
        );
        Assert.True(expected.SequenceEqual(Located(workload)), what);
    }

    [Fact]
    public void Annotation_takes_precedence()
    {
        JsonObject workload = Workload("consul-server", TemplateWithSecretsOfTheUser);
        workload["metadata"]!["annotations"] = new JsonObject
        {
            [SecretNames.TokenAnnotation] = "t",
            [SecretNames.CAAnnotation] = "c",
        };
        Assert.Equal(["Secret t/token", "ConfigMap c/ca.crt"], Located(workload).Take(2));
    }

    [Theory]
    [InlineData(
        true,
        "Secret consul-token/token",
        "ConfigMap consul-ca/ca.crt",
        "Secret consul-ca/ca.key",
        "Secret consul-server-secrets/tls.crt"
    )]
    [InlineData(false, "", "", "", "")]
    public void Credentials_of_a_new_set_are_found(bool hasTlsAndAcls, params string[] expected)
    {
        var specification = new PetSetSpecification
        {
            Name = "consul",
            Namespace = "infra",
            Security = new PetSetSecurity(GossipEncryption: true, Tls: hasTlsAndAcls, Acl: hasTlsAndAcls),
        };
        JsonObject workload = PetSetManifest
            .Build(specification, "v1")
            .Single(static item => item.Resource.Kind == "StatefulSet")
            .Json;
        Assert.Equal([.. expected, "Secret consul-server-secrets/secrets.json"], Located(workload));
    }

    [Fact]
    public void Only_the_extra_Secrets_that_Consul_loads_are_found()
    {
        const string PodSpec = """
            {"volumes":[
              {"name":"userconfig-acl","secret":{"secretName":"acl"}},
              {"name":"userconfig-acl-old","secret":{"secretName":"acl-old"}},
              {"name":"userconfig-snapshot-acl","secret":{"secretName":"of-the-snapshot-agent"}}],
            "containers":[{
              "command":["/bin/sh","-ec","consul agent -config-dir=/consul/userconfig/acl \\\n -server"],
              "volumeMounts":[
                {"name":"userconfig-acl","mountPath":"/consul/userconfig/acl"},
                {"name":"userconfig-acl-old","mountPath":"/consul/userconfig/acl-old"}]}]}
            """;
        JsonElement workload = JsonSerializer.SerializeToElement(Workload("consul-server", PodSpec));

        Assert.Equal(["acl"], CredentialLocator.FindExtraSecrets(workload));
    }

    private static JsonObject Workload(string name, string podSpec) =>
        new()
        {
            ["metadata"] = new JsonObject { ["name"] = name },
            ["spec"] = new JsonObject
            {
                ["template"] = new JsonObject
                {
                    ["metadata"] = new JsonObject
                    {
                        ["labels"] = new JsonObject
                        {
                            ["app"] = "consul",
                            ["component"] = "server",
                            ["chart"] = "consul-helm",
                        },
                    },
                    ["spec"] = JsonNode.Parse(podSpec),
                },
            },
        };

    private static string[] Located(JsonNode workload)
    {
        CredentialReferences found = CredentialLocator.Locate(JsonSerializer.SerializeToElement(workload));
        CredentialReference?[] all =
        [
            found.Token,
            found.CACertificate,
            found.CAKey,
            found.ServerCertificate,
            found.GossipKey,
        ];
        return
        [
            .. all.Select(static reference =>
                reference is null ? string.Empty : $"{reference.Kind} {reference.Name}/{reference.Key}"
            ),
        ];
    }
}
