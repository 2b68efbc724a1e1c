using System.Net;
using System.Net.Sockets;

namespace ConsulPets.Engine.Sessions;

/// <summary>A port on loopback that forwards the bytes of each connection to a server, and adds nothing.</summary>
internal sealed class LocalPort : IDisposable
{
    // By default, Consul accepts 200 connections from one address. Its readiness probe comes from the same address as a
    // port-forward, and needs some of them.
    private const int MaxConnections = 150;

    private static readonly TimeSpan AcceptPause = TimeSpan.FromMilliseconds(100);

    // The Azure CLI alone can need 15 seconds.
    private static readonly TimeSpan PluginTimeout = TimeSpan.FromMinutes(1);

    private readonly TcpListener listener;
    private readonly ServerTunnel tunnel;
    private readonly CancellationTokenSource closing = new();
    private readonly SemaphoreSlim freeConnections = new(MaxConnections);
    private int isClosed;

    private LocalPort(TcpListener listener, ServerTunnel tunnel)
    {
        this.listener = listener;
        this.tunnel = tunnel;
        Number = ((IPEndPoint)listener.LocalEndpoint).Port;
        _ = AcceptAsync(closing.Token);
    }

    public int Number { get; }

    /// <inheritdoc cref="ServerTunnel.PassesTls"/>
    public bool PassesTls => tunnel.PassesTls;

    /// <inheritdoc cref="ServerTunnel.AllowsOtherUsers"/>
    public bool AllowsOtherUsers => tunnel.AllowsOtherUsers;

    public string Address => FormattableString.Invariant($"{(PassesTls ? "https" : "http")}://127.0.0.1:{Number}");

    /// <param name="number">The port, or 0 for a free one.</param>
    /// <exception cref="ConsulPetsException">LocalPortUnavailable.</exception>
    public static LocalPort Open(int number, ServerTunnel tunnel)
    {
        var listener = new TcpListener(IPAddress.Loopback, number);
        try
        {
            if (OperatingSystem.IsWindows())
            {
                // Otherwise, another program could take over the port, and receive the tokens of its clients.
                listener.ExclusiveAddressUse = true;
            }

            listener.Start();
            return new LocalPort(listener, tunnel);
        }
        catch (SocketException exception)
        {
            listener.Dispose();
            throw new ConsulPetsException(
                ErrorId.LocalPortUnavailable,
                FormattableString.Invariant($"Cannot listen on 127.0.0.1:{number}: {exception.Message.TrimEnd('.')}."),
                Advice.Run(
                    "Specify another port, or -LocalPort 0 for a free one. To see whether a session uses the port",
                    $"Get-ConsulSession"
                ),
                number,
                exception
            );
        }
    }

    /// <summary>Closes the port and its connections.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref isClosed, 1) == 1)
        {
            return;
        }

        closing.Cancel();
        listener.Dispose();
        closing.Dispose();
        freeConnections.Dispose();
    }

    // Nothing awaits this task or those of the connections, so an exception ends only its own task.
    private async Task AcceptAsync(CancellationToken cancellationToken)
    {
        // A plugin that asks for a password would compete with the prompt for the user's keystrokes.
        PluginCredentials.RunUnattended(PluginTimeout);
        while (true)
        {
            await freeConnections.WaitAsync(cancellationToken);
            try
            {
                _ = ServeAsync(await listener.AcceptSocketAsync(cancellationToken), cancellationToken);
            }
            catch (SocketException)
            {
                // The client has left, or the process has no free file handle.
                freeConnections.Release();
                await Task.Delay(AcceptPause, cancellationToken);
            }
        }
    }

    private async Task ServeAsync(Socket socket, CancellationToken cancellationToken)
    {
        try
        {
            using (socket)
            {
                socket.NoDelay = true;
                using var client = new NetworkStream(socket);
                await PortConnection.ServeAsync(client, tunnel, cancellationToken);
            }
        }
        finally
        {
            freeConnections.Release();
        }
    }
}
