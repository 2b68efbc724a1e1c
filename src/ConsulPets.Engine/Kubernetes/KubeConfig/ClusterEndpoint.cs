using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>Where an API server is, and how its certificate is verified.</summary>
/// <param name="CACertificates">The trusted CAs; null for those of the system.</param>
/// <param name="Proxy">The proxy; null for that of the environment.</param>
internal sealed record ClusterEndpoint(
    Uri Server,
    X509Certificate2Collection? CACertificates,
    bool SkipVerification = false,
    string? TlsServerName = null,
    IWebProxy? Proxy = null
)
{
    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    public static ClusterEndpoint Read(KubeConfigSection cluster)
    {
        X509Certificate2Collection? caCertificates = ReadCertificates(cluster, "certificate-authority");
        bool skipVerification = cluster.Flag("insecure-skip-tls-verify");
        string? tlsServerName = cluster.Text("tls-server-name");
        if (tlsServerName is not null && Uri.CheckHostName(tlsServerName) == UriHostNameType.Unknown)
        {
            throw cluster.CreateKeyError("tls-server-name", "is not a host name");
        }

        string text = cluster.RequireText("server").TrimEnd('/') + "/";
        bool impliesHttps =
            !text.Contains("://", StringComparison.Ordinal) && (skipVerification || caCertificates is not null);
        Uri server = ParseAddress(cluster, "server", impliesHttps ? $"https://{text}" : text, "https", "http");
        if (server.Host is "0.0.0.0" or "[::]")
        {
            // k3d writes the address that it listens on. Go connects to this computer then, and .NET refuses.
            server = new UriBuilder(server) { Host = server.Host == "[::]" ? "[::1]" : "127.0.0.1" }.Uri;
        }

        WebProxy? proxy = cluster.Text("proxy-url") is { } proxyUrl ? CreateProxy(cluster, proxyUrl) : null;
        return new ClusterEndpoint(server, caCertificates, skipVerification, tlsServerName, proxy);
    }

    /// <summary>Returns all certificates of a key; null if the key is missing.</summary>
    private static X509Certificate2Collection? ReadCertificates(KubeConfigSection section, string key)
    {
        if (section.ReadPem(key) is not { } pem)
        {
            return null;
        }

        try
        {
            var certificates = new X509Certificate2Collection();
            certificates.ImportFromPem(pem);
            return certificates.Count > 0
                ? certificates
                : throw section.CreateKeyError(
                    section.GetEffectiveKey(key),
                    "contains no certificate in PEM or DER format"
                );
        }
        catch (CryptographicException)
        {
            throw section.CreateKeyError(section.GetEffectiveKey(key), "contains a damaged certificate");
        }
    }

    public SocketsHttpHandler CreateHandler(ClientCertificate? certificate)
    {
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = Deadline.GetRealTimeout(ConnectTimeout),
            PooledConnectionIdleTimeout = TimeSpan.FromMinutes(5),
            // With HTTP/2, all requests share a connection, so a dead one must be noticed. These are the times of
            // kubectl.
            KeepAlivePingDelay = TimeSpan.FromSeconds(30),
            KeepAlivePingTimeout = Deadline.GetRealTimeout(TimeSpan.FromSeconds(15)),
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            EnableMultipleHttp2Connections = true,
            InitialHttp2StreamWindowSize = 1024 * 1024,
            AutomaticDecompression = DecompressionMethods.GZip,
            RequestHeaderEncodingSelector = static (_, _) => System.Text.Encoding.UTF8,
            Proxy = Proxy,

            // A Pod could redirect a request, with its ACL token and the client certificate, to any host or path.
            AllowAutoRedirect = false,

            // As in kubectl, the proxy of the environment does not apply to this computer.
            UseProxy = Proxy is not null || !Server.IsLoopback,
        };
        certificate?.AddTo(handler.SslOptions);
        CertificateValidation.Configure(handler.SslOptions, CACertificates, SkipVerification);
        return handler;
    }

    // .NET ignores a password in the address, and shows the address in errors.
    private static WebProxy CreateProxy(KubeConfigSection cluster, string text)
    {
        var address = new UriBuilder(ParseAddress(cluster, "proxy-url", text, "http", "https", "socks5"));
        var account = new NetworkCredential(
            Uri.UnescapeDataString(address.UserName),
            Uri.UnescapeDataString(address.Password)
        );
        return new WebProxy(new UriBuilder(address.Scheme, address.Host, address.Port < 0 ? 1080 : address.Port).Uri)
        {
            Credentials = account.UserName.Length == 0 ? null : account,
        };
    }

    private static Uri ParseAddress(KubeConfigSection cluster, string key, string text, params string[] schemes)
    {
        if (text.Any(char.IsWhiteSpace))
        {
            throw cluster.CreateKeyError(key, "has a space before, in, or after the address");
        }

        if (Uri.TryCreate(text, UriKind.Absolute, out Uri? address) && schemes.Contains(address.Scheme))
        {
            return address;
        }

        string schemeList = string.Join(":// or ", schemes);
        throw cluster.CreateKeyError(key, $"must be a valid address that starts with {schemeList}://");
    }
}
