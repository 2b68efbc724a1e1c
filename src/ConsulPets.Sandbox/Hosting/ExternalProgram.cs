using System.Diagnostics;

namespace ConsulPets.Sandbox.Hosting;

/// <summary>Runs programs that end by themselves.</summary>
internal static class ExternalProgram
{
    /// <summary>Runs a program and returns its standard output.</summary>
    /// <exception cref="IOException">The program failed. The message has its output.</exception>
    public static async Task<string> RunAsync(
        string program,
        string[] arguments,
        CancellationToken cancellationToken,
        string folder = ""
    )
    {
        var startInfo = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = folder,
        };
        using Process process = Process.Start(startInfo)!;
        try
        {
            process.StandardInput.Close();
            Task<string> output = process.StandardOutput.ReadToEndAsync(cancellationToken);
            Task<string> error = process.StandardError.ReadToEndAsync(cancellationToken);
            await process.WaitForExitAsync(cancellationToken);
            if (process.ExitCode == 0)
            {
                return await output;
            }

            string errorText = await error;
            string outputText = await output;
            throw new IOException(
                $"'{Path.GetFileName(program)} {arguments[0]}' failed. {errorText}{outputText}".Trim()
            );
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }
    }
}
