using System.ComponentModel;
using System.Diagnostics;

namespace ConsulPets.Cluster.Tests;

internal sealed class Kubectl(TestNamespace ns) : AdminProgram(ns, "kubectl")
{
    /// <summary>Why there is no kubectl, or null if there is one.</summary>
    public static string? SkipReason { get; } = CheckProgram("kubectl", "version", "--client");
}

internal sealed class Helm(TestNamespace ns, string program) : AdminProgram(ns, program)
{
    /// <summary>The versions to test, the newest first.</summary>
    public static string[] Programs { get; } =
        (Environment.GetEnvironmentVariable("CONSULPETS_TEST_HELM") ?? "helm").Split(Path.PathSeparator);

    public static string? SkipReason { get; } = CheckProgram(Programs[0], "version") ?? Kubectl.SkipReason;
}

/// <summary>A real program, as an administrator runs it in the namespace of a test.</summary>
internal abstract class AdminProgram(TestNamespace ns, string program)
{
    /// <summary>Runs a command that must succeed.</summary>
    /// <param name="command">The arguments, separated by blanks.</param>
    /// <param name="input">The text for its standard input.</param>
    public string Run(string command, string? input = null) => Run(command.Split(' '), input);

    /// <summary>Runs a command whose arguments can contain blanks.</summary>
    public string Run(string[] arguments, string? input = null) =>
        Start(program, ["--kubeconfig", ns.Cluster.AdminKubeConfig, "-n", ns.Name, .. arguments], input);

    /// <summary>Runs any program, which must succeed, and returns its output.</summary>
    public static string Start(string program, string[] arguments, string? input = null)
    {
        string command = string.Join(' ', arguments);
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using Process process = Process.Start(start)!;
        Task<string> errors = process.StandardError.ReadToEndAsync();
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        process.StandardInput.Write(input ?? string.Empty);
        process.StandardInput.Close();
        if (!process.WaitForExit(Wait.Timeout))
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"{program} {command} does not end");
        }

        string text = output.GetAwaiter().GetResult();
        return process.ExitCode == 0
            ? text.Trim()
            : throw new InvalidOperationException($"{program} {command}: {text}{errors.GetAwaiter().GetResult()}");
    }

    protected static string? CheckProgram(string program, params string[] arguments)
    {
        try
        {
            using Process process = Process.Start(
                new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true }
            )!;
            process.WaitForExit();
            return process.ExitCode == 0 ? null : $"needs a {program} that runs";
        }
        catch (Win32Exception)
        {
            return $"needs {program}";
        }
    }
}
