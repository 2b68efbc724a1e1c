using System.Management.Automation;
using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Operations;

/// <summary>Sets that Argo CD or Flux applies. The scenarios run the real Argo CD.</summary>
public sealed class GitOpsTests : RevisionsTest
{
    private const string SelfHeal = """{"syncPolicy":{"automated":{"selfHeal":true}}}""";
    private const string NewImage = $"Update-ConsulPetSet consul -Image {New}";

    [Theory]
    [InlineData(NewImage, "the Pod template")]
    [InlineData("Update-ConsulPetSet consul -ServerConfig @{ log_level = 'debug' }", "the Pod template")]
    [InlineData("Update-ConsulPetSet consul -StorageSize 20Gi", "the volume claim template")]
    [InlineData("Suspend-ConsulPetSet consul", "the size")]
    [InlineData("Remove-ConsulPetSet consul", "the removal")]
    public void Change_that_Argo_CD_would_revert_is_refused_although_the_set_has_no_mark(string command, string what)
    {
        AddApplication(SelfHeal);

        ErrorRecord error = Refused(command, "PetSetIsManaged");

        Assert.Matches($"^Argo CD \\(Application 'argocd/shop'\\) .* would revert {what}\\.", error.ToString());
        Assert.Matches(
            "run: kubectl patch applications.argoproj.io shop .*\"selfHeal\":false.* --namespace argocd",
            error.ErrorDetails.RecommendedAction
        );
        Assert.DoesNotContain("parent", error.ErrorDetails.RecommendedAction, StringComparison.Ordinal);
        Assert.Contains($"reverts {what} by itself", Question($"{command} -Force"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{}", "at its next sync. Do not sync")]
    [InlineData("""{"syncPolicy":{"automated":{}}}""", "at its next sync. Do not sync")]
    [InlineData("""{"syncPolicy":{"automated":{"enabled":false,"selfHeal":true}}}""", "is paused")]
    [InlineData(
        """{"syncPolicy":{"automated":{"selfHeal":true}},"ignoreDifferences":[{"group":"*","kind":"*","managedFieldsManagers":["consulpets"]}]}""",
        "Pause the controller first"
    )]
    public void Controller_that_is_not_known_to_revert_by_itself_causes_a_warning(string spec, string warning)
    {
        AddApplication(spec);
        Assert.Contains(warning, Question(NewImage), StringComparison.Ordinal);
    }

    [Fact]
    public void Exemption_counts_only_for_its_field()
    {
        AddApplication(
            """{"syncPolicy":{"automated":{"selfHeal":true}},"ignoreDifferences":[{"group":"apps","kind":"StatefulSet","jsonPointers":["/spec/replicas"]}]}"""
        );
        Refused(NewImage, "PetSetIsManaged");
        Assert.Contains("can revert the size", Question("Suspend-ConsulPetSet consul"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(""" "group":"apps","jsonPointers":["/spec/template/metadata/annotations/restartedAt"] """, true)]
    [InlineData(""" "group":"apps","jqPathExpressions":[".spec.template.spec.containers[].resources"] """, true)]
    [InlineData(""" "group":"apps","namespace":"other","jsonPointers":["/spec/template"] """, true)]
    [InlineData(""" "group":"apps.kruise.io","jsonPointers":["/spec/template"] """, true)]
    [InlineData(""" "group":"apps","jqPathExpressions":[".spec.template.spec.containers[].image"] """, false)]
    public void Exemption_for_something_else_does_not_lift_the_refusal(string rule, bool isRefused)
    {
        AddApplication(
            $$$"""{"syncPolicy":{"automated":{"selfHeal":true}},"ignoreDifferences":[{"kind":"StatefulSet",{{{rule}}}}]}"""
        );
        Assert.Equal(
            isRefused,
            Shell
                .Run($"{NewImage} @kube -WhatIf")
                .Errors.Any(static error => $"{error}".Contains("the Pod template", StringComparison.Ordinal))
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Set_from_an_export_is_refused_without_any_Application(bool isTracked)
    {
        Annotate("gitops", "true");
        if (isTracked)
        {
            Mark();
        }

        Assert.Contains(
            "cannot see whether the controller is paused",
            Refused(NewImage, "PetSetIsManaged").ToString(),
            StringComparison.Ordinal
        );
        Assert.Contains("Pause the controller first", Question($"{NewImage} -Force"), StringComparison.Ordinal);
        Assert.DoesNotContain(
            "gitops",
            $"{Shell.Ok("Export-ConsulPetSet consul @kube").Output[0]}",
            StringComparison.Ordinal
        );

        AddApplication("""{"syncPolicy":{"automated":{"enabled":false}}}""");
        Assert.Contains("is paused", Question(NewImage), StringComparison.Ordinal);
    }

    [Fact]
    public void Objects_whose_label_has_the_name_of_the_Application_are_removed_with_the_set()
    {
        foreach (string name in (string[])["consul-server-00000001", "other-server-00000001"])
        {
            JsonNode map = Set.Cluster.Find("default", "configmaps", "consul-server-00000001")!.DeepClone();
            map["metadata"] = JsonNode.Parse(
                $$"""
                { "name": "{{name}}", "namespace": "default", "managedFields": [{ "manager": "argocd-controller" }],
                  "labels": { "app.kubernetes.io/name": "consul", "app.kubernetes.io/component": "server", "app.kubernetes.io/instance": "shop",
                    "app.kubernetes.io/managed-by": "consulpets" } }
                """
            );
            Set.Cluster.Put("configmaps", map.AsObject());
        }

        string plan = Shell.Show("Remove-ConsulPetSet consul @kube -WhatIf");
        Assert.Contains("delete the ConfigMap consul-server-00000001", plan, StringComparison.Ordinal);
        Assert.DoesNotContain("other-server", plan, StringComparison.Ordinal);
    }

    [Fact]
    public void Parent_with_label_tracking_is_named()
    {
        AddApplication(SelfHeal);
        Set.Cluster.Change("argocd", "applications", "shop", static json =>
            json["metadata"]!["labels"] = new JsonObject { ["app.kubernetes.io/instance"] = "root" }
        );
        Assert.Contains(
            "Pause the parent",
            Refused(NewImage, "PetSetIsManaged").ErrorDetails.RecommendedAction,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Interrupted_update_continues_with_the_strategy_that_Git_has_set_since()
    {
        AddApplication(SelfHeal);
        Commit(New);
        Annotate(
            "operation",
            """{"kind":"Update","run":"1","written":{"replicas":3,"partition":3,"templateHash":"x"},"templateHash":"x"}"""
        );
        Assert.DoesNotMatch(
            "Argo|pause the rollout|update strategy",
            Shell.Show("Update-ConsulPetSet consul @kube -WhatIf")
        );
    }

    [Fact]
    public void Application_for_another_cluster_does_not_count()
    {
        AddApplication(
            """{"syncPolicy":{"automated":{"selfHeal":true}},"destination":{"server":"https://other.example.com"}}"""
        );
        Assert.DoesNotContain("Argo", Question(NewImage), StringComparison.Ordinal);
    }

    [Fact]
    public void Permission_for_the_namespace_of_Argo_CD_is_enough()
    {
        AddApplication(SelfHeal);
        Forbid("/apis/argoproj.io/v1alpha1/applications");
        Refused(NewImage, "PetSetIsManaged");
    }

    [Fact]
    public void Without_permission_only_a_mark_shows_the_controller()
    {
        AddApplication(SelfHeal);
        Forbid("/apis/argoproj.io/.*applications");
        Assert.Matches("^Skipped .*Argo CD might still apply it", Check("Source"));
        Assert.Contains("Cannot check whether Argo CD applies", Question(NewImage), StringComparison.Ordinal);

        Mark();

        Assert.Matches(
            @"Argo CD \(Application 'shop'\) can revert the Pod template.* Pause the controller first\. When this command has succeeded",
            Question(NewImage)
        );
        Assert.Matches("^Passed .*by itself is unknown", Check("Source"));
    }

    [Fact]
    public void Missing_permission_causes_no_warning()
    {
        AddApplication(SelfHeal);
        Forbid("/apis/argoproj.io/.*applications");
        ShellResult result = Shell.Ok("Remove-ConsulPetSet consul @kube -Confirm:$false -Verbose");
        Assert.Empty(result.Warnings);
        Assert.Contains(result.Verbose, static line =>
            line.StartsWith("Cannot check whether Argo CD", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("kustomize", "kustomizations", "{}", true)]
    [InlineData("kustomize", "kustomizations", """{"suspend":true}""", false)]
    [InlineData("helm", "helmreleases", "{}", false)]
    [InlineData("helm", "helmreleases", """{"driftDetection":{"mode":"enabled"}}""", true)]
    [InlineData(
        "helm",
        "helmreleases",
        """{"driftDetection":{"mode":"enabled","ignore":[{"paths":["/spec"]}]}}""",
        false
    )]
    [InlineData(
        "helm",
        "helmreleases",
        """{"driftDetection":{"mode":"enabled","ignore":[{"paths":["/spec"],"target":{"kind":"Job"}}]}}""",
        true
    )]
    [InlineData(
        "helm",
        "helmreleases",
        """{"driftDetection":{"mode":"enabled","ignore":[{"paths":["/spec"],"target":{"kind":"(Stateful|Daemon)Set"}}]}}""",
        false
    )]
    [InlineData(
        "helm",
        "helmreleases",
        """{"driftDetection":{"mode":"enabled","ignore":[{"paths":["/spec"],"target":{"labelSelector":"a=b"}}]}}""",
        true
    )]
    public void Flux_is_recognized_by_its_labels(string prefix, string plural, string spec, bool reverts)
    {
        string group = $"{prefix}.toolkit.fluxcd.io";
        Set.Cluster.Groups[group] = ["v1"];
        Set.Cluster.Put(
            plural,
            JsonNode.Parse($$"""{"metadata":{"name":"shop","namespace":"flux-system"},"spec":{{spec}}}""")!.AsObject()
        );
        Set.Change(set =>
            (set["metadata"]!["labels"]![$"{group}/name"], set["metadata"]!["labels"]![$"{group}/namespace"]) = (
                "shop",
                "flux-system"
            )
        );

        Assert.Matches(
            reverts ? "^Passed Flux .*'flux-system/shop'.* It reverts changes by itself" : "^Passed Flux ",
            Check("Source")
        );
        Assert.Matches(
            reverts ? "--field-manager flux-client-side-apply .*suspend.* --namespace flux-system" : "Flux .* revert",
            reverts ? Refused(NewImage, "PetSetIsManaged").ErrorDetails.RecommendedAction : Question(NewImage)
        );
    }

    [Fact]
    public void Paused_partition_is_refused_and_the_check_suggests_no_refused_command()
    {
        AddApplication(SelfHeal);
        AddRevision(New, Settings);

        Assert.StartsWith(
            "Set the update strategy OnDelete in Git",
            Refused("Update-ConsulPetSet consul", "PetSetIsManaged").ErrorDetails.RecommendedAction,
            StringComparison.Ordinal
        );
        Assert.Matches("^Warning .*would revert the fix.* => $", Check("Update"));
    }

    [Theory]
    [InlineData("Restart-ConsulPet consul-1")]
    [InlineData("Restart-ConsulPetSet consul")]
    public void Command_that_changes_only_Pods_ignores_the_controller(string command)
    {
        AddApplication(SelfHeal);
        Assert.DoesNotContain("Argo", Question(command), StringComparison.Ordinal);
    }

    [Fact]
    public void Commit_is_rolled_out_without_a_write_to_the_specification()
    {
        AddApplication(SelfHeal);
        Commit(New);

        Assert.Matches("^Warning .* => Update-ConsulPetSet consul", Check("Update"));
        string plan = Shell.Show("Update-ConsulPetSet consul @kube -WhatIf");
        Assert.Contains("1 save a snapshot", plan, StringComparison.Ordinal);
        Assert.DoesNotMatch("Argo|pause the rollout|update strategy", plan);
    }

    [Fact]
    public void Older_version_from_Git_is_a_rollback_only_if_the_set_had_it_before()
    {
        AddRevision(New, Settings, AllServers);
        Commit("hashicorp/consul:1.22.1");
        Set.Cluster.Change("default", "controllerrevisions", "consul-r3", static json =>
            json["metadata"]!["creationTimestamp"] = "2026-11-02T00:00:00Z"
        );
        Refused("Update-ConsulPetSet consul", "ConsulDowngrade");

        Commit(OldImage);

        // The fake has no snapshot from which the records could be read.
        Refused("Update-ConsulPetSet consul", "DataNotChecked");
    }

    [Theory]
    [InlineData("argocd-controller", "2099-01-01T00:00:00Z", true)]
    [InlineData("kustomize-controller", "2099-01-01T00:00:00Z", true)]
    [InlineData("argocd-controller", "2020-01-01T00:00:00Z", false)]
    [InlineData("consulpets", "2099-01-01T00:00:00Z", false)]
    public void Settings_wait_if_a_controller_changed_them_after_the_Pods_were_created(
        string manager,
        string time,
        bool waits
    )
    {
        Set.Change(static set => set["spec"]!["updateStrategy"] = new JsonObject { ["type"] = "OnDelete" });
        Set.Cluster.Change("default", "configmaps", "consul-server-00000001", map =>
            map["metadata"]!["managedFields"] = JsonNode.Parse(
                $$$$"""[{"manager":"{{{{manager}}}}","time":"{{{{time}}}}","fieldsV1":{"f:data":{"f:server.json":{} } } }]"""
            )
        );

        Assert.Equal(waits, Shell.Ok("Restart-ConsulPetSet consul @kube -WhatIf").Warnings.Any());
        Assert.StartsWith(
            waits ? "Warning A change of the ConfigMap" : "Passed",
            Check("Update"),
            StringComparison.Ordinal
        );
        Assert.Matches(
            waits ? @"(replace consul-\d [\s\S]*){3}- ConfigMap consul-server-00000001 changes" : "Nothing to do",
            Shell.Show("Update-ConsulPetSet consul @kube -WhatIf")
        );
    }

    [Fact]
    public void Change_during_an_operation_names_the_controller()
    {
        Mark();
        Annotate(
            "operation",
            """{"kind":"Resize","run":"1","written":{"replicas":4,"partition":0,"templateHash":"x"},"fromReplicas":3,"targetReplicas":5}"""
        );

        Assert.EndsWith(
            "Argo CD (Application 'shop') applies it from Git.",
            Refused("Resize-ConsulPetSet consul 5", "PetSetChanged").ToString(),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("Enable-ConsulBackup consul -Keep 3", "this change to the backups")]
    [InlineData("Disable-ConsulBackup consul", "this change to the backups")]
    [InlineData("Disable-ConsulBackup consul -PurgeVolumes", "the removal")]
    public void Change_to_a_CronJob_from_Git_is_refused(string command, string what)
    {
        EnableBackups();
        AddApplication(SelfHeal, "CronJob", "consul-backup");
        int writes = Server.Writes.Count;

        ShellResult result = Shell.Run($"{command} @kube -Confirm:$false");

        Assert.Equal(("PetSetIsManaged", writes), (result.ErrorId, Server.Writes.Count));
        Assert.Contains(
            $"applies 'consul-backup' from Git, and would revert {what}.",
            result.Errors[0].ToString(),
            StringComparison.Ordinal
        );
        Assert.Contains($"reverts {what} by itself", Question($"{command} -Force -Confirm"), StringComparison.Ordinal);
    }

    [Fact]
    public void Backups_ignore_the_controller_unless_it_applies_a_CronJob_that_changes()
    {
        EnableBackups();
        AddApplication(SelfHeal, "CronJob", "consul-backup");
        Assert.Empty(Shell.Ok("Enable-ConsulBackup consul @kube").Warnings);

        AddApplication(SelfHeal);
        Assert.Empty(Shell.Ok("Enable-ConsulBackup consul @kube -Keep 3").Warnings);

        Forbid("/apis/argoproj.io/.*applications");
        Assert.Empty(Shell.Ok("Disable-ConsulBackup consul @kube -Confirm:$false").Warnings);
    }

    [Fact]
    public void CronJob_of_an_earlier_version_in_Git_stays_as_it_is()
    {
        EnableBackups();
        Set.Cluster.Change("default", "cronjobs", "consul-backup", static job =>
            job["spec"]!["jobTemplate"]!["spec"]!["template"]!["spec"]!["containers"]![0]!["command"]![2] =
                "an older script"
        );
        AddApplication(SelfHeal, "CronJob", "consul-backup");

        Assert.Empty(
            Shell
                .Ok("Enable-ConsulBackup consul @kube; Update-ConsulPetSet consul @kube -Label @{ a = 'b' } -WhatIf")
                .Warnings
        );
        Assert.Contains(
            "an older script",
            $"{Set.Cluster.Find("default", "cronjobs", "consul-backup")}",
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Export_has_the_strategy_OnDelete_and_says_how_a_running_set_gets_it()
    {
        ShellResult result = Shell.Ok("Export-ConsulPetSet consul @kube -GitOps");

        Assert.Contains("consulpets.io/gitops", $"{result.Output[0]}", StringComparison.Ordinal);
        Assert.Matches(@"updateStrategy:\n +type: OnDelete\n", $"{Assert.Single(result.Output)}");
        Assert.Contains(result.Warnings, static warning =>
            warning.Contains("run: kubectl patch statefulsets consul", StringComparison.Ordinal)
        );
    }

    private void Commit(string image)
    {
        AddRevision(image, Settings);
        Mark();
        Set.Change(static set => set["spec"]!["updateStrategy"] = new JsonObject { ["type"] = "OnDelete" });
    }

    private void Mark() =>
        Set.Change(static set =>
            set["metadata"]!["annotations"]!["argocd.argoproj.io/tracking-id"] = "shop:apps/StatefulSet:default/consul"
        );

    private void EnableBackups()
    {
        Server.On(
            "GET",
            "/apis/batch/v1",
            200,
            """{"resources":[{"name":"cronjobs","kind":"CronJob","namespaced":true}]}"""
        );
        AddApplication("{}");
        Shell.Ok("Enable-ConsulBackup consul @kube");
    }

    private void AddApplication(string spec, string kind = "StatefulSet", string name = "consul")
    {
        Server.On(
            "GET",
            "/apis/argoproj.io/v1alpha1",
            200,
            """{"resources":[{"name":"applications","kind":"Application","namespaced":true}]}"""
        );
        JsonObject application = JsonNode
            .Parse(
                $$"""
                {
                  "metadata": {"name":"shop","namespace":"argocd","managedFields":[{"manager":"argocd-application-controller"}]},
                  "spec": {{spec}},
                  "status": {"resources":[{"kind":"{{kind}}","namespace":"default","name":"{{name}}","status":"Synced"}]}
                }
                """
            )!
            .AsObject();
        application["spec"]!["destination"] ??= new JsonObject { ["server"] = "https://kubernetes.default.svc" };
        Set.Cluster.Put("applications", application);
    }

    private void Forbid(string path) =>
        Server.On("GET", path, static call =>
            call.StatusAsync(403, "Forbidden", "applications is forbidden: User \"fake-user\" cannot list them")
        );

    private string Check(string name)
    {
        const string Text = "ForEach-Object { \"$($_.Result) $($_.Detail) => $($_.Fix)\" }";
        return $"{Shell.Ok($"Test-ConsulPetSet consul @kube | Where-Object Name -eq {name} | {Text}").Output[0]}";
    }
}
