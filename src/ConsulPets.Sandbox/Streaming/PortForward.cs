using System.Globalization;
using System.Net.Sockets;
using System.Text;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Pods;
using ConsulPets.Sandbox.Store;
using Microsoft.AspNetCore.Http;

namespace ConsulPets.Sandbox.Streaming;

/// <summary>
/// Connects a client to ports of a Pod over a WebSocket. Each port has two channels, one for data and one for an error.
/// </summary>
internal static class PortForward
{
    public static async Task RunAsync(HttpContext context, StoredObject pod, IPodRuntime runtime)
    {
        ushort[] ports =
        [
            .. context
                .Request.Query["ports"]
                .OfType<string>()
                .SelectMany(static text => text.Split(','))
                .Select(ParsePort),
        ];
        if (ports.Length == 0)
        {
            throw ApiException.BadRequest("query parameter \"ports\" is required");
        }

        await using ChannelSocket socket = await ChannelSocket.AcceptAsync(context, channelCount: ports.Length * 2);
        await Task.WhenAll(ports.Select((port, index) => ForwardAsync(socket, index * 2, pod, port, runtime)));
        await socket.CloseAsync();
    }

    private static ushort ParsePort(string text) =>
        ushort.TryParse(text, CultureInfo.InvariantCulture, out ushort port) && port > 0
            ? port
            : throw ApiException.BadRequest($"unable to parse \"{text}\" as a port");

    private static async Task ForwardAsync(
        ChannelSocket socket,
        int channel,
        StoredObject pod,
        ushort port,
        IPodRuntime runtime
    )
    {
        // The first message on each channel is the port.
        byte[] portBytes = [(byte)port, (byte)(port >> 8)];
        await socket.SendAsync(channel, portBytes);
        await socket.SendAsync(channel + 1, portBytes);
        try
        {
            await using Stream connection = await runtime.ConnectAsync(pod, port, socket.DisconnectToken);

            // Not awaited: it ends with the connection, and the client can keep that open without sending more.
            _ = CopyInputAsync(socket, channel, connection);
            await socket.SendAsync(channel, connection);
        }
        catch (Exception exception) when (exception is SocketException or IOException or ApiException)
        {
            string message = $"error forwarding port {port} to pod {pod.Name}: {exception.Message}";
            await socket.SendAsync(channel + 1, Encoding.UTF8.GetBytes(message));
        }
    }

    private static async Task CopyInputAsync(ChannelSocket socket, int channel, Stream connection)
    {
        try
        {
            await socket.CopyToAsync(channel, connection);
        }
        catch (Exception exception)
            when (exception is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The Pod or the client ended the connection.
        }
    }
}
