using System.Diagnostics;
using ConsulPets.Sandbox.ConsulBinaries;
using ConsulPets.Sandbox.Hosting;

namespace ConsulPets.Sandbox.Tests.Hosting;

public sealed class SandboxProgramTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-test-").FullName;

    private string Data => Path.Combine(folder, "data");

    private static string Project =>
        Path.Combine(Path.GetDirectoryName(PowerShellProcess.ModuleManifest)!, "src", "ConsulPets.Sandbox");

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [LinuxFact(Timeout = 120_000)]
    public async Task A_signal_ends_the_sandbox_and_removes_its_folder()
    {
        using Process program = Start("start", "--quiet", "--until-input-ends");
        string kubeConfig = (await program.StandardOutput.ReadLineAsync())!;
        Assert.StartsWith(Data, kubeConfig, StringComparison.Ordinal);
        Assert.True(File.Exists(kubeConfig));

        // A shell that starts the tests in the background has them ignore SIGINT.
        Process.Start("kill", ["-TERM", $"{program.Id}"]).Dispose();
        await program.WaitForExitAsync();
        Assert.Equal(0, program.ExitCode);
        AssertEverythingIsRemoved();
    }

    [LinuxFact(Timeout = 120_000)]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task The_shell_runs_Consul_and_survives_Ctrl_C()
    {
        using Process program = Start("shell");
        await program.StandardInput.WriteLineAsync(
            "New-ConsulPetSet consul -Replicas 1 -Wait | ForEach-Object { 'ready' }"
        );
        while (
            await program.StandardOutput.ReadLineAsync() is { } line
            && !line.EndsWith("ready", StringComparison.Ordinal)
        ) { }

        Process.Start("kill", ["-INT", $"{program.Id}"]).Dispose();
        await program.StandardInput.WriteLineAsync("(Get-ConsulPet).RaftRole; exit 3");
        string output = await program.StandardOutput.ReadToEndAsync();
        await program.WaitForExitAsync();
        Assert.Equal(3, program.ExitCode);
        Assert.Contains("Leader", output, StringComparison.Ordinal);
        AssertEverythingIsRemoved();
    }

    [LinuxFact(Timeout = 180_000)]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task The_shell_stays_in_the_current_folder_and_writes_only_before_the_prompt()
    {
        using var finder = new ConsulFinder(ConsulSearch.FromEnvironment());
        ConsulBinary consul = await finder.FindAsync(CancellationToken.None);
        string configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        var start = new ProcessStartInfo(
            "dotnet",
            ["run", "--no-build", "-c", configuration, "--project", Project, "--", "shell", "--consul", consul.Path]
        )
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,

            // With this cache, a download fails before it connects.
            Environment = { ["XDG_DATA_HOME"] = Data, ["CONSULPETS_CACHE"] = "/dev/null" },
        };
        using Process program = Process.Start(start)!;
        await program.StandardInput.WriteLineAsync(
            "$null = New-ConsulPetSet consul -Replicas 1 -Image hashicorp/consul:1.21.99; "
                + "foreach ($try in 1..300) { if ((Get-ConsulPetSet).Message -match 'pull') { \"in $PWD.\"; "
                + "break }; Start-Sleep 0.2 }; $PSDefaultParameterValues['Update-ConsulPetSet:SnapshotPath', "
                + "'Restore-ConsulSnapshot:PreviousPath'] -join ' and '; exit"
        );
        program.StandardInput.Close();
        string[] text = await Task.WhenAll(
            program.StandardOutput.ReadToEndAsync(),
            program.StandardError.ReadToEndAsync()
        );
        await program.WaitForExitAsync();
        Assert.Multiple(
            () => Assert.Contains($"in {folder}.", text[0], StringComparison.Ordinal),
            () => Assert.Matches($"{Data}.* and {Data}", text[0]),
            () => Assert.Contains("Scheduled backups do not work", text[0], StringComparison.Ordinal),
            () => Assert.DoesNotContain("Cannot download", text[1], StringComparison.Ordinal)
        );
    }

    [LinuxFact(Timeout = 120_000)]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task The_first_build_is_announced_in_a_terminal()
    {
        string command = $"dotnet msbuild '{Project}' -v:q -tl:off -t:AnnounceFirstBuild -p:OutDir='{folder}/'";
        string output = await ExternalProgram.RunAsync(
            "script",
            ["-qec", command, "/dev/null"],
            CancellationToken.None
        );
        Assert.Contains("Building ConsulPets", output, StringComparison.Ordinal);
    }

    private void AssertEverythingIsRemoved() =>
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(Data, "consulpets")));

    private Process Start(params string[] arguments)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "ConsulPets.Sandbox.dll");
        return Process.Start(
            new ProcessStartInfo("dotnet", [program, .. arguments])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                Environment = { ["XDG_DATA_HOME"] = Data },
            }
        )!;
    }
}
