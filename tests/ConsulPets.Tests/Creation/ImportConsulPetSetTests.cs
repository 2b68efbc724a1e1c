using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Creation;

public sealed class ImportConsulPetSetTests : FakeShellTest
{
    [Fact]
    public async Task Import_is_refused_if_it_would_restart_Pods()
    {
        Server.On("PATCH", "/apis/apps/v1/namespaces/default/statefulsets/consul", async call =>
        {
            JsonObject tried = Set.Workload;
            tried["spec"]!["template"]!["metadata"]!["labels"]!["injected"] = "true";
            await call.AnswerAsync(tried);
        });
        Assert.Equal("ImportWouldRestart", Shell.Run("Import-ConsulPetSet consul @kube").ErrorId);
        Assert.All(Server.Writes, static write => Assert.Contains("dryRun=All", write.Query, StringComparison.Ordinal));
    }
}
