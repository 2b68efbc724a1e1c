using System.Management.Automation;
using System.Text.Json.Nodes;
using ConsulPets.Fakes;
using static ConsulPets.Tests.Hazards.ServiceHazards;

namespace ConsulPets.Tests.Hazards;

/// <summary>
/// Selectors that leave servers out. <see cref="HazardTable"/> has the plans and the refusals of each command.
/// </summary>
public sealed class ServiceSelectorTests : IAsyncLifetime
{
    private const string Check = "Test-ConsulPetSet consul @kube | Where-Object Name -eq Serving";
    private const string Compare = "Compare-ConsulPetSet consul @kube | Where-Object Kind -eq Service";
    private const string Export = "Export-ConsulPetSet consul @kube";
    private const string Update = "Update-ConsulPetSet consul @kube -Confirm:$false";
    private const string Lease = ".*/leases/consul-consulpets";

    private HazardSet set = null!;

    public async Task InitializeAsync() => set = await HazardSet.StartAsync();

    public async Task DisposeAsync() => await set.DisposeAsync();

    [Theory]
    [InlineData(PodName, "consul-1")]
    [InlineData(Serving, "true")]
    public void Temporary_selector_is_reported_never_exported_and_restored_by_an_update_without_changes(
        string label,
        string value
    )
    {
        string export = Text(Export);
        set.NarrowService(label, value);

        Assert.Matches($"Warning: .*'consul-client'.*{label}={value}", Text(Check));
        Assert.Equal($"spec.selector['{label}']", Text($"({Compare}).Path"));
        Assert.Equal(export, Text(Export));

        Assert.Empty(set.Shell.Ok(Update).Warnings);
        Assert.Null(set.Set.Cluster.Find("default", "services", "consul-client")!["spec"]!["selector"]![label]);
        Assert.Equal("Passed", Text($"({Check}).Result"));
    }

    // The time in the Lease is old, because the clock of its holder is wrong.
    [Theory]
    [InlineData(true, "Passed")]
    [InlineData(false, "Warning")]
    [Trait(Tier.Trait, Tier.CI)]
    public void Temporary_selector_is_a_fault_only_if_nobody_renews_the_Lease(bool isRenewed, string result)
    {
        StartRestart();
        int version = 1;
        const string Spec =
            """{"holderIdentity":"other","leaseDurationSeconds":15,"renewTime":"2001-01-01T00:00:00Z"}""";
        set.Server.On("GET", Lease, call =>
            call.AnswerAsync(
                200,
                $$"""{"metadata":{"resourceVersion":"{{(isRenewed ? ++version : version)}}"},"spec":{{Spec}} }"""
            )
        );

        Assert.Equal(result, Text($"({Check}).Result"));
        Assert.Equal(isRenewed, Text(Compare).Length == 0);
    }

    [Fact]
    public void Account_that_cannot_read_the_Lease_gets_a_warning_when_no_server_is_outside()
    {
        StartRestart();
        Forbid("GET", Lease);
        Assert.Matches("Passed: .*pod-name=consul-1", Text(Check));

        set.Change("pods", "consul-2", static pod => pod["metadata"]!["annotations"] = new JsonObject());
        Assert.Equal("Warning", Text($"({Check}).Result"));
    }

    [Fact]
    public void Account_that_cannot_restore_the_selector_does_not_stop_the_selected_server()
    {
        set.NarrowService();
        Forbid("PATCH", ".*/services/consul-client");

        Assert.Equal(
            "ServiceWouldBeEmpty",
            set.Shell.Run("Restart-ConsulPet consul-1 @kube -Confirm:$false -TimeoutSeconds 5").ErrorId
        );
        Assert.NotNull(set.Set.Cluster.Find("default", "pods", "consul-1"));
        set.Shell.Ok("Restart-ConsulPet consul-2 @kube -Confirm:$false -TimeoutSeconds 5");
    }

    [Theory]
    [InlineData("Restart-ConsulPet consul-2 @kube -Confirm:$false -TimeoutSeconds 5", null)]
    [InlineData("Restart-ConsulPet consul-1 @kube -Confirm:$false -TimeoutSeconds 5", "ServiceWouldBeEmpty")]
    [InlineData(Update, null)]
    public void Command_that_cannot_restore_the_selector_warns_once_with_the_fix(string command, string? error)
    {
        set.NarrowService();
        Forbid("PATCH", ".*/services/consul-client");

        ShellResult result = set.Shell.Run(command);

        Assert.Equal(error, result.ErrorId);
        Assert.Matches("'consul-client'.*consul-1.*Permission denied.*kubectl patch", Assert.Single(result.Warnings));
    }

    [Fact]
    public void Script_that_stops_at_warnings_still_gets_the_error_of_the_command()
    {
        set.NarrowService();
        Forbid("PATCH", ".*/services/consul-client");

        ShellResult result = set.Shell.Run("Restart-ConsulPet consul-1 @kube -Confirm:$false -WarningAction Stop");

        Assert.Equal("ServiceWouldBeEmpty", result.ErrorId);
        Assert.Matches("WARNING: .*'consul-client'", set.Shell.Host.Screen);
    }

    [Fact]
    public async Task Ctrl_C_does_not_hide_a_selector_that_cannot_be_restored()
    {
        set.NarrowService();
        Forbid("PATCH", ".*/services/consul-client");
        var never = new TaskCompletionSource();
        set.Server.Delay("POST", ".*/eviction", never.Task);

        using PowerShell running = set.Shell.Create("Restart-ConsulPet consul-2 @kube -Confirm:$false");
        running.BeginInvoke();
        await set.Server.WaitForRequestsAsync(static request =>
            request.Path.EndsWith("/eviction", StringComparison.Ordinal) && !request.IsDryRun
        );
        await Task.Run(running.Stop).WaitAsync(DeadlineClock.HangLimit);
        never.SetResult();

        Assert.Matches("WARNING: .*'consul-client'.*kubectl patch", set.Shell.Host.Screen);
    }

    [Fact]
    public void Failed_command_warns_that_Autopilot_still_has_its_temporary_setting()
    {
        const string Restart = "Restart-ConsulPetSet consul @kube -Confirm:$false -TimeoutSeconds 5";
        Forbid("POST", ".*/eviction");
        Assert.Empty(set.Shell.Run(Restart).Warnings);
        set.Set.Consul.Autopilot["CleanupDeadServers"] = false;
        set.Set.Change(static workload =>
        {
            JsonNode annotations = workload["metadata"]!["annotations"]!;
            JsonNode state = JsonNode.Parse((string)annotations["consulpets.io/operation"]!)!;
            state["borrowed"]!["cleanupDeadServers"] = true;
            annotations["consulpets.io/operation"] = state.ToJsonString();
        });
        set.Server.On("PUT", ".*/v1/operator/autopilot/configuration", 403, "Permission denied");

        ShellResult result = set.Shell.Run(Restart);

        Assert.Equal("ConsulPermissionDenied", result.ErrorId);
        Assert.Matches("Set-ConsulAutopilot consul -CleanupDeadServers", Assert.Single(result.Warnings));
    }

    [Theory]
    [InlineData("silent")]
    [InlineData("silent without a leader")]
    [InlineData("not ready without a leader")]
    [InlineData("deleting")]
    [InlineData("missing")]
    [InlineData("silent while the Lease cannot be read")]
    public void Serving_says_that_DNS_is_down_if_the_selected_server_is(string state)
    {
        set.NarrowService();
        switch (state)
        {
            case "silent":
                set.Set.DeadPods.Add("consul-1");
                break;
            case "silent without a leader":
                set.Set.DeadPods.Add("consul-1");
                set.Set.Consul.Leader = null;
                break;
            case "not ready without a leader":
                Array.ForEach(["consul-0", "consul-1", "consul-2"], pod => set.Set.SetReady(pod, isReady: false));
                set.Set.Consul.Leader = null;
                break;
            case "deleting":
                set.Change("pods", "consul-1", static pod =>
                    pod["metadata"]!["deletionTimestamp"] = "2026-11-22T20:00:00Z"
                );
                break;
            case "missing":
                set.Set.Cluster.Remove("default", "pods", "consul-1");
                break;
            default:
                StartRestart();
                Forbid("GET", Lease);
                set.Set.DeadPods.Add("consul-1");
                break;
        }

        Assert.Matches("Failed: .*consul-1.*DNS is down now", Text(Check));
        Assert.Matches("kubectl patch", Text($"({Check}).Fix"));
    }

    [Fact]
    public void Serving_only_warns_if_the_selected_server_responds_or_no_server_can_be_asked()
    {
        set.NarrowService();
        set.Set.DeadPods.Add("consul-2");
        Assert.Equal("Warning", Text($"({Check}).Result"));

        set.Set.DeadPods.UnionWith(["consul-0", "consul-1"]);
        Assert.Equal("Warning", Text($"({Check}).Result"));
    }

    [Theory]
    [InlineData("consul-client", "-Label @{ tier = $null }", "ServiceWouldBeEmpty")]
    [InlineData("consul", "-Label @{ tier = 'a' }", "ServiceWouldBeEmpty")]
    [InlineData("consul-client", "-Label @{ tier = 'a' } -Canary", null)]
    [InlineData("consul-client", "-Label @{ other = 'a' }", null)]
    public void Change_of_a_label_is_refused_only_if_a_Service_loses_all_servers(
        string service,
        string change,
        string? error
    )
    {
        set.AddLabel("tier", "b");
        set.Select("tier", "b", service);

        Assert.Equal(error, set.Shell.Run($"{Update} {change} -WhatIf").ErrorId);
    }

    [Fact]
    public void Servers_can_leave_a_Service_that_has_other_ready_Pods()
    {
        set.AddLabel("tier", "b");
        set.AddOtherSet();
        set.Change("pods", "green-0", static pod => pod["metadata"]!["labels"]!["tier"] = "b");
        set.Change("services", "consul-client", static service =>
            service["spec"]!["selector"] = new JsonObject { ["tier"] = "b" }
        );

        set.Shell.Ok($"{Update} -Label @{{ tier = $null }} -WhatIf");
    }

    [Theory]
    [InlineData("Update-ConsulPetSet", "tier", "ServiceWouldBeEmpty")]
    [InlineData("Update-ConsulPetSet", Serving, "ServiceWouldBeEmpty")]
    [InlineData("Restart-ConsulPetSet", Serving, "PetSetIsUpdating")]
    [InlineData("Suspend-ConsulPetSet", Serving, "PetSetIsUpdating")]
    public void Template_from_which_another_tool_has_removed_a_selected_label_is_not_rolled_out(
        string command,
        string label,
        string error
    )
    {
        set.AddLabel(label, "true");
        set.Select(label, "true");
        set.WriteTemplate(template => template["metadata"]!["labels"]!.AsObject().Remove(label));

        Assert.Equal(error, set.Shell.Run($"{command} consul @kube -WhatIf").ErrorId);
    }

    [Fact]
    public void Temporary_selector_does_not_prevent_a_rollback()
    {
        set.AddLabel(Serving, "true");
        set.NarrowService(Serving, "true");

        set.Shell.Ok("Undo-ConsulPetSet consul @kube -WhatIf");
    }

    [Fact]
    public void Export_for_Git_selects_the_label_only_if_the_Pods_have_it()
    {
        Assert.Equal(1, Occurrences());
        set.AddLabel(Serving, "true");
        Assert.Equal(2, Occurrences());

        int Occurrences() => Text($"{Export} -GitOps").Split(Serving).Length - 1;
    }

    private string Text(string script) => string.Concat(set.Shell.Ok(script).Output);

    private void Forbid(string method, string path) =>
        set.Server.On(method, path, static call => call.StatusAsync(403, "Forbidden", "Permission denied"));

    // The restart ends at its first eviction, and stays unfinished.
    private void StartRestart()
    {
        Forbid("POST", ".*/eviction");
        set.Shell.Run("Restart-ConsulPetSet consul @kube -Confirm:$false -TimeoutSeconds 5");
        set.NarrowService();
        set.Change("pods", "consul-2", static pod =>
            pod["metadata"]!["annotations"] = new JsonObject { ["consulpets.io/outside-service"] = "true" }
        );
    }
}
