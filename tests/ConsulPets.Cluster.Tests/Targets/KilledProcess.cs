using System.Diagnostics;

namespace ConsulPets.Cluster.Tests;

/// <summary>Runs commands of the module in processes that are killed (SIGKILL) after a write.</summary>
public static class KilledProcess
{
    private const int MaximumRuns = 60;

    // Each run repeats some writes, such as the reload of a configuration.
    private const int RunsPerWrite = 3;

    /// <summary>
    /// Runs the same command until it has made its last write, and kills it once after each kind of write, or in the
    /// weekly matrix after each write.
    /// </summary>
    /// <param name="skippedKinds">The kinds of writes after which the process always continues.</param>
    /// <returns>The kinds of the writes after which it was killed, in order.</returns>
    public static List<string> RunToEnd(TestNamespace ns, string command, string lastKind, params string[] skippedKinds)
    {
        var writes = new List<string>();
        while (writes.Count < MaximumRuns)
        {
            List<string> kinds = writes.ConvertAll(static write => write.Split(' ')[0]);
            IEnumerable<string> repeatedWrites = writes
                .CountBy(static write => write)
                .Where(static write => write.Value == RunsPerWrite)
                .Select(static write => write.Key);
            if (kinds.LastOrDefault() == lastKind)
            {
                return kinds;
            }

            string? lastWrite = Run(ns, command, skippedKinds.Concat(Tier.IsMatrix ? repeatedWrites : kinds));
            if (lastWrite is null)
            {
                return kinds;
            }

            writes.Add(lastWrite);
        }

        throw new InvalidOperationException(
            $"'{command}' is not done after {MaximumRuns} runs: {string.Join(", ", writes)}"
        );
    }

    /// <summary>Runs a command until its first write that is not skipped.</summary>
    /// <param name="ns">The namespace and the account.</param>
    /// <param name="command">The command, which can use $image and $other.</param>
    /// <param name="skipped">Kinds of writes or single writes after which the process continues.</param>
    /// <param name="kubeConfig">Null for the account of the namespace.</param>
    /// <returns>Kind and name of the last written object, or null if the command ended without such a write.</returns>
    public static string? Run(TestNamespace ns, string command, IEnumerable<string> skipped, string? kubeConfig = null)
    {
        string script =
            $"$image = '{ns.Cluster.ConsulImage}'; $other = '{ns.Cluster.OtherConsulImage}'; "
            + $"Import-Module '{Repository.Manifest}'; "
            + $"{command} -KubeConfig '{kubeConfig ?? ns.KubeConfig}' -Confirm:$false -Verbose";
        using Process process = Process.Start(
            OwnSession.CreateStartInfo(
                "ConsulPets.FreshProcess.dll",
                $"--kill-after-write={string.Join(',', skipped)}",
                script
            )
        )!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        if (!process.WaitForExit(Wait.Timeout))
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"'{command}' neither writes nor ends:\n{output.GetAwaiter().GetResult()}");
        }

        string text = $"\n{output.GetAwaiter().GetResult()}";
        const string KilledMarker = "\nkilled after: ";
        int index = text.IndexOf(KilledMarker, StringComparison.Ordinal);
        if (index < 0)
        {
            Assert.True(
                process.ExitCode == 0 && !text.Contains("\nerror: ", StringComparison.Ordinal),
                $"'{command}' ended with {process.ExitCode}, after kills at [{string.Join(", ", skipped)}]:\n{text}"
            );
            return null;
        }

        Assert.Equal(128 + 9, process.ExitCode);

        // Nobody renews the Lease of a killed process. This only shortens the wait for its end.
        foreach (string lease in ns.Api.Names("leases"))
        {
            ns.Api.Patch("leases", lease, """{"spec":{"leaseDurationSeconds":1}}""");
        }

        return text[(index + KilledMarker.Length)..].Trim();
    }
}
