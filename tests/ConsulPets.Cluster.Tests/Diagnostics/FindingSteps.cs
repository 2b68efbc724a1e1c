using System.Management.Automation;
using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>Waits for what Test-ConsulPetSet or Test-ConsulService returns, in the namespace of a test.</summary>
internal sealed class FindingSteps(TestNamespace ns, Shell shell, ITestOutputHelper output)
{
    /// <summary>Returns the first result when it matches. It must have at most 60 words and two quotations.</summary>
    public PSObject WaitForFirst(string command, string pattern)
    {
        PSObject finding = WaitFor(command, results => Regex.IsMatch($"{results[0]}", pattern))[0];
        string detail = finding.Text("Detail");
        Assert.True(detail.Split(' ').Length <= 60 && detail.Count('"') <= 4, detail);
        return finding;
    }

    /// <summary>Waits until no check finds a fault. A set of one server always has the warning of 'Quorum'.</summary>
    public void WaitForCure(string command) =>
        WaitFor(command, static results =>
            results.All(static check => check.Text("Result") is "Passed" or "Skipped" || check.Text("Name") == "Quorum")
        );

    public IReadOnlyList<PSObject> Run(string command) => shell.Ok($"{command} @kube -Namespace {ns.Name}").Output;

    public IReadOnlyList<PSObject> WaitFor(string command, Func<IReadOnlyList<PSObject>, bool> condition)
    {
        IReadOnlyList<PSObject> results = [];
        Wait.Until(
            () =>
            {
                results = Run(command);
                return condition(results);
            },
            () => $"{command}\n{string.Join('\n', results)}"
        );
        output.WriteLine($"{DateTime.UtcNow:T} > {command}");
        foreach (PSObject result in results.Take(3))
        {
            output.WriteLine($"{result} {result.Text("Fix")}");
        }

        return results;
    }
}
