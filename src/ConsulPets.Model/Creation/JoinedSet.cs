namespace ConsulPets.Creation;

/// <summary>An existing set whose servers a new set joins.</summary>
/// <param name="AreSettingsComplete">Whether a protection that these settings lack is known to be off.</param>
internal sealed record JoinedSet(string FullName, PeerSettings Settings, bool AreSettingsComplete)
{
    /// <summary>Refuses servers that could not join, or that would serve protected data without ACLs.</summary>
    public PlanRefusal? Check(string setName, PeerSettings newSettings)
    {
        SecurityFeature[] missing = [.. Settings.FindMissingIn(newSettings)];
        if (missing.Length > 0)
        {
            return new PlanRefusal(
                ErrorId.PrimarySecretsRequired,
                $"'{setName}' cannot join '{FullName}', "
                    + $"because only the existing servers have {ProtectionStages.Describe(missing)}.",
                "Add these parameters, each with the name of the Secret that the existing servers use: "
                    + string.Join(", ", missing.Select(GetSecretParameter))
            );
        }

        SecurityFeature[] extra = AreSettingsComplete ? [.. newSettings.FindMissingIn(Settings)] : [];
        if (extra.Length > 0)
        {
            return new PlanRefusal(
                ErrorId.PrimarySecretsRequired,
                $"'{setName}' cannot join '{FullName}', "
                    + $"because only the new servers would have {ProtectionStages.Describe(extra)}.",
                "Specify -Insecure, and only the parameters for the protections that the existing servers have."
            );
        }

        return null;
    }

    private static string GetSecretParameter(SecurityFeature feature) =>
        feature switch
        {
            SecurityFeature.Gossip => "-GossipKeySecret",
            SecurityFeature.Tls => "-CASecret",
            _ => "-PrimaryTokenSecret",
        };
}
