namespace ConsulPets.Cluster.Tests;

/// <summary>Runs the example for keys and services in docs/commands.md.</summary>
public sealed class OrdinaryDayScenario
{
    private const string SickInstance = """
        {"Node":"outside","Address":"192.0.2.1","Service":{"Service":"web","Port":80},
         "Check":{"Name":"http","Status":"critical","ServiceID":"web","Output":"refused"}}
        """;

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsulCommand = true)]
    public void Commands_work_for_an_open_set(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "day");
        using Shell shell = ns.OperatorShell();
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");

        Assert.DoesNotContain("ACL token", AssertCommandsWork(ns, "consul"), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsulCommand = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Commands_work_for_a_secured_set(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "secureday");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");

        Assert.Matches("To log in.*(clipboard|New-ConsulToken show-consul-ui)", AssertCommandsWork(ns, "consul"));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Suggested_update_turns_the_UI_on(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "noui");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-ServerConfig @{ ui = $false }");

        ShellResult refusal = shell.Run("Show-ConsulUI consul @kube");

        Assert.Equal("UINotEnabled", refusal.ErrorId);
        shell.None("Get-ConsulSession");
        shell.Ok(refusal.Errors[0].ErrorDetails.RecommendedAction.Split("run: ")[1]);
        Assert.StartsWith(
            "http:",
            shell.One("Show-ConsulUI consul @kube").Text("LocalAddress"),
            StringComparison.Ordinal
        );
        shell.Ok("Disconnect-ConsulPetSet");
    }

    /// <summary>Returns the output.</summary>
    internal static string AssertCommandsWork(TestNamespace ns, string set)
    {
        ns.Api.PutConsul($"{set}-0", "catalog/register", SickInstance);
        IEnumerable<string> commands = ReadmeScenario
            .ReadBlock("docs/commands.md", "every day")
            .Select(command => command.Replace("UI consul", $"UI {set}").Replace("Set consul", $"Set {set}"));

        string output = UserScript.Run(
            ns,
            string.Join('\n', commands.Select(static line => $". {{ {line} }} | Out-Host"))
        );

        Assert.Multiple(
            () => Assert.Matches(@"Opened http://127\.0\.0\.1:\d+/ ", output),
            () => Assert.Matches($@"{set}-0 +\S+:8301 +alive +server", output),
            () => Assert.Matches("app/color +4 blue", output),
            () => Assert.Matches("Service: web(?s:.*)Failed +Health", output),
            () => Assert.DoesNotMatch("Service: consul", output),
            () => Assert.Matches($@"{set}-0 +\d+Mi .* [\d.]+Gi", output)
        );
        return output;
    }
}
