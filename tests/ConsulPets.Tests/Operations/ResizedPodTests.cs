using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Operations;

public sealed class ResizedPodTests : RevisionsTest
{
    private const string Restart = "Restart-ConsulPet consul-1 -PetSet consul";

    [Fact]
    public void Request_that_the_template_lacks_is_named()
    {
        Resize("consul-1", """{"requests":{"cpu":"2"}}""");
        Assert.Matches("consul-1 loses .* requests.cpu 2 -> 0", Question(Restart));
    }

    [Fact]
    public void Request_can_come_from_a_LimitRange_if_no_dry_run_shows_the_new_Pod()
    {
        Resize("consul-1", """{"requests":{"cpu":"2"}}""");
        Server.On("POST", ".*/pods", static call => call.StatusAsync(403, "Forbidden", "cannot create resource"));
        Assert.DoesNotMatch("loses", Question(Restart));
    }

    [Fact]
    public void Suggested_command_lowers_no_server()
    {
        SetTemplate("""{"limits":{"cpu":"1","memory":"256Mi"}}""");
        Resize("consul-1", """{"limits":{"cpu":"3","memory":"512Mi"}}""");
        Resize("consul-2", """{"limits":{"cpu":"1500m","memory":"1Gi"}}""");
        Assert.Matches("-Resources .*cpu = '3'; memory = '1Gi'", Question(Restart));
    }

    [Theory]
    [InlineData("""{"limits":{"memory":"1Gi"}}""", false)]
    [InlineData("{}", false)]
    [InlineData("""{"limits":{"memory":"256Mi"}}""", true)]
    public void Intended_reduction_is_not_a_loss(string template, bool isLoss)
    {
        SetTemplate(template);
        Resize("consul-1", """{"limits":{"memory":"1Gi"},"requests":{"memory":"1Gi"}}""");
        string question = Question("Update-ConsulPetSet consul -Resources @{ limits = @{ memory = '512Mi' } }");
        Assert.Equal(isLoss, question.Contains("loses", StringComparison.Ordinal));
    }

    private void SetTemplate(string resources)
    {
        Set.Change(set => SetResources(set["spec"]!["template"]!, resources));
        AddRevision(OldImage, Settings, AllServers);
    }

    private void Resize(string server, string resources) =>
        Set.Cluster.Change("default", "pods", server, pod => SetResources(pod, resources));

    private static void SetResources(JsonNode pod, string resources) =>
        pod["spec"]!["containers"]![0]!["resources"] = JsonNode.Parse(resources);
}
