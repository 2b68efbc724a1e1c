using System.Net.WebSockets;
using System.Text;

namespace ConsulPets.Engine.Tests.Kubernetes;

public sealed class PodCommandTests : FakeClusterTest
{
    private const string Exited =
        "\u0003"
        + """{"status":"Failure","message":"error executing command [sh -c set -e\n[ -d x ]]","details":{"causes":[{"reason":"ExitCode","message":""";

    [Theory]
    [InlineData("error executing command ", "[sh -c [ -d x ] || exit\nls /data]", ", exit code 1")]
    [InlineData(
        "error sending request: Post \"https://node:10250/exec/a/b/c?",
        "command=sh&command=-c&command=set+-e&output=1",
        "\": EOF"
    )]
    [InlineData("Readiness probe failed: command ", "\"/bin/sh -ec curl x | grep \\\"a\\\"\\n\"", " timed out")]
    [InlineData("Exec lifecycle hook (", "[/bin/sh -c consul leave]", ") for Container \"consul\" failed")]
    [InlineData("command ", "'/bin/sh -c echo 'a'; exit 1'", " exited with 1: a")]
    public void Message_of_Kubernetes_loses_its_script(string before, string script, string after) =>
        Assert.Equal($"{before}(a script){after}", StatusText.Shorten(before + script + after));

    [Fact]
    public async Task Command_with_input_fails_if_its_end_is_never_reported()
    {
        var done = new TaskCompletionSource();
        DeadlineClock clock = DeadlineClock.Use();
        Lab.Server.On("GET", ".*/pods/consul-0/exec", async call =>
        {
            using WebSocket socket = await call.Context.WebSockets.AcceptWebSocketAsync("v4.channel.k8s.io");
            clock.Expire(TimeSpan.FromMilliseconds(100));
            await done.Task;
        });
        using var input = new MemoryStream(new byte[16 << 20]);
        var command = new PodCommand(Lab.Connection, "default", "consul-0", "consul")
        {
            Input = input,
            IdleTimeout = TimeSpan.FromMilliseconds(100),
        };

        ConsulPetsException failed = await FailsAsync(ErrorId.PodCommandFailed, () =>
            command.RunAsync(["true"], Stream.Null, Token)
        );

        done.SetResult();
        Assert.EndsWith("it has stopped responding.", failed.Message, StringComparison.Ordinal);
    }

    // A message starts with its channel: 1 for output, 2 for errors, and 3 for the status.
    [Theory]
    [InlineData("disk full", "\u0002disk full", "\u0003{\"status\":\"Failure\",\"message\":\"exit code 1\"}")]
    [InlineData("exit code 1", "\u0003{\"status\":\"Failure\",\"message\":\"exit code 1\"}")]
    [InlineData("exit code 2", Exited + "\"2\"}]}}")]
    [InlineData(
        "it was killed (exit code 137), because the container stopped or ran out of memory",
        Exited + "\"137\"}]}}"
    )]
    [InlineData("the connection was lost", "\u0001half of the output")]
    public async Task Command_that_does_not_succeed_is_reported(string problem, params string[] messages)
    {
        Lab.Server.On("GET", ".*/pods/consul-0/exec", async call =>
        {
            using WebSocket socket = await call.Context.WebSockets.AcceptWebSocketAsync("v4.channel.k8s.io");
            foreach (string message in messages)
            {
                await socket.SendAsync(
                    Encoding.UTF8.GetBytes(message),
                    WebSocketMessageType.Binary,
                    endOfMessage: true,
                    Token
                );
            }

            await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, Token);
        });
        var command = new PodCommand(Lab.Connection, "default", "consul-0", "consul");

        ConsulPetsException failed = await FailsAsync(ErrorId.PodCommandFailed, () =>
            command.RunAsync(["sync"], Stream.Null, Token)
        );

        Assert.Equal($"A command in Pod 'consul-0' failed: {problem}.", failed.Message);
    }
}
