using System.Text.RegularExpressions;

namespace ConsulPets.Observing;

/// <summary>The Autopilot settings in the server configuration. Null for missing settings.</summary>
internal sealed record ConfiguredAutopilot(
    bool? CleanupDeadServers,
    TimeSpan? LastContactThreshold,
    long? MaxTrailingLogs,
    int? MinQuorum,
    TimeSpan? ServerStabilizationTime
);

/// <summary>
/// Compares the running servers with their configuration. Consul reads the Autopilot settings only at bootstrap, and
/// keeps them in Raft.
/// </summary>
internal static partial class ConsulSettingDifferences
{
    // hashicorp/consul, agent/config/default.go
    private static readonly ConfiguredAutopilot Defaults = new(
        true,
        TimeSpan.FromMilliseconds(200),
        250,
        0,
        TimeSpan.FromSeconds(10)
    );

    /// <summary>
    /// Returns the servers whose version differs from the tag of the image. Empty if the tag is not a version.
    /// </summary>
    public static IEnumerable<ConsulPetSetDifference> CompareVersions(PetSetObservation observation)
    {
        Match match = VersionTagPattern().Match(observation.Workload.Image);
        if (!match.Success || observation.Consul is not { } consul)
        {
            return [];
        }

        var matcher = new ServerMatcher(observation);
        string desiredVersion = match.Groups["version"].Value;
        return consul
            .Members.Where(member =>
                member.IsServer
                && member.Status == ConsulMemberStatus.Alive
                && matcher.FindPod(member) is not null
                && member.Build.Split('-', '+')[0] != desiredVersion
            )
            .Select(member =>
                CreateDifference(observation, matcher.FindPod(member)!.Name, "version", member.Build, desiredVersion)
            );
    }

    /// <summary>
    /// Returns the Autopilot settings that differ from the configuration. MinQuorum must match the current size, not
    /// the size at bootstrap.
    /// </summary>
    public static IEnumerable<ConsulPetSetDifference> CompareAutopilot(
        PetSetObservation observation,
        AutopilotConfiguration live,
        ConfiguredAutopilot configuredSettings
    )
    {
        int minQuorum =
            configuredSettings.MinQuorum is null or 0 || !live.HasMinQuorum
                ? live.MinQuorum
                : RaftQuorum.Majority(observation.ExpectedVoters);
        (string Name, string Live, string Desired)[] settings =
        [
            (
                "CleanupDeadServers",
                $"{live.CleanupDeadServers}",
                $"{configuredSettings.CleanupDeadServers ?? Defaults.CleanupDeadServers}"
            ),
            (
                "LastContactThreshold",
                ConsulDuration.Text(live.LastContactThreshold),
                ConsulDuration.Text((configuredSettings.LastContactThreshold ?? Defaults.LastContactThreshold)!.Value)
            ),
            (
                "MaxTrailingLogs",
                FormattableString.Invariant($"{live.MaxTrailingLogs}"),
                FormattableString.Invariant($"{configuredSettings.MaxTrailingLogs ?? Defaults.MaxTrailingLogs}")
            ),
            (
                "MinQuorum",
                FormattableString.Invariant($"{live.MinQuorum}"),
                FormattableString.Invariant($"{minQuorum}")
            ),
            (
                "ServerStabilizationTime",
                ConsulDuration.Text(live.ServerStabilizationTime),
                ConsulDuration.Text(
                    (configuredSettings.ServerStabilizationTime ?? Defaults.ServerStabilizationTime)!.Value
                )
            ),
        ];
        return settings
            .Where(static setting => setting.Live != setting.Desired)
            .Select(setting =>
                CreateDifference(
                    observation,
                    observation.Workload.Name,
                    $"autopilot.{setting.Name}",
                    setting.Live,
                    setting.Desired
                )
            );
    }

    private static ConsulPetSetDifference CreateDifference(
        PetSetObservation observation,
        string name,
        string path,
        string live,
        string desired
    ) =>
        new()
        {
            PetSet = observation.Workload.Name,
            Namespace = observation.Workload.Namespace,
            Kind = "Consul",
            Name = name,
            Path = path,
            Live = live,
            Desired = desired,
        };

    // consul:1.21.4, or consul-enterprise:1.20.1-ent@sha256:...
    [GeneratedRegex(@":v?(?<version>[0-9]+\.[0-9]+\.[0-9]+)(?![0-9.])[^/]*$", RegexOptions.CultureInvariant)]
    private static partial Regex VersionTagPattern();
}
