using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using ConsulPets.Sessions;

namespace ConsulPets.Engine.Sessions;

/// <summary>
/// Forwards one connection of a local port. It follows the HTTP messages, to check the sender of each request, and
/// to know whether a client that has stopped sending still waits for a response.
/// </summary>
internal sealed class PortConnection
{
    private const string OtherUserProblem =
        "This request can come from another user of this computer, and Consul has not confirmed that it requires a "
        + "token. To serve all users, close the session, and open it again with -AllowOtherUsers.";

    private static readonly TimeSpan RefusalTimeout = TimeSpan.FromSeconds(5);

    // A client that has left looks like one that half-closes, so a silent server must not keep the connection. Consul
    // holds a request for up to seven seconds during an election.
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(10);

    // TLS hides whether a response is missing, so each closed connection waits this long.
    private static readonly TimeSpan TlsSilenceTimeout = TimeSpan.FromSeconds(1);

    private readonly NetworkStream client;
    private readonly Stream server;
    private readonly ServerTunnel tunnel;
    private readonly HttpMessageReader requests;
    private readonly HttpMessageReader responses;
    private readonly ConcurrentQueue<(string Method, TaskCompletionSource Answered)> openRequests = new();
    private Task allAnswered = Task.CompletedTask;
    private bool requiresToken;

    private PortConnection(NetworkStream client, Stream server, ServerTunnel tunnel)
    {
        this.client = client;
        this.server = server;
        this.tunnel = tunnel;
        requests = new HttpMessageReader(client);
        responses = new HttpMessageReader(server);
    }

    /// <summary>Serves a client until one side has finished.</summary>
    public static async Task ServeAsync(NetworkStream client, ServerTunnel tunnel, CancellationToken cancellationToken)
    {
        Refusal? refusal;
        try
        {
            using Stream server = await tunnel.ConnectAsync(cancellationToken);
            refusal = await new PortConnection(client, server, tunnel).ForwardAsync(cancellationToken);
            _ = tunnel.PrepareNextConnectionAsync(cancellationToken);
        }
        catch (ConsulPetsException exception) when (!tunnel.PassesTls)
        {
            refusal = new Refusal("502 Bad Gateway", exception.Message);
        }

        if (refusal is not null)
        {
            await RefuseAsync(client, refusal, cancellationToken);
        }
    }

    // No command runs that could report the reason, so the client shows it.
    private static async Task RefuseAsync(NetworkStream client, Refusal refusal, CancellationToken cancellationToken)
    {
        string response =
            $"HTTP/1.1 {refusal.Status}\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n"
            + $"ConsulPets: {refusal.Reason}\n";
        using var deadline = new Deadline(RefusalTimeout, cancellationToken);
        await client.WriteAsync(Encoding.UTF8.GetBytes(response), deadline.Token);
        client.Socket.Shutdown(SocketShutdown.Send);

        // An unread request would reset the connection before the client has the response.
        await client.CopyToAsync(Stream.Null, deadline.Token);
    }

    private async Task<Refusal?> ForwardAsync(CancellationToken cancellationToken)
    {
        Task<Refusal?> sending = CopyRequestsAsync(cancellationToken);
        Task receiving = CopyResponsesAsync(cancellationToken);
        if (await Task.WhenAny(sending, receiving) == sending)
        {
            // A port-forward cannot close only one direction, so the server keeps the connection open.
            Refusal? refusal = await sending;
            await WaitWhileServerSendsAsync(Task.WhenAny(allAnswered, receiving), cancellationToken);
            if (allAnswered.IsCompleted)
            {
                return refusal;
            }
        }

        // A response also fails if its client has left, which says nothing about the server.
        if (receiving.IsFaulted && !sending.IsCompleted)
        {
            tunnel.ForgetServer();
        }
        else if (receiving.IsCompletedSuccessfully)
        {
            // Otherwise, the pending read would reset the connection, and the client would lose the response.
            client.Socket.Shutdown(SocketShutdown.Send);
        }

        return null;
    }

    // Returns null when the client has stopped sending.
    private async Task<Refusal?> CopyRequestsAsync(CancellationToken cancellationToken)
    {
        if (tunnel.PassesTls)
        {
            // A web page has no client certificate, so it needs no check.
            allAnswered = new TaskCompletionSource().Task;
            await requests.CopyAsync(HttpBody.Endless(), server, cancellationToken);
            return null;
        }

        bool isFromOtherUser = !tunnel.AllowsOtherUsers && SocketOwner.IsOtherUser(client.Socket);
        try
        {
            while (await requests.ReadHeadAsync(cancellationToken) is { } request)
            {
                string? problem = isFromOtherUser ? OtherUserProblem : HostRules.FindProblem(request);
                if (problem is not null && !await RequiresTokenAsync(cancellationToken))
                {
                    return new Refusal("403 Forbidden", problem);
                }

                HttpBody body = request.GetRequestBody();
                var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                openRequests.Enqueue((request.Method, answered));
                allAnswered = answered.Task;
                await requests.CopyAsync(body, server, cancellationToken);
            }

            return null;
        }
        catch (InvalidDataException exception)
        {
            return new Refusal("400 Bad Request", exception.Message);
        }
    }

    private async Task CopyResponsesAsync(CancellationToken cancellationToken)
    {
        if (tunnel.PassesTls)
        {
            await responses.CopyAsync(HttpBody.Endless(), client, cancellationToken);
            return;
        }

        while (await responses.ReadHeadAsync(cancellationToken) is { } response)
        {
            openRequests.TryPeek(out (string Method, TaskCompletionSource Answered) request);
            if (!await responses.CopyAsync(response.GetResponseBody(request.Method), client, cancellationToken))
            {
                return;
            }

            if (!response.IsInterim && openRequests.TryDequeue(out request))
            {
                request.Answered.SetResult();
            }
        }
    }

    private async Task<bool> RequiresTokenAsync(CancellationToken cancellationToken)
    {
        requiresToken = requiresToken || await tunnel.RequiresTokenAsync(cancellationToken);
        return requiresToken;
    }

    private async Task WaitWhileServerSendsAsync(Task finished, CancellationToken cancellationToken)
    {
        TimeSpan timeout = tunnel.PassesTls ? TlsSilenceTimeout : SilenceTimeout;
        while (!finished.IsCompleted)
        {
            Task? read = responses.PendingRead;
            try
            {
                await finished.WaitAsync(timeout, Deadline.Clock, cancellationToken);
            }
            catch (TimeoutException)
            {
                if (read is { IsCompleted: false })
                {
                    return;
                }
            }
        }
    }

    private sealed record Refusal(string Status, string Reason);
}
