using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Mesh;
using ConsulPets.Security;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Tests.Mesh;

/// <summary>Pods, tokens, and entries that differ between Kubernetes and Consul.</summary>
public class MeshTests : RecordedMeshTest
{
    [Fact]
    public Task Recorded_mesh_passes() => AssertAsync(CheckResult.Passed, Healthy);

    [Fact]
    public Task Injector_of_other_servers_is_skipped()
    {
        Pods["injector"] = JsonNode.Parse(
            $"{Pods["injector"]}".Replace("consul.default.svc", "consul.other.svc", StringComparison.Ordinal)
        )!;
        return AssertAsync(CheckResult.Skipped, "No injector");
    }

    [Theory]
    [InlineData("consul-connect-injector", "chart")]
    [InlineData("consul-mesh-gateway", "chart")]
    [InlineData("web", "chart-app")]
    [InlineData("edge", "chart-app")]
    public async Task Workload_without_a_token_needs_a_restart(string name, string namespaceName)
    {
        Tokens.RemoveAll(token => Has(token, $"{namespaceName}/{name}"));
        CheckVerdict verdict = await AssertAsync(CheckResult.Failed, "token");
        Assert.Equal([$"{namespaceName}/{name}"], verdict.Target);
        Assert.Equal(
            $"kubectl rollout restart deployment {name} --namespace {namespaceName}",
            $"{verdict.Fix!.ToCommand("consul")}"
        );
    }

    [Fact]
    public Task Token_of_an_earlier_process_in_the_Pod_does_not_count()
    {
        (Sidecar["restartCount"], Sidecar["state"]!["running"]!["startedAt"]) = (1, "2099-01-01T00:00:00Z");
        return AssertAsync(CheckResult.Failed, "no token for 1 Pod of chart-app/web");
    }

    [Fact]
    public async Task Pod_that_starts_or_ends_is_no_fault()
    {
        ForgetWeb();
        (Sidecar["ready"], Sidecar["state"]!["running"]!["startedAt"]) = (false, Lab.Cluster.Clock.GetUtcNow());
        await AssertAsync(CheckResult.Passed, Healthy);
        (Sidecar["ready"], Pods["web"]["metadata"]!["deletionTimestamp"]) = (true, Lab.Cluster.Clock.GetUtcNow());
        await AssertAsync(CheckResult.Passed, Healthy);
    }

    [Fact]
    public Task Fault_in_only_one_read_does_not_count()
    {
        Lab.Server.FailNext(2, "GET", ".*/v1/acl/tokens", 200, "[]");
        return AssertAsync(CheckResult.Passed, Healthy);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Server_that_stops_responding_is_skipped_only_after_its_eviction(bool isEvicted)
    {
        PetSetObservation set = await Lab.ObserveAsync();
        await FindFaultsAsync(set);
        Lab.Server.On("GET", ".*consul-2.*/v1/.*", static call =>
            call.StatusAsync(503, "ServiceUnavailable", "error trying to reach service: connection refused")
        );
        if (isEvicted)
        {
            Lab.Set.RecreatesPods = false;
            Lab.Set.Cluster.Remove("default", "pods", "consul-2");
        }

        MeshFaults faults = await FindFaultsAsync(set);

        Assert.Equal(isEvicted, faults.View.UnreadParts.Count == 0);
    }

    [Fact]
    public Task Pod_without_a_Service_is_a_note()
    {
        ForgetWeb();
        Pods["web"]["metadata"]!["labels"]!["app"] = "other";
        return AssertAsync(CheckResult.Passed, "No Kubernetes Service selects 1 Pod of chart-app/web");
    }

    [Theory]
    [InlineData(".*/v1/acl/auth-methods", 403, CheckResult.Passed, "Not checked: login tokens")]
    [InlineData(".*/v1alpha1/meshes", 403, CheckResult.Passed, "Not checked: custom resources.*mesh.yaml")]
    [InlineData(".*/v1/acl/token/self", 403, CheckResult.Passed, "Not checked: service instances, config entries")]
    [InlineData("/api/v1/pods", 403, CheckResult.Skipped, "in this namespace")]
    [InlineData("/api/v1/pods", 500, CheckResult.Unknown, "Cannot read Pods in other namespaces")]
    [InlineData(".*/v1/acl/tokens", 500, CheckResult.Unknown, "Cannot read login tokens")]
    public Task Part_that_cannot_be_read_is_named(string path, int status, CheckResult result, string detail)
    {
        Answer(path, status, status == 403 ? "Permission denied" : "broken");
        return AssertAsync(result, detail);
    }

    [Theory]
    [InlineData("service-intentions", "api", "Sources", """[{"Name":"web","Action":"allow"}]""")]
    [InlineData(
        "service-intentions",
        "api",
        "Sources",
        """[{"Name":"web","Action":"deny"},{"Name":"old","Action":"allow"}]"""
    )]
    [InlineData("service-defaults", "api", "MutualTLSMode", "\"permissive\"")]
    [InlineData("service-resolver", "db", "ConnectTimeout", "\"2s\"")]
    [InlineData("service-router", "db", "Name", "\"other\"")]
    public async Task Synced_resource_that_differs_needs_a_new_injector_once(
        string kind,
        string name,
        string field,
        string value
    )
    {
        Entry(kind, name)[field] = JsonNode.Parse(value);
        Assert.Matches(
            "restart deployment consul-connect-injector",
            $"{(await AssertAsync(CheckResult.Failed, $"'Synced': \\w+ chart-app/{name}\\.")).Fix!.ToCommand("consul")}"
        );
        Assert.Null((await CheckAsync(minutes: 1)).Fix);
    }

    [Fact]
    public async Task Restore_from_a_lost_release_repairs_the_logins_and_the_injector_first()
    {
        string claims = """{"@namespace":"chart","@service-account.name":"a","@service-account.uid":"lost"}""";
        string token = Convert.ToBase64String(
            System.Text.Encoding.UTF8.GetBytes(
                claims.Replace("@", "kubernetes.io/serviceaccount/", StringComparison.Ordinal)
            )
        );
        Answer(
            ".*/auth-method/consul-k8s-auth-method",
            200,
            $$$"""{"Name":"consul-k8s-auth-method","Config":{"ServiceAccountJWT":"a.{{{token}}}.b"}}"""
        );
        Answer(".*/chart/serviceaccounts", 200, """{"items":[{"metadata":{"uid":"new"}}]}""");
        ForgetWeb();
        Assert.Matches(
            "\nUpdate-ConsulRelease .*\n.*restart.*injector.*\n.*status.*injector.*\n.*restart.* web .*\n"
                + ".*status.* web .*\nFind-StalePet.*\nTest-ConsulPetSet",
            string.Join(
                '\n',
                MeshRestoreRules.DescribeResult(
                    await FindFaultsAsync(),
                    await Lab.WorkloadAsync() with
                    {
                        Release = "consul",
                        IsRolledOut = true,
                    }
                )
            )
        );
    }

    [Fact]
    public async Task Plan_for_a_backup_names_the_Pods_that_started_after_it()
    {
        MeshView view = (await FindFaultsAsync()).View;
        Assert.Empty(
            MeshRestoreRules.DescribePlan(MeshRestoreRules.Predict(view, view.Pods.Max(static pod => pod.Started)))
        );
        MeshView after = MeshRestoreRules.Predict(view, view.Injectors.Single().Started!.Value.AddSeconds(-1));
        Assert.Equal(
            ["chart/consul-connect-injector", "chart-app/edge", "chart-app/web"],
            MeshFaults.GetWorkloadNames(MeshFaults.Evaluate(after).PodsWithoutToken)
        );
    }

    [Fact]
    public async Task Rotation_is_refused_while_a_Pod_or_a_template_lacks_the_new_CA()
    {
        MeshView view = (await FindFaultsAsync()).View;
        var trust = new MeshTrust(view.Templates[0].CAKeys!, "chart/consul-ca-cert", default);
        var rotation = new CAObservation(
            await Lab.ObserveAsync(),
            new("old", "new", false, false, IsNextTrusted: true, IsPreviousTrusted: true),
            [],
            []
        );
        Assert.Null(Refusal(view with { Trust = trust }));
        Assert.Matches(
            @"CA: chart/consul-mesh-gateway\.",
            Refusal(view with { Trust = trust with { Since = view.Injectors.Single().Started!.Value } })
        );
        view = view with { Trust = trust with { Keys = ["new"] } };
        Assert.Matches(@"CA: chart-app/edge, chart-app/web\.", Refusal(view));
        Assert.Matches(@"CA: chart-app/edge\.", Refusal(view with { Pods = [] }));
        Assert.Matches(
            "restart deployment web edge --",
            string.Join(' ', MeshClients.GetNotes(rotation with { Mesh = view }))
        );

        string? Refusal(MeshView mesh) =>
            CAPlanner.Decide(rotation with { Mesh = mesh }, isStarted: true, trustOnly: false).Refusal?.Message;
    }

    [Fact]
    public async Task Restored_entry_names_its_resource_and_the_values_that_are_not_secret()
    {
        IReadOnlyList<MeshResource>? resources = (await FindFaultsAsync()).View.Resources;
        ObservedWorkload set = await Lab.WorkloadAsync();
        Assert.Empty(Notes("service-intentions", resources));
        Entry("service-intentions", "db")["Sources"]![0]!["Name"] = "old";
        Assert.Matches(
            "kubectl patch serviceintentions.* to-db --namespace chart-app .*\"name\":\"old\"",
            Notes("service-intentions", resources)
        );
        Assert.Matches("\"name\":\"old\".*kubectl create", Notes("service-intentions", []));
        Assert.Matches("cannot read.*\"name\":\"old\"", Notes("service-intentions", null));
        Assert.DoesNotMatch("hunter2", Notes("service-router", []));

        string Notes(string kind, IReadOnlyList<MeshResource>? known) =>
            string.Join(
                ' ',
                OwnedEntries.GetNotes(
                    new(ResourceKind.FindByEntryKind(kind)!, Entry(kind, "db").AsObject()),
                    known,
                    set
                )
            );
    }

    [Fact]
    public Task Resources_do_not_concern_servers_that_only_another_component_uses()
    {
        Pods["injector"]["metadata"]!["labels"]!["component"] = "sync-catalog";
        Array.ForEach(["gateway", "web", "edge"], name => Pods.Remove(name));
        Entries.Clear();
        return AssertAsync(CheckResult.Skipped, "No injector");
    }

    [Theory]
    [InlineData(
        200,
        """{"items":[{"metadata":{"labels":{"consul.hashicorp.com/service-ignore":"True"}},"spec":{"selector":{"app":"web"}}}]}"""
    )]
    [InlineData(403, "Permission denied")]
    public Task Pod_that_can_be_unregistered_by_design_is_a_note(int status, string services)
    {
        ForgetWeb();
        Answer("/api/v1/namespaces/chart-app/services", status, services);
        return AssertAsync(CheckResult.Passed, "1 Pod of chart-app/web");
    }

    [Fact]
    public Task Pod_whose_named_Service_is_gone_is_a_note()
    {
        ForgetWeb();
        Pods["web"]["metadata"]!["annotations"] = new JsonObject
        {
            ["consul.hashicorp.com/kubernetes-service"] = "gone",
        };
        return AssertAsync(CheckResult.Passed, "No Kubernetes Service selects 1 Pod of chart-app/web");
    }

    [Fact]
    public async Task Job_whose_sidecar_has_ended_needs_no_new_CA()
    {
        Pods["web"]["metadata"]!["ownerReferences"]![0]!["kind"] = "Job";
        Sidecar["state"] = JsonNode.Parse("""{"terminated":{"exitCode":0}}""");
        MeshView view = (await FindFaultsAsync()).View with { Trust = new(["new"], "other", default) };
        Assert.Equal(["chart-app/edge"], MeshFaults.GetWorkloadNames(MeshFaults.Evaluate(view).PodsWithoutCA));
    }

    [Fact]
    public async Task No_application_restarts_without_an_injector()
    {
        ForgetWeb();
        Pods.Remove("injector");
        Assert.Empty(MeshRemedy.GetRestartCommands(await FindFaultsAsync(), withInjector: true));
    }

    [Theory]
    [InlineData("consul", 0, "Update-ConsulRelease consul -Chart .chart -Version (?!.*-Set)")]
    [InlineData("consul", 99, "Update-ConsulRelease consul .* -Set @{ 'server.updatePartition' = 0 }")]
    [InlineData(null, 0, "^(?!.*Update-ConsulRelease)")]
    public async Task Repair_of_the_logins_runs_the_Jobs_of_the_installed_chart(
        string? release,
        int partition,
        string expected
    )
    {
        MeshView view = (await FindFaultsAsync()).View with { BrokenAuthMethods = ["method"] };
        ObservedWorkload set = await Lab.WorkloadAsync() with { Release = release, Partition = partition };
        Assert.Matches(expected, string.Join(' ', MeshRestoreRules.DescribeResult(MeshFaults.Evaluate(view), set)));
    }

    [Fact]
    public async Task New_resource_for_intentions_has_a_name_that_Kubernetes_accepts()
    {
        var entry = new MeshEntry(ResourceKind.Intentions, new JsonObject { ["Name"] = "Billing_API" });
        Assert.Contains(
            "billing-api",
            string.Concat(OwnedEntries.GetNotes(entry, [], await Lab.WorkloadAsync())),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Server_with_the_trust_domain_from_before_a_restore_needs_a_restart()
    {
        Answer(".*/connect/ca/roots", 200, """{"TrustDomain":"restored.consul"}""");
        Answer(".*consul-1.*/v1/agent/connect/ca/roots", 200, """{"TrustDomain":"replaced.consul"}""");
        Assert.IsType<Suggestion.Restart>(
            (await AssertAsync(CheckResult.Failed, @"from before a restore: consul-1\.")).Fix
        );
        Assert.Matches(
            "\nRestart-ConsulPetSet consul",
            string.Join('\n', MeshRestoreRules.DescribeResult(await FindFaultsAsync(), await Lab.WorkloadAsync()))
        );
    }

    [Fact]
    public async Task Restore_says_that_its_effect_is_unknown_if_the_Pods_of_a_release_cannot_be_read()
    {
        PetSetObservation set = await Lab.ObserveAsync();
        set = set with
        {
            Workload = set.Workload with
            {
                TemplateLabels = new Dictionary<string, string> { ["chart"] = "consul-helm" },
            },
        };
        Assert.Empty(await new RestoredMesh(Lab.Cluster, set).DescribeResultAsync(set, Token));
        Answer(".*/pods", 500, "broken");
        Assert.Matches(
            "effect on a service mesh is unknown",
            Assert.Single(await new RestoredMesh(Lab.Cluster, set).DescribeResultAsync(set, Token))
        );
    }

    private void ForgetWeb()
    {
        Tokens.RemoveAll(static token => Has(token, "chart-app/web"));
        Instances.RemoveAll(static instance => Has(instance, "\"web-"));
    }
}
