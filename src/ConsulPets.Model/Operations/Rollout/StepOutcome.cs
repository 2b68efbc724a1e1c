namespace ConsulPets.Operations;

/// <summary>What has become of a step of this run.</summary>
/// <param name="Error">Null if the step was written.</param>
internal sealed record StepOutcome(OperationStep Step, ErrorId? Error = null, string Message = "")
{
    /// <summary>When the step ended.</summary>
    public DateTimeOffset Time { get; init; }

    /// <summary>The selected servers whose failure has caused the step to restore a selector.</summary>
    public IReadOnlyList<string> FailedServers { get; init; } = [];
}
