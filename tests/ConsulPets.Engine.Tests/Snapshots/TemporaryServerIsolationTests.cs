using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Snapshots;

namespace ConsulPets.Engine.Tests.Snapshots;

/// <summary>
/// How both kinds of temporary servers start each version of Consul. TemporaryServerScenario runs a real server.
/// </summary>
public sealed class TemporaryServerIsolationTests : FakeClusterTest
{
    private const string Consul = """
        #!/bin/sh
        case $1 in
          version) printf '%s\nProtocol 2 spoken by default\n' "$VERSION" ;;
          agent) { printf '%s\n' "$@"; env; } >"$HOME/starting" && mv "$HOME/starting" "$HOME/agent" ;;
          snapshot) [ "$2" != save ] || echo 1 >"$3" ;;
          catalog) until [ -e "$HOME/agent" ]; do sleep 0.1; done; echo 127.0.0.1 ;;
        esac

        """;

    [LinuxTheory]
    [InlineData("Consul v1.8.7+dfsg1", false)]
    [InlineData("Consul 1.8.7", false)]
    [InlineData("Consul v1.12.9+ent", false)]
    [InlineData("Consul v1.13.0", true)]
    [InlineData("Consul v1.22.7", true)]
    [InlineData("Consul v2.1.0", true)]
    [InlineData("another text", true)]
    public async Task Mesh_and_peering_are_off_and_injected_variables_open_no_connection(
        string version,
        bool hasPeering
    )
    {
        JsonObject pod = TemporaryServerPod.Build(
            "test",
            await Lab.WorkloadAsync(),
            JsonSerializer.SerializeToElement(Lab.Set.Workload)
        );
        string[] test = [.. pod["spec"]!["containers"]![0]!["command"]!.AsArray().Select(static word => (string)word!)];
        string backup = ShellScript
            .Read("backup.sh")
            .Replace("/backups", "$HOME", StringComparison.Ordinal)
            .Replace("/dev/termination-log", "$HOME/log", StringComparison.Ordinal)
            .Replace("/tmp/server", "$HOME/server", StringComparison.Ordinal);

        foreach (
            string[] command in (string[][])
                [
                    ["sh", "-c", backup],
                    test,
                ]
        )
        {
            string[] agent = await RunAsync(command, version);

            Assert.Equal(
                "-hcl=connect { enabled = false }",
                agent.LastOrDefault(static line => line.StartsWith("-hcl=connect", StringComparison.Ordinal))
            );
            Assert.Equal(hasPeering, agent.Contains("-hcl=peering { enabled = false }"));
            Assert.Equal(
                ["HTTPS_PROXY=http://127.0.0.1:9", "HTTP_PROXY=http://127.0.0.1:9"],
                agent
                    .Where(static line => line.Contains("_proxy=", StringComparison.OrdinalIgnoreCase))
                    .Order(StringComparer.Ordinal)
            );
        }
    }

    /// <summary>Only with this provider, the test of an upgrade turns the mesh on.</summary>
    [Theory]
    [InlineData("consul-1.22")]
    [InlineData("consul-2.1")]
    public async Task Built_in_CA_of_a_snapshot_is_recognized(string version) =>
        Assert.Equal(
            "consul",
            (
                await SnapshotFile.ReadAsync(
                    Path.Combine(AppContext.BaseDirectory, "Recorded", version, "snapshot.snap"),
                    Token
                )
            ).CAProvider
        );

    // Returns the arguments and the variables of the agent.
    private async Task<string[]> RunAsync(string[] command, string version)
    {
        string folder = Directory.CreateDirectory(Path.Combine(Lab.Server.Folder, Path.GetRandomFileName())).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "script"), Consul, Token);

        // The shell copies the program, because Linux does not start a file that a child of this process still has
        // open.
        var start = new ProcessStartInfo(
            "sh",
            ["-c", "install \"$HOME/script\" \"$HOME/consul\" && exec \"$@\"", "sh", .. command]
        );
        start.Environment.Clear();
        start.Environment["PATH"] = $"{folder}:{Environment.GetEnvironmentVariable("PATH")}";
        start.Environment["HOME"] = folder;
        start.Environment["VERSION"] = version;
        start.Environment["SET"] = "consul";
        start.Environment["KEEP"] = "1";
        foreach (
            string name in (string[])["NO_PROXY", "no_proxy", "HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "https_proxy"]
        )
        {
            start.Environment[name] = ".svc";
        }

        using Process process = Process.Start(start)!;
        await process.WaitForExitAsync(Token);
        Assert.Equal(0, process.ExitCode);
        return await File.ReadAllLinesAsync(Path.Combine(folder, "agent"), Token);
    }
}
