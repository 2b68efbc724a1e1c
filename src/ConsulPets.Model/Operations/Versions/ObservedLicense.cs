using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>
/// The license with which servers of Consul Enterprise run. Only a server that starts checks its dates (HashiCorp's
/// support article 14658166968723).
/// </summary>
/// <param name="Expires">No version starts that was built later.</param>
/// <param name="Terminates">No server starts after this time. Null for a license that ignores it.</param>
internal sealed record ObservedLicense(DateTimeOffset Expires, DateTimeOffset? Terminates)
{
    /// <summary>
    /// The Secret from which a server that starts gets this license. Null if the source is unknown, so that it can have
    /// a renewed one.
    /// </summary>
    public string? Secret { get; init; }

    /// <param name="buildDate">
    /// The build date of a new image. Null if the image stays, or if its date is unknown.
    /// </param>
    public RolloutFinding Check(ObservedWorkload workload, DateTimeOffset now, DateTimeOffset? buildDate = null)
    {
        string problem;
        if (Terminates is not null && Terminates.Value < now)
        {
            problem = Invariant($"ended on {Terminates:yyyy-MM-dd}");
        }
        else if (buildDate is not null && buildDate.Value > Expires)
        {
            problem = Invariant(
                $"expired on {Expires:yyyy-MM-dd}, before the new version was built on {buildDate:yyyy-MM-dd}"
            );
        }
        else
        {
            return RolloutFinding.None;
        }

        string message =
            $"The license of '{workload.FullName}' {problem}. "
            + "A server that stops cannot start again with this license.";
        return Secret is null
            ? RolloutFinding.Warn(message)
            : RolloutFinding.Refuse(
                new PlanRefusal(
                    ErrorId.LicenseExpired,
                    message,
                    $"Store a renewed license in the Secret '{Secret}', then retry. To skip this check, use -Force."
                )
            );
    }
}
