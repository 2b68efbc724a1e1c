using System.Text.Json.Nodes;
using ConsulPets.Engine.Creation;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Tests.Creation;

public class PetSetCreatorTests : FakeClusterTest
{
    private static readonly SpecifiedSettings WithImage = new()
    {
        ChoosesProtections = true,
        Template = new() { Image = "hashicorp/consul:1.21.4" },
    };
    private static readonly PetSetSpecification Fresh = new() { Name = "fresh", Namespace = "default" };
    private static readonly CreationOptions NoChoices = new(false, false, false);

    private Task<ObservedWorkload> CreateAsync(SpecifiedSettings? given = null, CreationOptions? choices = null) =>
        CreateAsync("fresh", given ?? new(), choices);

    private async Task<ObservedWorkload> CreateAsync(
        string name,
        SpecifiedSettings given,
        CreationOptions? choices = null
    )
    {
        var creator = new PetSetCreator(Lab.Cluster);
        CreationPlan plan = await creator.PlanAsync(
            given.ApplyTo(Fresh with { Name = name }),
            given,
            choices ?? NoChoices,
            Token
        );
        return await creator.CreateAsync(plan, choices ?? NoChoices, Token);
    }

    // Creates a set with data.
    private async Task BootstrapAsync(SpecifiedSettings? given = null)
    {
        ObservedWorkload made = await CreateAsync(given);
        foreach (JsonObject pod in Lab.Set.Cluster.All("pods"))
        {
            JsonObject metadata = pod["metadata"]!.AsObject();
            metadata["name"] = made.Name + ((string)metadata["name"]!)["consul".Length..];
            metadata["uid"] = null;
            metadata["labels"]!["app.kubernetes.io/instance"] = made.Name;
            metadata["ownerReferences"]![0]!["name"] = made.Name;
            metadata["ownerReferences"]![0]!["uid"] = made.Uid;
            Lab.Set.Cluster.Put("pods", pod);
        }
    }

    private string ServerFile() =>
        (string)Lab.Set.Cluster.Find("default", "configmaps", "fresh-server")!["data"]!["server.json"]!;

    [Fact]
    public async Task Plan_writes_nothing_and_creation_writes_every_object()
    {
        var creator = new PetSetCreator(Lab.Cluster);
        CreationPlan plan = await creator.PlanAsync(Fresh, new SpecifiedSettings(), NoChoices, Token);
        Assert.Empty(Lab.Server.Writes);
        Assert.Equal(6, Lab.Server.Requests.Count(static request => request is { IsDryRun: true, Method: "PATCH" }));
        ObservedWorkload created = await creator.CreateAsync(plan, NoChoices, Token);
        Assert.Equal(
            ("fresh", PetSetKind.StatefulSet, 3, true),
            (created.Name, created.Kind, created.Replicas, created.IsCreatedByModule)
        );
        Assert.Equal(
            plan.Steps.Select(static step => step.Target),
            Lab.Server.Writes.Select(static write => write.Path.Split('/')[^1])
        );
    }

    [Fact]
    public async Task Repeated_creation_with_the_same_values_changes_nothing()
    {
        await CreateAsync();
        string[] first = [.. Lab.Server.Writes.Select(static write => write.Body)];
        string version = (string)
            Lab.Set.Cluster.Find("default", "statefulsets", "fresh")!["metadata"]!["resourceVersion"]!;
        await CreateAsync();
        Assert.Equal([.. first, .. first], Lab.Server.Writes.Select(static write => write.Body));
        Assert.Equal(
            version,
            (string)Lab.Set.Cluster.Find("default", "statefulsets", "fresh")!["metadata"]!["resourceVersion"]!
        );
    }

    [Fact]
    public async Task Repeated_creation_compares_the_license_Secret()
    {
        var given = new SpecifiedSettings { License = new("Secret", "license", "key") };
        await BootstrapAsync(given);
        await CreateAsync(given);
        await FailsAsync(ErrorId.PetSetExists, () =>
            CreateAsync(given with { License = new("Secret", "other", "key") })
        );
    }

    [Fact]
    public async Task Creation_does_not_change_a_running_set()
    {
        await FailsAsync(ErrorId.PetSetExists, () => CreateAsync("consul", new() { Replicas = 5 }));
        await FailsAsync(ErrorId.PetSetExists, () => CreateAsync("consul", new() { Kind = PetSetKind.DaemonSet }));
        Assert.Empty(Lab.Server.Writes);
    }

    /// <summary>Another tool has written a wrong image. The servers still run with the earlier template.</summary>
    [Theory]
    [InlineData(null, null)]
    [InlineData("hashicorp/consul:1.21.4", ErrorId.PetSetExists)]
    public async Task Creation_recognizes_a_running_set_with_a_wrong_image_and_deletes_nothing(
        string? image,
        ErrorId? errorId
    )
    {
        Lab.Set.Change(static set => set["spec"]!["template"]!["spec"]!["containers"]![0]!["image"] = "nginx");
        Task<ObservedWorkload> create() =>
            CreateAsync(
                "consul",
                new() { Template = new TemplateChange { Image = image } },
                new CreationOptions(false, PurgeVolumes: true, Force: true)
            );
        if (errorId is null)
        {
            Assert.Equal(Lab.Set.Uid, (await create()).Uid);
        }
        else
        {
            ConsulPetsException refused = await FailsAsync(errorId.Value, create);
            Assert.Contains(
                $"Update-ConsulPetSet consul -Image {image}",
                refused.RecommendedAction,
                StringComparison.Ordinal
            );
        }

        Assert.DoesNotContain(Lab.Server.Writes, static write =>
            write.Method == "DELETE" || write.Path.Contains("/statefulsets", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Set_with_any_image_name_is_created_and_found()
    {
        const string Image = "registry.example/infra/service-discovery:1.22.0";
        ObservedWorkload created = await CreateAsync(
            new SpecifiedSettings { Template = new TemplateChange { Image = Image } }
        );
        Assert.Equal(
            (Image, created.Uid),
            (created.Image, (await Lab.Observer.GetWorkloadAsync("default", "fresh", Token)).Uid)
        );
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData(5, null)]
    [InlineData(3, ErrorId.PetSetExists)]
    [InlineData(7, ErrorId.PetSetExists)]
    public async Task Repeated_creation_of_a_resized_set_keeps_its_size(int? replicas, ErrorId? errorId)
    {
        await BootstrapAsync();
        Lab.Set.Cluster.Change("default", "statefulsets", "fresh", static set =>
        {
            set["spec"]!["replicas"] = 5;
            set["metadata"]!["generation"] = 2;
        });
        Lab.Set.Cluster.Change("default", "configmaps", "fresh-server", static map =>
            map["data"]!["server.json"] = ((string)map["data"]!["server.json"]!)
                .Replace("\"bootstrap_expect\": 3", "\"bootstrap_expect\": 5", StringComparison.Ordinal)
                .Replace("\"min_quorum\": 2", "\"min_quorum\": 3", StringComparison.Ordinal)
        );
        string before = ServerFile();
        Task<ObservedWorkload> create() => CreateAsync(new SpecifiedSettings { Replicas = replicas });
        if (errorId is null)
        {
            await create();
        }
        else
        {
            Assert.Contains(
                "Resize-ConsulPetSet fresh",
                (await FailsAsync(errorId.Value, create)).RecommendedAction,
                StringComparison.Ordinal
            );
        }

        Assert.Equal(before, ServerFile());
        Assert.Equal(5, (int)Lab.Set.Cluster.Find("default", "statefulsets", "fresh")!["spec"]!["replicas"]!);
    }

    [Fact]
    public async Task Repeated_creation_with_another_configuration_is_refused_after_a_resize()
    {
        await BootstrapAsync();
        Lab.Set.Cluster.Change("default", "statefulsets", "fresh", static set => set["spec"]!["replicas"] = 5);
        await FailsAsync(ErrorId.PetSetExists, () =>
            CreateAsync(new SpecifiedSettings { Replicas = 5, Datacenter = "elsewhere" })
        );
    }

    [Fact]
    public async Task Creation_of_a_suspended_set_suggests_to_resume_it()
    {
        await BootstrapAsync();
        Lab.Set.Cluster.Change("default", "statefulsets", "fresh", static set =>
        {
            set["spec"]!["replicas"] = 0;
            set["metadata"]!["generation"] = 2;
        });
        ConsulPetsException exception = await FailsAsync(ErrorId.PetSetExists, () =>
            CreateAsync(new SpecifiedSettings { Replicas = 3 })
        );
        Assert.Contains("Resume-ConsulPetSet fresh", exception.RecommendedAction, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, "consulpets")]
    [InlineData(null, "kubectl-set")]
    [InlineData(ErrorId.FieldConflict, "kubectl")]
    [InlineData(ErrorId.FieldConflict, "helm")]
    [InlineData(ErrorId.FieldConflict, "consulpets", "helm")]
    public async Task Values_of_another_command_are_replaced_in_a_set_that_has_not_started(
        ErrorId? errorId,
        params string[] managers
    )
    {
        await CreateAsync();
        Lab.Server.FailNext(
            1,
            "PATCH",
            ".*/statefulsets/fresh",
            409,
            KubernetesStatus.Conflict(".spec.replicas", managers).ToJsonString()
        );
        var given = new SpecifiedSettings { Replicas = 5 };
        Task<CreationPlan> plan() =>
            new PetSetCreator(Lab.Cluster).PlanAsync(given.ApplyTo(Fresh), given, NoChoices, Token);
        if (errorId is { } expected)
        {
            await FailsAsync(expected, plan);
            return;
        }

        Assert.True((await plan()).TakesOver);
        Assert.Contains(
            "force=true",
            Lab.Server.Requests.Last(static request => request is { IsDryRun: true, Method: "PATCH" }).Query,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Creation_does_not_change_a_set_whose_Raft_data_is_unreadable()
    {
        Lab.Set.Consul.MissingPermissions.Add("operator:read");
        await FailsAsync(ErrorId.PetSetExists, () => CreateAsync("consul", new() { Replicas = 5 }));
        Assert.Empty(Lab.Server.Writes);
    }

    [Theory]
    [InlineData(false, false, ErrorId.LeftoverVolumes)]
    [InlineData(true, false, null)]
    [InlineData(false, true, null)]
    public async Task Volumes_of_an_earlier_set_need_a_choice(bool adopt, bool purge, ErrorId? errorId)
    {
        JsonObject claim = Lab.Set.Cluster.Find("default", "persistentvolumeclaims", "data-consul-0")!;
        claim["metadata"]!["name"] = "data-fresh-0";
        Lab.Set.Cluster.Put("persistentvolumeclaims", claim);
        Task<ObservedWorkload> create() => CreateAsync(WithImage, new CreationOptions(adopt, purge, false));
        if (errorId is not null)
        {
            Assert.Contains(
                "data-fresh-0",
                (await FailsAsync(errorId.Value, create)).Message,
                StringComparison.Ordinal
            );
            Assert.Empty(Lab.Server.Writes);
            return;
        }

        await create();
        Assert.Equal(purge, Lab.Set.Cluster.Find("default", "persistentvolumeclaims", "data-fresh-0") is null);
        Assert.NotNull(Lab.Set.Cluster.Find("default", "persistentvolumeclaims", "data-consul-0"));
    }

    [Fact]
    public async Task Adopted_volumes_are_in_the_plan_and_a_warning_says_if_they_were_not_prepared()
    {
        JsonObject claim = Lab.Set.Cluster.Find("default", "persistentvolumeclaims", "data-consul-0")!;
        claim["metadata"]!["name"] = "data-fresh-0";
        claim["status"] = new JsonObject { ["phase"] = "Bound" };
        Lab.Set.Cluster.Put("persistentvolumeclaims", claim);
        Lab.Server.On(
            "POST",
            "/api/v1/namespaces/default/pods",
            403,
            KubernetesStatus.Create(403, "Forbidden", "failed quota: q").ToJsonString()
        );
        var creator = new PetSetCreator(Lab.Cluster);
        var adopt = new CreationOptions(AdoptVolumes: true, PurgeVolumes: false, Force: false);
        CreationPlan plan = await creator.PlanAsync(Fresh, WithImage, adopt, Token);
        Assert.Contains(plan.Steps, static step =>
            (step.Action, step.Target) == ("let Consul start on", "data-fresh-0")
        );
        await creator.CreateAsync(plan, adopt, Token);
        string warning = Assert.Single(Lab.Warnings);
        Assert.Contains("data-fresh-0 was not checked", warning, StringComparison.Ordinal);
        Assert.Contains("failed quota: q", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, false, ErrorId.LeftoverVolumes)]
    [InlineData(3, true, null)]
    [InlineData(5, false, null)]
    public async Task Volumes_of_an_earlier_set_are_adopted_together(int replicas, bool force, ErrorId? errorId)
    {
        foreach (int ordinal in Enumerable.Range(0, 5))
        {
            JsonObject claim = Lab.Set.Cluster.Find("default", "persistentvolumeclaims", "data-consul-0")!;
            claim["metadata"]!["name"] = $"data-fresh-{ordinal}";
            Lab.Set.Cluster.Put("persistentvolumeclaims", claim);
        }

        Task<ObservedWorkload> create() =>
            CreateAsync(WithImage with { Replicas = replicas }, new CreationOptions(true, false, force));
        if (errorId is null)
        {
            await create();
            return;
        }

        Assert.Contains(
            "-Replicas 5",
            (await FailsAsync(errorId.Value, create)).RecommendedAction,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Volumes_of_running_servers_are_not_purged()
    {
        Lab.Set.OrphanPods();
        ConsulPetsException refused = await FailsAsync(ErrorId.VolumesInUse, () =>
            CreateAsync("consul", new(), new CreationOptions(false, true, false))
        );
        Assert.Contains("consul-0, consul-1, consul-2", refused.Message, StringComparison.Ordinal);
        Assert.Empty(Lab.Server.Writes);
    }

    [Fact]
    public async Task Creation_waits_for_volumes_that_are_being_deleted()
    {
        JsonObject claim = Lab.Set.Cluster.Find("default", "persistentvolumeclaims", "data-consul-0")!;
        claim["metadata"]!["name"] = "data-fresh-0";
        claim["metadata"]!["deletionTimestamp"] = "2026-11-22T20:00:00Z";
        Lab.Set.Cluster.Put("persistentvolumeclaims", claim);
        var waiting = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var creator = new PetSetCreator(Lab.Cluster with { OnWaiting = reason => waiting.TrySetResult(reason) });
        Task creation = creator.CreateAsync(await creator.PlanAsync(Fresh, new(), NoChoices, Token), NoChoices, Token);
        Assert.Same(waiting.Task, await Task.WhenAny(creation, waiting.Task));
        Assert.Contains("data-fresh-0", await waiting.Task, StringComparison.Ordinal);
        Assert.Null(Lab.Set.Cluster.Find("default", "statefulsets", "fresh"));
        Lab.Set.Cluster.Remove("default", "persistentvolumeclaims", "data-fresh-0");
        await creation;
    }

    [Theory]
    [InlineData("standard", false, null)]
    [InlineData("nowhere", false, ErrorId.StorageClassNotFound)]
    [InlineData("nowhere", true, null)]
    public async Task Missing_storage_class_is_reported_before_anything_is_written(
        string storageClass,
        bool ephemeral,
        ErrorId? errorId
    )
    {
        Task<ObservedWorkload> create() =>
            CreateAsync(new SpecifiedSettings { StorageClass = storageClass, Ephemeral = ephemeral });
        if (errorId is null)
        {
            await create();
        }
        else
        {
            await FailsAsync(errorId.Value, create);
            Assert.Empty(Lab.Server.Writes);
        }
    }

    [Fact]
    public async Task Unreadable_storage_class_is_not_checked()
    {
        Lab.Server.FailNext(
            1,
            "GET",
            ".*/storageclasses/.*",
            403,
            KubernetesStatus.Create(403, "Forbidden", "User \"creator\" cannot get it").ToJsonString()
        );
        await CreateAsync(new SpecifiedSettings { StorageClass = "standard" });
        Assert.Contains(Lab.Details, static detail =>
            detail.Contains("cannot check the StorageClass 'standard'", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Optional_field_is_omitted_if_the_cluster_does_not_have_it()
    {
        Lab.Set.Cluster.UndeclaredFields.UnionWith([
            ".spec.minReadySeconds",
            ".spec.persistentVolumeClaimRetentionPolicy",
        ]);
        await CreateAsync();
        JsonNode spec = Lab.Set.Cluster.Find("default", "statefulsets", "fresh")!["spec"]!;
        Assert.Null(spec["minReadySeconds"]);
        Assert.Null(spec["persistentVolumeClaimRetentionPolicy"]);
        Assert.NotNull(spec["volumeClaimTemplates"]);
        Assert.Equal(2, Lab.Details.Count);
    }

    [Fact]
    public async Task Required_field_is_not_omitted()
    {
        Lab.Set.Cluster.UndeclaredFields.Add(".spec.podManagementPolicy");
        ConsulPetsException exception = await FailsAsync(ErrorId.KubernetesInvalid, () => CreateAsync());
        Assert.Contains(".spec.podManagementPolicy", exception.Message, StringComparison.Ordinal);
        Assert.Empty(Lab.Server.Writes);
    }

    [Theory]
    [InlineData("v1", "policy/v1")]
    [InlineData("v1beta1", "policy/v1beta1")]
    [InlineData(null, null)]
    public async Task Disruption_budget_has_the_version_that_the_cluster_serves(string? served, string? apiVersion)
    {
        Lab.Set.Cluster.Groups.Remove("policy");
        if (served is not null)
        {
            Lab.Set.Cluster.Groups["policy"] = [served];
        }

        await CreateAsync();
        Assert.Equal(
            apiVersion,
            (string?)Lab.Set.Cluster.Find("default", "poddisruptionbudgets", "fresh")?["apiVersion"]
        );
    }

    [Fact]
    public async Task Conflict_with_another_manager_is_found_by_the_dry_run()
    {
        Lab.Server.FailNext(
            1,
            "PATCH",
            ".*/statefulsets/fresh",
            409,
            KubernetesStatus.Conflict(".spec.replicas", "helm").ToJsonString()
        );
        await FailsAsync(ErrorId.FieldConflict, () => CreateAsync());
        Assert.Empty(Lab.Server.Writes);
    }
}
