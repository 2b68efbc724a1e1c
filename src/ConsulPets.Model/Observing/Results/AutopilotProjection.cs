using System.Text.Json;

namespace ConsulPets.Observing;

internal static class AutopilotProjection
{
    /// <param name="observation">Null with -Address.</param>
    public static ConsulAutopilot ToAutopilot(
        AutopilotConfiguration settings,
        AutopilotHealthReport? verdict,
        PetSetObservation? observation
    )
    {
        using var document = JsonDocument.Parse(settings.Document);
        JsonElement root = document.RootElement;

        // Autopilot finds the leader by its address in Raft, which can be outdated (RaftConfiguration).
        IReadOnlyList<ConsulAutopilotServer> servers = verdict?.Servers ?? [];
        bool reportsLeader = servers.Any(static server => server.IsLeader);
        string? unreportedLeaderId = reportsLeader ? null : observation?.Consul?.Leader?.Id;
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
            RedundancyZoneTag = FindString("RedundancyZoneTag"),
            DisableUpgradeMigration = settings.DisableUpgradeMigration,
            UpgradeVersionTag = FindString("UpgradeVersionTag"),
            ModifyIndex = settings.ModifyIndex,
            Healthy = verdict?.Healthy,
            FailureTolerance = verdict?.FailureTolerance,
            Voters = verdict?.Servers.Count(static server => server.IsVoter),
            HealthyVoters = verdict?.Servers.Count(static server => server is { IsVoter: true, Healthy: true }),
            Servers =
            [
                .. servers
                    .Select(server => server.NodeId == unreportedLeaderId ? server with { IsLeader = true } : server)
                    .OrderBy(static server => server.Name, PodNameComparer.Instance),
            ],
        };

        string? FindString(string name)
        {
            if (!root.TryGetProperty(name, out JsonElement value) || value.ValueKind != JsonValueKind.String)
            {
                return null;
            }

            string? text = value.GetString();
            return string.IsNullOrEmpty(text) ? null : text;
        }
    }
}
