using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Yarp.ReverseProxy.Forwarder;

namespace ConsulPets.Cluster.Tests.Storms;

internal enum ApiFailure
{
    None,

    /// <summary>The API server does not get the request.</summary>
    Refused,

    /// <summary>The request takes effect, but the response is an error.</summary>
    ErrorAfterEffect,

    /// <summary>The request takes effect, but the connection breaks.</summary>
    LostResponse,

    /// <summary>The API server does not get the request, and the response has a cause of a future version.</summary>
    UnknownRefusal,

    /// <summary>The API server does not get the request, and the response says that a webhook is down.</summary>
    WebhookDown,

    /// <summary>The API server does not get the request, and the response says that a permission is missing.</summary>
    Forbidden,
}

internal sealed record ApiRequest(string Method, string Path, string Query, string Body)
{
    /// <summary>Whether it changes something. An Event only reports.</summary>
    public bool IsWrite =>
        Method != "GET"
        && !Query.Contains("dryRun", StringComparison.Ordinal)
        && !Path.EndsWith("/events", StringComparison.Ordinal);
}

/// <summary>
/// Stands between one operator and the real API server. It reports each request, and lets requests fail.
/// </summary>
internal sealed class ApiRelay : IDisposable
{
    private readonly X509Certificate2 certificate = Background.NewCertificate();
    private readonly X509Certificate2Collection trustedCAs = [];
    private readonly HttpMessageInvoker client;
    private readonly WebApplication application;
    private readonly Uri server;

    public ApiRelay(TestNamespace ns, string name)
    {
        server = ns.Cluster.Server;
        trustedCAs.ImportFromPem(ns.Cluster.CaCertificate);
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.AddRange(trustedCAs);
        client = new HttpMessageInvoker(
            new SocketsHttpHandler
            {
                UseProxy = false,
                AllowAutoRedirect = false,
                SslOptions = { CertificateChainPolicy = policy },
            }
        );

        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listener => listener.UseHttps(certificate))
        );
        builder.Logging.ClearProviders();
        builder.Services.AddHttpForwarder();
        application = builder.Build();
        application.Run(RelayAsync);
        application.StartAsync().GetAwaiter().GetResult();
        KubeConfig = ns.WriteKubeConfig(
            $"{name}.kubeconfig",
            $"{{ token: {ns.BearerToken} }}",
            (new Uri(application.Urls.Single()), certificate.ExportCertificatePem())
        );
    }

    public string KubeConfig { get; }

    /// <summary>Returns whether and how a request fails.</summary>
    public Func<ApiRequest, ApiFailure> ChooseFailure { get; set; } = static _ => ApiFailure.None;

    /// <summary>
    /// Called before a request is sent. The action that it returns is called if the API server accepts the request.
    /// </summary>
    public Func<ApiRequest, Action?> OnRequest { get; set; } = static _ => null;

    /// <summary>Called with the whole response, so no request may open a stream.</summary>
    public Action<ApiRequest, ApiResponse>? OnResponse { get; init; }

    public void Dispose()
    {
        application.StopAsync(new CancellationToken(canceled: true)).GetAwaiter().GetResult();
        ((IDisposable)application).Dispose();
        client.Dispose();
        certificate.Dispose();
    }

    private async Task RelayAsync(HttpContext context)
    {
        string body = string.Empty;
        if (context.Request.Method == "PATCH")
        {
            context.Request.EnableBuffering();
            using var reader = new StreamReader(context.Request.Body, leaveOpen: true);
            body = await reader.ReadToEndAsync(context.RequestAborted);
            context.Request.Body.Position = 0;
        }

        var request = new ApiRequest(
            context.Request.Method,
            context.Request.Path,
            Uri.UnescapeDataString($"{context.Request.QueryString}"),
            body
        );
        ApiFailure failure = ChooseFailure(request);
        (int Code, string Status)? refusal = failure switch
        {
            ApiFailure.UnknownRefusal => (403, """{"message":"a rule","details":{"causes":[{"reason":"Future"}]}}"""),
            ApiFailure.WebhookDown => (500, """{"message":"failed calling webhook \"policy\": timeout"}"""),
            ApiFailure.Forbidden => (
                403,
                """{"kind":"Status","reason":"Forbidden","message":"it is forbidden: User \"a\" cannot get resource"}"""
            ),
            _ => null,
        };
        if (refusal is var (code, status))
        {
            context.Response.StatusCode = code;
            await context.Response.WriteAsync(status);
            return;
        }

        if (failure != ApiFailure.Refused)
        {
            var transformer = new ResponseTransformer(OnRequest(request), forwardsResponse: failure == ApiFailure.None)
            {
                OnResponse = OnResponse is null ? null : response => OnResponse(request, response),
            };
            var requestConfig = new ForwarderRequestConfig
            {
                ActivityTimeout = Wait.Timeout,
                Version = HttpVersion.Version11,
            };
            await application
                .Services.GetRequiredService<IHttpForwarder>()
                .SendAsync(context, $"{server}", client, requestConfig, transformer);
        }

        if (failure == ApiFailure.LostResponse)
        {
            context.Abort();
        }
        else if (failure != ApiFailure.None)
        {
            context.Response.StatusCode = 500;
            await context.Response.WriteAsJsonAsync(
                new
                {
                    kind = "Status",
                    status = "Failure",
                    message = "etcdserver: request timed out",
                    code = 500,
                }
            );
        }
    }

    private sealed class ResponseTransformer(Action? onAccepted, bool forwardsResponse) : HttpTransformer
    {
        public Action<ApiResponse>? OnResponse { get; init; }

        public override async ValueTask TransformRequestAsync(
            HttpContext httpContext,
            HttpRequestMessage proxyRequest,
            string destinationPrefix,
            CancellationToken cancellationToken
        )
        {
            await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
            proxyRequest.Headers.Host = null;
            if (OnResponse is not null)
            {
                proxyRequest.Headers.AcceptEncoding.Clear();
            }
        }

        public override async ValueTask<bool> TransformResponseAsync(
            HttpContext httpContext,
            HttpResponseMessage? proxyResponse,
            CancellationToken cancellationToken
        )
        {
            if (proxyResponse is not null && proxyResponse.StatusCode < HttpStatusCode.MultipleChoices)
            {
                onAccepted?.Invoke();
            }

            if (proxyResponse is not null && OnResponse is not null)
            {
                string body = await proxyResponse.Content.ReadAsStringAsync(cancellationToken);
                OnResponse(new ApiResponse((int)proxyResponse.StatusCode, body));
            }

            return forwardsResponse && await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
        }
    }
}
