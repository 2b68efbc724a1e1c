using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// Runs the program under the key <c>exec</c> of a user (kubernetes.io, "Authenticating", client-go credential
/// plugins).
/// </summary>
internal sealed class CredentialPlugin(KubeConfigSection exec, KubeConfigSection cluster)
{
    private const int MaxMessageLength = 2000;

    private string Command => exec.RequireText("command");

    /// <summary>
    /// Returns the path of a program in PATH; null if there is none. .NET would also search the current folder, and
    /// miss a .cmd file.
    /// </summary>
    public static string? Find(string command)
    {
        string[] extensions = OperatingSystem.IsWindows()
            ? [.. SplitVariable("PATHEXT"), string.Empty]
            : [string.Empty];
        IEnumerable<string> paths = Path.IsPathRooted(command)
            ? [command]
            : SplitVariable("PATH").Where(Path.IsPathRooted).Select(folder => Path.Combine(folder, command));
        return paths.SelectMany(path => extensions.Select(extension => path + extension)).FirstOrDefault(File.Exists);

        static string[] SplitVariable(string variable) =>
            Environment.GetEnvironmentVariable(variable)?.Split(Path.PathSeparator) ?? [];
    }

    /// <summary>Returns what the plugin writes to its standard output.</summary>
    /// <param name="isUnattended">Whether nobody can see or answer its questions.</param>
    public async Task<string> RunAsync(bool isUnattended, TimeSpan timeout)
    {
        string? mode = exec.Text("interactiveMode");
        bool isInteractive = !isUnattended && mode != "Never" && !Console.IsInputRedirected;
        if (mode == "Always" && !isInteractive)
        {
            throw CreateError(
                "needs a terminal, because its interactiveMode is Always",
                "Run the command in a terminal, or use -Context to choose another account."
            );
        }

        using Process process = Start(isInteractive);
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task exit = process.WaitForExitAsync();
        string errorOutput = string.Empty;
        Task errorReader = ReadErrorOutputAsync();
        string problem;
        try
        {
            await Task.WhenAll(exit, output).WaitAsync(timeout, Deadline.Clock);
            if (process.ExitCode == 0)
            {
                return await output;
            }

            problem = FormattableString.Invariant($"exited with code {process.ExitCode}");
        }
        catch (TimeoutException)
        {
            process.Kill(entireProcessTree: true);
            problem = FormattableString.Invariant($"did not finish within {timeout.TotalSeconds:0} seconds");
        }

        // A browser that the plugin started can keep the pipe open.
        await Task.WhenAny(errorReader, Task.Delay(TimeSpan.FromSeconds(10), Deadline.Clock));
        throw CreateError(string.IsNullOrWhiteSpace(errorOutput) ? problem : $"{problem}: {errorOutput.Trim()}");

        // A plugin that writes something and keeps running waits for a person, for example with a code to sign in.
        async Task ReadErrorOutputAsync()
        {
            StreamReader errors = process.StandardError;
            char[] buffer = new char[MaxMessageLength];
            Task? gracePeriod = null;
            while (await errors.ReadAsync(buffer) is > 0 and int count)
            {
                int excessLength = Math.Max(0, errorOutput.Length + count - MaxMessageLength);
                errorOutput = string.Concat(errorOutput.AsSpan(excessLength), buffer.AsSpan(0, count));
                if (isUnattended)
                {
                    continue;
                }

                gracePeriod ??= Task.Delay(TimeSpan.FromSeconds(0.5));
                bool isStillRunning = await Task.WhenAny(exit, gracePeriod) != exit;
                if (isStillRunning)
                {
                    await Console.Error.WriteAsync(buffer, 0, count);
                }
            }
        }
    }

    public ConsulPetsException CreateError(string problem, string? action = null) =>
        new(
            ErrorId.CredentialPluginFailed,
            $"The credential plugin '{Command}' of context '{exec.Context}' {problem.TrimEnd('.')}.",
            action
                ?? "Sign in to your provider again, then retry. "
                    + $"If the error persists, check the 'exec' section of {exec.Owner} in '{exec.File}'.",
            exec.Context
        )
        {
            EndsCommand = true,
        };

    private Process Start(bool isInteractive)
    {
        string installHint = exec.Text("installHint")?.Trim()
            ?? $"Install the plugin, or correct the command of {exec.Owner} in '{exec.File}'.";
        string nameOrPath = Path.GetFileName(Command) == Command ? Command : exec.FullPath(Command);
        KubeRC.RequireAllowed(nameOrPath, exec.Context);
        string program = Find(nameOrPath) ?? throw CreateError("was not found", installHint);
        var startInfo = new ProcessStartInfo(program, exec.Texts("args"))
        {
            // Its arguments and variables, such as AWS_CONFIG_FILE, can be relative paths.
            WorkingDirectory = Directory.Exists(UserFile.CurrentFolder) ? UserFile.CurrentFolder : null,
            RedirectStandardInput = !isInteractive,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
        };
        foreach (KubeConfigSection variable in exec.Sections("env"))
        {
            startInfo.Environment[variable.RequireText("name")] = variable.Text("value") ?? string.Empty;
        }

        startInfo.Environment["KUBERNETES_EXEC_INFO"] = CreateExecInfo(isInteractive).ToJsonString();
        try
        {
            Process process = Process.Start(startInfo)!;
            if (!isInteractive)
            {
                process.StandardInput.Close();
            }

            return process;
        }
        catch (Win32Exception exception)
        {
            throw CreateError(
                $"cannot be started: {new Win32Exception(exception.NativeErrorCode).Message}",
                installHint
            );
        }
    }

    private JsonObject CreateExecInfo(bool isInteractive)
    {
        var spec = new JsonObject { ["interactive"] = isInteractive };
        if (exec.Flag("provideClusterInfo"))
        {
            spec["cluster"] = new JsonObject
            {
                ["server"] = cluster.Text("server"),
                ["tls-server-name"] = cluster.Text("tls-server-name"),
                ["insecure-skip-tls-verify"] = cluster.Flag("insecure-skip-tls-verify"),
                ["certificate-authority-data"] = cluster.ReadPem("certificate-authority") is { } pem
                    ? Convert.ToBase64String(Encoding.UTF8.GetBytes(pem))
                    : null,
                ["proxy-url"] = cluster.Text("proxy-url"),
                ["config"] = cluster
                    .Sections("extensions")
                    .FirstOrDefault(static item => item.Text("name") == "client.authentication.k8s.io/exec")
                    ?.Json("extension"),
            };
        }

        return new JsonObject
        {
            ["apiVersion"] = exec.RequireText("apiVersion"),
            ["kind"] = "ExecCredential",
            ["spec"] = spec,
        };
    }
}
