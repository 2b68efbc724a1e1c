using System.Text;
using System.Text.Json;

namespace ConsulPets.Engine.Consul;

/// <summary>
/// The part of Consul's HTTP API that the module uses, in versions 1.8 and later. A flag counts if it is present,
/// whatever its value. Without a leader, most requests fail with status 500 and "No cluster leader".
/// </summary>
internal sealed partial class ConsulClient(AgentConnection agent)
{
    private long receivedBytes;

    /// <summary>The agent's Pod or address.</summary>
    public string Name => agent.Name;

    /// <summary>
    /// What the server has just reported about itself. Its settings save requests, which are expensive for a server
    /// with little CPU.
    /// </summary>
    public ObservedServer? Server { get; init; }

    /// <summary>The bytes of JSON that this client has read.</summary>
    public long ReceivedBytes => receivedBytes;

    public async Task<(IReadOnlyList<ObservedMember> Members, bool IsFiltered)> ReadMembersAsync(
        bool wan,
        CancellationToken cancellationToken
    )
    {
        ConsulResponse response = await SendAsync(
            HttpMethod.Get,
            wan ? "v1/agent/members?wan=1" : "v1/agent/members",
            "node:read",
            cancellationToken
        );
        ObservedMember[] members = [.. ConsulJson.ParseMembers(ParseJson(response))];
        return (members, response.IsFiltered);
    }

    /// <summary>
    /// Returns the leader's Raft address; null if there is no leader. Needs no permission and never waits for an
    /// election.
    /// </summary>
    public async Task<string?> FindLeaderAddressAsync(CancellationToken cancellationToken, string query = "")
    {
        JsonElement leader = await GetAsync($"v1/status/leader{query}", "none", cancellationToken);
        return leader.ValueKind == JsonValueKind.String && leader.GetString() is { Length: > 0 } address
            ? address
            : null;
    }

    /// <summary>
    /// Returns the Raft addresses; none if the server was never bootstrapped. Needs no permission and never waits for
    /// an election.
    /// </summary>
    public async Task<IReadOnlyList<string>> ReadRaftAddressesAsync(CancellationToken cancellationToken) =>
        [.. (await GetAsync("v1/status/peers", "none", cancellationToken)).Texts()];

    /// <param name="stale">True to read this server's own copy, which also works without a leader.</param>
    public async Task<IReadOnlyList<ObservedPeer>> ReadRaftConfigurationAsync(
        bool stale,
        CancellationToken cancellationToken
    )
    {
        string path = WithStale("v1/operator/raft/configuration", stale);
        JsonElement configuration = await GetAsync(path, "operator:read", cancellationToken);
        return [.. ConsulJson.ParsePeers(configuration)];
    }

    /// <summary>Returns the servers' health, with times of this machine's clock.</summary>
    public async Task<IReadOnlyList<ObservedServerHealth>> ReadHealthAsync(CancellationToken cancellationToken)
    {
        ConsulResponse response = await RequestAutopilotHealthAsync(cancellationToken);

        return [.. ConsulJson.ParseHealth(ParseJson(response)).Select(ToLocalClock)];

        ObservedServerHealth ToLocalClock(ObservedServerHealth server)
        {
            // Go's zero time means never.
            if (server.StableSince is not { Year: > 1 } stableSince)
            {
                return server;
            }

            return server with
            {
                StableSince = stableSince - response.ClockOffset,
            };
        }
    }

    /// <summary>Returns the IDs of the servers in each redundancy zone (Consul Enterprise 1.9 and later).</summary>
    public async Task<IReadOnlyList<IReadOnlyList<string>>> ReadZonesAsync(CancellationToken cancellationToken)
    {
        JsonElement state = await GetAsync("v1/operator/autopilot/state", "operator:read", cancellationToken);
        if (state.Find("RedundancyZones") is not { ValueKind: JsonValueKind.Object } zones)
        {
            return [];
        }

        return [.. zones.EnumerateObject().Select(static zone => zone.Value.Texts("Servers").ToArray())];
    }

    public async Task<AutopilotHealthReport> ReadAutopilotVerdictAsync(CancellationToken cancellationToken) =>
        ConsulJson.ParseVerdict(ParseJson(await RequestAutopilotHealthAsync(cancellationToken)));

    /// <param name="stale">True to read this server's own copy, which also works without a leader.</param>
    public async Task<AutopilotConfiguration> ReadAutopilotConfigurationAsync(
        bool stale,
        CancellationToken cancellationToken
    )
    {
        string path = WithStale("v1/operator/autopilot/configuration", stale);
        JsonElement configuration = await GetAsync(path, "operator:read", cancellationToken);
        return ConsulJson.ParseAutopilotSettings(configuration);
    }

    /// <param name="settings">The new settings, with the index and the document that were read.</param>
    /// <returns>False if the configuration has changed since it was read. Then nothing was written.</returns>
    public async Task<bool> SetAutopilotConfigurationAsync(
        AutopilotConfiguration settings,
        CancellationToken cancellationToken
    )
    {
        string path = FormattableString.Invariant($"v1/operator/autopilot/configuration?cas={settings.ModifyIndex}");
        ConsulResponse response = await SendAsync(
            HttpMethod.Put,
            path,
            "operator:write",
            cancellationToken,
            ConsulJson.ToJson(settings)
        );
        return ParseJson(response).ValueKind == JsonValueKind.True;
    }

    /// <summary>Transfers leadership to another server. The caller must check who leads afterwards.</summary>
    public async Task TransferLeaderAsync(string id, CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.SendAsync(
            HttpMethod.Post,
            $"v1/operator/raft/transfer-leader?id={Uri.EscapeDataString(id)}",
            null,
            cancellationToken
        );
        if (response.Status is 404 or 405)
        {
            throw new ConsulPetsException(
                ErrorId.LeaderTransferUnsupported,
                $"Consul on '{Name}' cannot transfer leadership. Consul 1.15 and later can.",
                "Restart the leader with Restart-ConsulPet. The other servers then elect a new one.",
                Name
            );
        }

        if (!ParseJson(EnsureSuccess(response, "operator:write")).Is("Success"))
        {
            throw new ConsulPetsException(
                ErrorId.ConsulRequestFailed,
                $"Consul on '{Name}' did not transfer leadership.",
                Advice.UnknownCause,
                Name
            );
        }
    }

    /// <summary>Returns what the agent reports for <c>leave_on_terminate</c> and <c>auto_reload_config</c>.</summary>
    public async Task<(bool? Leaves, bool Reloads)> ReadLeaveAndReloadSettingsAsync(CancellationToken cancellationToken)
    {
        JsonElement settings = await ReadDebugConfigAsync(cancellationToken);
        return (
            settings.Find("LeaveOnTerm") is null ? null : settings.Is("LeaveOnTerm"),
            settings.Is("AutoReloadConfig")
        );
    }

    /// <summary>
    /// Returns the agent's version, and whether it stays in the cluster when SIGINT stops it
    /// (<c>skip_leave_on_interrupt</c>).
    /// </summary>
    public async Task<(Version? Version, bool? Stays)> ReadVersionAndSkipLeaveAsync(CancellationToken cancellationToken)
    {
        JsonElement self = await GetAsync("v1/agent/self", "agent:read", cancellationToken);
        return (
            ConsulBuild.Parse(self.TextOrNull("Config", "Version"))?.Number,
            self.Is("DebugConfig", "SkipLeaveOnInt")
        );
    }

    /// <summary>Returns whether ACLs are on, and deny requests without a token by default.</summary>
    public async Task<bool> DeniesByDefaultAsync(CancellationToken cancellationToken) =>
        DeniesByDefault(await ReadDebugConfigAsync(cancellationToken));

    public static bool DeniesByDefault(JsonElement settings) =>
        settings.Is("ACLsEnabled")
        && (settings.TextOrNull("ACLResolverSettings", "ACLDefaultPolicy") ?? settings.Text("ACLDefaultPolicy"))
            != "allow";

    /// <summary>Returns whether the agent serves the UI. It then redirects its root to the path of the UI.</summary>
    public async Task<bool> ServesUIAsync(CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.GetWithoutTokenAsync(string.Empty, cancellationToken);
        if (response.Status is >= 300 and < 400)
        {
            return true;
        }

        EnsureSuccess(response, "none");
        return false;
    }

    /// <summary>Returns the logical clock that orders joins and leaves in the LAN pool. Zero if unknown.</summary>
    public async Task<ulong> ReadGossipTimeAsync(CancellationToken cancellationToken)
    {
        JsonElement self = await GetAsync("v1/agent/self", "agent:read", cancellationToken);
        return ulong.TryParse(self.Text("Stats", "serf_lan", "member_time"), out ulong time) ? time : 0;
    }

    /// <summary>Returns the agent's node ID and the address that it advertises.</summary>
    public async Task<(string? NodeId, string? Address)> ReadIdentityAsync(CancellationToken cancellationToken)
    {
        JsonElement self = await GetAsync("v1/agent/self", "agent:read", cancellationToken);
        return (self.TextOrNull("Config", "NodeID"), self.TextOrNull("Member", "Addr"));
    }

    /// <summary>
    /// Joins the agent to the gossip pool through another member. A member that joins again announces itself to all
    /// others.
    /// </summary>
    public Task JoinAsync(string address, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Put, $"v1/agent/join/{Uri.EscapeDataString(address)}", "agent:write", cancellationToken);

    /// <summary>Reloads the agent's configuration and certificates.</summary>
    public Task ReloadAsync(CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Put, "v1/agent/reload", "agent:write", cancellationToken);

    /// <param name="prune">Whether to remove the member from the list now, instead of after 72 hours.</param>
    /// <returns>False if the agent does not know the member.</returns>
    public async Task<bool> ForceLeaveAsync(string member, bool prune, CancellationToken cancellationToken)
    {
        string query = prune ? "?prune" : string.Empty;
        string path = $"v1/agent/force-leave/{Uri.EscapeDataString(member)}{query}";
        ConsulResponse response = await agent.SendAsync(HttpMethod.Put, path, null, cancellationToken);
        if (
            response.Status is 500 or 404
            && GetText(response).Contains("No node found", StringComparison.OrdinalIgnoreCase)
        )
        {
            return false;
        }

        EnsureSuccess(response, "operator:write");
        return true;
    }

    /// <returns>False if the Raft configuration does not contain the peer.</returns>
    public async Task<bool> RemoveRaftPeerAsync(string id, CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.SendAsync(
            HttpMethod.Delete,
            $"v1/operator/raft/peer?id={Uri.EscapeDataString(id)}",
            null,
            cancellationToken
        );
        if (
            response.Status == 500
            && GetText(response).Contains("was not found in the Raft configuration", StringComparison.Ordinal)
        )
        {
            return false;
        }

        EnsureSuccess(response, "operator:write");
        return true;
    }

    // Status 429 has two meanings: an unhealthy cluster, with the whole report in the body, or too many requests,
    // without a report.
    private async Task<ConsulResponse> RequestAutopilotHealthAsync(
        CancellationToken cancellationToken,
        string query = ""
    )
    {
        ConsulResponse response = await agent.SendAsync(
            HttpMethod.Get,
            $"v1/operator/autopilot/health{query}",
            null,
            cancellationToken
        );
        bool isReport = response.Status == 429 && response.Body.Length > 0 && response.Body[0] == (byte)'{';
        return isReport ? response : EnsureSuccess(response, "operator:read");
    }

    private static string WithStale(string path, bool stale)
    {
        char separator = path.Contains('?', StringComparison.Ordinal) ? '&' : '?';
        return stale ? $"{path}{separator}stale" : path;
    }

    private static async Task<ConsulResponse> ReadResponseAsync(
        HttpResponseMessage response,
        CancellationToken cancellationToken
    )
    {
        byte[] body = await response.Content.ReadAsByteArrayAsync(cancellationToken);
        return new ConsulResponse((int)response.StatusCode, body, IsFiltered: false);
    }

    private async Task<JsonElement> ReadDebugConfigAsync(CancellationToken cancellationToken)
    {
        JsonElement self = await GetAsync("v1/agent/self", "agent:read", cancellationToken);
        return self.Find("DebugConfig") ?? default;
    }

    private async Task<JsonElement> GetAsync(string path, string permission, CancellationToken cancellationToken) =>
        ParseJson(await SendAsync(HttpMethod.Get, path, permission, cancellationToken));

    private async Task<ConsulResponse> SendAsync(
        HttpMethod method,
        string path,
        string permission,
        CancellationToken cancellationToken,
        string? body = null
    ) => EnsureSuccess(await agent.SendAsync(method, path, body, cancellationToken), permission);

    private ConsulResponse EnsureSuccess(ConsulResponse response, string permission)
    {
        if (response.Status is >= 200 and < 300)
        {
            return response;
        }

        string text = GetText(response).Trim().TrimEnd('.');

        // Older versions deny a request for the keyring with status 500.
        if (response.Status == 403 || text.EndsWith("keyring denied by ACLs", StringComparison.Ordinal))
        {
            if (AgentConnection.IsTokenUnknown(text))
            {
                throw new ConsulPetsException(
                    ErrorId.ConsulPermissionDenied,
                    $"Consul on '{Name}' does not know the token. "
                        + "It was deleted, has expired, or is for another cluster.",
                    "Use -Token to specify a valid ACL token, or create one with New-ConsulToken.",
                    Name
                );
            }

            // Newer versions report a sentence: "Permission denied: anonymous token lacks permission 'operator:read'.
            // The anonymous token is used ..."
            string reason = text.Split("Permission denied: ")[^1].Split(". ")[0];
            if (reason.Length == 0)
            {
                reason = "permission denied";
            }

            throw new ConsulPetsException(
                ErrorId.ConsulPermissionDenied,
                $"Consul on '{Name}' denied the request: {reason}.",
                AgentConnection.IsEndpointBlocked(text)
                    ? "Remove the endpoint from the setting 'http_config.block_endpoints'."
                    : $"Use -Token to specify an ACL token with the permission {permission}.",
                Name
            );
        }

        if (ReportsNoLeader(text))
        {
            throw new ConsulPetsException(
                ErrorId.NoConsulLeader,
                $"Consul on '{Name}' has no leader.",
                Advice.UnknownCause,
                Name
            );
        }

        // If only the leader can answer and it has reached its limit, the status is 503 (hashicorp/consul,
        // agent/consul/rate/handler.go, ErrRetryLater).
        if (response.Status == 429 || text.Contains("rate limit exceeded", StringComparison.Ordinal))
        {
            throw new ConsulPetsException(
                ErrorId.ConsulBusy,
                $"Consul on '{Name}' is throttling requests.",
                "Retry in a minute.",
                Name
            );
        }

        string excerpt = text.Length > 300 ? text[..300] : text;
        throw new ConsulPetsException(
            ErrorId.ConsulRequestFailed,
            FormattableString.Invariant($"Consul on '{Name}' returned status {response.Status}: {excerpt}."),
            response.Status is 400 or 405 or 413 or 415
                ? "Consul rejects the request itself, so a retry does not help."
                : Advice.UnknownCause,
            Name
        )
        {
            IsBadRequest = response.Status == 400,
        };
    }

    private JsonElement ParseJson(ConsulResponse response)
    {
        Interlocked.Add(ref receivedBytes, response.Body.Length);
        try
        {
            using var document = JsonDocument.Parse(response.Body);
            return document.RootElement.Clone();
        }
        catch (JsonException exception)
        {
            throw new ConsulPetsException(
                ErrorId.NotConsul,
                $"'{Name}' responds, but not as Consul's HTTP API does.",
                "Check the address and the port.",
                Name,
                exception
            );
        }
    }

    private static bool ReportsNoLeader(string text) =>
        text.Contains("No cluster leader", StringComparison.OrdinalIgnoreCase)
        || text.Contains("leader not found", StringComparison.OrdinalIgnoreCase);

    private static string GetText(ConsulResponse response) => Encoding.UTF8.GetString(response.Body);
}
