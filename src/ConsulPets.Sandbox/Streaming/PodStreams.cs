using System.IO.Pipelines;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Api.Objects;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Pods;
using ConsulPets.Sandbox.Store;
using Microsoft.AspNetCore.Http;
using Yarp.ReverseProxy.Forwarder;

namespace ConsulPets.Sandbox.Streaming;

/// <summary>Answers the requests that reach into a running Pod: log, exec, port-forward, and proxy.</summary>
internal sealed class PodStreams(ObjectRegistry registry, IPodRuntime runtime, IHttpForwarder forwarder) : IDisposable
{
    private const int FlushBytes = 64 * 1024;
    private readonly PodProxy proxy = new(runtime, forwarder);

    public void Dispose() => proxy.Dispose();

    public Task AnswerAsync(ApiCall call)
    {
        bool isProxy = call.Request.Subresource == "proxy";
        ProxyTarget? target = isProxy ? ProxyTarget.Parse(call.Request.Name) : null;
        string name = target?.Name ?? call.Request.Name;
        StoredObject pod = registry.Find(call.Kind, call.Request.Namespace, name)
            ?? throw ApiException.NotFound(call.Kind, name);
        return call.Request.Subresource switch
        {
            "log" => SendLogAsync(call.Http, pod),
            "exec" => Exec.RunAsync(call.Http, pod, runtime),
            "portforward" => PortForward.RunAsync(call.Http, pod, runtime),
            _ => proxy.AnswerAsync(call, pod, target!),
        };
    }

    private async Task SendLogAsync(HttpContext context, StoredObject pod)
    {
        IQueryCollection query = context.Request.Query;
        DateTimeOffset? since = null;
        if (query.GetNumber("sinceSeconds") is { } seconds)
        {
            since = DateTimeOffset.UtcNow.AddSeconds(-seconds);
        }
        else if (query.GetString("sinceTime") is { } time)
        {
            since = DateTimeOffset.Parse(time, System.Globalization.CultureInfo.InvariantCulture);
        }
        var request = new LogRequest(
            query.GetString("container"),
            query.IsFlagSet("follow"),
            (int?)query.GetNumber("tailLines"),
            query.GetNumber("limitBytes"),
            since,
            query.IsFlagSet("timestamps"),
            query.IsFlagSet("previous")
        );
        context.Response.ContentType = "text/plain";
        PipeWriter writer = context.Response.BodyWriter;
        IAsyncEnumerable<ReadOnlyMemory<byte>> lines = runtime.ReadLogAsync(pod, request, context.RequestAborted);
        if (request.Follow)
        {
            // A kubelet sends the headers before the first line, which can take long.
            await writer.FlushAsync(context.RequestAborted);
        }

        await foreach (ReadOnlyMemory<byte> line in lines)
        {
            if (request.Follow || writer.UnflushedBytes > FlushBytes)
            {
                await writer.WriteAsync(line, context.RequestAborted);
            }
            else
            {
                System.Buffers.BuffersExtensions.Write(writer, line.Span);
            }
        }

        await writer.FlushAsync(context.RequestAborted);
    }
}
