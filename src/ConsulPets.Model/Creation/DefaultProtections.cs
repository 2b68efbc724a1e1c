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
                    + "-PrimaryTokenSecret NAME-token. If they have only some protections, add -Insecure and the "
                    + "parameters for those protections. If they do not exist yet, add -Secure.",
                setName
            );
        }

        return current ?? PetSetSecurity.All;
    }

    /// <summary>Refuses to adopt volumes if that can turn ACLs off or on without the user's choice.</summary>
    /// <param name="security">The protections that the Secret of the earlier set shows. None without a Secret.</param>
    /// <param name="dataHasAcls">Null if the volumes are empty or cannot be read.</param>
    public static PlanRefusal? CheckInheritedAcls(string setName, PetSetSecurity security, bool? dataHasAcls)
    {
        const string Exposure = "Without ACLs, every Pod could read and change the data.";
        string choice = DescribeChoice(security);
        string volumes = $"The volumes of the earlier set '{setName}'";
        return dataHasAcls switch
        {
            true when !security.Acl => new PlanRefusal(
                ErrorId.LeftoverVolumes,
                $"{volumes} were written with ACLs, but no Secret has its tokens. {Exposure}",
                $"If you have the Secrets of the earlier set, restore them, and run this command again. {choice}"
            ),
            false when security.Acl => new PlanRefusal(
                ErrorId.LeftoverVolumes,
                $"{volumes} were written without ACLs, but a Secret of that name has tokens. "
                    + "With ACLs, clients without a token would lose access.",
                $"{choice} If the earlier servers had no protection at all, add -Insecure."
            ),
            null when !security.HasAnyFeature => new PlanRefusal(
                ErrorId.LeftoverVolumes,
                $"{volumes} are empty or cannot be read, and no Secret shows its protections. {Exposure}",
                choice
            ),
            _ => null,
        };
    }

    private static string DescribeChoice(PetSetSecurity security)
    {
        const string WithoutAcls =
            "To start the servers without ACLs, but with the other protections, add -Acl:$false.";
        if (!security.HasAnyFeature)
        {
            return "To start the servers with ACLs, add -Secure. To start them open, add -Insecure.";
        }

        // The command adds no tokens to an existing Secret.
        return security.Acl ? $"To start the servers with ACLs, add -Acl. {WithoutAcls}" : WithoutAcls;
    }
}
