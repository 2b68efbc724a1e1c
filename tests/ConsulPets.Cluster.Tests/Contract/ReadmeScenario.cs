using System.Collections;
using System.Management.Automation;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>Runs the story and the quick start of the README, and its commands for existing servers.</summary>
public sealed partial class ReadmeScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Commands_of_the_README_work(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "readme");
        using Shell shell = ns.OperatorShell();
        SetDefaults(ns, shell);
        string[] quickStart = [.. ReadBlock("README.md", "quick start"), .. ReadBlock("README.md", "first change")];
        Assert.Equal(4, quickStart.Length);
        shell.Ok(quickStart[0]);
        var data = new UserData(ns);
        var witness = new Witness(ns);
        foreach (string command in quickStart[1..])
        {
            shell.Ok(command);
            witness.AssertWorks(command);
        }

        data.AssertOnEveryServer();
        foreach (string command in ReadBlock("README.md", "first commands"))
        {
            string localCommand = command.Replace(
                "-Namespace consul",
                $"-Namespace {ns.Name}",
                StringComparison.Ordinal
            );
            Assert.Contains("consul", shell.Show(localCommand), StringComparison.Ordinal);
        }
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Story_of_the_README_prints_what_it_shows(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "story");
        using Shell shell = ns.OperatorShell();
        SetDefaults(ns, shell);
        shell.Set("ConfirmPreference", "High");
        Func<string, string> run = command => new Kubectl(ns).Run(command);
        string story = string.Join('\n', ReadBlock("README.md", "story"));

        string screen = shell.Show(
            $"function kubectl {{ $run.Invoke($args -join ' ') }}\n& {{ {story}\n}}",
            ("run", run)
        );

        string shown = MaskNames($"{screen}\n{Assert.Single(shell.Host.Questions)}");
        Assert.All(ReadBlock("README.md", "story output"), line =>
            Assert.Contains(MaskNames(line), shown, StringComparison.Ordinal)
        );
        Assert.Equal(
            ns.Api.Names("pods"),
            shell.Ok("Get-ConsulMember cattle").Output.Select(static member => member.Text("Name"))
        );
    }

    internal static string[] ReadBlock(string document, string name) =>
        Document.ReadBlock(document, name).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private static void SetDefaults(TestNamespace ns, Shell shell) =>
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary
            {
                ["*-Consul*:KubeConfig"] = ns.KubeConfig,
                ["*-StalePet:KubeConfig"] = ns.KubeConfig,
                ["New-ConsulPetSet:Image"] = ns.Cluster.ConsulImage,
                ["New-ConsulPetSet:ServerConfig"] = new Hashtable
                {
                    ["performance"] = new Hashtable { ["leave_drain_time"] = "1s" },
                    ["autopilot"] = new Hashtable { ["server_stabilization_time"] = "2s" },
                },
            }
        );

    private static string MaskNames(string text) => Spaces().Replace(VaryingName().Replace(text, "*"), " ");

    // A Pod, an address or a version, a namespace or a context.
    [GeneratedRegex(@"cattle-\w{5}|\d+(\.\d+){2,}\w*|(?<=(namespace|context) )'[^']+'", RegexOptions.CultureInvariant)]
    private static partial Regex VaryingName();

    [GeneratedRegex(" +", RegexOptions.CultureInvariant)]
    private static partial Regex Spaces();
}
