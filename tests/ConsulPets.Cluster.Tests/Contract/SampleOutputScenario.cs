using System.Management.Automation;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>Runs the example that a page shows with its output, and compares that output.</summary>
public sealed partial class SampleOutputScenario
{
    private readonly List<string> differences = [];

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void First_commands_print_what_their_pages_show(ClusterKind cluster)
    {
        // A longer name would not fit into the columns of a table.
        using var ns = new TestNamespace(cluster, "out");
        using Shell shell = OpenShell(ns);

        Compare(ns, shell, "README.md");
        Compare(ns, shell, "docs/cmdlets/Get-ConsulPetSet.md");
        Compare(ns, shell, "docs/cmdlets/Get-ConsulPet.md");
        Compare(ns, shell, "docs/cmdlets/Test-ConsulPetSet.md");
        Compare(ns, shell, "docs/cmdlets/Connect-ConsulPetSet.md");
        shell.Ok("Disconnect-ConsulPetSet -All");

        const string Instance = """
            {"Node":"vm-1","Address":"192.0.2.1","Service":{"Service":"web","Port":80},
             "Check":{"Name":"http","ServiceID":"web","Status":"critical","Output":"connection refused"}}
            """;
        shell.Ok("Invoke-ConsulApi catalog/register consul -Method Put -Body $body", ("body", Instance));
        Compare(ns, shell, "docs/cmdlets/Test-ConsulService.md");

        shell.Ok("New-ConsulToken shop -ReadKey billing");
        Compare(ns, shell, "docs/cmdlets/Test-ConsulToken.md");
        string tokenTest = RunbookScenario.Block("connect-applications.md", "test token");
        Assert.Equal("Denied", shell.One(tokenTest).Text("Result"));

        Compare(ns, shell, "docs/updates.md");
        shell.Ok("Update-ConsulPetSet consul -ServerConfig @{ log_level = 'debug' }");
        Compare(ns, shell, "docs/cmdlets/Undo-ConsulPetSet.md");

        shell.Ok("Save-ConsulSnapshot consul ./consul-20261218T164500Z.snap");
        Compare(ns, shell, "docs/cmdlets/Restore-ConsulSnapshot.md");

        ns.LoseVolumes("consul-1", "consul-2");
        shell.WaitUntilRepairIsSuggested();
        Compare(ns, shell, "docs/cmdlets/Repair-ConsulQuorum.md");

        AssertNoDifference();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Backup_prints_what_its_page_shows(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "sample-backup");
        using Shell shell = OpenShell(ns);
        shell.Bootstrap("consul", "-Replicas 1");

        Compare(ns, shell, "docs/cmdlets/Enable-ConsulBackup.md");

        AssertNoDifference();
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Commands_for_releases_print_what_their_pages_show(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "sample-release");
        release.Install();

        Compare(release.Namespace, release.Shell, "docs/cmdlets/Update-ConsulRelease.md");
        Compare(release.Namespace, release.Shell, "docs/cmdlets/Undo-ConsulRelease.md");

        AssertNoDifference();
    }

    private static Shell OpenShell(TestNamespace ns)
    {
        Shell shell = ns.OperatorShell();
        SetMode.UseModuleDefault(shell);
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary
            {
                ["*-Consul*:KubeConfig"] = ns.KubeConfig,
                ["New-ConsulPetSet:Image"] = ns.Cluster.ConsulImage,
                ["Restore-ConsulSnapshot:PreviousPath"] = ns.Folder,
                ["Repair-ConsulQuorum:Path"] = ns.Folder,
            }
        );
        shell.Ok($"$null = $ExecutionContext.SessionState.Path.SetLocation('{ns.Folder}')");
        return shell;
    }

    // A sample can leave lines out. A difference does not end the scenario, so that one run prints all new output.
    private void Compare(TestNamespace ns, Shell shell, string page)
    {
        (string example, string[] sample) = Document.ReadSample(page);
        string[] commands = example
            .Replace("./chart", "$chart", StringComparison.Ordinal)
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);

        string screen = string.Concat(commands.Select(command => shell.Show(command)))
            .Replace(ns.Folder, "/home/me", StringComparison.Ordinal)
            .Replace(ns.Name, "default", StringComparison.Ordinal);
        screen = KubeConfigArgument().Replace(screen, string.Empty);

        string[] missingLines =
        [
            .. sample.Where(line => !Normalize(screen).Contains(Normalize(line), StringComparison.Ordinal)),
        ];
        if (missingLines.Length > 0)
        {
            differences.Add($"{page} shows:\n{string.Join('\n', missingLines)}\nThe command prints:\n{screen}");
        }
    }

    private void AssertNoDifference() => Assert.True(differences.Count == 0, string.Join('\n', differences));

    // Numbers, versions, and line breaks differ from run to run.
    private static string Normalize(string text) => NumberOrSpace().Replace(text, string.Empty);

    // Suggested commands name the kubeconfig only if it is not the default one.
    [GeneratedRegex(@"\s+-KubeConfig\s+\S+", RegexOptions.CultureInvariant)]
    private static partial Regex KubeConfigArgument();

    [GeneratedRegex(@"\d[\w.]*|\s", RegexOptions.CultureInvariant)]
    private static partial Regex NumberOrSpace();
}
