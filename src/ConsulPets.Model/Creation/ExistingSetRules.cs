using System.Globalization;
using System.Text.Json.Nodes;

namespace ConsulPets.Creation;

/// <summary>A value that the user specified, and that the existing set does not have.</summary>
/// <param name="Parameter">
/// The parameter of New-ConsulPetSet, or the path of a manifest's field that no parameter sets.
/// </param>
/// <param name="Value">The specified value.</param>
internal sealed record SettingDifference(string Parameter, JsonNode? Value = null);

/// <summary>
/// Decides whether a creation is already done because the set exists. Only values that the user specified count, so the
/// same command succeeds after a resize or an update, and with a later version that has other defaults.
/// </summary>
internal static class ExistingSetRules
{
    /// <summary>
    /// The settings of Autopilot in -ServerConfig. Consul reads them only while the first leader is elected.
    /// </summary>
    public const string Autopilot = "Autopilot";

    private static readonly string[] TemplateParameters =
    [
        "ServerConfig",
        .. PodSetting.All.Select(static setting => setting.Parameter),
    ];
    private static readonly string[] VolumeParameters = ["StorageSize", "StorageClass"];

    private static readonly Dictionary<string, SecurityFeature> SecurityParameters = new(StringComparer.Ordinal)
    {
        ["GossipEncryption"] = SecurityFeature.Gossip,
        ["Tls"] = SecurityFeature.Tls,
        ["Acl"] = SecurityFeature.Acl,
    };

    /// <returns>The refusal, with the commands that change the set; null if nothing differs.</returns>
    /// <param name="hasNoVolume">Whether no claim has ever had a volume, so that no update can run.</param>
    public static PlanRefusal? CheckDifferences(
        ObservedWorkload set,
        IReadOnlyList<SettingDifference> differences,
        bool hasNoVolume = false
    )
    {
        if (differences.Count == 0)
        {
            return null;
        }

        if (hasNoVolume && differences.Any(static difference => VolumeParameters.Contains(difference.Parameter)))
        {
            return RefuseOtherVolumes(set);
        }

        var commands = new List<(string Purpose, Suggestion Command)>();
        var immutableParameters = new List<string>();
        var features = new SortedSet<SecurityFeature>();
        differences = [.. differences.DistinctBy(static difference => difference.Parameter)];
        foreach (SettingDifference difference in differences)
        {
            if (TemplateParameters.Contains(difference.Parameter) || VolumeParameters.Contains(difference.Parameter))
            {
                continue;
            }

            switch (difference)
            {
                case { Parameter: "Replicas", Value: { } size }:
                    commands.Add(
                        set.Replicas == 0
                            ? ("start the suspended set", new Suggestion.Resume())
                            : ("change its size", new Suggestion.Resize((int)size))
                    );
                    break;
                case { Parameter: Autopilot, Value: JsonObject settings }:
                    commands.Add(
                        (
                            "change Autopilot",
                            new Suggestion.Configure($"Set-ConsulAutopilot {set.Name}{ToArguments(settings)}")
                        )
                    );
                    break;
                case { Value: { } isEnabled }
                    when SecurityParameters.TryGetValue(difference.Parameter, out SecurityFeature feature)
                        && (bool)isEnabled:
                    features.Add(feature);
                    break;
                default:
                    immutableParameters.Add(difference.Parameter);
                    break;
            }
        }

        if (features.Count > 0)
        {
            commands.Add(("secure it", new Suggestion.Protect(new ProtectionGoal([.. features], Enforce: false))));
        }

        AddChange("change its volumes", VolumeParameters);
        AddChange("update it", TemplateParameters);
        string names = string.Join(", ", differences.Select(static difference => difference.Parameter));
        string message =
            $"'{set.FullName}' exists, and has other values for: {names}. This command does not change a running set.";
        PlanRefusal refusal = PlanRefusal.Suggest(set, ErrorId.PetSetExists, message, [.. commands]);
        if (immutableParameters.Count == 0)
        {
            return refusal;
        }

        string otherAdvice = commands.Count == 0 ? string.Empty : $" {refusal.RecommendedAction}";
        string advice =
            $"No command changes these values of a running set: {string.Join(", ", immutableParameters)}. "
            + $"Omit them, or use another name.{otherAdvice}";
        return refusal with { Advice = advice };

        void AddChange(string purpose, string[] parameters)
        {
            ShellCommand[] arguments =
            [
                .. differences
                    .Where(difference => parameters.Contains(difference.Parameter))
                    .Select(static difference => ShellCommand.CreateParameter(difference.Parameter, difference.Value)),
            ];
            if (arguments.Length > 0)
            {
                commands.Add((purpose, new Suggestion.Change($"{arguments}")));
            }
        }
    }

    /// <summary>
    /// Returns whether Raft has the specified settings of Autopilot. Set-ConsulAutopilot does not change the
    /// configuration files.
    /// </summary>
    public static bool HasAutopilot(AutopilotConfiguration liveSettings, ConfiguredAutopilot desiredSettings) =>
        IsUnsetOrEqual(desiredSettings.CleanupDeadServers, liveSettings.CleanupDeadServers)
        && IsUnsetOrEqual(desiredSettings.LastContactThreshold, liveSettings.LastContactThreshold)
        && IsUnsetOrEqual(desiredSettings.MaxTrailingLogs, liveSettings.MaxTrailingLogs)
        && IsUnsetOrEqual(desiredSettings.MinQuorum, liveSettings.MinQuorum)
        && IsUnsetOrEqual(desiredSettings.ServerStabilizationTime, liveSettings.ServerStabilizationTime);

    private static PlanRefusal RefuseOtherVolumes(ObservedWorkload set)
    {
        string message =
            $"'{set.FullName}' exists, and asks for other volumes. It has never got one, so it has no data.";
        if (set is not { IsCreatedByModule: true, DeploymentTool: null })
        {
            return new PlanRefusal(
                ErrorId.PetSetExists,
                message,
                "Delete the StatefulSet and its empty claims, and choose other volumes in the tool that deploys it."
            );
        }

        var removal = new Suggestion.Configure($"Remove-ConsulPetSet {set.Name} -PurgeVolumes -Wait");
        return PlanRefusal.Suggest(
            set,
            ErrorId.PetSetExists,
            message,
            ("remove it with its Secrets before you repeat this command", removal)
        );
    }

    private static bool IsUnsetOrEqual<T>(T? desiredValue, T? liveValue)
        where T : struct => desiredValue is null || Nullable.Equals(desiredValue, liveValue);

    // min_quorum becomes -MinQuorum.
    private static string ToParameterName(string setting) =>
        string.Concat(setting.Split('_').Select(CultureInfo.InvariantCulture.TextInfo.ToTitleCase));

    private static IEnumerable<ShellCommand> ToArguments(JsonObject settings) =>
        settings.Select(static setting => ShellCommand.CreateParameter(ToParameterName(setting.Key), setting.Value));
}
