using System.Globalization;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// Runs a command in a container of a Pod, as <c>kubectl exec</c> does. The account needs the verb <c>get</c> on
/// <c>pods/exec</c>, and since Kubernetes 1.35 also <c>create</c>.
/// </summary>
internal sealed class PodCommand(KubernetesConnection connection, string namespaceName, string pod, string container)
{
    private const byte OutputChannel = 1;
    private const byte ErrorChannel = 2;
    private const byte StatusChannel = 3;

    /// <summary>Called when output arrives, which is sooner than the end of the command.</summary>
    public Action? OnOutput { get; init; }

    /// <summary>
    /// What the command reads. The protocol cannot end the input, so the command must know its length. The command must
    /// read all of it even if it fails, because containerd otherwise never reports its end.
    /// </summary>
    public Stream? Input { get; init; }

    /// <summary>
    /// How long a command with <see cref="Input"/> can neither read nor write. It can have been killed with unread
    /// input.
    /// </summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(3);

    /// <summary>Runs the command, and returns its output.</summary>
    public async Task<string> ReadAsync(IEnumerable<string> command, CancellationToken cancellationToken)
    {
        using var output = new MemoryStream();
        await RunAsync(command, output, cancellationToken);
        return Encoding.UTF8.GetString(output.ToArray());
    }

    /// <summary>Runs the command, and copies its output to a stream.</summary>
    /// <exception cref="ConsulPetsException">PodCommandFailed, KubernetesForbidden, and others.</exception>
    public async Task RunAsync(IEnumerable<string> command, Stream output, CancellationToken cancellationToken)
    {
        IEnumerable<string> arguments = command.Select(static argument => $"command={Uri.EscapeDataString(argument)}");
        string stdin = Input is null ? string.Empty : "&stdin=true";
        string query =
            $"container={Uri.EscapeDataString(container)}{stdin}&stdout=true&stderr=true&{string.Join('&', arguments)}";
        using var errors = new MemoryStream();
        using var status = new MemoryStream();
        try
        {
            using ClientWebSocket socket = await PodSocket.ConnectAsync(
                connection,
                namespaceName,
                pod,
                "exec",
                query,
                cancellationToken
            );
            using var cancellation = new Deadline(Timeout.InfiniteTimeSpan, cancellationToken);
            void OnProgress() => cancellation.Restart(Input is null ? Timeout.InfiniteTimeSpan : IdleTimeout);
            OnProgress();
            Task sendTask = Input is null
                ? Task.CompletedTask
                : SendAsync(socket, Input, OnProgress, cancellation.Token);
            try
            {
                await ReceiveAsync(socket, output, errors, status, OnProgress, cancellation.Token);
            }
            catch (Exception exception)
                when (cancellation.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                throw CreateError("it has stopped responding", exception);
            }
            catch (WebSocketException) when (Input is not null && status.Length > 0)
            {
                // A command that leaves input unread can reset the connection after its status.
            }
            finally
            {
                await cancellation.CancelAsync();
                await sendTask;
            }
        }
        catch (WebSocketException exception)
        {
            throw CreateError(exception.InnerException?.Message ?? exception.Message, exception);
        }

        // Without a status, the connection ended before the command did.
        using JsonDocument? result = status.Length == 0 ? null : JsonDocument.Parse(status.ToArray());
        if (result is null || result.RootElement.Text("status") != "Success")
        {
            string errorOutput = Encoding.UTF8.GetString(errors.ToArray()).Trim();
            int? exitCode = FindExitCode(result?.RootElement);
            throw CreateError(DescribeFailure(result?.RootElement, exitCode, errorOutput), exitCode: exitCode);
        }
    }

    private static int? FindExitCode(JsonElement? status)
    {
        string? text = status
            ?.Items("details", "causes")
            .FirstOrDefault(static cause => cause.Text("reason") == "ExitCode")
            .TextOrNull("message");
        return int.TryParse(text, CultureInfo.InvariantCulture, out int exitCode) ? exitCode : null;
    }

    // With an exit code, the message of the status only repeats the command, which can be a whole script.
    private static string DescribeFailure(JsonElement? status, int? exitCode, string errors) =>
        exitCode switch
        {
            137 => "it was killed (exit code 137), because the container stopped or ran out of memory",
            _ when errors.Length > 0 => errors,
            null => StatusText.Shorten(status?.TextOrNull("message") ?? "the connection was lost"),
            _ => FormattableString.Invariant($"exit code {exitCode}"),
        };

    private static async Task SendAsync(
        ClientWebSocket socket,
        Stream input,
        Action onProgress,
        CancellationToken cancellationToken
    )
    {
        // The first byte stays 0, which is the channel of the input.
        byte[] buffer = new byte[32 * 1024];
        try
        {
            while (await input.ReadAsync(buffer.AsMemory(1), cancellationToken) is > 0 and int count)
            {
                await socket.SendAsync(
                    buffer.AsMemory(0, count + 1),
                    WebSocketMessageType.Binary,
                    endOfMessage: true,
                    cancellationToken
                );
                onProgress();
            }
        }
        catch (Exception exception) when (exception is WebSocketException or OperationCanceledException)
        {
            // The command has ended, and its status says why.
        }
        catch
        {
            // The command would wait for the rest forever.
            socket.Abort();
            throw;
        }
    }

    private async Task ReceiveAsync(
        ClientWebSocket socket,
        Stream output,
        Stream errors,
        Stream status,
        Action onProgress,
        CancellationToken cancellationToken
    )
    {
        byte[] buffer = new byte[64 * 1024];
        int channel = -1;
        while (true)
        {
            ValueWebSocketReceiveResult result = await socket.ReceiveAsync(buffer.AsMemory(), cancellationToken);
            if (result.MessageType == WebSocketMessageType.Close)
            {
                return;
            }

            onProgress();

            // Only the first part of a message has the channel number.
            int start = 0;
            if (channel < 0 && result.Count > 0)
            {
                channel = buffer[0];
                start = 1;
            }

            Stream? target = channel switch
            {
                OutputChannel => output,
                ErrorChannel => errors,
                StatusChannel => status,
                _ => null,
            };
            if (target is not null)
            {
                await target.WriteAsync(buffer.AsMemory(start, result.Count - start), cancellationToken);
            }

            if (channel == OutputChannel && result.Count > start)
            {
                OnOutput?.Invoke();
            }

            channel = result.EndOfMessage ? -1 : channel;
        }
    }

    private ConsulPetsException CreateError(string problem, Exception? cause = null, int? exitCode = null) =>
        new(
            ErrorId.PodCommandFailed,
            $"A command in Pod '{pod}' failed: {problem.TrimEnd('.')}.",
            Advice.Run("To check the Pod", $"kubectl describe pod {pod}"),
            pod,
            cause
        )
        {
            RemoteMessage = Phrases.EndWithPeriod(problem),
            ExitCode = exitCode,
        };
}
