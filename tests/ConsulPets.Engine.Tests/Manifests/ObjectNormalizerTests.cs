using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

public class ObjectNormalizerTests
{
    private const string Given =
        """{"type":"NodePort","clusterIP":"10.0.0.1","clusterIPs":["10.0.0.1"],"ipFamilies":["IPv4"],"ipFamilyPolicy":"SingleStack","ports":[{"port":80,"nodePort":30080}]}""";

    // The same cluster rejects an address that it has already allocated.
    [Theory]
    [InlineData("""{"f:spec":{"f:type":{}}}""", """{"ports":[{"port":80}],"type":"NodePort"}""")]
    [InlineData(
        """{"f:spec":{"f:clusterIP":{},"f:ports":{"k:{\"port\":80,\"protocol\":\"TCP\"}":{"f:nodePort":{}}}}}""",
        """{"clusterIP":"10.0.0.1","ports":[{"nodePort":30080,"port":80}],"type":"NodePort"}"""
    )]
    public void Requested_addresses_and_ports_of_a_Service_are_kept(string record, string spec)
    {
        string live =
            $$$"""{"metadata":{"name":"x","resourceVersion":"1","managedFields":[{"manager":"kubectl","fieldsV1":{{{record}}} }]},"spec":{{{Given}}} }""";
        Assert.Equal(
            spec,
            ObjectNormalizer.Normalize(KubernetesResource.Services, JsonDocument.Parse(live).RootElement)[
                "spec"
            ]!.ToJsonString()
        );
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, """{"type":"OnDelete"}""")]
    public void Pause_of_an_unfinished_update_is_not_exported(bool usesOnDelete, string? strategy)
    {
        OperationState update = GivenOperation.State(OperationKind.Update, "new", partition: 3) with
        {
            TemplateHash = "new",
            OriginalSettings = new(OnDelete: usesOnDelete),
        };
        var live = new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["name"] = "consul",
                ["annotations"] = new JsonObject { [OperationAnnotation.Name] = OperationAnnotation.Write(update) },
            },
            ["spec"] = JsonNode.Parse(
                """{"updateStrategy":{"type":"RollingUpdate","rollingUpdate":{"partition":3}}}"""
            ),
        };
        JsonObject exported = ObjectNormalizer.Normalize(KubernetesResource.StatefulSets, live, forComparing: true);
        Assert.Equal(strategy, exported["spec"]?["updateStrategy"]?.ToJsonString());
    }

    [Fact]
    public void Only_metadata_of_this_module_is_exported()
    {
        const string Live = """
            {"metadata":{"name":"x","labels":{"app.kubernetes.io/managed-by":"Helm","heritage":"Helm","release":"x"},
             "annotations":{"meta.helm.sh/release-name":"x","argocd.argoproj.io/tracking-id":"x","consulpets.io/token-secret":"x-token"}}}
            """;
        JsonNode metadata = ObjectNormalizer.Normalize(
            KubernetesResource.ConfigMaps,
            JsonDocument.Parse(Live).RootElement
        )["metadata"]!;
        Assert.Equal(
            """{"name":"x","annotations":{"consulpets.io/token-secret":"x-token"},"labels":{"release":"x"}}""",
            metadata.ToJsonString()
        );
    }
}
