namespace ConsulPets.Creation;

/// <summary>Decides which protections a set gets if the user does not choose them.</summary>
internal static class DefaultProtections
{
    /// <param name="current">
    /// The protections of the existing set, or of the earlier set whose volumes are adopted. Null for a new set.
    /// </param>
    /// <param name="joinsOtherServers">Whether the servers join those of another set.</param>
    /// <exception cref="ConsulPetsException">PrimarySecretsRequired.</exception>
    public static PetSetSecurity Choose(string setName, PetSetSecurity? current, bool joinsOtherServers)
    {
        if (current is null && joinsOtherServers)
        {
            throw new ConsulPetsException(
                ErrorId.PrimarySecretsRequired,
                $"-ServerConfig connects '{setName}' to other servers, so it needs the same protections as these "
                    + "servers. With newly generated secrets, it could not join them.",
                "If the other servers are open, add -Insecure. If they are secured, add these parameters, and replace "
                    + "NAME with the name of their pet set: -GossipKeySecret NAME-server-secrets -CASecret NAME-ca "
                    + "-PrimaryTokenSecret NAME-token. If they do not exist yet, add -Secure.",
                setName
            );
        }

        return current ?? PetSetSecurity.All;
    }
}
