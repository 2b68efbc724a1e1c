using System.Diagnostics;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

public sealed class DemoScenario
{
    [SandboxFact]
    public async Task Demo_shows_real_results_and_leaves_no_files()
    {
        string data = Directory.CreateTempSubdirectory("consulpets-demo-").FullName;
        try
        {
            string text = await RunAsync(data);
            Assert.Contains(
                "before the loss",
                text[text.LastIndexOf("Invoke-RestMethod", StringComparison.Ordinal)..],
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
            Assert.Empty(Directory.EnumerateFileSystemEntries(Path.Combine(data, "consulpets")));
        }
        finally
        {
            Directory.Delete(data, recursive: true);
        }
    }

    private static async Task<string> RunAsync(string data)
    {
        var start = new ProcessStartInfo(
            "dotnet",
            [Path.Combine(AppContext.BaseDirectory, "ConsulPets.Sandbox.dll"), "demo"]
        )
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["XDG_DATA_HOME"] = data },
        };
        using Process process = Process.Start(start)!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task<string> errors = process.StandardError.ReadToEndAsync();
        if (!process.WaitForExit(Wait.Timeout * 2))
        {
            process.Kill(entireProcessTree: true);
        }

        string text = await output;
        Assert.True(process.ExitCode == 0, text + await errors);
        return text;
    }
}
