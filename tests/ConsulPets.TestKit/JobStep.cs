using System.Diagnostics;

namespace ConsulPets.TestKit;

/// <summary>A script that ran in its own PowerShell, as a step of a CI job does.</summary>
public sealed record JobStep(int ExitCode, string Output, string Errors, string Summary)
{
    // "dotnet pwsh" needs half a second to find it.
    private static readonly Lazy<Task<string>> Program = new(FindProgramAsync);

    // Linux divides the processor among sessions. In the session of the tests, a step can get too little of it to
    // connect within the module's time limit.
    private static readonly string[] NewSessionPrefix = OperatingSystem.IsLinux() ? ["setsid"] : [];

    /// <summary>The path of pwsh.dll.</summary>
    public static Task<string> PowerShell => Program.Value;

    /// <summary>
    /// Runs a script in a folder. The system is "GitHub", "Azure", or another one that uses -File and does not stop at
    /// errors.
    /// </summary>
    public static async Task<JobStep> RunAsync(
        string system,
        string folder,
        string script,
        params (string Name, string Value)[] environment
    )
    {
        string file = Path.Combine(folder, $"{Guid.NewGuid()}.ps1");
        string summaryFile = $"{file}.md";
        await File.WriteAllLinesAsync(
            file,
            [
                system is "GitHub" or "Azure" ? "$ErrorActionPreference = 'Stop'" : string.Empty,
                $"Import-Module '{Repository.Manifest}'; Set-Location '{folder}'",
                script,
                "if (Test-Path variable:LASTEXITCODE) { exit $LASTEXITCODE }",
            ]
        );
        string[] scriptArguments = system is "GitHub" or "Azure" ? ["-Command", $". '{file}'"] : ["-File", file];
        string[] command =
        [
            .. NewSessionPrefix,
            "dotnet",
            await PowerShell,
            "-NoProfile",
            "-NonInteractive",
            .. scriptArguments,
        ];
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            WorkingDirectory = Repository.Root,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["NO_COLOR"] = "1",
                ["GITHUB_ACTIONS"] = system == "GitHub" ? "true" : null,
                ["GITHUB_STEP_SUMMARY"] = summaryFile,
                ["TF_BUILD"] = system == "Azure" ? "True" : null,
                ["AGENT_TEMPDIRECTORY"] = folder,
            },
        };
        Array.ForEach(environment, variable => start.Environment[variable.Name] = variable.Value);
        using Process process = Process.Start(start)!;
        using var timeoutSource = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        using CancellationTokenRegistration kill = timeoutSource.Token.Register(() =>
            process.Kill(entireProcessTree: true)
        );
        Task<string> errors = process.StandardError.ReadToEndAsync();
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        IEnumerable<string> uploads = output
            .Split("\n##vso[task.uploadsummary]")
            .Skip(1)
            .Select(static textAfterMarker => textAfterMarker.Split('\r', '\n')[0]);
        string errorText = await errors;
        string summaryText = string.Concat(uploads.Append(summaryFile).Where(File.Exists).Select(File.ReadAllText));
        return new JobStep(process.ExitCode, output, errorText, summaryText);
    }

    private static async Task<string> FindProgramAsync()
    {
        // The tests also run before anyone has installed PowerShell.
        using Process restore = Process.Start(
            new ProcessStartInfo("dotnet", "tool restore") { WorkingDirectory = Repository.Root }
        )!;
        await restore.WaitForExitAsync();
        var start = new ProcessStartInfo(
            "dotnet",
            ["pwsh", "-NoProfile", "-NonInteractive", "-Command", "Join-Path $PSHOME pwsh.dll"]
        )
        {
            WorkingDirectory = Repository.Root,
            RedirectStandardOutput = true,
        };
        using Process process = Process.Start(start)!;
        string path = (await process.StandardOutput.ReadToEndAsync()).Trim();
        return File.Exists(path)
            ? path
            : throw new InvalidOperationException($"Cannot find PowerShell. Run: dotnet tool restore. {path}");
    }
}
