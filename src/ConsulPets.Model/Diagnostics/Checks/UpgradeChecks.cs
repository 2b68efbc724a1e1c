using ConsulPets.Operations;
using ConsulPets.Snapshots;
using static System.FormattableString;

namespace ConsulPets.Diagnostics;

/// <summary>
/// What happened when an image was tried. The trial ends at the first obstacle, and later parts are null.
/// </summary>
internal sealed record UpgradeTrial(VersionChange Change)
{
    public ObservedFailure? ImageFailure { get; init; }

    /// <summary>The parts of the image check that were not possible.</summary>
    public IReadOnlyList<string> Unchecked { get; init; } = [];

    public SnapshotContent? Data { get; init; }

    /// <summary>The result of the new version with the present data.</summary>
    public SnapshotTest? Forward { get; init; }

    public TimeSpan LoadTime { get; init; }

    /// <summary>What the new version logged.</summary>
    public IReadOnlyList<string>? Log { get; init; }

    /// <summary>The result of the present version with the data of the new one.</summary>
    public SnapshotTest? Back { get; init; }

    /// <summary>Why the trial ended early.</summary>
    public string Obstacle { get; init; } = "Not tried, because another check failed.";
}

/// <summary>The checks of Test-ConsulUpgrade.</summary>
internal static class UpgradeChecks
{
    private const int MostLines = 5;

    // A server that starts alone, and then gets the data of other servers, always logs these.
    private static readonly string[] Expected =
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

    public static IReadOnlyList<(string Name, CheckVerdict Verdict)> Judge(UpgradeTrial trial) =>
        [
            ("Steps", Steps(trial.Change)),
            ("Configuration", Configuration(trial)),
            ("Data", Data(trial)),
            ("Log", Log(trial)),
            ("Rollback", Rollback(trial)),
        ];

    private static CheckVerdict Steps(VersionChange change)
    {
        if (
            (
                UpgradeRules.Refusal(change)
                ?? DowngradeRule.Refusal(
                    change.Workload.Name,
                    [$"consul:{change.Servers[^1].Build}"],
                    $"consul:{change.To}"
                )
            ) is
            { } refusal
        )
        {
            return CheckVerdict.Failed(
                refusal.Message,
                refusal.Suggestions is [Suggestion.Update next]
                    ? new Suggestion.Show($"Test-ConsulUpgrade {change.Workload.Name} -Image {next.Image}")
                    : null
            );
        }

        return change.To is null ? CheckVerdict.Unknown($"The version in '{change.Image}' is unknown.")
            : string.Join(' ', UpgradeRules.Warnings(change)) is { Length: > 0 } warnings
                ? CheckVerdict.Warning(warnings, null)
            : CheckVerdict.Passed(
                change.IsPending
                    ? $"Consul supports a direct upgrade from {change.From} to {change.To}."
                    : $"Servers of the set already run {change.To}."
            );
    }

    private static CheckVerdict Configuration(UpgradeTrial trial) =>
        trial switch
        {
            { ImageFailure: { ErrorId: ErrorId.ImageNotUsable } failure } => CheckVerdict.Failed(failure.Message, null),
            { ImageFailure: { } failure } => CheckVerdict.Unknown(failure.Message),
            { Unchecked: [var first, ..] } => CheckVerdict.Warning(first, null),
            _ => CheckVerdict.Passed("The image runs on the node of each server, and accepts the configuration files."),
        };

    private static CheckVerdict Data(UpgradeTrial trial) =>
        trial.Forward switch
        {
            null => CheckVerdict.Unknown(trial.Obstacle),
            { Problem: { } problem } => CheckVerdict.Failed(
                $"The new version cannot load a copy of the data: {problem}.",
                null
            ),
            _ => CheckVerdict.Passed(
                $"The new version loaded {Phrases.Count(trial.Data!.Count(SnapshotRecordType.Key), "key")} and "
                    + $"{Phrases.Count(trial.Data.Services, "service instance")} "
                    + Invariant(
                        $"in {trial.LoadTime.TotalSeconds:0.0} s. Each server needs about as long after its restart."
                    )
            ),
        };

    private static CheckVerdict Log(UpgradeTrial trial)
    {
        if (trial.Log is null)
        {
            return trial.Forward is { Problem: null }
                ? CheckVerdict.Warning("Cannot read the log. Your account needs the verb 'get' on 'pods/log'.", null)
                : CheckVerdict.Unknown("The new version has not loaded the data.");
        }

        string[] errors =
        [
            .. trial
                .Log.Where(static line => !Expected.Any(line.Contains))
                .Select(static line => line.Split("[ERROR]", 2) is [_, var text] ? text.Trim() : null)
                .OfType<string>()
                .Distinct(),
        ];
        return errors.Length == 0
            ? CheckVerdict.Passed("The new version logged no errors about the data.")
            : CheckVerdict.Warning(
                $"The new version logged {Phrases.Count(errors.Length, "error")}:\n"
                    + $"{string.Join('\n', errors.Take(MostLines))}",
                null
            );
    }

    private static CheckVerdict Rollback(UpgradeTrial trial)
    {
        ConsulBuild from = trial.Change.From;
        string wal =
            from.Series < ConsulVersions.Wal.Default && trial.Change.To?.Series >= ConsulVersions.Wal.Default
                ? ", or a server gets a new volume"
                : string.Empty;

        // The new version wrote this data, although its catalog can still list only the old servers.
        SnapshotContent? written = trial.Forward?.Restored is { } restored
            ? restored with
            {
                ConsulVersion = trial.Change.To?.Number,
            }
            : null;
        string? records = written?.UnreadableFor(from) is [_, ..] types
            ? $"it does not know the record {(types.Length == 1 ? "type" : "types")} {string.Join(", ", types)}"
            : null;
        return (records ?? trial.Back?.Problem) is { } problem
                ? CheckVerdict.Warning(
                    $"Consul {from} cannot read the data after the upgrade: {problem}. "
                        + "After the leader is updated, a rollback needs a snapshot.",
                    null
                )
            : trial.Back is null ? CheckVerdict.Unknown(trial.Obstacle)
            : trial.Data?.CAProvider is { Length: > 0 } provider and not SnapshotContent.BuiltInCA
                ? CheckVerdict.Passed(
                    $"Consul {from} can read the data that the new version wrote without the service mesh. "
                        + $"The mesh was off to protect its CA '{provider}'. "
                        + "With the mesh, the new version can write more, so a rollback might need a snapshot."
                )
            : CheckVerdict.Passed(
                $"Consul {from} can read the data after the upgrade. "
                    + $"Undo-ConsulPetSet works until you use new features{wal}."
            );
    }
}
