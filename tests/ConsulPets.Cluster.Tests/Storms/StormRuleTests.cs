using System.Management.Automation;

namespace ConsulPets.Cluster.Tests.Storms;

/// <summary>The rules that judge a storm find what they must find.</summary>
public sealed class StormRuleTests
{
    private static readonly Dictionary<string, string> Facts = new()
    {
        [SetFacts.Image] = "consul:1",
        [SetFacts.Size] = "3",
        [SetFacts.Setting] = "10000",
        [SetFacts.GossipKey] = string.Empty,
        [SetFacts.CA] = string.Empty,
    };

    [Fact]
    public void Storm_draws_each_command_that_changes_a_set()
    {
        using var shell = new Shell();
        string scripts = string.Join(
            ' ',
            StormCommand
                .CreateAll(Facts, new Random(0), "label", canThrottle: true)
                .Select(static command => command.Script)
        );

        IEnumerable<string> missing = shell
            .Ok("Get-Command -Module ConsulPets -CommandType Cmdlet -ParameterName WhatIf")
            .Output.Select(static command => ((CommandInfo)command.BaseObject).Name)
            .Where(name => !scripts.Split(' ').Contains(name));

        // These only write files, keys, or tokens. The storm's own clients use the management token, and the restarts
        // of its replacement are those of Restart-ConsulPetSet. The storm's set is not a Helm release.
        Assert.Equal(
            [
                "Export-ConsulKey",
                "Export-ConsulPetSet",
                "Export-ConsulReport",
                "Import-ConsulKey",
                "New-ConsulToken",
                "Remove-ConsulKey",
                "Remove-ConsulToken",
                "Save-ConsulDiagnostic",
                "Set-ConsulKey",
                "Undo-ConsulRelease",
                "Update-ConsulManagementToken",
                "Update-ConsulRelease",
            ],
            missing.Order()
        );
    }

    [Theory]
    [InlineData("abc", "abc", false)]
    [InlineData("abc", "ab", true)]
    [InlineData("ab", "abc", true)]
    [InlineData("abc", "bc", false)]
    [InlineData("bcd", "abc", false)]
    [InlineData("abcde", "abcd", false)]
    [InlineData("abcde", "abc", true)]
    public void Quorum_needs_a_working_voter_if_the_others_are_too_few(string voters, string working, bool isNeeded) =>
        Assert.Equal(
            isNeeded,
            new ServerSample(
                TimeSpan.Zero,
                [.. voters.Select(char.ToString)],
                [.. working.Select(char.ToString)]
            ).NeedsForQuorum("a")
        );

    // A capital letter writes the Lease, and a small letter changes the set.
    [Theory]
    [InlineData("AaaBb", true, true)]
    [InlineData("aab", false, true)]
    [InlineData("aab", true, false)]
    [InlineData("BAab", true, false)]
    [InlineData("AaBbAa", true, false)]
    public void Second_command_changes_the_set_only_with_the_Lease_or_after_the_first_has_ended(
        string writes,
        bool isFirstRunning,
        bool isAllowed
    )
    {
        var turns = new ConcurrentWriteChecker();
        List<string?> violations = [];

        foreach (char write in writes)
        {
            if (char.IsUpper(write))
            {
                turns.RecordLeaseWrite($"{char.ToLowerInvariant(write)}");
            }
            else
            {
                violations.Add(turns.CheckWrite($"{write}", () => isFirstRunning));
            }
        }

        Assert.Equal(isAllowed, violations.TrueForAll(static violation => violation is null));
    }

    [Theory]
    [InlineData("5", true, "5", true)]
    [InlineData("5", true, "3", false)]
    [InlineData("5", false, "3", true)]
    [InlineData("5", false, "5", true)]
    [InlineData("5", false, "4", false)]
    [InlineData(SetFacts.ChangedValue, true, "3", false)]
    [InlineData(SetFacts.AnyValue, true, "3 and 5", false)]
    public void Fact_changes_only_as_a_command_claims(string claim, bool isConfirmed, string found, bool isExplained)
    {
        Dictionary<string, string> after = new(Facts) { [SetFacts.Size] = found };

        Assert.Equal(
            isExplained,
            !SetFacts.FindUnexplainedFacts(Facts, after, [(new("command", (SetFacts.Size, claim)), isConfirmed)]).Any()
        );
    }
}
