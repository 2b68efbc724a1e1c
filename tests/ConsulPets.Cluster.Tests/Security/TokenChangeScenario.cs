using System.Management.Automation;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>Changes of a token that is in use, or that another command changes too.</summary>
public sealed class TokenChangeScenario
{
    private const string OneServer = $"-Replicas 1 -Secure {ShortTimers}";

    [Scenario(ClusterKind.Sandbox)]
    public async Task Concurrent_changes_of_one_token_take_turns(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "turns");
        using var other = new TestNamespace(cluster, "turns-app");
        using Shell first = ns.NewShell(ns.Cluster.AdminKubeConfig);
        using Shell second = ns.NewShell(ns.Cluster.AdminKubeConfig);
        first.Set("PSDefaultParameterValues", new DefaultParameterDictionary { ["*-Consul*:Namespace"] = ns.Name });
        second.Set("PSDefaultParameterValues", new DefaultParameterDictionary { ["*-Consul*:Namespace"] = ns.Name });
        first.Bootstrap("consul", OneServer);

        foreach (string name in new[] { "a", "b", "c" })
        {
            string command = $"New-ConsulToken {name} @kube -Confirm:$false";
            string reader = $"{command} -ReadKey z/";
            await RunTogetherAsync($"{reader} -SecretNamespace {ns.Name}", $"{reader} -SecretNamespace {other.Name}");
            Assert.Equal("2", $"{first.One($"(Get-ConsulToken {name} @kube).Secret.Count")}");

            await RunTogetherAsync($"{command} -ExpiresIn 1h", $"{command} -ExpiresIn 2h");
            Assert.Single(first.Ok($"Get-ConsulToken {name} @kube").Output);
        }

        Task RunTogetherAsync(string firstCommand, string secondCommand) =>
            Task.WhenAll(Task.Run(() => first.Ok(firstCommand)), Task.Run(() => second.Ok(secondCommand)));
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Concurrent_rotations_of_the_management_token_leave_one_token(ClusterKind cluster)
    {
        const string Rotate = "Update-ConsulManagementToken consul @kube";
        using var ns = new TestNamespace(cluster, "rotations");
        using Shell first = ns.OperatorShell();
        using Shell second = ns.OperatorShell();
        first.Bootstrap("consul", OneServer);

        ShellResult[] results = [.. new[] { first, second }.AsParallel().Select(static shell => shell.Run(Rotate))];

        Assert.Contains(results, static result => result.Errors.Count == 0);
        Assert.DoesNotContain(results, static result => result.ErrorId is "ConsulRequestFailed" or "PetSetChanged");
        Assert.Equal(2, first.Ok("Get-ConsulToken @kube").Output.Count);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Change_during_a_question_is_neither_undone_nor_left_behind(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "meanwhile");
        using Shell shell = ns.OperatorShell();
        using Shell colleague = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        shell.Ok("New-ConsulToken shop @kube -WriteKey z/; New-ConsulToken old @kube -WriteKey z/");

        shell.Host.OnQuestion = () => colleague.Ok("New-ConsulToken shop @kube -ReadKey z/ -Confirm:$false");
        PSObject token = shell.One($"New-ConsulToken shop @kube -SecretNamespace {ns.Name} -Confirm");
        Assert.Equal("key_prefix \"z/\":read", token.Text("Allows"));

        shell.Host.OnQuestion = () => colleague.Ok($"New-ConsulToken old @kube -SecretNamespace {ns.Name}");
        shell.Ok("Remove-ConsulToken old @kube -Confirm");
        Assert.DoesNotContain("consul-old", ns.Api.Names("secrets"));
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Token_waits_neither_for_a_rollout_nor_for_another_token(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "unrelated");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        foreach (string lease in new[] { "consul-consulpets", "consul-consulpets.token.other" })
        {
            ns.Api.Create(
                $$"""
                apiVersion: coordination.k8s.io/v1
                kind: Lease
                metadata: { name: {{lease}} }
                spec: { holderIdentity: colleague, leaseDurationSeconds: 60 }
                """
            );
        }

        shell.Ok("New-ConsulToken shop @kube -ReadKey shop/; Remove-ConsulToken shop @kube");

        Assert.Equal("colleague", $"{ns.Api.Get("leases", "consul-consulpets").At("spec.holderIdentity")}");
        Assert.Equal("colleague", $"{ns.Api.Get("leases", "consul-consulpets.token.other").At("spec.holderIdentity")}");
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Permission_is_removed_only_after_a_question_and_a_folder_needs_its_slash(ClusterKind cluster)
    {
        const int No = 1;
        using var ns = new TestNamespace(cluster, "loss");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        shell.Ok("'shop/a', 'both', 'both/a' | ForEach-Object { Set-ConsulKey $_ 1 @kube }");
        shell.Ok($"New-ConsulToken shop @kube -ReadKey shop/* -SecretNamespace {ns.Name}");
        string secret = ns.Api.Secret("consul-shop", "CONSUL_HTTP_TOKEN");
        shell.Host.Answer = No;

        shell.None("New-ConsulToken shop @kube -Lock");

        Assert.Contains("key_prefix \"shop/\":read", Assert.Single(shell.Host.Questions), StringComparison.Ordinal);
        Assert.Equal(200, ns.Api.ConsulStatus("consul-0", "kv/shop/a", secret));
        shell.One("New-ConsulToken shop @kube -WriteKey shop/ -Lock");
        shell.One("New-ConsulToken shop @kube -Lock -Confirm:$false");
        Assert.Equal(403, ns.Api.ConsulStatus("consul-0", "kv/shop/a", secret));

        Assert.Equal("InvalidArgument", shell.Run("New-ConsulToken folder @kube -ReadKey shop").ErrorId);
        shell.One("New-ConsulToken keys @kube -ReadKey both, sho, missing, 'a//b', '../c', '..'");
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Account_without_exec_and_Leases_revokes_tokens(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "noexec");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        shell.Ok("New-ConsulToken shop @kube -For Reader");
        string rules = ClusterRoleFile
            .Operator.Rules.Replace("\"pods/exec\",", null, StringComparison.Ordinal)
            .Replace("\"leases\"", "\"nothing\"", StringComparison.Ordinal);
        ns.Api.Patch("roles", TestNamespace.Account, $$"""{"rules":{{rules}}}""");
        CreateToken("application", """key_prefix "" { policy = "write" }""");
        CreateToken("agent", """node_prefix "" { policy = "write" }""");

        shell.Ok("Remove-ConsulToken shop, application @kube");

        Assert.Contains(
            "-Force",
            shell.Run("Remove-ConsulToken agent @kube").Errors[0].ErrorDetails.RecommendedAction,
            StringComparison.Ordinal
        );
        shell.Ok("Remove-ConsulToken agent @kube -Force");
        Assert.Equal(
            "TokenInUse",
            shell.Run("Get-ConsulToken @kube | Where-Object Secret | Remove-ConsulToken -Force").ErrorId
        );
        Assert.Equal(2, shell.Ok("Get-ConsulToken @kube").Output.Count);

        void CreateToken(string name, string policy)
        {
            ns.Api.PutConsul("consul-0", "acl/policy", JsonSerializer.Serialize(new { Name = name, Rules = policy }));
            ns.Api.PutConsul(
                "consul-0",
                "acl/token",
                $$"""{"Description":"{{name}}","Policies":[{"Name":"{{name}}"}]}"""
            );
        }
    }
}
