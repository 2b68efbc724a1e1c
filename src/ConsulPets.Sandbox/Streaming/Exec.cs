using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Pods;
using ConsulPets.Sandbox.Store;
using Microsoft.AspNetCore.Http;

namespace ConsulPets.Sandbox.Streaming;

/// <summary>Runs a command in a container, with its input and output over a WebSocket.</summary>
internal static class Exec
{
    private const int Stdin = 0;
    private const int Stdout = 1;
    private const int Stderr = 2;
    private const int StatusChannel = 3;

    public static async Task RunAsync(HttpContext context, StoredObject pod, IPodRuntime runtime)
    {
        IQueryCollection query = context.Request.Query;
        if (query.IsFlagSet("tty"))
        {
            throw ApiException.BadRequest("the sandbox has no terminals: run kubectl exec without --tty");
        }

        string[] arguments = [.. query["command"].OfType<string>()];
        await using ChannelSocket socket = await ChannelSocket.AcceptAsync(context, channelCount: 1);
        JsonObject result;
        try
        {
            await using IPodCommand command = runtime.Start(pod, query.GetString("container"), arguments);
            result = await RunAsync(command, socket, query.IsFlagSet("stdin"));
        }
        catch (ApiException exception)
        {
            result = exception.ToStatus();
        }

        await socket.SendAsync(StatusChannel, JsonSerializer.SerializeToUtf8Bytes(result, JsonText.Options));
        await socket.CloseAsync();
    }

    private static async Task<JsonObject> RunAsync(IPodCommand command, ChannelSocket socket, bool hasInput)
    {
        // Not awaited: it ends with the connection, and the client can keep that open without sending more.
        _ = CopyInputAsync(command, socket, hasInput);
        await Task.WhenAll(socket.SendAsync(Stdout, command.Output), socket.SendAsync(Stderr, command.Error));
        int exitCode = await command.ExitCode.WaitAsync(socket.DisconnectToken);
        return CreateStatus(exitCode);
    }

    private static async Task CopyInputAsync(IPodCommand command, ChannelSocket socket, bool hasInput)
    {
        try
        {
            if (hasInput)
            {
                await socket.CopyToAsync(Stdin, command.Input);
            }

            await command.Input.DisposeAsync();
        }
        catch (Exception exception)
            when (exception is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The command ended before it read everything, or the client is gone.
        }
    }

    // Clients read the exit code from the cause.
    private static JsonObject CreateStatus(int exitCode)
    {
        if (exitCode == 0)
        {
            return new JsonObject { ["metadata"] = new JsonObject(), ["status"] = "Success" };
        }

        string code = exitCode.ToString(CultureInfo.InvariantCulture);
        return new JsonObject
        {
            ["metadata"] = new JsonObject(),
            ["status"] = "Failure",
            ["message"] = $"command terminated with exit code {code}",
            ["reason"] = "NonZeroExitCode",
            ["details"] = new JsonObject
            {
                ["causes"] = new JsonArray(new JsonObject { ["reason"] = "ExitCode", ["message"] = code }),
            },
        };
    }
}
