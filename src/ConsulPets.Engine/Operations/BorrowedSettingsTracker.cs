using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Keeps the <see cref="BorrowedSettings"/> of a command, which include those of its own rollback.</summary>
internal sealed class BorrowedSettingsTracker(ClusterConnection cluster, ObservedWorkload workload)
{
    private BorrowedSettings settings = new();

    /// <summary>Whether another command can have taken over, and can be using the settings.</summary>
    public bool HasLostLease { get; set; }

    public void Record(OperationObservation observation) => settings = settings.After(observation);

    public void Record(StepOutcome outcome) => settings = settings.After(outcome);

    /// <summary>Returns what the command has not restored, also after Ctrl-C or without the API server.</summary>
    public async Task<IEnumerable<string>> GetWarningsAsync(bool hasFailed)
    {
        IEnumerable<string> warnings = settings.GetSelectorWarnings(workload, await ReadSelectorsAsync());
        string[] allWarnings = [.. warnings, .. hasFailed ? settings.GetFailureWarnings(workload) : []];
        return HasLostLease && allWarnings.Length > 0
            ? [BorrowedSettings.GetLostLeaseWarning(workload)]
            : [.. allWarnings, .. settings.GetCpuWarnings()];
    }

    private async Task<TemporarySelector[]> ReadSelectorsAsync()
    {
        var reader = new TemporarySelectorReader(cluster, workload);
        TemporarySelector[] knownSelectors = reader.Written;
        if (knownSelectors.Length == 0 && settings.Selector is { } observedSelector)
        {
            knownSelectors = [observedSelector];
        }

        if (knownSelectors.Length == 0)
        {
            return [];
        }

        return await cluster.ReadOptionalAsync(reader.ReadAsync, CancellationToken.None) ?? knownSelectors;
    }
}
