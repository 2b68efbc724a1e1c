namespace ConsulPets.Cluster.Tests;

/// <summary>Clusters and sets that differ from the module's defaults.</summary>
public sealed class ManagedClusterScenario
{
    [SandboxFact]
    public void Secured_set_works_if_the_API_server_cannot_reach_the_Pods()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "blocked");
        using Shell shell = ns.OperatorShell();
        ns.Api.AddFault($$"""{"resource":"pods","subresource":"proxy","namespace":"{{ns.Name}}","effect":"hang"}""");
        shell.Ok($"New-ConsulPetSet consul @kube -Image $image -Secure -Wait {ShortTimers}");
        shell.Ok("Invoke-ConsulApi kv/a consul @kube -Method Put -Body 1");
        shell.Ok("Restart-ConsulPet consul-1 -PetSet consul @kube -Wait");
        Assert.Equal(
            "a",
            shell.One($"Save-ConsulSnapshot consul '{ns.Folder}' @kube | Get-ConsulSnapshotKey").Text("Key")
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Set_on_another_port_passes_the_quick_start_and_a_backup(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "port");
        using Shell shell = ns.OperatorShell();
        ns.Api.Create(ns.Fixture("other-port.yaml"));
        Use(shell);
    }

    // The test does what OpenShift's admission does.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Set_with_an_assigned_user_passes_the_quick_start_and_a_backup(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "user");
        using Shell shell = ns.OperatorShell();
        ns.Api.Patch(
            "namespaces",
            ns.Name,
            """{"metadata":{"annotations":{"openshift.io/sa.scc.uid-range":"1000680000/10000"}}}"""
        );
        using var roles = new AppliedRoles(ns);
        using (Shell creator = roles.Shell("operator"))
        {
            creator.Ok(
                $"New-ConsulPetSet consul @kube -Image $image -Secure -Replicas 1 -StorageSize 1Gi {ShortTimers}"
            );
        }

        Assert.DoesNotMatch(
            "runAsUser|runAsGroup|fsGroup",
            ns.Api.Get("statefulsets", "consul").At("spec.template").GetRawText()
        );

        // The server cannot start without a user, so only the objects are compared.
        ShellResult comparison = shell.Run("Compare-ConsulPetSet consul @kube");
        Assert.Empty(comparison.Output);
        Assert.Equal("ComparisonIncomplete", comparison.ErrorId);
        ns.Api.Patch(
            "statefulsets",
            "consul",
            """{"spec":{"template":{"spec":{"securityContext":{"runAsUser":1000680000,"fsGroup":1000680000}}}}}"""
        );
        ns.Api.KillPods(ns.Api.Names("pods"));
        Use(shell);
        Assert.Equal("1000680000", ns.Api.Run("consul-0", "id", "-u").Trim());
    }

    // The test does what the admission of AKS does.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Secured_set_becomes_ready_and_is_backed_up_with_a_proxy_that_leads_nowhere(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "proxy");
        using Shell shell = ns.OperatorShell();
        string[] names = ["http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY"];
        string variables = string.Join(
            ',',
            names.Select(static name => $$"""{"name":"{{name}}","value":"http://127.0.0.1:9"}""")
        );
        string Template(string container) =>
            $$$"""{"template":{"spec":{"containers":[{"name":"{{{container}}}","env":[{{{variables}}}]}]} } }""";
        shell.Ok($"New-ConsulPetSet consul @kube -Image $image -Secure -Replicas 1 -StorageSize 1Gi {ShortTimers}");
        ns.Api.Patch("statefulsets", "consul", $$"""{"spec":{{Template("consul")}}}""");
        ns.Api.KillPods(ns.Api.Names("pods"));
        shell.Ok(
            "Wait-ConsulPetSet consul @kube -For Updated -TimeoutSeconds 120; Wait-ConsulPetSet consul @kube; "
                + "Enable-ConsulBackup consul @kube -StorageSize 1Gi"
        );
        ns.Api.Patch(
            "cronjobs",
            "consul-backup",
            $$$"""{"spec":{"jobTemplate":{"spec":{{{Template("backup")}}} } } }"""
        );

        Assert.Equal(
            "True",
            shell.One("Enable-ConsulBackup consul @kube -RunNow -TimeoutSeconds 100").Text("IsTested")
        );
        Assert.Equal(
            2,
            ns.Api.List("pods")
                .Count(static pod =>
                    pod.At("spec").GetRawText().Contains("\"name\":\"https_proxy\"", StringComparison.Ordinal)
                )
        );
    }

    private static void Use(Shell shell)
    {
        shell.Ok("Wait-ConsulPetSet consul @kube -TimeoutSeconds 300");
        Assert.Equal("Leader", shell.One("Get-ConsulPet @kube").Text("RaftRole"));
        shell.Ok("Restart-ConsulPetSet consul @kube");
        shell.None("Test-ConsulPetSet consul @kube | Where-Object Result -in Failed, Unknown");
        Assert.Equal("True", shell.One("Enable-ConsulBackup consul @kube -StorageSize 1Gi -RunNow").Text("IsTested"));
    }
}
