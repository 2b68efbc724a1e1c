using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>Test-ConsulToken.</summary>
public sealed class TokenTestScenario
{
    private const string OneServer = $"-Replicas 1 -Secure {ShortTimers}";

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Denial_shows_the_rules_and_its_fix_keeps_the_other_permissions(ClusterKind cluster)
    {
        const string Test = "Test-ConsulToken shop @kube -ReadKey billing/a -WriteKey worker/ -Service web -Lock";
        using var ns = new TestNamespace(cluster, "can-i");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        shell.Ok("$global:shop = New-ConsulToken shop @kube -ReadKey billing -WriteKey worker/ -ExpiresIn 1h");
        shell.Ok("Set-ConsulKey billing/a 1 @kube");

        Assert.Equal("Denied Allowed Denied Denied", Results(shell, Test));
        Assert.Matches("(?s)shop of .*ReadKey billing/a +Denied +key \"billing\":read.*Fix: New", shell.Show(Test));
        Assert.Equal("False", $"{shell.One($"{Test} -Quiet")}");
        Assert.Equal("Denied", Results(shell, "Get-ConsulToken shop @kube | Test-ConsulToken -Lock"));
        Assert.Equal("Allowed", Results(shell, "Get-ConsulPetSet @kube | Test-ConsulToken -Lock"));
        Assert.Equal("Denied", Results(shell, "Test-ConsulToken @kube -Anonymous -ReadKey billing/"));
        Assert.Equal(
            "Allowed Denied",
            Results(shell, "Test-ConsulToken @kube -Token $shop.Token -WriteKey worker/* -Lock")
        );

        shell.Ok(shell.Ok(Test).Output[0].Text("Fix"));

        Assert.Equal("True", $"{shell.One($"{Test} -Quiet")}");
        Assert.Equal(shell.One("$shop").Text("AccessorId"), shell.One("Get-ConsulToken shop @kube").Text("AccessorId"));
    }

    [Scenario(ClusterKind.Sandbox, NeedsConsul = "1.11")]
    public void Prefix_is_allowed_only_if_Consul_shows_that_it_hides_nothing(ClusterKind cluster)
    {
        const string Rules = """
            key_prefix "" { policy = "read" } key "a/deep/secret" { policy = "deny" } session "" { policy = "write" }
            """;
        using var ns = new TestNamespace(cluster, "hidden");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        shell.Ok("'a/open', 'a/deep/secret', 'b/open' | ForEach-Object { Set-ConsulKey $_ 1 @kube }");
        shell.Set("application", ns.CreateAclToken("app", Rules));
        ns.Api.PutConsul("consul-0", "acl/role", """{"Name":"team","Policies":[{"Name":"app"}]}""");
        ns.Api.PutConsul(
            "consul-0",
            "acl/token/00000000-0000-0000-0000-000000000002",
            """{"Roles":[{"Name":"team"}]}"""
        );
        const string Keys = "@kube -ReadKey a/, b/, empty/, a/open";

        Assert.Equal("Denied Allowed Allowed Allowed", Results(shell, $"Test-ConsulToken {Keys} -Token $application"));
        Assert.Equal("Unknown Unknown Unknown Allowed", Results(shell, $"Test-ConsulToken {Keys} -Anonymous"));
        Assert.Equal("False", $"{shell.One("Test-ConsulToken @kube -Anonymous -ReadKey b/ -Quiet")}");
        PSObject denial = shell.One("Test-ConsulToken @kube -Anonymous -Lock");
        Assert.Equal("session \"\":write (policy app)", denial.Text("Rules"));
        Assert.Equal(70, shell.Ok("Test-ConsulToken @kube -Service (1..70)").Output.Count);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Gate_stays_closed_if_nothing_was_tested(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "can-i-gate");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        string[] arguments =
        [
            "missing -Lock",
            "$unset -Lock",
            "-ReadKey $unset",
            "-ReadKey a*",
            "",
            "-Token unknown -Lock",
        ];

        const string Row = "[pscustomobject]@{ Name = 'shop'; PetSet = 'consul' }";
        Assert.Equal("InvalidArgument", shell.Run($"{Row} | Test-ConsulToken @kube -Lock").ErrorId);
        Assert.All(arguments, argument =>
        {
            ShellResult result = shell.Run($"if (-not (Test-ConsulToken {argument} @kube -Quiet)) {{ 'closed' }}");
            Assert.NotEmpty(result.Errors);
            Assert.Equal("closed", $"{Assert.Single(result.Output)}");
        });
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Set_without_ACLs_allows_everything(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "can-i-open");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");

        Assert.Equal("Allowed Allowed", Results(shell, "Test-ConsulToken @kube -ReadKey a/ -Lock"));
    }

    private static string Results(Shell shell, string command) =>
        string.Join(' ', shell.Ok(command).Output.Select(static result => result.Text("Result")));
}
