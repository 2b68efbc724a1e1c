using System.Text.Json;

namespace ConsulPets.Observing;

internal static class AutopilotProjection
{
    /// <param name="observation">Null with -Address.</param>
    public static ConsulAutopilot ToAutopilot(
        AutopilotConfiguration settings,
        AutopilotVerdict? verdict,
        PetSetObservation? observation
    )
    {
        using var document = JsonDocument.Parse(settings.Document);
        JsonElement root = document.RootElement;

        // Autopilot finds the leader by its address in Raft, which can be outdated (RaftConfiguration).
        string? leader =
            verdict?.Servers.Any(static server => server.IsLeader) == true
                ? null
                : observation?.Consul?.Peers?.FirstOrDefault(static peer => peer.IsLeader)?.Id;
        return new ConsulAutopilot
        {
            Namespace = observation?.Workload.Namespace,
            Context = observation?.Context,
            KubeConfig = observation?.KubeConfig,
            PetSet = observation?.Workload.Name,
            CleanupDeadServers = settings.CleanupDeadServers,
            LastContactThreshold = settings.LastContactThreshold,
            MaxTrailingLogs = settings.MaxTrailingLogs,
            MinQuorum = settings.MinQuorum,
            ServerStabilizationTime = settings.ServerStabilizationTime,
            RedundancyZoneTag = Text("RedundancyZoneTag"),
            DisableUpgradeMigration = settings.DisableUpgradeMigration,
            UpgradeVersionTag = Text("UpgradeVersionTag"),
            ModifyIndex = settings.ModifyIndex,
            Healthy = verdict?.Healthy,
            FailureTolerance = verdict?.FailureTolerance,
            Voters = verdict?.Servers.Count(static server => server.IsVoter),
            HealthyVoters = verdict?.Servers.Count(static server => server is { IsVoter: true, Healthy: true }),
            Servers =
            [
                .. (verdict?.Servers ?? [])
                    .Select(server => server.NodeId == leader ? server with { IsLeader = true } : server)
                    .OrderBy(static server => server.Name, PetNameOrder.Instance),
            ],
        };

        string? Text(string name) =>
            root.TryGetProperty(name, out JsonElement value)
            && value.ValueKind == JsonValueKind.String
            && value.GetString() is { Length: > 0 } text
                ? text
                : null;
    }
}
