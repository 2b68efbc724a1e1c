using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using ConsulPets.Sandbox.Tests.Api;
using static ConsulPets.Sandbox.Tests.Api.ApiFixture;

namespace ConsulPets.Sandbox.Tests.Streaming;

public sealed class PodStreamTests
{
    private const string Pod = $"{Namespace}/pods/consul-0";

    [UnixFact]
    public async Task Exec_carries_input_and_output_and_returns_the_exit_code()
    {
        await using ApiFixture api = await StartAsync();
        api.CreatePod("consul-0");
        byte[] sent = new byte[3_000_000];
        new Random(1).NextBytes(sent);
        using WebSocket socket = await api.ConnectAsync(
            $"{Pod}/exec?command=sh&command=-c&command=cat%3Bexit+3&stdin=true&stdout=true",
            "v5.channel.k8s.io"
        );
        Task<(byte[] Output, string Result)> answer = ReadAsync(socket);
        foreach (byte[] part in sent.Chunk(100_000))
        {
            await SendAsync(socket, 0, part);
        }

        await SendAsync(socket, 255, [0]);
        (byte[] output, string result) = await answer;
        Assert.Equal(sent, output);
        Assert.Contains("\"NonZeroExitCode\"", result, StringComparison.Ordinal);
        Assert.Contains("\"message\":\"3\"", result, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Port_forward_carries_data_both_ways_and_reports_a_closed_port()
    {
        await using ApiFixture api = await StartAsync();
        api.CreatePod("consul-0");
        using (WebSocket refused = await api.ConnectAsync($"{Pod}/portforward?ports=8500", "v4.channel.k8s.io"))
        {
            Assert.Contains("refused", (await ReadAsync(refused, data: 0, errors: 1)).Result, StringComparison.Ordinal);
        }

        api.Pods.Listen();
        using WebSocket socket = await api.ConnectAsync($"{Pod}/portforward?ports=8500", "v4.channel.k8s.io");
        using (NetworkStream connection = await api.Pods.AcceptAsync())
        {
            await SendAsync(socket, 0, "ping"u8.ToArray());
            byte[] received = new byte[4];
            await connection.ReadExactlyAsync(received);
            Assert.Equal("ping", Encoding.ASCII.GetString(received));
            await connection.WriteAsync("pong"u8.ToArray());
        }

        // The first message on each channel is the port: 8500 is 0x2134.
        Assert.Equal([0x34, 0x21, .. "pong"u8], (await ReadAsync(socket, data: 0, errors: 1)).Output);
    }

    [Fact]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task The_proxy_streams_large_bodies_without_buffering_them()
    {
        const int Megabytes = 100;
        await using ApiFixture api = await StartAsync();
        api.CreatePod("consul-0");
        api.Pods.Listen();
        byte[] block = new byte[1024 * 1024];
        byte[] sentBlock = new byte[block.Length];
        new Random(1).NextBytes(sentBlock);
        var content = new StreamContent(new RepeatedStream(sentBlock, Megabytes));
        content.Headers.ContentLength = Megabytes * (long)block.Length;
        Task<HttpResponseMessage> answer = api.PostAsync($"{Pod}:8500/proxy/v1/snapshot", content);
        using NetworkStream connection = await api.Pods.AcceptAsync();
        long before = GC.GetTotalMemory(forceFullCollection: true);

        string head = string.Empty;
        while (!head.EndsWith("\r\n\r\n", StringComparison.Ordinal))
        {
            head += (char)connection.ReadByte();
        }

        Assert.StartsWith("POST /v1/snapshot HTTP/1.1", head, StringComparison.Ordinal);
        Assert.DoesNotContain("Authorization", head, StringComparison.Ordinal);
        for (int megabyte = 0; megabyte < Megabytes; megabyte++)
        {
            await connection.ReadExactlyAsync(block);
            Assert.True(block.AsSpan().SequenceEqual(sentBlock), $"Megabyte {megabyte} differs.");
        }

        Task sending = SendAnswerAsync(connection, block, Megabytes);
        using HttpResponseMessage response = await answer;
        using Stream body = await response.Content.ReadAsStreamAsync();
        for (int megabyte = 0; megabyte < Megabytes; megabyte++)
        {
            await body.ReadExactlyAsync(block);
        }

        await sending;
        Assert.Equal(-1, body.ReadByte());
        Assert.InRange(GC.GetTotalMemory(forceFullCollection: true) - before, long.MinValue, 20 * block.Length);
    }

    [Fact]
    public async Task A_followed_log_shows_each_line_at_once()
    {
        await using ApiFixture api = await StartAsync();
        api.CreatePod("consul-0");
        api.Pods.Log.Writer.TryWrite("first");
        using var reader = new StreamReader(await api.OpenAsync($"{Pod}/log?follow=true"));
        Assert.Equal("first", await reader.ReadLineAsync());
        api.Pods.Log.Writer.TryWrite("second");
        Assert.Equal("second", await reader.ReadLineAsync());
        api.Pods.Log.Writer.Complete();
        Assert.Null(await reader.ReadLineAsync());
    }

    private static async Task SendAnswerAsync(NetworkStream connection, byte[] block, int megabytes)
    {
        await connection.WriteAsync(
            Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {(long)megabytes * block.Length}\r\n\r\n")
        );
        for (int megabyte = 0; megabyte < megabytes; megabyte++)
        {
            await connection.WriteAsync(new byte[block.Length]);
        }
    }

    private static Task SendAsync(WebSocket socket, byte channel, byte[] data) =>
        socket.SendAsync(
            (byte[])[channel, .. data],
            WebSocketMessageType.Binary,
            endOfMessage: true,
            CancellationToken.None
        );

    // Returns the text of the output channel and of the result channel.
    private static async Task<(byte[] Output, string Result)> ReadAsync(WebSocket socket, int data = 1, int errors = 3)
    {
        var channels = new Dictionary<int, MemoryStream> { [data] = new(), [errors] = new() };
        byte[] buffer = new byte[64 * 1024];
        int channel = -1;
        while (
            await socket.ReceiveAsync(buffer.AsMemory(), CancellationToken.None)
                is { MessageType: WebSocketMessageType.Binary } part
        )
        {
            int start = channel < 0 ? 1 : 0;
            channel = channel < 0 ? buffer[0] : channel;
            channels[channel].Write(buffer, start, part.Count - start);
            channel = part.EndOfMessage ? -1 : channel;
        }

        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, CancellationToken.None);
        return (channels[data].ToArray(), Encoding.UTF8.GetString(channels[errors].ToArray()));
    }
}
