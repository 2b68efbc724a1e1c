using System.Text.Json.Nodes;
using ConsulPets.Engine.Creation;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Tests.Kubernetes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Tests.Creation;

public sealed class PetSetImporterTests
{
    [Fact]
    public async Task Import_writes_nothing_after_it_has_lost_its_Lease()
    {
        await using FakeClusterFixture lab = await FakeClusterFixture.StartAsync();
        DeadlineClock clock = DeadlineClock.Use();
        ObservedWorkload workload = await lab.WorkloadAsync();
        var importer = new PetSetImporter(lab.Cluster);
        ImportChanges changes = await importer.PlanAsync(workload, Token);
        Assert.NotNull(changes.Budget);
        lab.Server.On("PATCH", "/apis/apps/v1/namespaces/default/statefulsets/consul", async call =>
        {
            lab.Set.Cluster.Change("default", "leases", "consul-consulpets", static lease =>
                lease["spec"]!["holderIdentity"] = "somebody else"
            );
            clock.Expire(LeaseRenewalInterval);

            // The request ends when the command has noticed.
            await Task.Delay(Timeout.Infinite, call.Context.RequestAborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        });
        await FailsAsync(ErrorId.LeaseLost, () => importer.ImportAsync(workload, changes, Token));
        Assert.Empty(lab.Set.Cluster.All("poddisruptionbudgets"));
    }

    [Fact]
    public async Task Import_stops_if_the_set_changes_between_its_writes()
    {
        await using FakeClusterFixture lab = await FakeClusterFixture.StartAsync();
        ObservedWorkload workload = await lab.WorkloadAsync();
        var importer = new PetSetImporter(lab.Cluster);
        ImportChanges changes = await importer.PlanAsync(workload, Token);
        JsonObject applied = lab.Set.Workload;
        applied["metadata"]!["managedFields"] = JsonNode.Parse(
            """[{"manager":"kubectl-client-side-apply","operation":"Update","fieldsV1":{"f:spec":{}}}]"""
        );
        lab.Server.On("PATCH", ".*/statefulsets/consul", call =>
            call.Context.Request.ContentType!.Contains("apply-patch", StringComparison.Ordinal)
                ? call.AnswerAsync(applied)
                : call.StatusAsync(409, "Conflict", "the object has been modified")
        );

        await FailsAsync(ErrorId.ImportInterrupted, () => importer.ImportAsync(workload, changes, Token));
        Assert.Empty(lab.Set.Cluster.All("poddisruptionbudgets"));
    }

    /// <summary>Kubernetes evicts no Pod that two disruption budgets select.</summary>
    [Theory]
    [InlineData("{}")]
    [InlineData(
        """{"matchExpressions":[{"key":"app.kubernetes.io/component","operator":"In","values":["server","client"]}]}"""
    )]
    public async Task Second_disruption_budget_is_never_created(string selector)
    {
        await using FakeClusterFixture lab = await FakeClusterFixture.StartAsync();
        lab.Set.AddBudget("everything");
        lab.Set.Cluster.Change("default", "poddisruptionbudgets", "everything", budget =>
            budget["spec"]!["selector"] = JsonNode.Parse(selector)
        );
        Assert.Null((await new PetSetImporter(lab.Cluster).PlanAsync(await lab.WorkloadAsync(), Token)).Budget);

        var creator = new PetSetCreator(lab.Cluster);
        var fresh = new PetSetSpecification { Name = "fresh", Namespace = "default" };
        CreationPlan plan = await creator.PlanAsync(fresh, new(), new(false, false, false), Token);
        Assert.DoesNotContain(plan.Objects, static item => item.Resource.Kind == "PodDisruptionBudget");
    }
}
