using System.Text.Json;
using ConsulPets.Operations;

namespace ConsulPets.Cluster.Tests;

/// <summary>What applications notice that use the servers through the client Service.</summary>
public sealed class ClientServiceScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Set_of_an_earlier_version_fails_no_new_connection_and_keeps_its_Pods(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "unlabeled");
        using Shell shell = ns.OperatorShell();
        CreateWithoutLabel(ns, shell);
        shell.Ok("Resize-ConsulPetSet consul 3 @kube");
        (string service, Dictionary<string, string> uids) = (Service(ns), ns.Api.PodUids());
        string[] replaced = ns.Cluster.TransfersLeadership ? [] : [shell.Leader()];

        // An election fails reads, however the server stops.
        using var client = new ClientWithoutRetries(ns);
        shell.Ok(
            $"Update-ConsulPetSet consul @kube -Image $other {(ns.Cluster.TransfersLeadership ? null : "-Canary")}"
        );
        client.AssertNoneFailed();
        shell.Ok("Update-ConsulPetSet consul @kube");

        Assert.Equal(replaced, ns.ReplacedPods(uids));
        Assert.All(ns.Api.List("pods"), static pod => Assert.True(IsLabeled(pod)));
        Assert.Equal(service, Service(ns));
        shell.None("Compare-ConsulPetSet consul @kube");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Service_keeps_its_servers_if_the_command_is_killed_and_Pods_are_lost(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "outside");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        string service = Service(ns);
        string update = $"Update-ConsulPetSet consul -Image {ns.Cluster.OtherConsulImage} -Canary";

        KillWithServerOutside(ns, update);
        string[] inside = Endpoints(ns);
        Assert.Equal(2, inside.Length);
        Dictionary<string, string> uids = ns.Api.PodUids();
        ns.Api.Delete("pods", inside[0]);
        Wait.Until(() => ns.ReplacedPods(uids).Any(), "the server does not stop");
        Wait.Until(() => Endpoints(ns).SequenceEqual(inside), "the new Pod does not return into the Service");

        shell.Ok($"{update} @kube");

        Assert.Equal(service, Service(ns));
        Wait.Until(() => Endpoints(ns).Length == 3, "a server stays outside");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Pinned_Service_is_reported_exported_and_restored_after_the_Pod_outside_is_lost(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "pinned");
        using Shell shell = ns.OperatorShell();
        CreateWithoutLabel(ns, shell);
        shell.Ok("Resize-ConsulPetSet consul 3 @kube");
        var data = new UserData(ns);
        string service = Service(ns);

        KillWithServerOutside(ns, "Update-ConsulPetSet consul -Image $other");
        JsonElement pinned = ns.Api.Get("services", "consul-client");
        string pin =
            $$"""{ "metadata": { "annotations": {{pinned.At("metadata.annotations")}} }, "spec": { "selector": {{pinned.At("spec.selector")}} } }""";
        string only = $"{pinned.At("spec.selector").GetProperty("statefulset.kubernetes.io/pod-name")}";
        string export = $"{shell.One("Export-ConsulPetSet consul @kube")}";
        Assert.Contains("name: consul-client", export, StringComparison.Ordinal);
        Assert.DoesNotMatch("pod-name|temporary-selector", export);

        Dictionary<string, string> uids = ns.Api.PodUids();
        ns.Api.Delete(
            "pods",
            ClusterApi.NameOf(
                ns.Api.List("pods").Single(static pod => $"{pod}".Contains("outside-service", StringComparison.Ordinal))
            )
        );
        Wait.Until(() => ns.ReplacedPods(uids).Any(), "the server does not stop");
        shell.WaitForCheck("Serving", "Warning", targets: ["consul-client"]);
        shell.Ok("Undo-ConsulPetSet consul @kube -ReplacePods");
        Assert.Equal(service, Service(ns));

        // Version 0.6.0 has left this state after the end of the operation.
        ns.Api.Patch("services", "consul-client", pin);
        shell.Fix(shell.WaitForCheck("Serving", "Warning", targets: ["consul-client"]));
        Assert.Equal(service, Service(ns));
        shell.WaitUntilStable();
        foreach (
            string command in (string[])
                [
                    "Update-ConsulPetSet consul",
                    $"Restart-ConsulPet {only} -Wait",
                    "Suspend-ConsulPetSet consul",
                    "Resume-ConsulPetSet consul",
                ]
        )
        {
            ns.Api.Patch("services", "consul-client", pin);
            shell.Ok($"{command} @kube");
            Assert.Equal(service, Service(ns));
        }

        Wait.Until(() => Endpoints(ns).Length == 3, "a server stays outside");
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public async Task Selector_of_a_running_update_is_neither_a_fault_nor_a_difference(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "narrowed");
        using Shell shell = ns.OperatorShell();
        using Shell watcher = ns.OperatorShell();
        CreateWithoutLabel(ns, shell);
        shell.Ok("Resize-ConsulPetSet consul 3 @kube");
        string service = Service(ns);

        Task update = Task.Run(() => shell.Ok("Update-ConsulPetSet consul @kube -Image $other"));
        Wait.Until(() => Service(ns) != service, "no server leaves the Service");
        do
        {
            Assert.Contains(
                "name: consul-client",
                $"{watcher.One("Export-ConsulPetSet consul @kube")}",
                StringComparison.Ordinal
            );
            watcher.None("Compare-ConsulPetSet consul @kube -WarningAction Ignore | Where-Object Kind -eq Service");
            watcher.None("Test-ConsulPetSet consul @kube | Where-Object Target -contains consul-client");
        } while (!update.IsCompleted);

        await update;
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Rollback_to_a_revision_without_the_selected_label_runs_only_after_the_suggested_command(
        ClusterKind cluster
    )
    {
        using var ns = new TestNamespace(cluster, "emptied");
        using Shell shell = ns.OperatorShell();
        CreateWithoutLabel(ns, shell);
        shell.Ok("Update-ConsulPetSet consul @kube -ServerConfig @{ log_level = 'warn' }");
        string file = Path.Combine(ns.Folder, "git.yaml");
        shell.Ok($"Export-ConsulPetSet consul @kube -GitOps -Path {file} -WarningAction Ignore");
        ns.Api.Patch(
            "statefulsets",
            "consul",
            """{ "spec": { "updateStrategy": { "type": "OnDelete", "rollingUpdate": null } } }"""
        );
        new Kubectl(ns).Run($"apply --filename {file}");

        ShellResult refused = shell.Run("Undo-ConsulPetSet consul @kube -Force");

        Assert.Equal("ServiceWouldBeEmpty", refused.ErrorId);
        shell.Paste(refused.Errors[0].ErrorDetails.RecommendedAction.Split("run: ")[^1]);
        shell.Ok("Undo-ConsulPetSet consul @kube -Force -WarningAction Ignore");
        Assert.False(IsLabeled(ns.Api.Get("pods", "consul-0")));
        shell.WaitForCheck("Serving", "Passed");
        Wait.Until(() => Endpoints(ns).Length == 1, "the Service is empty");
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Plan_and_result_name_the_invalidated_sessions_and_lost_services(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "affected");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        string file = Path.Combine(ns.Folder, "before.snap");
        shell.Ok($"Save-ConsulSnapshot consul {file} @kube");
        ns.Api.PutConsul("consul-2", "agent/service/register", """{ "Name": "web" }""");
        ns.Api.PutConsul("consul-2", "session/create", """{ "Name": "pg-p1" }""");
        ns.Api.PutConsul("consul-0", "session/create", """{ "Name": "Vault Lock" }""");
        Wait.Until(
            () => ns.Api.GetConsul("consul-0", "catalog/service/web").GetArrayLength() == 1,
            "the service is not in the catalog"
        );

        Assert.Contains(
            "consul-2 holds the session 'pg-p1'. It is invalidated when the server's Pod is deleted.",
            Shown("Restart-ConsulPetSet consul @kube -WhatIf"),
            StringComparison.Ordinal
        );
        Assert.Matches(
            "registered on consul-2 end with that server: web",
            Shown("Resize-ConsulPetSet consul 1 @kube -WhatIf")
        );
        Assert.Matches(
            @"This has invalidated the session 'pg-p1'\. The services .*: web",
            Shown("Resize-ConsulPetSet consul 1 @kube")
        );
        string restore = $"Restore-ConsulSnapshot {file} consul @kube -SkipTest -PreviousPath {ns.Folder}";
        Assert.Contains(
            "Applications hold the session 'Vault Lock'",
            Shown($"{restore} -WhatIf"),
            StringComparison.Ordinal
        );
        Assert.Contains("This has invalidated the session 'Vault Lock'", Shown(restore), StringComparison.Ordinal);

        string Shown(string command) =>
            string.Join(' ', shell.Show(command).Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries));
    }

    // Creates one server as version 0.5 did.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public void Server_that_restarts_because_the_token_cannot_reload_it_leaves_the_Service_first(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "noreload");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Acl {ShortTimers}");
        string token = ns.CreateAclToken(
            "weak",
            DocumentedPolicy("operator")
                .Replace("agent_prefix \"\" { policy = \"write\" }", "agent_prefix \"\" { policy = \"read\" }")
        );

        ShellResult result = shell.Ok(
            "Update-ConsulPetSet consul @kube -ServerConfig @{ log_level = 'debug' } -Token $token -Verbose",
            ("token", new System.Net.NetworkCredential(null, token).SecurePassword)
        );

        (int, int) counts = (result.CountWrites("RestartInPlace"), result.CountWrites("LeaveService"));
        Assert.True(counts == (3, 3), string.Join('\n', result.Verbose));
    }

    private static void CreateWithoutLabel(TestNamespace ns, Shell shell)
    {
        shell.Ok("New-ConsulPetSet consul @kube -Image $image -StorageSize 1Gi -Replicas 1");
        ns.Api.Patch(
            "statefulsets",
            "consul",
            """{ "spec": { "template": { "metadata": { "labels": { "consulpets.io/serving": null } } } } }"""
        );
        Wait.Until(() => ns.Api.List("pods") is [var pod] && !IsLabeled(pod), "the Pod keeps the label");
        shell.WaitUntilStable();
    }

    internal static void KillWithServerOutside(TestNamespace ns, string command) =>
        Assert.NotNull(
            KilledProcess.Run(
                ns,
                command,
                Enum.GetNames<OperationStepKind>().Except([nameof(OperationStepKind.LeaveService)])
            )
        );

    private static bool IsLabeled(JsonElement pod) =>
        pod.At("metadata.labels").TryGetProperty("consulpets.io/serving", out _);

    private static string Service(TestNamespace ns) => ns.Api.Get("services", "consul-client").At("spec").GetRawText();

    private static string[] Endpoints(TestNamespace ns) =>
        [
            .. from slice in ns
                .Api.Get(
                    $"/apis/discovery.k8s.io/v1/namespaces/{ns.Name}/endpointslices?labelSelector=kubernetes.io/service-name=consul-client"
                )
                .At("items")
                .EnumerateArray()
            from endpoint in slice.At("endpoints").EnumerateArray()
            where endpoint.At("conditions.ready").GetBoolean()
            orderby $"{endpoint.At("targetRef.name")}"
            select $"{endpoint.At("targetRef.name")}",
        ];
}
