using System.Management.Automation;
using System.Management.Automation.Language;
using ConsulPets.Fakes;
using ConsulPets.Tests.Contract;

namespace ConsulPets.Tests.Diagnostics;

/// <summary>Test-ConsulPetSet.</summary>
public sealed class TestConsulPetSetTests : FakeShellTest
{
    [Theory]
    [InlineData("", "shop/other")]
    [InlineData("other", "shop/other")]
    [InlineData("none*", "")]
    public void AllNamespaces_checks_the_sets_of_other_namespaces(string name, string expected)
    {
        _ = new FakePetSet(Server, 3, "other", "shop");

        ShellResult result = Shell.Ok(
            $"Test-ConsulPetSet {name} @kube -AllNamespaces | Where-Object Name -eq Leader | "
                + "ForEach-Object { $_.Namespace + '/' + $_.PetSet }"
        );

        Assert.Equal(expected, string.Join(' ', result.Output));
    }

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Set.AddBudget();
    }

    [Fact]
    public void Healthy_set_passes_all_checks()
    {
        IReadOnlyList<PSObject> checks = Shell.Ok("Test-ConsulPetSet consul @kube").Output;
        Assert.All(checks, static check =>
            Assert.True(
                Text(check, "Result") is "Passed" or "Skipped" || Text(check, "Name") is "Spread",
                check.ToString()
            )
        );
        Assert.Contains("Leader", checks.Select(static check => Text(check, "Name")));
        Assert.Equal(true, Assert.Single(Shell.Ok("Test-ConsulPetSet consul @kube -Quiet").Output).BaseObject);
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void Quiet_returns_false_for_failures_and_unknown_results_but_not_for_warnings()
    {
        Set.AddClaim(7);
        Set.Consul.SetMinQuorum(0);
        Assert.True(Quietly());
        Set.Consul.MissingPermissions.Add("operator:read");
        Assert.False(Quietly());
        Set.Consul.MissingPermissions.Clear();
        Assert.True(Quietly());
        Set.Consul.Fail(1, 2);
        Assert.False(Quietly());
    }

    [Theory]
    [InlineData("Test-ConsulPetSet none-such @kube -Quiet", "PetSetNotFound")]
    [InlineData("'none-such', 'consul' | Test-ConsulPetSet @kube -Quiet", "PetSetNotFound")]
    [InlineData("'consul', 'none-such' | Test-ConsulPetSet @kube -Quiet", "PetSetNotFound")]
    [InlineData("Test-ConsulPetSet none-* @kube -Quiet", null)]
    [InlineData("@() | Test-ConsulPetSet @kube -Quiet", null)]
    public void Quiet_returns_false_if_nothing_was_checked(string command, string? errorId)
    {
        ShellResult result = Shell.Run(command);
        Assert.Equal(errorId, result.ErrorId);
        Assert.Equal(false, Assert.Single(result.Output).BaseObject);
    }

    [Fact]
    public void Checks_can_be_piped_to_commands_for_their_set()
    {
        Set.Consul.SetMinQuorum(3);
        Assert.Equal(
            ["MinQuorum"],
            Shell
                .Ok("Get-ConsulPetSet @kube | Test-ConsulPetSet | Where-Object { $_.Fix -like 'Set-*' }")
                .Output.Select(static check => Text(check, "Name"))
        );
        Assert.Equal(
            ["consul-0", "consul-1", "consul-2"],
            Shell
                .Ok("Test-ConsulPetSet @kube | Where-Object Name -eq MinQuorum | Get-ConsulPet")
                .Output.Select(static pet => Text(pet, "Name"))
        );
    }

    [Fact]
    public void Table_shows_failures_first_with_the_suggested_command()
    {
        Set.Consul.Members[2] = Set.Consul.Members[2] with { Status = 4 };
        Set.Cluster.Remove("default", "poddisruptionbudgets", "consul");
        string[] lines =
        [
            .. Shell
                .Show("Test-ConsulPetSet consul @kube 6>$null")
                .Split('\n')
                .Select(static line => line.TrimEnd())
                .Where(static line => line.Length > 0),
        ];
        Assert.Equal("   PetSet: default/consul", lines[0]);
        Assert.Matches("^Result +Name +Detail$", lines[1]);
        Assert.Matches(
            "^Failed +Quorum +2 of 3 voters.*\n( .*\n)*"
                + "Failed +Members +Failed in gossip: consul-2.*\n +> Wait-ConsulPetSet consul -For Stable -KubeConfig",
            string.Join('\n', lines[3..])
        );
        Assert.DoesNotContain(lines, static line => line.EndsWith('>'));
        Assert.Contains(lines, static line =>
            line.StartsWith("Passed  Leader          consul-0 is the leader", StringComparison.Ordinal)
        );
        Assert.All(lines, static line => Assert.True(line.Length <= 100, line));
        Assert.All(lines, static line => Assert.DoesNotContain("…", line, StringComparison.Ordinal));
    }

    [Fact]
    public void Missing_permission_to_read_nodes_is_reported_and_other_checks_run()
    {
        Set.Cluster.Change("default", "pods", "consul-2", static pod => pod["spec"]!["nodeName"] = null);
        Server.FailNext(
            9,
            "GET",
            "/api/v1/nodes",
            403,
            """{"kind":"Status","status":"Failure","reason":"Forbidden","message":"nodes is forbidden: User \u0022reader\u0022 cannot list","code":403}"""
        );
        PSObject nodes = Shell.Ok("Test-ConsulPetSet consul @kube | Where-Object Name -eq Nodes").Output.Single();
        Assert.Equal("Skipped", Text(nodes, "Result"));
        Assert.Contains("verb 'list' on 'nodes' in the cluster", Text(nodes, "Detail"), StringComparison.Ordinal);
    }

    [Fact]
    public void Suggested_commands_use_existing_cmdlets_and_parameters()
    {
        Set.AddStaleMember(7, isPeer: true);
        Set.AddClaim(7);
        Set.Consul.SetMinQuorum(3);
        Set.Consul.Fail(1);
        Set.Consul.Members[1] = Set.Consul.Members[1] with { Build = "1.20.1:abc" };
        Set.Cluster.Remove("default", "poddisruptionbudgets", "consul");
        Set.Change(static set =>
            set["spec"]!["updateStrategy"] = new System.Text.Json.Nodes.JsonObject
            {
                ["rollingUpdate"] = new System.Text.Json.Nodes.JsonObject { ["partition"] = 2 },
            }
        );
        string[] fixes =
        [
            .. Shell
                .Ok("(Test-ConsulPetSet consul @kube).Fix")
                .Output.Select(static fix => fix?.ToString())
                .OfType<string>(),
        ];
        Assert.True(fixes.Length >= 3, string.Join('\n', fixes));
        Assert.All(fixes, static fix =>
        {
            ScriptBlockAst script = Parser.ParseInput(fix, out _, out ParseError[] errors);
            Assert.True(errors.Length == 0, fix);
            foreach (
                CommandAst command in script
                    .FindAll(static node => node is CommandAst, searchNestedScriptBlocks: true)
                    .Cast<CommandAst>()
            )
            {
                if (
                    ExportedCommands.Cmdlets.FirstOrDefault(cmdlet => cmdlet.Name == command.GetCommandName()) is
                    { } known
                )
                {
                    Assert.All(command.CommandElements.OfType<CommandParameterAst>(), parameter =>
                        Assert.Contains(parameter.ParameterName, known.Parameters.Keys)
                    );
                }
                else
                {
                    Assert.Contains(
                        command.GetCommandName(),
                        new[] { "kubectl", "Where-Object", "Format-List", "Read-Host", "Set-ConsulAutopilot" }
                    );
                }
            }
        });
    }

    private bool Quietly() => (bool)Shell.Ok("Test-ConsulPetSet consul @kube -Quiet").Output.Single().BaseObject;

    private static string Text(PSObject item, string property) =>
        item.Properties[property].Value?.ToString() ?? string.Empty;
}
