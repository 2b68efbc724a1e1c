using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Consul;

/// <content>Requests to one server, which also work without a leader.</content>
internal sealed partial class ConsulClient
{
    // Without a leader, anti-entropy holds a lock that v1/agent/self needs, for 7 to 21 s per attempt to sync
    // (hashicorp/consul, agent/local/state.go, SyncChanges). Five reads of 5 s each outlast that.
    public const int MaxReadsWithoutLeader = 5;

    /// <summary>Returns what the server reports about itself. Parts that the token cannot read are null.</summary>
    public async Task<ObservedServer> ReadServerAsync(CancellationToken cancellationToken)
    {
        for (int attempt = 1; ; attempt++)
        {
            Task<string?> leaderTask = FindLeaderAddressAsync(cancellationToken);
            Task<IReadOnlyList<string>> peersTask = ReadRaftAddressesAsync(cancellationToken);
            Task<JsonElement?> selfTask = TryGetAsync("v1/agent/self", "agent:read", cancellationToken);
            Task<JsonElement?> membersTask = TryGetAsync("v1/agent/members", "node:read", cancellationToken);
            try
            {
                await Task.WhenAll(leaderTask, peersTask, selfTask, membersTask);
            }
            catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.PodUnreachable)
            {
                bool reportsNoLeader = leaderTask is { IsCompletedSuccessfully: true, Result: null };
                bool canBeSyncing = reportsNoLeader && membersTask.IsCompletedSuccessfully;
                if (!canBeSyncing || attempt == MaxReadsWithoutLeader)
                {
                    throw;
                }

                ReadAhead.DiscardPrefetchedResponses();
                continue;
            }

            return ParseServer(
                await leaderTask,
                await peersTask,
                await selfTask ?? default,
                await membersTask ?? default
            );
        }
    }

    private ObservedServer ParseServer(
        string? leader,
        IReadOnlyList<string> peers,
        JsonElement agent,
        JsonElement members
    )
    {
        ObservedMember[] gossipMembers = [.. ConsulJson.ParseMembers(members)];
        string[] aliveNodeIds =
        [
            .. gossipMembers
                .Where(static member => member.Status == ConsulMemberStatus.Alive)
                .Select(static member => member.NodeId)
                .OfType<string>(),
        ];
        string lastContact = agent.Text("Stats", "raft", "last_contact");
        return new ObservedServer
        {
            Pod = Name,
            Leader = leader,
            Peers = peers.Count,
            Member = agent.Find("Member") is { } member ? ConsulJson.ParseMember(member) : null,

            // A server that has read a peers.json has no log until it is elected, but a snapshot of all its data.
            Log = new[] { FindLogPosition("last_log"), FindLogPosition("last_snapshot") }.Max(),
            Voters =
            [
                .. VoterRegex()
                    .Matches(agent.Text("Stats", "raft", "latest_configuration"))
                    .Select(static match => match.Groups[1].Value),
            ],

            JoinAddresses = [.. agent.Texts("DebugConfig", "RetryJoinLAN")],
            Members = gossipMembers,
            EncryptsGossip = bool.TryParse(agent.Text("Stats", "serf_lan", "encrypted"), out bool encrypts)
                ? encrypts
                : null,
            Start = ParseServerStart(agent),
            TimeSinceLeaderContact = lastContact == "never" ? TimeSpan.MaxValue : ConsulDuration.Parse(lastContact),
            IsLeader = agent.Text("Stats", "raft", "state") == "Leader",
            AppliedIndex = FindRaftStatistic("applied_index"),
            SnapshotIndex = FindRaftStatistic("last_snapshot_index"),
            Settings = ParseSettings(agent),

            // An agent is always a member, so an empty list means that ACLs hide the members.
            AliveMemberIds = aliveNodeIds.Length > 0 ? aliveNodeIds : null,
        };

        RaftLog? FindLogPosition(string name) =>
            FindRaftStatistic($"{name}_term") is { } term && FindRaftStatistic($"{name}_index") is { } index
                ? new RaftLog(term, index)
                : null;

        long? FindRaftStatistic(string name) =>
            long.TryParse(
                agent.Text("Stats", "raft", name),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out long number
            )
                ? number
                : null;
    }

    /// <summary>
    /// Makes the agent leave gossip and stop, so that Kubernetes restarts its container. Without a leader, the server
    /// stays in its own Raft configuration, and this takes up to 20 s.
    /// </summary>
    public Task LeaveAsync(CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Put, "v1/agent/leave", "agent:write", cancellationToken);

    public async Task<ServerStart> ReadServerStartAsync(CancellationToken cancellationToken) =>
        ParseServerStart(await GetAsync("v1/agent/self", "agent:read", cancellationToken));

    private static ServerStart ParseServerStart(JsonElement self) =>
        ServerStart.Parse(
            self.Text("DebugConfig", "HTTPResponseHeaders", ServerStart.Header),
            self.Text("DebugConfig", "BindAddr"),
            ConsulBuild.Parse(self.Text("Config", "Version"))?.Number
        );

    private static Dictionary<string, string> ParseSettings(JsonElement self) =>
        FlattenSettings(self.Find("DebugConfig") ?? default, string.Empty)
            .DistinctBy(static setting => setting.Key)
            .ToDictionary();

    private static IEnumerable<KeyValuePair<string, string>> FlattenSettings(JsonElement value, string path) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => value
                .EnumerateObject()
                .SelectMany(field =>
                    FlattenSettings(field.Value, path.Length == 0 ? field.Name : $"{path}.{field.Name}")
                ),
            JsonValueKind.Undefined => [],
            JsonValueKind.String => [new(path, value.GetString()!)],
            _ => [new(path, value.GetRawText())],
        };

    private async Task<JsonElement?> TryGetAsync(string path, string permission, CancellationToken cancellationToken)
    {
        try
        {
            return await GetAsync(path, permission, cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.ConsulPermissionDenied or ErrorId.TokenNotYetValid)
        {
            return null;
        }
    }

    // [{Suffrage:Voter ID:778fa88c-72d5-2c39-c862-2275412f9315 Address:10.1.0.7:8300} ...]
    [GeneratedRegex("Suffrage:Voter ID:([^ ]+)", RegexOptions.CultureInvariant)]
    private static partial Regex VoterRegex();
}
