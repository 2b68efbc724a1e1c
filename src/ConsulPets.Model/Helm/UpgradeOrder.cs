namespace ConsulPets.Helm;

/// <summary>Whether the servers get their new image or their new settings first.</summary>
/// <param name="ImageFirstReason">Why the image comes first. Null if Helm writes the settings first.</param>
/// <param name="Risk">Why a server could not restart in either order. Null if it can.</param>
internal sealed record UpgradeOrder(string? ImageFirstReason, string? Risk)
{
    /// <summary>The usual order, in which each server restarts at most once.</summary>
    public static UpgradeOrder HelmFirst { get; } = new(null, null);

    /// <param name="present">The image that runs, and why it rejects the new settings.</param>
    /// <param name="next">
    /// The new image, and why it rejects the present settings. That is null if it accepts them.
    /// </param>
    public static UpgradeOrder Choose((string Image, string Rejection) present, (string Image, string? Rejection) next)
    {
        string problem =
            $"{present.Image} does not accept the new settings: {Phrases.EndWithPeriod(present.Rejection)}";
        if (next.Rejection is null)
        {
            return new($"The servers get {next.Image} before Helm runs, because {problem}", null);
        }

        // After Helm has written, at least a new Pod can start.
        return new(
            null,
            $"No order is safe. {problem} {next.Image} does not accept the present settings: "
                + $"{Phrases.EndWithPeriod(next.Rejection)} A server that crashes before its turn cannot start again "
                + "until the command reaches it."
        );
    }
}
