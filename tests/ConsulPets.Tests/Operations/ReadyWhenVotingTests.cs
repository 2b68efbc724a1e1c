using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Operations;

public sealed class ReadyWhenVotingTests : RevisionsTest
{
    private const string Budget = "Test-ConsulPetSet consul @kube | Where-Object Name -eq Budget";

    [Fact]
    public void Budget_passes_and_names_the_command_that_makes_a_drain_safe()
    {
        Set.AddBudget();

        dynamic check = Shell.Ok(Budget)[0];

        Assert.Equal(("Passed", null), ($"{check.Result}", (string?)check.Fix));
        string[] parts = ((string)check.Detail).Split("run: ");
        Assert.Contains("Before each drain", parts[0], StringComparison.Ordinal);
        Assert.Contains(
            "readinessProbe.exec.command is added",
            Shell.Show($"{parts[1]} -WhatIf"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Set_of_Helm_gets_a_patch_and_does_not_change()
    {
        Set.Change(static set => set["metadata"]!["labels"]!["app.kubernetes.io/managed-by"] = "Helm");

        ShellResult result = Shell.Ok("Update-ConsulPetSet consul -ReadyWhenVoting @kube -Confirm:$false");

        Assert.Matches(
            @"kind: StatefulSet[\s\S]*- name: consul\s+startupProbe:[\s\S]*/v1/agent/self",
            $"{Assert.Single(result.Output)}"
        );
        Assert.Contains(
            "kubectl patch statefulsets consul --patch-file",
            Assert.Single(result.Warnings),
            StringComparison.Ordinal
        );
        Assert.Empty(Server.Writes);
    }

    [Theory]
    [InlineData(false, "{}", "A drain is safe:")]
    [InlineData(true, """{"acl":{"tokens":{"agent_recovery":"x"}}}""", "A drain is safe:")]
    [InlineData(true, "{}", "wait until all servers vote. ACLs prevent the readiness probe")]
    public void Budget_and_the_command_decide_whether_the_probe_of_a_chart_lacks_its_token(
        bool hasAcls,
        string secret,
        string verdict
    )
    {
        AddPatchOfHelm("http://127.0.0.1:8500");
        Set.Consul.Settings["ACLsEnabled"] = hasAcls;
        Set.PutSecret("consul-server-secrets", "secrets.json", secret);

        Assert.Contains(verdict, (string)Shell.Ok(Budget)[0].Detail, StringComparison.Ordinal);
        Assert.Equal(
            verdict.Contains("ACLs", StringComparison.Ordinal),
            Shell.Ok("Update-ConsulPetSet consul -ReadyWhenVoting @kube -WhatIf").Warnings.Any()
        );
    }

    [Fact]
    public void Budget_does_not_call_a_drain_safe_without_a_leader()
    {
        AddPatchOfHelm("http://127.0.0.1:8500");
        Set.Consul.Leader = null;

        string detail = Shell.Ok(Budget)[0].Detail;

        Assert.EndsWith("Before a drain, make sure that Consul has a leader.", detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Patch_that_asks_a_closed_port_is_replaced_with_one_for_both_protocols()
    {
        AddPatchOfHelm("https://127.0.0.1:8501");
        Assert.Matches(
            @"http://127.0.0.1:8500.*https://127.0.0.1:8501",
            $"{Assert.Single(Shell.Ok("Update-ConsulPetSet consul -ReadyWhenVoting @kube").Output)}"
        );
    }

    [Theory]
    [InlineData("OrderedReady", true, "one after another")]
    [InlineData("Parallel", false, "lists only ready Pods")]
    public void Probe_is_refused_if_the_set_could_not_start_with_it(string policy, bool publishes, string reason)
    {
        Set.Change(set => set["spec"]!["podManagementPolicy"] = policy);
        JsonObject service = JsonNode
            .Parse("""{"metadata":{"name":"consul","namespace":"default"},"spec":{}}""")!
            .AsObject();
        service["spec"]!["publishNotReadyAddresses"] = publishes;
        Set.Cluster.Put("services", service);

        Assert.Contains(
            reason,
            $"{Refused("Update-ConsulPetSet consul -ReadyWhenVoting", "ProbeNotSupported")}",
            StringComparison.Ordinal
        );
    }

    private void AddPatchOfHelm(string address)
    {
        Set.AddBudget();
        Set.Change(set =>
        {
            set["metadata"]!["labels"]!["app.kubernetes.io/managed-by"] = "Helm";
            set["spec"]!["template"]!["spec"]!["containers"]![0]!["startupProbe"] = JsonNode.Parse(
                $$$"""{"exec":{"command":["Suffrage:Voter {{{address}}}"]}}"""
            );
        });
    }
}
