using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// The S3 server SeaweedFS as a local process, with the bucket "backups". Nobody can delete in its folder "locked".
/// Pods reach it through a relay at the address of a node.
/// </summary>
internal sealed partial class ObjectStore : IDisposable
{
    private static readonly string[] Programs = (
        Environment.GetEnvironmentVariable("CONSULPETS_TEST_S3") ?? string.Empty
    ).Split(Path.PathSeparator);

    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-s3-").FullName;
    private readonly int port = Background.FreePort();
    private readonly string keyId = NewSecret();
    private readonly string key = NewSecret();
    private readonly string password = NewSecret();
    private readonly string adminKey = NewSecret();
    private Process? process;
    private TcpListener? relay;

    public static string? SkipReason { get; } =
        Programs.Length == 2 && Programs.All(File.Exists)
            ? Kubectl.SkipReason
            : "needs an S3 server: export CONSULPETS_TEST_S3=\"$(tests/cluster/object-storage.sh)\"";

    /// <summary>The relay closes a connection when it has sent this many bytes to the server.</summary>
    public long DisconnectAfterBytes { get; set; } = long.MaxValue;

    /// <summary>Whether an ETag is not the MD5 of its object, as in a bucket with KMS.</summary>
    public bool HasKms { get; set; }

    /// <summary>Returns a value that is also valid as an obscured password of rclone.</summary>
    public static string NewSecret() => $"{Guid.NewGuid():n}{Guid.NewGuid():n}"[..40];

    public void Start(TestNamespace ns)
    {
        // An administrator's upload would create a missing bucket.
        File.WriteAllText(
            Path.Combine(folder, "s3.json"),
            $$"""
            { "identities": [
              { "name": "admin", "credentials": [{ "accessKey": "admin", "secretKey": "{{adminKey}}" }], "actions": ["Admin"] },
              { "name": "backup", "credentials": [{ "accessKey": "{{keyId}}", "secretKey": "{{key}}" }], "actions": ["Read", "Write", "List"] }] }
            """
        );
        string options =
            "server -dir=. -ip=127.0.0.1 -master.peers=none -master.telemetry=false "
            + "-master.volumeSizeLimitMB=64 -volume.max=100 -filer.localSocket=filer.sock -s3 -s3.config=s3.json "
            + $"-s3.localSocket=s3.sock -s3.port.iceberg=0 -s3.port={port}";
        string[] ports =
        [
            "master.port",
            "master.port.grpc",
            "volume.port",
            "volume.port.grpc",
            "filer.port",
            "filer.port.grpc",
            "s3.port.grpc",
        ];
        process = Process.Start(
            Background.CreateStartInfo(
                "weed",
                folder,
                [Programs[0], .. options.Split(' '), .. ports.Select(static name => $"-{name}={Background.FreePort()}")]
            )
        );
        Wait.Until(
            () => Background.IsListening(port),
            () => $"SeaweedFS does not listen\n{File.ReadAllText(Path.Combine(folder, "weed.log"))}"
        );
        Put("backups", string.Empty);
        Put(
            "backups?policy=",
            """{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::backups/locked/*"}]}"""
        );

        JsonElement node = ns.Api.Get("/api/v1/nodes").At("items")[0];
        relay = new TcpListener(IPAddress.Parse(node.At("status.addresses")[0].At("address").GetString()!), 0);
        relay.Start();
        _ = Task.Run(RelayAsync);
    }

    /// <summary>Writes the file for a Secret that defines the remotes "s3" and "safe", which encrypts.</summary>
    /// <returns>Its path, which is not in the folder that a test searches for secrets.</returns>
    public string WriteEntries(string? otherKey = null, string? otherPassword = null)
    {
        string path = Path.Combine(folder, $"{Guid.NewGuid():n}.env");
        File.WriteAllText(
            path,
            $"""
            RCLONE_CONFIG_S3_TYPE=s3
            RCLONE_CONFIG_S3_PROVIDER=Other
            RCLONE_CONFIG_S3_ENDPOINT=http://{relay!.LocalEndpoint}
            RCLONE_CONFIG_S3_ACCESS_KEY_ID={keyId}
            RCLONE_CONFIG_S3_SECRET_ACCESS_KEY={otherKey ?? key}
            RCLONE_CONFIG_SAFE_TYPE=crypt
            RCLONE_CONFIG_SAFE_REMOTE=s3:backups/production
            RCLONE_CONFIG_SAFE_PASSWORD={otherPassword ?? password}
            """
        );
        return path;
    }

    public void CreateSecret(TestNamespace ns, string name, string? otherKey = null, string? otherPassword = null) =>
        new Kubectl(ns).Run($"create secret generic {name} --from-env-file {WriteEntries(otherKey, otherPassword)}");

    /// <summary>Runs rclone on this machine, with the same remotes.</summary>
    public string Rclone(params string[] arguments) =>
        AdminProgram.Start(
            "env",
            [
                "-i",
                .. File.ReadAllLines(WriteEntries()),
                Programs[1],
                "--config=/dev/null",
                "--s3-no-check-bucket",
                .. arguments,
            ]
        );

    /// <summary>Inverts one byte in the middle of an object.</summary>
    public void Damage(string path)
    {
        string file = Path.Combine(folder, "damaged");
        Rclone("copyto", "--ignore-times", path, file);
        byte[] content = File.ReadAllBytes(file);
        content[content.Length / 2] ^= 0xff;
        File.WriteAllBytes(file, content);
        Rclone("copyto", "--ignore-times", file, path);
    }

    public void Dispose()
    {
        relay?.Dispose();
        process?.StandardInput.Close();
        process?.WaitForExit();
        process?.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    private void Put(string path, string body) =>
        AdminProgram.Start(
            "curl",
            [
                .. "-sS --fail-with-body --noproxy * -X PUT --aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD".Split(
                    ' '
                ),
                .. (string[])["-u", $"admin:{adminKey}", "-d", body, $"http://127.0.0.1:{port}/{path}"],
            ]
        );

    // It ends with an exception when the listener is disposed.
    private async Task RelayAsync()
    {
        while (true)
        {
            _ = ForwardAsync(await relay!.AcceptTcpClientAsync());
        }
    }

    private async Task ForwardAsync(TcpClient connection)
    {
        using TcpClient client = connection;
        using var server = new TcpClient();
        await server.ConnectAsync(IPAddress.Loopback, port);
        await Task.WhenAny(
            ForwardResponsesAsync(server.GetStream(), client.GetStream()),
            ForwardRequestsAsync(client.GetStream(), server.GetStream())
        );
    }

    private async Task ForwardRequestsAsync(Stream from, Stream to)
    {
        byte[] buffer = new byte[4096];
        long sentBytes = 0;
        while (sentBytes < DisconnectAfterBytes)
        {
            int count = await from.ReadAsync(buffer);
            if (count == 0)
            {
                return;
            }

            await to.WriteAsync(buffer.AsMemory(0, count));
            sentBytes += count;
        }
    }

    private async Task ForwardResponsesAsync(Stream from, Stream to)
    {
        byte[] buffer = new byte[65536];
        for (int count; (count = await from.ReadAsync(buffer)) > 0; )
        {
            string text = Encoding.Latin1.GetString(buffer, 0, count);
            await to.WriteAsync(Encoding.Latin1.GetBytes(HasKms ? ETag().Replace(text, new string('0', 32)) : text));
        }
    }

    [GeneratedRegex(
        "(?<=^etag: \")[0-9a-f]{32}",
        RegexOptions.IgnoreCase | RegexOptions.Multiline | RegexOptions.CultureInvariant
    )]
    private static partial Regex ETag();
}
