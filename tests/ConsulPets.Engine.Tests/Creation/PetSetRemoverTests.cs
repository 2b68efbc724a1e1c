using System.Text.Json.Nodes;
using ConsulPets.Engine.Creation;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Tests.Creation;

public class PetSetRemoverTests() : FakeClusterTest(TestClock.Skipping())
{
    private async Task RemoveAsync(bool keepPets = false, bool purgeVolumes = false, string name = "consul")
    {
        var remover = new PetSetRemover(Lab.Cluster);
        RemovalPlan plan = await remover.PlanAsync("default", name, keepPets, purgeVolumes, Token);
        Assert.DoesNotContain(Lab.Server.Writes, static write => write.Method == "DELETE");
        await remover.RemoveAsync(plan, waits: true, TimeSpan.FromSeconds(30), Token);
    }

    [Theory]
    [InlineData(false, false, 0, 3)]
    [InlineData(false, true, 0, 0)]
    [InlineData(true, false, 3, 3)]
    public async Task Pods_and_volumes_are_deleted_as_specified(bool keepPets, bool purgeVolumes, int pods, int claims)
    {
        await RemoveAsync(keepPets, purgeVolumes);
        Assert.Empty(Lab.Set.Cluster.All("statefulsets"));
        Assert.Equal(
            (pods, claims),
            (Lab.Set.Cluster.All("pods").Count, Lab.Set.Cluster.All("persistentvolumeclaims").Count)
        );
    }

    [Fact]
    public async Task Only_objects_of_the_module_are_deleted_and_the_workload_first()
    {
        var creator = new PetSetCreator(Lab.Cluster);
        var choices = new CreationOptions(false, false, false);
        var fresh = new PetSetSpecification { Name = "fresh", Namespace = "default" };
        await creator.CreateAsync(await creator.PlanAsync(fresh, new(), choices, Token), choices, Token);
        JsonObject byHand = Lab.Set.Cluster.Find("default", "services", "fresh")!;
        byHand["metadata"]!["name"] = "by-hand";
        byHand["metadata"]!["labels"]!["app.kubernetes.io/managed-by"] = "me";
        Lab.Set.Cluster.Put("services", byHand);
        await RemoveAsync(name: "fresh");
        string[] deleted =
        [
            .. Lab
                .Server.Writes.Where(static write => write.Method == "DELETE")
                .Select(static write => write.Path.Split('/')[^2] + "/" + write.Path.Split('/')[^1]),
        ];
        Assert.Equal("statefulsets/fresh", deleted[0]);
        Assert.Equal(
            [
                "configmaps/fresh-server",
                "poddisruptionbudgets/fresh",
                "serviceaccounts/fresh",
                "services/fresh",
                "services/fresh-client",
            ],
            deleted.Skip(1).Order(StringComparer.Ordinal)
        );
        Assert.NotNull(Lab.Set.Cluster.Find("default", "services", "by-hand"));
        Assert.NotNull(Lab.Set.Cluster.Find("default", "statefulsets", "consul"));
    }

    [Fact]
    public async Task Servers_that_an_earlier_removal_kept_are_deleted()
    {
        Lab.Set.OrphanPods();
        await RemoveAsync();
        Assert.Empty(Lab.Set.Cluster.All("pods"));
    }

    [Fact]
    public async Task Purge_deletes_exactly_the_planned_volumes_including_those_that_a_new_set_is_about_to_get()
    {
        var remover = new PetSetRemover(Lab.Cluster);
        Lab.Set.Cluster.Remove("default", "persistentvolumeclaims", "data-consul-2");
        RemovalPlan plan = await remover.PlanAsync("default", "consul", keepPods: false, purgeVolumes: true, Token);
        Lab.Set.AddClaim(2);
        Lab.Set.AddClaim(3);

        await remover.RemoveAsync(plan, waits: true, TimeSpan.FromSeconds(30), Token);

        Assert.Equal(["data-consul-0", "data-consul-1", "data-consul-2"], plan.Claims);
        Assert.Equal(
            "data-consul-3",
            (string?)Assert.Single(Lab.Set.Cluster.All("persistentvolumeclaims"))["metadata"]!["name"]
        );
    }

    [Fact]
    public async Task Recreated_set_is_not_deleted()
    {
        var remover = new PetSetRemover(Lab.Cluster);
        RemovalPlan plan = await remover.PlanAsync("default", "consul", false, false, Token);
        Lab.Set.Change(static set => set["metadata"]!["uid"] = "another");
        await FailsAsync(ErrorId.KubernetesConflict, () => remover.RemoveAsync(plan, false, TimeSpan.Zero, Token));
        Assert.NotNull(Lab.Set.Cluster.Find("default", "statefulsets", "consul"));
    }

    [Fact]
    public async Task Remaining_volumes_are_reported_and_can_be_purged()
    {
        await RemoveAsync();
        ConsulPetsException exception = await FailsAsync(ErrorId.PetSetNotFound, () =>
            new PetSetRemover(Lab.Cluster).PlanAsync("default", "consul", false, false, Token)
        );
        Assert.Contains("data-consul-0, data-consul-1, data-consul-2", exception.Message, StringComparison.Ordinal);
        RemovalPlan plan = await new PetSetRemover(Lab.Cluster).PlanAsync("default", "consul", false, true, Token);
        Assert.Equal(3, plan.Steps.Count);
    }

    [Fact]
    public async Task Unknown_set_is_not_found()
    {
        await FailsAsync(ErrorId.PetSetNotFound, () =>
            new PetSetRemover(Lab.Cluster).PlanAsync("default", "nobody", false, true, Token)
        );
    }

    [Fact]
    public async Task Timeout_reports_what_is_not_deleted()
    {
        var remover = new PetSetRemover(Lab.Cluster);
        RemovalPlan plan = await remover.PlanAsync("default", "consul", false, false, Token);
        Lab.Set.Cluster.OnDeleted = (plural, item) => Lab.Set.Cluster.Put(plural, item);
        ConsulPetsException exception = await FailsAsync(ErrorId.WaitTimedOut, () =>
            remover.RemoveAsync(plan, waits: true, TimeSpan.Zero, Token)
        );
        Assert.Contains("Pods 'consul-0', 'consul-1', 'consul-2'", exception.Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// After a change of the retention policy, the controller releases only the claims of running Pods.
    /// </summary>
    [Theory]
    [InlineData("StatefulSet")]
    [InlineData("Pod")]
    public async Task Volumes_that_Kubernetes_would_delete_with_their_owner_remain(string owner)
    {
        string uid =
            owner == "Pod"
                ? (string)Lab.Set.Cluster.Find("default", "pods", "consul-2")!["metadata"]!["uid"]!
                : Lab.Set.Uid;
        Lab.Set.AddClaim(3);
        foreach (string claim in (string[])["data-consul-2", "data-consul-3"])
        {
            Lab.Set.Cluster.Change("default", "persistentvolumeclaims", claim, item =>
                item["metadata"]!["ownerReferences"] = new JsonArray(new JsonObject { ["kind"] = owner, ["uid"] = uid })
            );
        }

        await RemoveAsync();
        Assert.Equal(4, Lab.Set.Cluster.All("persistentvolumeclaims").Count);
    }

    [Fact]
    public async Task Volume_that_another_Pod_uses_is_not_purged()
    {
        JsonObject other = Lab.Set.Cluster.Find("default", "pods", "consul-1")!;
        other["metadata"] = new JsonObject { ["name"] = "copy-of-the-data", ["namespace"] = "default" };
        Lab.Set.Cluster.Put("pods", other);
        ConsulPetsException exception = await FailsAsync(ErrorId.VolumesInUse, () => RemoveAsync(purgeVolumes: true));
        Assert.Contains("copy-of-the-data", exception.Message, StringComparison.Ordinal);
        Assert.Equal(3, Lab.Set.Cluster.All("persistentvolumeclaims").Count);
    }

    /// <summary>Whatever its template says, the set and its Pods go.</summary>
    [Fact]
    public async Task Set_with_a_damaged_template_is_deleted_with_its_Pods()
    {
        Lab.Set.Change(static set =>
        {
            set["metadata"]!["labels"]!["app.kubernetes.io/managed-by"] = "consulpets";
            set["spec"]!["template"] = new JsonObject
            {
                ["spec"] = new JsonObject { ["containers"] = new JsonArray(new JsonObject { ["image"] = "nginx" }) },
            };
        });
        await RemoveAsync();
        Assert.Empty(Lab.Set.Cluster.All("statefulsets"));
        Assert.Empty(Lab.Set.Cluster.All("pods"));
    }

    [Fact]
    public async Task Servers_without_volumes_that_an_earlier_removal_kept_are_deleted()
    {
        Lab.Set.OrphanPods();
        foreach (JsonObject pod in Lab.Set.Cluster.All("pods"))
        {
            pod["spec"]!.AsObject().Remove("volumes");
            Lab.Set.Cluster.Put("pods", pod);
        }

        await RemoveAsync();
        Assert.Empty(Lab.Set.Cluster.All("pods"));
    }
}
