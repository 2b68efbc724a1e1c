using System.Diagnostics;
using System.Text.RegularExpressions;

namespace ConsulPets.Tests.Hosting;

/// <summary>The output of a script in a real PowerShell without a terminal, as a CI job has it.</summary>
public sealed class LogTests : FakeShellTest
{
    [Fact]
    public async Task Log_contains_all_output_before_an_error()
    {
        string log = await RunAsync("Get-ConsulPetSet @kube; 'a text'; throw 'the end'");
        Assert.True(Regex.IsMatch(log, @"(?s)\nconsul .*a text.*the end"), log);
    }

    [Fact]
    public async Task Log_contains_the_progress_of_a_wait()
    {
        Set.Consul.Leader = null;
        string log = await RunAsync("Wait-ConsulPetSet consul @kube -For Leader -TimeoutSeconds 1");
        Assert.Matches(@"Waiting until default/consul has a leader: .*no leader", log);
    }

    private async Task<string> RunAsync(string script)
    {
        string prepared = $"$kube = @{{ KubeConfig = '{Server.KubeConfig}' }}; Import-Module '{Repository.Manifest}'; {script}";
        var start = new ProcessStartInfo("dotnet", ["pwsh", "-NoProfile", "-NonInteractive", "-Command", prepared])
        {
            WorkingDirectory = Repository.Root,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["NO_COLOR"] = "1";
        using Process process = Process.Start(start)!;
        Task<string> errors = process.StandardError.ReadToEndAsync();
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return output + await errors;
    }
}
