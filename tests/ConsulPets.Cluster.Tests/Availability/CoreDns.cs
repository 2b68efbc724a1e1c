using System.Diagnostics;

namespace ConsulPets.Cluster.Tests;

/// <summary>The real CoreDNS as a local process. The test cluster itself uses dnsmasq.</summary>
internal static class CoreDns
{
    public static readonly string Program = Environment.GetEnvironmentVariable("CONSULPETS_TEST_COREDNS")
        ?? string.Empty;

    public static string? SkipReason { get; } =
        File.Exists(Program) ? null : "needs CoreDNS: export CONSULPETS_TEST_COREDNS=\"$(tests/cluster/coredns.sh)\"";

    /// <summary>
    /// Starts CoreDNS with a server block for port 53 on a free loopback port, and returns its answer for a name.
    /// </summary>
    public static string Resolve(string block, string name, string folder)
    {
        int port = Background.FreePort();
        File.WriteAllText(
            Path.Combine(folder, "Corefile"),
            block.Replace(":53 {", $":{port} {{\nbind 127.0.0.1", StringComparison.Ordinal)
        );
        using Process process = Process.Start(Background.CreateStartInfo("coredns", folder, [Program]))!;
        try
        {
            Wait.Until(() => Background.IsListening(port), () => File.ReadAllText(Path.Combine(folder, "coredns.log")));
            return AdminProgram.Start("busybox", ["nslookup", "-type=a", name, $"127.0.0.1:{port}"]);
        }
        finally
        {
            process.StandardInput.Close();
            process.WaitForExit();
        }
    }
}
