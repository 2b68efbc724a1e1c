using System.Net;
using ConsulPets.Sandbox.Api.Access;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Faults;
using ConsulPets.Sandbox.Hosting;
using ConsulPets.Sandbox.Pods;
using ConsulPets.Sandbox.Store;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Yarp.ReverseProxy.Forwarder;

namespace ConsulPets.Sandbox.Api;

/// <summary>
/// What an API server needs. The administrator's routes answer requests below <c>/sandbox/</c>,
/// and return false for an unknown path.
/// </summary>
internal sealed record ApiServerSettings(
    ObjectRegistry Registry,
    IPodRuntime Runtime,
    FaultInjector Faults,
    string AdministratorToken,
    SandboxCertificates Certificates,
    Func<HttpContext, Task<bool>>? AdministratorRoutes = null
);

/// <summary>The API server: HTTPS on 127.0.0.1 only.</summary>
internal sealed class ApiServer : IAsyncDisposable
{
    private const int MaxHeaderBytes = 1024 * 1024;
    private readonly WebApplication application;
    private readonly CancellationTokenSource shutdownSource = new();
    private readonly RequestHandler requestHandler;

    private ApiServer(ApiServerSettings settings)
    {
        // The empty builder reads no configuration files and starts much faster.
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.Configure<HostOptions>(static options => options.ShutdownTimeout = TimeSpan.FromSeconds(2));
        builder.Services.AddHttpForwarder();
        builder.Services.AddSingleton<IHostLifetime, SignalFreeLifetime>();
        builder
            .WebHost.UseKestrelCore()
            .UseKestrelHttpsConfiguration()
            .ConfigureKestrel(options => Configure(options, settings));
        application = builder.Build();
        Tokens = new ServiceAccountTokens(settings.Registry);
        requestHandler = new RequestHandler(
            settings,
            Tokens,
            application.Services.GetRequiredService<IHttpForwarder>(),
            shutdownSource.Token
        );
        application.UseWebSockets();
        application.Run(requestHandler.AnswerAsync);
    }

    public Uri Address => new(application.Urls.Single());

    public ServiceAccountTokens Tokens { get; }

    public static async Task<ApiServer> StartAsync(ApiServerSettings settings, CancellationToken cancellationToken)
    {
        var server = new ApiServer(settings);
        try
        {
            await server.application.StartAsync(cancellationToken);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        // Watches and streams have no end of their own, and the server would wait for them.
        await shutdownSource.CancelAsync();
        await application.StopAsync();
        await application.DisposeAsync();
        requestHandler.Dispose();
        shutdownSource.Dispose();
    }

    private static void Configure(KestrelServerOptions options, ApiServerSettings settings)
    {
        options.AddServerHeader = false;
        options.Limits.MaxRequestBodySize = null;

        // An open exec or watch can be silent for hours.
        options.Limits.MinRequestBodyDataRate = null;
        options.Limits.MinResponseDataRate = null;

        // The command of an exec is part of the URL and can be long.
        options.Limits.MaxRequestLineSize = MaxHeaderBytes;
        options.Limits.MaxRequestBufferSize = 2 * MaxHeaderBytes;
        options.Limits.MaxRequestHeadersTotalSize = MaxHeaderBytes;

        // All watches of a client share one connection.
        options.Limits.Http2.MaxStreamsPerConnection = 1000;

        // As in Kubernetes, the handshake accepts any client certificate, and each request checks it.
        var https = new HttpsConnectionAdapterOptions
        {
            ServerCertificate = settings.Certificates.Server,
            ClientCertificateMode = ClientCertificateMode.AllowCertificate,
            CheckCertificateRevocation = false,
        };
        https.AllowAnyClientCertificate();
        options.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(https));
    }
}
