using System.Diagnostics;
using System.Net.WebSockets;
using System.Text;

namespace ConsulPets.Engine.Tests.Quorum;

/// <summary>
/// Runs the scripts of a repair in a local folder for each Pod. The stand-in for Consul recovers a log only if its
/// client agent runs.
/// </summary>
internal sealed class LocalScripts
{
    private const string FakeConsulScript = """
        #!/bin/sh
        case $* in
          version) echo 'Consul v2.1.0'; exit ;;
          info) exec test -e "$CONSUL_HTTP_ADDR" ;;
          *-node=agent*) touch "127.0.0.1:$(echo "$*" | sed 's/.*-http-port=\([0-9]*\).*/\1/')" ;;
          *)
            new=raft/snapshots/2-42-1
            [ -e "$CONSUL_HTTP_ADDR" ] && mkdir -p $new && cp raft/raft.db $new/state.bin && printf 2-42-1 > $new/meta.json && rm raft/peers.json || exit 1
        esac
        exec sleep 60
        """;

    private readonly string folder;

    public LocalScripts(string folder)
    {
        this.folder = folder;
        File.WriteAllText(Path.Combine(folder, "consul"), FakeConsulScript);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(Path.Combine(folder, "consul"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }
    }

    public string GetSnapshotFolder(string pod) => Path.Combine(folder, pod, "raft", "snapshots");

    /// <returns>The output, or null if the script fails.</returns>
    public async Task<string?> RunAsync(string pod, string[] command, WebSocket socket)
    {
        Directory.CreateDirectory(GetSnapshotFolder(pod));
        var startInfo = new ProcessStartInfo("sh", ["-c", command[2], Path.Combine(folder, pod), .. command[4..]])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            StandardOutputEncoding = Encoding.Latin1,
            Environment = { ["PATH"] = $"{folder}:/usr/bin:/bin" },
        };
        using Process script = Process.Start(startInfo)!;
        _ = PassInputAsync(socket, script.StandardInput.BaseStream);
        string output = await script.StandardOutput.ReadToEndAsync(Token);
        await script.WaitForExitAsync(Token);
        return script.ExitCode == 0 ? output : null;
    }

    // The input has no end, and each message starts with its channel.
    private static async Task PassInputAsync(WebSocket socket, Stream input)
    {
        byte[] buffer = new byte[4096];
        int dataOffset = 1;
        while (
            await socket.ReceiveAsync(buffer.AsMemory(), Token) is { MessageType: WebSocketMessageType.Binary } frame
        )
        {
            await input.WriteAsync(buffer.AsMemory(dataOffset..frame.Count), Token);
            dataOffset = frame.EndOfMessage ? 1 : 0;
        }
    }
}
