using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// A real nginx in front of the API server, as with Rancher. Like an ingress, it passes WebSockets and does not buffer
/// watches. Its limits are the defaults: 8 KB for a request line, 1 MB for a body, and 60 seconds without an answer.
/// </summary>
internal sealed class Nginx : IDisposable
{
    private const string Program = "/usr/sbin/nginx";
    private const int MaxRequestLineLength = 4096;

    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-nginx-").FullName;
    private readonly Process process;

    public Nginx(TestCluster cluster)
    {
        int port = Background.FreePort();
        using X509Certificate2 certificate = Background.NewCertificate();
        Relay = (new Uri($"https://127.0.0.1:{port}"), certificate.ExportCertificatePem());
        File.WriteAllText(
            Path.Combine(folder, "tls.pem"),
            $"{Relay.CA}\n{certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()}\n"
        );
        File.WriteAllText(
            Path.Combine(folder, "nginx.conf"),
            $$"""
            daemon off;
            master_process off;
            pid nginx.pid;
            events {}
            http {
              client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
              log_format requests escape=none '$status $upstream_status $request';
              access_log access.log requests;
              map $http_upgrade $connection_upgrade { default upgrade; '' ''; }
              upstream api { server {{cluster.Server.Host}}:{{cluster.Server.Port}}; keepalive 16; }
              server {
                listen 127.0.0.1:{{port}} ssl;
                ssl_certificate tls.pem;
                ssl_certificate_key tls.pem;
                location / {
                  proxy_pass https://api;
                  proxy_http_version 1.1;
                  proxy_set_header Upgrade $http_upgrade;
                  proxy_set_header Connection $connection_upgrade;
                  proxy_buffering off;
                }
              }
            }
            """
        );
        process = Process.Start(
            Background.CreateStartInfo("nginx", folder, [Program, "-p", folder, "-c", "nginx.conf", "-e", "stderr"])
        )!;
        Wait.Until(
            () => Background.IsListening(port),
            () => $"nginx does not listen\n{File.ReadAllText(Path.Combine(folder, "nginx.log"))}"
        );
    }

    public static string? SkipReason { get; } = File.Exists(Program) ? null : "needs nginx: run tests/cluster/nginx.sh";

    /// <summary>The address and the CA, for <see cref="TestNamespace.WriteKubeConfig"/>.</summary>
    public (Uri Server, string CA) Relay { get; }

    /// <summary>Opens a session as the operator of a namespace, whose requests pass through nginx.</summary>
    public Shell OperatorShell(TestNamespace ns) =>
        ns.NewShell(ns.WriteKubeConfig("nginx.kubeconfig", $"{{ token: {ns.BearerToken} }}", Relay));

    /// <summary>
    /// Asserts that nginx rejected no request for its size, and that no request line is longer than 4 KB.
    /// </summary>
    public void AssertRequestsAreSmall()
    {
        string[][] requests =
        [
            .. File.ReadLines(Path.Combine(folder, "access.log")).Select(static line => line.Split(' ', 3)),
        ];
        Assert.NotEmpty(requests);
        Assert.Empty(
            requests
                .Where(static request =>
                    request is ["400" or "413" or "414", "-" or "", _] || request[^1].Length > MaxRequestLineLength
                )
                .Select(static request =>
                    $"{request[0]} for a line of {request[^1].Length} bytes: {request[^1].Split('?')[0]}"
                )
        );
    }

    public void Dispose()
    {
        process.StandardInput.Close();
        process.WaitForExit();
        process.Dispose();
        Directory.Delete(folder, recursive: true);
    }
}
