using System.Collections.Concurrent;
using System.Globalization;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Tests.Kubernetes;

namespace ConsulPets.Engine.Tests.Quorum;

/// <summary>
/// Adds what a repair uses to a fake set: the Raft log and the Raft folder of each server. A server that is asked to
/// stop keeps responding.
/// </summary>
internal sealed class FakeSurvivors
{
    public static readonly byte[] Snapshot = File.ReadAllBytes(
        Path.Combine(AppContext.BaseDirectory, "Recorded", "consul-1.22", "snapshot.snap")
    );

    private const string AgentPattern = ".*/pods/http:(?<pod>[^:/]+):8500/proxy/v1/";
    private readonly FakeConsul consul;
    private readonly Dictionary<string, int> lastIndexes = [];

    /// <param name="indexes">
    /// The last index in the log of each server, in the order of the Pods. It is 0 for a server that has lost its data.
    /// </param>
    public FakeSurvivors(FakeClusterFixture lab, params int[] indexes)
    {
        consul = lab.Set.Consul;
        for (int ordinal = 0; ordinal < indexes.Length; ordinal++)
        {
            lastIndexes[lab.Set.PodName(ordinal)] = indexes[ordinal];
        }

        lab.Server.On("GET", AgentPattern + "agent/self", call => call.AnswerAsync(CreateSelfJson(call["pod"])));
        lab.Server.On("GET", AgentPattern + "status/peers", call =>
            lastIndexes[call["pod"]] == 0
                ? call.AnswerAsync(200, "[]")
                : consul.AnswerAsync(call["pod"], "status/peers", call)
        );
        lab.Server.On("GET", AgentPattern + "snapshot", static call =>
            call.Context.Response.Body.WriteAsync(Snapshot).AsTask()
        );
        lab.Server.On("PUT", AgentPattern + "agent/leave", 200, string.Empty);
        lab.Server.On("GET", ".*/pods/(?<pod>[^/]+)/exec", ExecuteAsync);
    }

    /// <summary>The content of each <c>peers.json</c>, by Pod.</summary>
    public ConcurrentDictionary<string, string> PeersFiles { get; } = new();

    /// <summary>The scripts for the copy of the log that have run, each with its Pod.</summary>
    public ConcurrentQueue<string> Replays { get; } = new();

    /// <summary>A part of the scripts that fail without an effect. Null if all scripts succeed.</summary>
    public string? FailingScript { get; set; }

    /// <summary>The memory that each container uses, in MiB.</summary>
    public int UsedMemory { get; set; } = 40;

    /// <summary>The free memory of each node in MiB. Null if the kernel kills single processes.</summary>
    public int? FreeNodeMemory { get; set; }

    /// <summary>Called when a script fails.</summary>
    public Action? OnFailure { get; set; }

    /// <summary>What <c>tar</c> writes.</summary>
    public byte[] Archive { get; set; } = RaftArchiveTests.Pack("raft/raft.db");

    /// <summary>The last script that a server has received.</summary>
    public string? LastScript { get; private set; }

    /// <summary>Runs the scripts for the copy of the log. Null to only record them.</summary>
    public LocalScripts? Scripts { get; set; }

    /// <summary>What the start guard of each server reports.</summary>
    public string Start { get; set; } = string.Empty;

    private JsonObject CreateSelfJson(string pod)
    {
        FakeMember member = consul.Members.Single(candidate => candidate.Name == pod);
        IEnumerable<string> voters =
            lastIndexes[pod] == 0
                ? []
                : consul.Peers.Select(static peer => $"{{Suffrage:Voter ID:{peer.NodeId} Address:{peer.Address}}}");
        return new JsonObject
        {
            ["Config"] = new JsonObject { ["NodeID"] = member.NodeId },
            ["DebugConfig"] = new JsonObject
            {
                ["HTTPResponseHeaders"] = new JsonObject { [ServerStart.Header] = Start },
            },
            ["Member"] = new JsonObject
            {
                ["Name"] = pod,
                ["Addr"] = member.Address,
                ["Port"] = member.Port,
                ["Status"] = member.Status,
                ["Tags"] = new JsonObject
                {
                    ["role"] = member.Role,
                    ["id"] = member.NodeId,
                    ["port"] = "8300",
                    ["build"] = member.Build,
                },
            },
            ["Stats"] = new JsonObject
            {
                ["raft"] = new JsonObject
                {
                    ["last_log_term"] = lastIndexes[pod] == 0 ? "0" : "2",
                    ["last_log_index"] = lastIndexes[pod].ToString(CultureInfo.InvariantCulture),
                    ["latest_configuration"] = $"[{string.Join(' ', voters)}]",
                },
            },
        };
    }

    // A message starts with its channel: 1 for output, and 3 for the status.
    private async Task ExecuteAsync(FakeCall call)
    {
        string?[] command = call.Context.Request.Query["command"].ToArray();
        string? output = SimulateScript(call["pod"], command[2]!, command[^1]!);
        using WebSocket socket = await call.Context.WebSockets.AcceptWebSocketAsync("v4.channel.k8s.io");
        if (Scripts is not null && command[2]!.Contains("-repair", StringComparison.Ordinal))
        {
            output = await Scripts.RunAsync(call["pod"], command!, socket);
        }

        string[] messages = output is not null
            ? ["\u0001" + output, "\u0003{\"status\":\"Success\"}"]
            : ["\u0003{\"status\":\"Failure\",\"message\":\"exit code 2\"}"];
        foreach (string message in messages)
        {
            await socket.SendAsync(
                Encoding.Latin1.GetBytes(message),
                WebSocketMessageType.Binary,
                endOfMessage: true,
                Token
            );
        }

        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, Token);
    }

    // Returns the output of a script of RaftFolder, or null if the script fails.
    private string? SimulateScript(string pod, string script, string argument)
    {
        LastScript = script;
        if (FailingScript is not null && script.Contains(FailingScript, StringComparison.Ordinal))
        {
            OnFailure?.Invoke();
            return null;
        }

        (string Part, string Name)[] steps =
        [
            ("-node=copy", "recover"),
            ("chown", "store"),
            ("raft/snapshots/ &&", "install"),
        ];
        foreach ((string part, string name) in steps)
        {
            if (script.Contains(part, StringComparison.Ordinal))
            {
                Replays.Enqueue($"{name} {pod}");
                return string.Empty;
            }
        }

        switch (script.Split(' ')[0])
        {
            case "!":
                return FreeNodeMemory is null ? string.Empty : $"MemAvailable:   {FreeNodeMemory << 10} kB\n";
            case "grep":
                return FormattableString.Invariant($"anon {UsedMemory << 20}\nshmem 0\n");
            case "if" when script.Contains("-repair", StringComparison.Ordinal):
                return Replays.Contains($"store {pod}") ? "yes\n" : string.Empty;
            case "if":
                return PeersFiles.ContainsKey(pod) ? "yes\n" : string.Empty;
            case "cd" when script.Contains("tar -c", StringComparison.Ordinal):
                return Encoding.Latin1.GetString(Archive);
            case "cd":
                PeersFiles[pod] = argument;
                return string.Empty;
            case "rm":
                PeersFiles.TryRemove(pod, out _);
                return string.Empty;
            default:
                return null;
        }
    }
}
