using ConsulPets.Operations;
using ConsulPets.Snapshots;
using static System.FormattableString;

namespace ConsulPets.Diagnostics;

/// <summary>
/// What happened when an image was tried. The dry run ends at the first obstacle, and later parts are null.
/// </summary>
internal sealed record UpgradeDryRun(VersionChange Change)
{
    public ObservedFailure? ImageFailure { get; init; }

    /// <summary>The parts of the image check that were not possible.</summary>
    public IReadOnlyList<string> SkippedChecks { get; init; } = [];

    public SnapshotContent? Data { get; init; }

    /// <summary>The result of the new version with the present data.</summary>
    public SnapshotTest? UpgradeResult { get; init; }

    public TimeSpan LoadTime { get; init; }

    /// <summary>What the new version logged.</summary>
    public IReadOnlyList<string>? Log { get; init; }

    /// <summary>The result of the present version with the data of the new one.</summary>
    public SnapshotTest? RollbackResult { get; init; }

    /// <summary>Why the dry run ended early.</summary>
    public string Obstacle { get; init; } = "Not tried, because another check failed.";
}

/// <summary>The checks of Test-ConsulUpgrade.</summary>
internal static class UpgradeChecks
{
    private const int MaxLines = 5;

    // A server that starts alone, and then gets the data of other servers, always logs these.
    private static readonly string[] ExpectedErrors =
    [
        "No cluster leader",
        "127.0.0.1:9",
        "failed to sync",
        "Coordinate update",
        "context canceled",
        "autopilot",
        "leadership lost",
        "CA has not finished initializing",
        "CA is uninitialized",
    ];

    public static IReadOnlyList<(string Name, CheckVerdict Verdict)> Evaluate(UpgradeDryRun dryRun) =>
        [
            ("Steps", CheckUpgradePath(dryRun.Change)),
            ("Configuration", CheckConfiguration(dryRun)),
            ("Data", CheckData(dryRun)),
            ("Log", CheckLog(dryRun)),
            ("Rollback", CheckRollback(dryRun)),
        ];

    private static CheckVerdict CheckUpgradePath(VersionChange change)
    {
        PlanRefusal? refusal = UpgradeRules.Check(change);
        refusal ??= DowngradeRule.Check(
            change.Workload.Name,
            [$"consul:{change.Servers[^1].Build}"],
            $"consul:{change.To}"
        );
        if (refusal is not null)
        {
            return CheckVerdict.Failed(
                refusal.Message,
                refusal.Suggestions is [Suggestion.Update nextUpdate]
                    ? new Suggestion.Show($"Test-ConsulUpgrade {change.Workload.Name} -Image {nextUpdate.Image}")
                    : null
            );
        }

        if (change.To is null)
        {
            return CheckVerdict.Unknown($"The version in '{change.Image}' is unknown.");
        }

        string warnings = string.Join(' ', UpgradeRules.GetWarnings(change));
        if (warnings.Length > 0)
        {
            return CheckVerdict.Warning(warnings);
        }

        return CheckVerdict.Passed(
            change.HasNoUpgradedServer
                ? $"Consul supports a direct upgrade from {change.From} to {change.To}."
                : $"Servers of the set already run {change.To}."
        );
    }

    private static CheckVerdict CheckConfiguration(UpgradeDryRun dryRun) =>
        dryRun switch
        {
            { ImageFailure: { ErrorId: ErrorId.ImageNotUsable } failure } => CheckVerdict.Failed(failure.Message),
            { ImageFailure: { } failure } => CheckVerdict.Unknown(failure.Message),
            { SkippedChecks: [var firstReason, ..] } => CheckVerdict.Warning(firstReason),
            _ => CheckVerdict.Passed("The image runs on the node of each server, and accepts the configuration files."),
        };

    private static CheckVerdict CheckData(UpgradeDryRun dryRun) =>
        dryRun.UpgradeResult switch
        {
            null => CheckVerdict.Unknown(dryRun.Obstacle),
            { Problem: { } problem } => CheckVerdict.Failed(
                $"The new version cannot load a copy of the data: {problem}."
            ),
            _ => CheckVerdict.Passed(
                $"The new version loaded {Phrases.Count(dryRun.Data!.Count(SnapshotRecordType.Key), "key")} and "
                    + $"{Phrases.Count(dryRun.Data.Services, "service instance")} "
                    + Invariant(
                        $"in {dryRun.LoadTime.TotalSeconds:0.0} s. Each server needs about as long after its restart."
                    )
            ),
        };

    private static CheckVerdict CheckLog(UpgradeDryRun dryRun)
    {
        if (dryRun.Log is null)
        {
            return dryRun.UpgradeResult is { Problem: null }
                ? CheckVerdict.Warning("Cannot read the log. Your account needs the verb 'get' on 'pods/log'.")
                : CheckVerdict.Unknown("The new version has not loaded the data.");
        }

        string[] errors =
        [
            .. dryRun
                .Log.Where(static line => !ExpectedErrors.Any(line.Contains))
                .Select(static line => line.Split("[ERROR]", 2) is [_, var text] ? text.Trim() : null)
                .OfType<string>()
                .Distinct(),
        ];
        return errors.Length == 0
            ? CheckVerdict.Passed("The new version logged no errors about the data.")
            : CheckVerdict.Warning(
                $"The new version logged {Phrases.Count(errors.Length, "error")}:\n"
                    + $"{string.Join('\n', errors.Take(MaxLines))}"
            );
    }

    private static CheckVerdict CheckRollback(UpgradeDryRun dryRun)
    {
        ConsulBuild oldVersion = dryRun.Change.From;
        string? problem = DescribeUnreadableRecords(dryRun) ?? dryRun.RollbackResult?.Problem;
        if (problem is not null)
        {
            return CheckVerdict.Warning(
                $"Consul {oldVersion} cannot read the data after the upgrade: {problem}. "
                    + "After the leader is updated, a rollback needs a snapshot."
            );
        }

        if (dryRun.RollbackResult is null)
        {
            return CheckVerdict.Unknown(dryRun.Obstacle);
        }

        string? provider = dryRun.Data?.CAProvider;
        if (!string.IsNullOrEmpty(provider) && provider != SnapshotContent.BuiltInCA)
        {
            return CheckVerdict.Passed(
                $"Consul {oldVersion} can read the data that the new version wrote without the service mesh. "
                    + $"The mesh was off to protect its CA '{provider}'. "
                    + "With the mesh, the new version can write more, so a rollback might need a snapshot."
            );
        }

        bool switchesToWal =
            dryRun.Change.To is { } newVersion
            && oldVersion.Series < ConsulVersions.Wal.Default
            && newVersion.Series >= ConsulVersions.Wal.Default;
        string walNote = switchesToWal ? ", or a server gets a new volume" : string.Empty;
        string command = ReleaseAdvice.FindRelease(dryRun.Change.Workload) is null
            ? "Undo-ConsulPetSet"
            : "Undo-ConsulRelease";
        return CheckVerdict.Passed(
            $"Consul {oldVersion} can read the data after the upgrade. "
                + $"{command} works until you use new features{walNote}."
        );
    }

    private static string? DescribeUnreadableRecords(UpgradeDryRun dryRun)
    {
        if (dryRun.UpgradeResult?.Restored is not { } restoredData)
        {
            return null;
        }

        // The new version wrote this data, although its catalog can still list only the old servers.
        SnapshotContent upgradedData = restoredData with { ConsulVersion = dryRun.Change.To?.Number };
        string[] types = upgradedData.GetUnreadableTypes(dryRun.Change.From);
        if (types.Length == 0)
        {
            return null;
        }

        string noun = types.Length == 1 ? "type" : "types";
        return $"it does not know the record {noun} {string.Join(", ", types)}";
    }
}
