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

    /// <summary>Returns the refusal for volumes with ACLs whose earlier set left no Secret with a token.</summary>
    public static PlanRefusal RefuseVolumesWithAcls(string setName) =>
        new(
            ErrorId.LeftoverVolumes,
            $"The volumes of the earlier set '{setName}' were written with ACLs, but no Secret has its tokens. "
                + "Without ACLs, every Pod could read and change the data.",
            "Restore the Secrets of the earlier set, and run this command again. To start the servers with new "
                + "Secrets, add -Secure or -Acl. To start them without ACLs, add -Insecure."
        );
}
