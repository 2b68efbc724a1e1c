using System.Collections;
using System.Management.Automation;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>Runs the quick start of the README, and its other commands with <c>-WhatIf</c>.</summary>
public sealed partial class ReadmeScenario
{
    private static readonly string Readme = File.ReadAllText(Repository.PathOf("README.md"));

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Commands_of_the_README_work(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "readme");
        using Shell shell = ns.OperatorShell();
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary
            {
                ["*-StalePet:KubeConfig"] = ns.KubeConfig,
                ["*-Consul*:KubeConfig"] = ns.KubeConfig,
                ["New-ConsulPetSet:Image"] = ns.Cluster.ConsulImage,
                ["New-ConsulPetSet:ServerConfig"] = new Hashtable
                {
                    ["performance"] = new Hashtable { ["leave_drain_time"] = "1s" },
                    ["autopilot"] = new Hashtable { ["server_stabilization_time"] = "2s" },
                },
            }
        );
        string[] tasks = [.. TaskRow().Matches(Readme).Select(static task => task.Groups["command"].Value)];
        Assert.NotEmpty(tasks);

        // New servers need a name that is not in use.
        Array.ForEach([.. tasks.Where(IsCreation)], task => Preview(shell, task));
        string[] quickStart = ReadBlock("quick start");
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
        foreach (string command in ReadBlock("first commands"))
        {
            string localCommand = command.Replace(
                "-Namespace consul",
                $"-Namespace {ns.Name}",
                StringComparison.Ordinal
            );
            Assert.Contains("consul", shell.Show(localCommand), StringComparison.Ordinal);
        }

        Array.ForEach([.. tasks.Where(static task => !IsCreation(task))], task => Preview(shell, task));
    }

    internal static string[] ReadBlock(string name)
    {
        Match block = Block().Matches(Readme).Single(match => match.Groups["name"].Value == name);
        return [.. block.Groups["command"].Captures.Select(static command => command.Value)];
    }

    private static bool IsCreation(string command) => command.StartsWith("New-", StringComparison.Ordinal);

    private static void Preview(Shell shell, string command)
    {
        ShellResult result = shell.Run($"$WhatIfPreference = $true; {Image().Replace(command, "$$other")}");
        Assert.True(result.ErrorId is null, $"{command}: {string.Join(' ', result.Errors)}");
    }

    [GeneratedRegex(@"^\| [^|]+ \| \[`(?<command>[^`]+)`\]", RegexOptions.CultureInvariant | RegexOptions.Multiline)]
    private static partial Regex TaskRow();

    [GeneratedRegex(@"<!-- (?<name>.+) -->\n```powershell\n(?:(?<command>.+)\n)+?```", RegexOptions.CultureInvariant)]
    private static partial Regex Block();

    [GeneratedRegex(@"\S*hashicorp/consul:\S+", RegexOptions.CultureInvariant)]
    private static partial Regex Image();
}
