using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Changing;

namespace ConsulPets.Engine.Tests.Observing;

public sealed class ServerLicenseTests : FakeClusterTest
{
    [Theory]
    [InlineData("""{"license_path": "/license/key"}""", "", true)]
    [InlineData("server = true\nlicense_path = \"/license/key\"", "", true)]
    [InlineData("", "-hcl=license_path=\"/license/key\"", true)]
    [InlineData(" # license_path = \"/license/key\"", "", false)]
    public async Task Helper_Pod_gets_the_file_in_license_path(string file, string argument, bool isCopied)
    {
        Lab.Set.Cluster.Put(
            "configmaps",
            JsonSerializer
                .SerializeToNode(
                    new { metadata = new { name = "extra", @namespace = "default" }, data = new { file } }
                )!
                .AsObject()
        );
        JsonElement template = JsonSerializer.Deserialize<JsonElement>(
            """{"spec":{"volumes":[{"name":"config","configMap":{"name":"extra"}},{"name":"license","secret":{"secretName":"license"}}]}}"""
        );
        JsonElement server = JsonSerializer.Deserialize<JsonElement>(
            $$"""{"args":[{{JsonSerializer.Serialize(argument)}}],"volumeMounts":[{"name":"license","mountPath":"/license/"}]}"""
        );
        JsonObject spec = HelperPod.BuildSpec(
            template,
            server,
            new JsonObject { ["env"] = new JsonArray(), ["volumeMounts"] = new JsonArray() }
        );
        HelperPod.AddLicense(
            spec,
            template,
            server,
            await ServerLicense.FindConfiguredPathAsync(Lab.Cluster, await Lab.WorkloadAsync(), template, Token)
        );
        Assert.Equal(
            isCopied ? "/license/key" : null,
            (string?)spec.ObjectsAt("containers[].env[]").SingleOrDefault()?["value"]
        );
        Assert.Equal(isCopied ? "license" : null, (string?)spec.ObjectsAt("volumes[]").SingleOrDefault()?["name"]);
    }
}
