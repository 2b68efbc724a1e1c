using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;

namespace ConsulPets.Cluster.Tests;

/// <summary>The script of the probe in an image without Bash, with each variant of BusyBox's nc.</summary>
[SupportedOSPlatform("linux")]
public sealed class ConnectionProbeScenario
{
    // Debian does not build this variant, which runs until the connection and its input have ended (nc_bloaty.c).
    private const string AlpineNc = """
        #!/bin/bash
        [ "$1" != -h ] || { echo '-e PROG' >&2; exit 1; }
        exec 3<> "/dev/tcp/$1/$2"
        [ "$3" != -e ] || exec "$4" <&3 >&3
        cat <&3
        exec cat
        """;

    private const string DebianNc = """
        #!/bin/sh
        exec /bin/busybox nc "$@"
        """;

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Only_a_closed_connection_ends_the_probe_before_its_timeout(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "nc");
        string folder = Directory.CreateDirectory(Path.Combine(ns.Folder, "bin")).FullName;
        foreach (string program in (string[])["cat", "grep", "sleep", "timeout"])
        {
            File.CreateSymbolicLink(Path.Combine(folder, program), $"/bin/{program}");
        }

        foreach (string nc in (string[])[AlpineNc, DebianNc])
        {
            await File.WriteAllTextAsync(Path.Combine(folder, "nc"), nc);
            File.SetUnixFileMode(
                Path.Combine(folder, "nc"),
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );

            Assert.Equal("0", await ProbeAsync(folder, closes: true));
            Assert.Equal("124", await ProbeAsync(folder, closes: false));
        }
    }

    private static async Task<string> ProbeAsync(string folder, bool closes)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        string port = $"{((IPEndPoint)listener.LocalEndpoint).Port}";

        string script = await File.ReadAllTextAsync(
            Repository.PathOf("src", "ConsulPets.Engine", "Observing", "connection-probe.sh")
        );
        if (closes)
        {
            // A busy machine must not end the probe.
            script = script.Replace("1.2 | timeout 1", "6 | timeout 5", StringComparison.Ordinal);
        }

        var start = new ProcessStartInfo("/bin/sh", ["-c", script, "sh", "127.0.0.1", port])
        {
            Environment = { ["PATH"] = folder },
            RedirectStandardOutput = true,
        };
        using Process probe = Process.Start(start)!;
        if (closes)
        {
            using Socket connection = await listener.AcceptSocketAsync().WaitAsync(Wait.Timeout);
        }

        return (await probe.StandardOutput.ReadToEndAsync().WaitAsync(Wait.Timeout)).Trim();
    }
}
