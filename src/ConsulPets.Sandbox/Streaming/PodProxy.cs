using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Api.Objects;
using ConsulPets.Sandbox.Pods;
using ConsulPets.Sandbox.Store;
using Microsoft.AspNetCore.Http;
using Yarp.ReverseProxy.Forwarder;

namespace ConsulPets.Sandbox.Streaming;

/// <summary>Forwards HTTP requests to a port of a Pod. Bodies are streamed in both directions.</summary>
internal sealed class PodProxy(IPodRuntime runtime, IHttpForwarder forwarder) : IDisposable
{
    private static readonly HttpRequestOptionsKey<StoredObject> PodKey = new("pod");

    // Consul answers a blocking query after up to ten minutes.
    private static readonly ForwarderRequestConfig ForwarderConfig = new()
    {
        ActivityTimeout = TimeSpan.FromMinutes(15),
        Version = HttpVersion.Version11,
        VersionPolicy = HttpVersionPolicy.RequestVersionExact,
    };

    private readonly HttpMessageInvoker client = CreateClient(runtime);

    public void Dispose() => client.Dispose();

    public async Task AnswerAsync(ApiCall call, StoredObject pod, ProxyTarget target)
    {
        // Connections are pooled by host name. With the UID, a Pod never gets those of its predecessor.
        string destination = string.Create(CultureInfo.InvariantCulture, $"{target.Scheme}://{pod.Uid}:{target.Port}");
        ForwarderError error = await forwarder.SendAsync(
            call.Http,
            destination,
            client,
            ForwarderConfig,
            new PodRequestTransformer(pod, call.Request.ProxyPath)
        );
        if (error != ForwarderError.None && !call.Http.Response.HasStarted)
        {
            Exception? exception = call.Http.GetForwarderErrorFeature()?.Exception;
            throw new ApiException(
                503,
                "ServiceUnavailable",
                $"error trying to reach service: {exception?.Message ?? error.ToString()}"
            );
        }
    }

    [SuppressMessage(
        "Security",
        "CA5359",
        Justification = "A real API server does not check the certificates of Pods either."
    )]
    private static HttpMessageInvoker CreateClient(IPodRuntime runtime)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.None,
            ActivityHeadersPropagator = null,
            ConnectCallback = async (connection, cancellationToken) =>
            {
                connection.InitialRequestMessage.Options.TryGetValue(PodKey, out StoredObject? pod);
                return await runtime.ConnectAsync(pod!, connection.DnsEndPoint.Port, cancellationToken);
            },
        };
        handler.SslOptions.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
        return new HttpMessageInvoker(handler);
    }

    private sealed class PodRequestTransformer(StoredObject pod, string path) : HttpTransformer
    {
        // Dots and escapes in the path are for the Pod to interpret.
        private static readonly UriCreationOptions RawUriOptions = new()
        {
            DangerousDisablePathAndQueryCanonicalization = true,
        };

        public override async ValueTask TransformRequestAsync(
            HttpContext httpContext,
            HttpRequestMessage proxyRequest,
            string destinationPrefix,
            CancellationToken cancellationToken
        )
        {
            await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
            string target = path.Length == 0 ? "/" : path;
            proxyRequest.RequestUri = new Uri(
                $"{destinationPrefix}{target}{httpContext.Request.QueryString}",
                RawUriOptions
            );
            proxyRequest.Options.Set(PodKey, pod);

            // The token is for the API server, not for the Pod.
            proxyRequest.Headers.Authorization = null;
        }
    }
}

/// <summary>The port that a proxy request names as <c>[scheme:]pod:port</c>.</summary>
internal sealed record ProxyTarget(string Scheme, string Name, int Port)
{
    public static ProxyTarget Parse(string text)
    {
        string[] parts = text.Split(':');
        bool hasPort = ushort.TryParse(parts[^1], CultureInfo.InvariantCulture, out ushort port);
        return parts switch
        {
            [var name, _] when hasPort => new ProxyTarget("http", name, port),
            ["" or "http", var name, _] when hasPort => new ProxyTarget("http", name, port),
            ["https", var name, _] when hasPort => new ProxyTarget("https", name, port),
            _ => throw ApiException.BadRequest(
                $"\"{text}\" does not name a port of a pod: use NAME:PORT or https:NAME:PORT"
            ),
        };
    }
}
