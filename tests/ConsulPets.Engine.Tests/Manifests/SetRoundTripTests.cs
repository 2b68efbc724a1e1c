using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Engine.Creation;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Engine.Tests.Manifests;

/// <summary>Exports sets and applies them to another namespace of the sandbox's API server.</summary>
public class SetRoundTripTests
{
    private const string Elsewhere = "elsewhere";

    [Fact]
    public void Sets_are_equal_after_export_and_apply()
    {
        int count = Tier.IsAll ? 1000 : Tier.Cases(200);
        for (int seed = 0; seed < count; seed++)
        {
            try
            {
                Check(RandomSpecification.Create(seed));
            }
            catch (Exception failure)
            {
                Assert.Fail($"seed {seed}: {failure.Message}");
            }
        }
    }

    [Theory]
    [InlineData(Examples.PetSetFile)]
    [InlineData(Examples.DaemonSetFile)]
    [InlineData("helm-release.yaml")]
    public void Sets_of_others_are_equal_after_export_and_apply(string file)
    {
        // All conditions of the chart are true.
        string text = Regex.Replace(Examples.Read(file), @"\n\{\{-.*|\{\{.*?\}\}", static action => action.Value switch
            {
                ['\n', ..] => string.Empty,
                "{{ .Values.global.image }}" => "hashicorp/consul:1.21.4",
                "{{ .Values.policyVersion }}" => "v1",
                _ => "3",
            });
        string converted = ManifestConverter.Convert(text, null).Text;
        Check(
            Stored(
                "infra",
                ManifestConverter
                    .Read(converted, null)
                    .OrderBy(static item => (string?)item["kind"] is "StatefulSet" or "DaemonSet")
            )
        );
    }

    private static void Check(PetSetSpecification specification)
    {
        PetSetObjects live = Stored(
            specification.Namespace,
            PetSetManifest.Build(specification, "v1").Select(static item => item.Json)
        );
        Check(live);

        // A new set equals the objects that New-ConsulPetSet would create.
        ObservedWorkload workload = WorkloadReader.ParseWorkload(live.Workload.Json, specification.Kind);
        Assert.Empty(
            ExpectedObjects
                .Build(workload, live)
                .SelectMany(item =>
                    ObjectDifferences.Between(
                        (workload.Namespace, workload.Name),
                        item.Resource,
                        live.Find(item.Resource.Kind, (string)item.Desired["metadata"]!["name"]!)?.Json,
                        item.Desired
                    )
                )
        );

        // The same command finds no difference, and names each parameter that changes.
        Assert.Empty(new ExistingSetComparer(workload, live).Compare(Given(specification)));
        SpecifiedSettings other = new()
        {
            Replicas = specification.Replicas + 2,
            Datacenter = "other",
            Template = GivenPods.Settings("""{"Image":"hashicorp/consul:1.22.0","NodeSelector":{"gpu":"true"}}"""),
        };
        string[] changed = specification.Kind == PetSetKind.DaemonSet ? [] : ["Replicas"];
        Assert.Equal(
            [.. changed, "Datacenter", "Image", "NodeSelector"],
            new ExistingSetComparer(workload, live).Compare(other).Select(static difference => difference.Parameter)
        );

        JsonObject manifest = JsonObject.Create(live.Workload.Json)!.DeepClone().AsObject();
        manifest["spec"]!["template"]!["spec"]!["imagePullSecrets"] = JsonNode.Parse("""[{"name":"new"}]""");
        ConsulPets.Creation.SettingDifference secrets = Assert.Single(
            new ExistingSetComparer(workload, live).Compare(live.Workload.Resource, manifest, live.Workload.Json)
        );
        Assert.Equal(("ImagePullSecret", """["new"]"""), (secrets.Parameter, secrets.Value?.ToJsonString()));
    }

    private static SpecifiedSettings Given(PetSetSpecification specification) =>
        new()
        {
            Kind = specification.Kind,
            Replicas = specification.Replicas,
            Datacenter = specification.Datacenter,
            StorageSize = specification.StorageSize,
            StorageClass = specification.StorageClass,
            Ephemeral = specification.Ephemeral,
            Tls = specification.Security.Tls,
            Acl = specification.Security.Acl,
            Template = specification.Template,
        };

    private static void Check(PetSetObjects live)
    {
        string text = Text(live);
        JsonObject[] read =
        [
            .. ManifestReader
                .Read(text, new ManifestErrors("test"))
                .Select(static document =>
                    JsonObject.Create(ManifestJson.ToElement(document, new ManifestErrors("test")))!
                ),
        ];

        PetSetObjects copy = Stored(Elsewhere, read.Select(static item => (JsonObject)item.DeepClone()));
        Assert.Equal(text, Text(copy));

        // With the defaults of the API server, the copy equals the original, so the export contains all relevant
        // fields.
        Assert.All(live.Objects.Zip(copy.Objects), static pair =>
            Assert.Equal(Content(pair.First), Content(pair.Second))
        );
        Assert.Empty(
            copy.Objects.Zip(read)
                .SelectMany(static pair =>
                    ObjectDifferences.Between((Elsewhere, "x"), pair.First.Resource, pair.First.Json, pair.Second)
                )
        );
    }

    private static string Content(LiveObject item)
    {
        JsonObject json = JsonObject.Create(item.Json)!.DeepClone().AsObject();
        JsonObject Kept(string part) =>
            new(
                (json["metadata"]![part] as JsonObject ?? [])
                    .Where(static mark => !ManagingTool.IsTrackingMetadata(mark.Key, mark.Value?.ToString()))
                    .Select(static mark => new KeyValuePair<string, JsonNode?>(mark.Key, mark.Value?.DeepClone()))
            );
        json["metadata"] = new JsonObject
        {
            ["name"] = item.Name,
            ["labels"] = Kept("labels"),
            ["annotations"] = Kept("annotations"),
        };
        return Ordered(json)!.ToJsonString();
    }

    private static JsonNode? Ordered(JsonNode? node) =>
        node switch
        {
            JsonObject map => new JsonObject(
                map.OrderBy(static part => part.Key, StringComparer.Ordinal)
                    .Select(static part => new KeyValuePair<string, JsonNode?>(part.Key, Ordered(part.Value)))
            ),
            JsonArray list => new JsonArray([.. list.Select(Ordered)]),
            _ => node?.DeepClone(),
        };

    private static string Text(PetSetObjects set) =>
        ExportedFile.CreateFiles([PetSetExport.Create(set, withSecrets: false)], ManifestLayout.File).Single().Text;

    private static PetSetObjects Stored(string namespaceName, IEnumerable<JsonObject> objects)
    {
        var registry = new ObjectRegistry(new ObjectStore(), TimeProvider.System);
        registry.Create(
            ResourceKinds.Namespaces,
            string.Empty,
            new JsonObject { ["metadata"] = new JsonObject { ["name"] = namespaceName } },
            new WriteRequest()
        );
        return new PetSetObjects(
            [
                .. objects.Select(item =>
                {
                    ResourceKind kind = ResourceKinds.FindByKind((string)item["apiVersion"]!, (string)item["kind"]!)!;
                    JsonObject stored = registry.Create(kind, namespaceName, item, new WriteRequest()).Json;
                    return new LiveObject(
                        new KubernetesResource(kind.Group, kind.Versions[0], kind.Plural, kind.Kind),
                        JsonSerializer.SerializeToElement(stored)
                    );
                }),
            ],
            []
        );
    }
}
