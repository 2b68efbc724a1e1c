using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

public sealed class DemoScenario
{
    [SandboxFact]
    public async Task Demo_shows_real_results_and_leaves_no_files()
    {
        using var sandbox = new SandboxProgram();

        (string text, _) = await sandbox.RunAsync("demo");

        Assert.Contains(
            "before the loss",
            text[text.LastIndexOf("kv/story?raw", StringComparison.Ordinal)..],
            StringComparison.Ordinal
        );

        MatchCollection server = Regex.Matches(
            text,
            @"^consul-1 (?<id>\S{36}) data-consul-1 (?<address>\S+)",
            RegexOptions.Multiline
        );
        Assert.Equal(2, server.Count);
        Assert.Equal(server[0].Groups["id"].Value, server[1].Groups["id"].Value);
        Assert.NotEqual(server[0].Groups["address"].Value, server[1].Groups["address"].Value);

        string[] members = [.. text.Split("PS> Get-ConsulMember").Skip(1)];
        Match stale = Regex.Match(text, @"^(?<name>cattle-\w+) +Member", RegexOptions.Multiline);
        Assert.True(stale.Success, text);
        Assert.Contains(stale.Groups["name"].Value, members[0], StringComparison.Ordinal);
        Assert.DoesNotContain(stale.Groups["name"].Value, members[1], StringComparison.Ordinal);

        Assert.Matches(@"(?ms)^web-7d9c6-web$.*^web-7d9c6-web +Service.*\.Count\n0$", text);
    }
}
