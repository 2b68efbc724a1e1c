using System.Diagnostics.CodeAnalysis;

namespace ConsulPets;

/// <summary>The result of one check of a pet set, and the command that fixes the problem.</summary>
public sealed record ConsulPetSetCheck : ClusterObject
{
    private readonly string? reportDetail;

    /// <summary>The name of the pet set.</summary>
    public required string PetSet { get; init; }

    /// <summary>The name of the check, for example Leader, Quorum, or Budget.</summary>
    public required string Name { get; init; }

    /// <summary>Passed, Warning, Failed, Unknown, or Skipped.</summary>
    public required CheckResult Result { get; init; }

    /// <summary>The name of the cause, for example VolumeFull. Null unless this result explains the others.</summary>
    public string? Cause { get; init; }

    /// <summary>What the check found.</summary>
    public required string Detail { get; init; }

    /// <summary>
    /// The command that fixes the problem or shows its cause. Null if there is none, or if another check suggests it.
    /// You can paste it as it is.
    /// </summary>
    public string? Fix { get; init; }

    /// <summary>
    /// The names of the affected servers, peers, volumes, or nodes. Empty if the whole pet set is affected.
    /// </summary>
    public TextList Target { get; init; } = [];

    /// <summary>The detail for reports, which quotes no log of an application or a component.</summary>
    [AllowNull]
    public string ReportDetail
    {
        get => reportDetail ?? GetDefaultReportDetail();
        init => reportDetail = value;
    }

    /// <inheritdoc cref="Diagnostics.CheckVerdict.FailsGate"/>
    internal bool FailsGate { get; init; }

    /// <summary>Whether the check is skipped because a permission is missing.</summary>
    internal bool IsUnread { get; init; }

    /// <summary>Returns one line for a log.</summary>
    /// <returns>Name, result, and detail.</returns>
    public override string ToString() => $"{Name}: {Result}: {Detail}";

    internal ConsulPetSetCheck WithoutLogs() => this with { Detail = ReportDetail };

    // A result from a filter or from a file without this property does not say which part of its detail is from a log.
    private string GetDefaultReportDetail()
    {
        const string Omitted = "The detail is omitted, because it can quote a log. To see it, run";
        return (Name, Result) switch
        {
            (not ("Components" or "Release"), CheckResult.Passed or CheckResult.Skipped) => Detail,
            ("Components" or "Pods" or "Release", _) => $"{Omitted} Test-ConsulPetSet.",
            ("Servers" or "Pod" or "Registration", _) => $"{Omitted} Test-ConsulService.",
            _ => Detail,
        };
    }
}
