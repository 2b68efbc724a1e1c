using System.Diagnostics;

namespace ConsulPets.Cluster.Tests;

/// <summary>The real Patroni with PostgreSQL as local processes. The primary holds a lock in Consul.</summary>
internal sealed class Patroni : IDisposable
{
    private static readonly string[] Programs = (
        Environment.GetEnvironmentVariable("CONSULPETS_TEST_PATRONI") ?? string.Empty
    ).Split(Path.PathSeparator);

    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-patroni-").FullName;
    private readonly int port = Background.FreePort();
    private Process? process;

    public static string? SkipReason { get; } =
        Programs.Length == 2 && Programs.All(File.Exists) && Environment.IsPrivilegedProcess
            ? null
            : "needs root and Patroni: export CONSULPETS_TEST_PATRONI=\"$(tests/cluster/patroni.sh)\"";

    public string Log => string.Concat(Directory.GetFiles(folder, "*.log").Select(File.ReadAllText));

    /// <summary>Whether PostgreSQL accepts writes, and Patroni has not demoted it since <see cref="Start"/>.</summary>
    public bool StayedPrimary =>
        !Log.Contains("demot", StringComparison.OrdinalIgnoreCase)
        && AdminProgram.Start(
            $"{BinaryFolder}/psql",
            ["-h", "127.0.0.1", "-p", $"{port}", "-U", "postgres", "-Atc", "select pg_is_in_recovery()"]
        ) == "f";

    private static string BinaryFolder => Path.GetDirectoryName(Programs[1])!;

    /// <summary>Starts Patroni, and waits until it holds the lock.</summary>
    /// <param name="settings">The YAML with the scope and the address of Consul.</param>
    /// <param name="token">The ACL token. Null for an open set.</param>
    public void Start(string settings, string? token)
    {
        int apiPort = Background.FreePort();
        File.WriteAllText(
            Path.Combine(folder, "patroni.yaml"),
            $$"""
            {{settings}}
            name: primary
            restapi: { listen: "127.0.0.1:{{apiPort}}", connect_address: "127.0.0.1:{{apiPort}}" }
            bootstrap: { dcs: {}, initdb: [no-sync] }
            postgresql:
              listen: 127.0.0.1:{{port}}
              connect_address: 127.0.0.1:{{port}}
              bin_dir: {{BinaryFolder}}
              data_dir: {{folder}}/data
              pgpass: {{folder}}/pgpass
              parameters: { unix_socket_directories: {{folder}}, dynamic_shared_memory_type: mmap }
              authentication: { superuser: { username: postgres }, replication: { username: replicator } }
            """
        );
        AdminProgram.Start("chown", ["postgres", folder]);

        // PostgreSQL refuses to run as root, and would outlive Patroni without a namespace for their processes.
        string[] isolationCommand =
        [
            "unshare",
            "--pid",
            "--ipc",
            "--fork",
            "--kill-child",
            "--mount-proc",
            "runuser",
            "-u",
            "postgres",
            "--",
        ];
        ProcessStartInfo start = Background.CreateStartInfo(
            "patroni",
            folder,
            [.. isolationCommand, Programs[0], "patroni.yaml"]
        );
        start.Environment["PATRONI_CONSUL_TOKEN"] = token;
        process = Process.Start(start);
        Wait.Until(() => Log.Contains("the leader with the lock", StringComparison.Ordinal), () => Log);
    }

    public void Dispose()
    {
        process?.StandardInput.Close();
        process?.WaitForExit();
        process?.Dispose();
        Wait.Until(() => !Background.IsListening(port), "PostgreSQL does not end");
        Directory.Delete(folder, recursive: true);
    }
}
