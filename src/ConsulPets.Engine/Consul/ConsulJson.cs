using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Consul;

/// <summary>Parses the responses of Consul's HTTP API.</summary>
internal static class ConsulJson
{
    public static IEnumerable<ObservedMember> ParseMembers(JsonElement response) =>
        response.Items().Select(ParseMember);

    public static ObservedMember ParseMember(JsonElement member) =>
        new(
            member.Text("Name"),
            member.Text("Addr"),
            member.Count("Port"),
            (ConsulMemberStatus)member.Count("Status"),
            member.Map("Tags"),
            member.Count("ProtocolCur")
        );

    public static IEnumerable<ObservedPeer> ParsePeers(JsonElement response) =>
        response
            .Items("Servers")
            .Select(static server => new ObservedPeer(
                server.Text("ID"),
                server.Text("Node"),
                server.Text("Address"),
                server.Is("Leader"),
                server.Is("Voter"),
                server.Text("ProtocolVersion"),
                FindLastIndex(server)
            ));

    public static IEnumerable<ObservedServerHealth> ParseHealth(JsonElement response) =>
        response
            .Items("Servers")
            .Select(static server => new ObservedServerHealth(
                server.Text("ID"),
                server.Is("Healthy"),
                server.Is("Voter"),
                server.Time("StableSince"),
                FindLastIndex(server)
            ));

    public static AutopilotHealthReport ParseVerdict(JsonElement response) =>
        new(
            response.Is("Healthy"),
            response.Count("FailureTolerance"),
            [.. response.Items("Servers").Select(ParseAutopilotServer)]
        );

    private static ConsulAutopilotServer ParseAutopilotServer(JsonElement server)
    {
        _ = Enum.TryParse(server.Text("SerfStatus"), ignoreCase: true, out ConsulMemberStatus status);

        // Both -1ns and Go's zero time mean never.
        TimeSpan? lastContact = server.Text("LastContact").StartsWith('-')
            ? null
            : ParseDuration(server, "LastContact");
        DateTime? stableSince = server.Time("StableSince") is { Year: > 1 } time ? time.LocalDateTime : null;
        return new ConsulAutopilotServer
        {
            Name = server.Text("Name"),
            NodeId = server.Text("ID"),
            Address = server.Text("Address"),
            MemberStatus = status.ToString(),
            Version = server.Text("Version"),
            IsLeader = server.Is("Leader"),
            IsVoter = server.Is("Voter"),
            Healthy = server.Is("Healthy"),
            LastContact = lastContact,
            LastIndex = FindLastIndex(server),
            StableSince = stableSince,
        };
    }

    private static long? FindLastIndex(JsonElement server)
    {
        long index = server.Number("LastIndex") ?? 0;
        return index > 0 ? index : null;
    }

    public static AutopilotConfiguration ParseAutopilotSettings(JsonElement response) =>
        new()
        {
            CleanupDeadServers = response.Is("CleanupDeadServers"),
            DisableUpgradeMigration = response.Is("DisableUpgradeMigration"),
            LastContactThreshold = ParseDuration(response, "LastContactThreshold") ?? TimeSpan.Zero,
            MaxTrailingLogs = response.Number("MaxTrailingLogs") ?? 0,
            MinQuorum = response.Count("MinQuorum"),
            HasMinQuorum = response.TryGetProperty("MinQuorum", out _),
            ServerStabilizationTime = ParseDuration(response, "ServerStabilizationTime") ?? TimeSpan.Zero,
            ModifyIndex = response.Number("ModifyIndex") ?? 0,
            Document = response.GetRawText(),
        };

    /// <summary>
    /// Returns the document that was read, with the new settings. Settings that this module does not know stay.
    /// </summary>
    public static string ToJson(AutopilotConfiguration settings)
    {
        JsonObject body = JsonNode.Parse(settings.Document)!.AsObject();
        body["CleanupDeadServers"] = settings.CleanupDeadServers;
        body["LastContactThreshold"] = ConsulDuration.Text(settings.LastContactThreshold);
        body["MaxTrailingLogs"] = settings.MaxTrailingLogs;
        body["MinQuorum"] = settings.MinQuorum;
        body["DisableUpgradeMigration"] = settings.DisableUpgradeMigration;
        body["ServerStabilizationTime"] = ConsulDuration.Text(settings.ServerStabilizationTime);
        return body.ToJsonString();
    }

    // Go writes a duration as text ("200ms") or as a number of nanoseconds.
    private static TimeSpan? ParseDuration(JsonElement element, string name) =>
        element.Number(name) is { } nanoseconds
            ? TimeSpan.FromTicks(nanoseconds / 100)
            : ConsulDuration.Parse(element.Text(name));
}
