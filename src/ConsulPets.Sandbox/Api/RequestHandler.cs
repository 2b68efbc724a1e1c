using System.Net.Sockets;
using ConsulPets.Sandbox.Api.Access;
using ConsulPets.Sandbox.Api.Discovery;
using ConsulPets.Sandbox.Api.Objects;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Store;
using ConsulPets.Sandbox.Streaming;
using Microsoft.AspNetCore.Http;
using Yarp.ReverseProxy.Forwarder;

namespace ConsulPets.Sandbox.Api;

/// <summary>
/// Takes every request through authentication, faults, and access rules to its handler, and turns exceptions into
/// refusals.
/// </summary>
internal sealed class RequestHandler : IDisposable
{
    private readonly ApiServerSettings settings;
    private readonly CancellationToken shutdownToken;
    private readonly Authenticator authenticator;
    private readonly ClientCertificates clientCertificates = new();
    private readonly RoleBasedAccess access;
    private readonly ObjectReader reader;
    private readonly ObjectWriter writer;
    private readonly Evictions evictions;
    private readonly PodResizes resizes;
    private readonly PodStreams streams;

    public RequestHandler(
        ApiServerSettings settings,
        ServiceAccountTokens tokens,
        IHttpForwarder forwarder,
        CancellationToken shutdownToken
    )
    {
        this.settings = settings;
        this.shutdownToken = shutdownToken;
        authenticator = new Authenticator(settings.AdministratorToken, tokens);
        access = new RoleBasedAccess(settings.Registry);
        reader = new ObjectReader(settings.Registry);
        writer = new ObjectWriter(settings.Registry);
        evictions = new Evictions(settings.Registry);
        resizes = new PodResizes(settings.Registry);
        streams = new PodStreams(settings.Registry, settings.Runtime, forwarder);
    }

    public void Dispose() => streams.Dispose();

    public async Task AnswerAsync(HttpContext context)
    {
        using var abortSource = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, shutdownToken);
        context.RequestAborted = abortSource.Token;
        try
        {
            await RouteAsync(context);
        }
        catch (Exception exception)
            when (abortSource.IsCancellationRequested
                && exception is OperationCanceledException or IOException or SocketException
            )
        {
            // The client is gone, or the server stops.
            context.Abort();
        }
        catch (Exception) when (context.Response.HasStarted)
        {
            // The client must see that the answer is incomplete.
            context.Abort();
        }
        catch (Exception exception)
        {
            context.Response.Clear();
            await Responses.SendAsync(context, ToApiException(exception));
        }
    }

    private static ApiException ToApiException(Exception exception) =>
        exception switch
        {
            ApiException apiException => apiException,
            RevisionExpiredException => new ApiException(410, "Expired", exception.Message),
            _ => new ApiException(
                500,
                "InternalError",
                $"Internal error occurred: {exception.GetType().Name}: {exception.Message}"
            ),
        };

    private async Task RouteAsync(HttpContext context)
    {
        User user = clientCertificates.Identify(context.Connection.ClientCertificate)
            ?? authenticator.Identify(context.Request.Headers.Authorization.ToString())
            ?? throw new ApiException(401, "Unauthorized", "Unauthorized");
        var request = RequestInfo.Read(context.Request);
        if (request.Path.StartsWith("/sandbox/", StringComparison.Ordinal))
        {
            RoleBasedAccess.RequireAdministrator(user, request);
            await AnswerSandboxRequestAsync(context, request);
            return;
        }

        await settings.Faults.InvokeAsync(context, request, () => AnswerAsync(context, request, user));
    }

    private async Task AnswerSandboxRequestAsync(HttpContext context, RequestInfo request)
    {
        if (request.Path == "/sandbox/credentials" && HttpMethods.IsPost(context.Request.Method))
        {
            string userName = context.Request.Query["user"].ToString();
            await Responses.SendAsync(context, 200, clientCertificates.Issue(userName));
            return;
        }

        bool isAnswered = settings.AdministratorRoutes is not null && await settings.AdministratorRoutes(context);
        if (!isAnswered)
        {
            throw ApiException.UnknownResource();
        }
    }

    private Task AnswerAsync(HttpContext context, RequestInfo request, User user)
    {
        access.Authorize(user, request);
        if (!request.IsResource)
        {
            return new DiscoveryPaths(settings.Registry).AnswerAsync(context, request);
        }

        var call = new ApiCall(context, request, request.Kind ?? throw ApiException.UnknownResource());
        if (call.Kind.IsNamespaced && request.Namespace.Length == 0 && request.Verb is not ("list" or "watch"))
        {
            throw ApiException.MethodNotAllowed();
        }

        return (request.Subresource, request.Verb) switch
        {
            ("" or "status", "get") => reader.GetAsync(call),
            ("", "list") => reader.ListAsync(call),
            ("", "watch") => reader.WatchAsync(call),
            ("", "create") => writer.CreateAsync(call),
            ("" or "status", "update") => writer.UpdateAsync(call),
            ("" or "status", "patch") => writer.PatchAsync(call),
            ("", "delete") => writer.DeleteAsync(call),
            ("scale", _) when call.Kind == ResourceKinds.StatefulSets => writer.ScaleAsync(call),
            ("eviction", "create") when call.Kind == ResourceKinds.Pods => evictions.CreateAsync(call),
            ("resize", "patch") when call.Kind == ResourceKinds.Pods => resizes.PatchAsync(call),
            ("log" or "exec" or "portforward" or "proxy", _) when call.Kind == ResourceKinds.Pods =>
                streams.AnswerAsync(call),
            ("" or "status" or "eviction", _) => throw ApiException.MethodNotAllowed(),
            _ => throw ApiException.UnknownResource(),
        };
    }
}
