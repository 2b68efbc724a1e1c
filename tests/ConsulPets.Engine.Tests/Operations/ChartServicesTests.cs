using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Operations;
using static ConsulPets.Engine.Tests.Kubernetes.FakeClusterFixture;

namespace ConsulPets.Engine.Tests.Operations;

public sealed class ChartServicesTests : FakeClusterTest
{
    private const string Ingresses = "/apis/networking.k8s.io/v1/namespaces/default/ingresses";

    [Theory]
    [InlineData("spec", "type", "\"NodePort\"", true)]
    [InlineData("spec", "type", "\"LoadBalancer\"", false)]
    [InlineData("spec", "clusterIP", "\"None\"", false)]
    [InlineData("spec", "internalTrafficPolicy", "\"Local\"", false)]
    [InlineData("metadata", "annotations", """{"cloud.google.com/neg-status":"{}"}""", false)]
    [InlineData("metadata", "annotations", """{"alb.ingress.kubernetes.io/target-type":"ip"}""", false)]
    public async Task Selector_changes_only_if_clients_follow_it_at_once(
        string part,
        string key,
        string value,
        bool changes
    )
    {
        ChartServices services = await AddServiceAsync();
        Lab.Set.Cluster.Change("default", "services", "ui", service => service[part]![key] = JsonNode.Parse(value));

        Assert.Equal(changes, (await services.FindChangeableAsync(Token)).Contains("ui"));
    }

    [Theory]
    [InlineData("""{"rules":[{"http":{"paths":[{"backend":{"service":{"name":"ui"}}}]}}]}""", false)]
    [InlineData("""{"defaultBackend":{"service":{"name":"ui"}}}""", false)]
    [InlineData("""{"rules":[{"host":"ui"},{"http":{"paths":[{"backend":{"service":{"name":"shop"}}}]}}]}""", true)]
    public async Task Selector_stays_if_an_Ingress_names_the_Service(string spec, bool changes)
    {
        ChartServices services = await AddServiceAsync();
        Lab.Server.On("GET", Ingresses, 200, $$"""{"items":[{"metadata":{"name":"web"},"spec":{{spec}} }]}""");

        Assert.Equal(changes, (await services.FindChangeableAsync(Token)).Contains("ui"));
    }

    [Fact]
    public async Task Account_that_cannot_list_Ingresses_changes_the_selector_without_a_warning()
    {
        ChartServices services = await AddServiceAsync();
        Lab.Server.On("GET", Ingresses, static call => call.StatusAsync(403, "Forbidden", "Permission denied"));

        Assert.Equal(["ui"], await services.FindChangeableAsync(Token));
        Assert.Empty(Lab.Warnings);
    }

    [Fact]
    public async Task Helm_gets_the_selector_back_although_another_client_writes_the_Service()
    {
        ChartServices services = await AddServiceAsync();
        int patchCount = 0;
        Lab.Server.Interceptor = call =>
        {
            if (call.Request.IsWrite && ++patchCount == 2)
            {
                Lab.Set.Cluster.Change("default", "services", "ui", static service =>
                    service["metadata"]!["managedFields"] = null
                );
            }

            return null;
        };

        await services.NarrowAsync(["ui"], (TemporarySelector.PodNameLabel, "consul-0"), Token);

        Assert.Matches("helm", $"{Lab.Set.Cluster.Find("default", "services", "ui")!["metadata"]!["managedFields"]}");
    }

    private async Task<ChartServices> AddServiceAsync()
    {
        const string Service = """
            {
              "metadata": {
                "name": "ui", "namespace": "default", "managedFields": [{ "manager": "helm" }],
                "labels": { "app": "consul", "chart": "consul-helm", "release": "consul" }
              },
              "spec": { "selector": { "app": "consul" } }
            }
            """;
        Lab.Set.Cluster.Put("services", JsonNode.Parse(Service)!.AsObject());
        Dictionary<string, string> labels = JsonElement.Parse(Service).Labels();
        return new ChartServices(Lab.Cluster, await Lab.WorkloadAsync() with { TemplateLabels = labels });
    }
}
