namespace ConsulPets.Security;

/// <summary>What the Pod of a client agent shows about its certificates during a rotation of the CA.</summary>
/// <param name="LacksNextCA">Whether it has a copy of the previous CA certificate, and none of the new one.</param>
/// <param name="HasPreviousCertificate">
/// Whether its own certificate is from the previous CA, and the servers verify that certificate.
/// </param>
internal sealed record AgentTrust(string Name, bool LacksNextCA, bool HasPreviousCertificate);

/// <summary>What rotations mean for client agents.</summary>
internal static class ClientAgents
{
    public static ObservedMember[] GetMembers(PetSetObservation set) =>
        [
            .. (set.Consul?.Members ?? [])
                .Where(static member => member is { IsServer: false, Status: not ConsulMemberStatus.Left })
                .OrderBy(static member => member.Name, StringComparer.Ordinal),
        ];

    /// <summary>
    /// Returns the note for the plan and the result of a rotation of the gossip key. None without agents.
    /// </summary>
    public static IEnumerable<string> GetNotes(GossipKeyObservation observation)
    {
        if (FormatAgentNames(observation.Set) is { } agents)
        {
            yield return $"These client agents get the new key from Consul: {agents}. "
                + "An agent that starts without its data cannot join with the previous key, so let it read the entry "
                + $"'{observation.AgentEntry}' of the Secret '{observation.Set.Workload.Credentials.GossipKey?.Name}'.";
        }
    }

    /// <summary>Returns the note for the plan and the result of a rotation of the CA. None without agents.</summary>
    public static IEnumerable<string> GetNotes(CAObservation observation, bool trustOnly)
    {
        if (FormatAgentNames(observation.Set) is { } agents)
        {
            yield return trustOnly
                ? $"Before the rotation continues, these client agents must load both CA certificates: {agents}. "
                    + "Agents without 'auto_encrypt' also need new certificates of their own. "
                    + $"{DescribeHowToIssue(observation)}"
                : "These client agents can reconnect only if they trust the new CA, "
                    + $"and have 'auto_encrypt' or a certificate from the new CA: {agents}.";
        }
    }

    /// <summary>
    /// Returns a refusal if the next part of the rotation would disconnect an agent. Open connections hide that until a
    /// server restarts.
    /// </summary>
    public static PlanRefusal? CheckPrepared(CAObservation observation)
    {
        CARotation? rotation = observation.Rotation;
        if (
            observation.IsExpired
            || rotation is not { IsNextTrusted: true, IsPreviousTrusted: true, IsPromoting: false }
        )
        {
            return null;
        }

        ObservedWorkload workload = observation.Set.Workload;
        string[] agentsWithoutNewCA =
        [
            .. observation.Agents.Where(static agent => agent.LacksNextCA).Select(static agent => agent.Name),
        ];
        if (agentsWithoutNewCA.Length > 0 && !rotation.NewCAIsIssuer)
        {
            CredentialReference caBundle = workload.Credentials.CACertificate!;
            return Refuse(
                $"their Pods have only the previous CA certificate: {Phrases.List(agentsWithoutNewCA)}",
                $"Copy both CA certificates to the agents from the entry '{caBundle.Key}' of the {caBundle.Kind} "
                    + $"'{caBundle.Name}', and reload the agents."
            );
        }

        // The agents of HashiCorp's Helm chart get a certificate when they start, from the CA that issues certificates
        // at that time.
        string[] outdatedAgents =
        [
            .. observation
                .Agents.Where(static agent => agent.HasPreviousCertificate)
                .Select(static agent => agent.Name),
        ];
        bool needNewCertificates = rotation.NewCAIsIssuer ? rotation.IsReissued : !workload.Credentials.IsCAFromChart;
        return outdatedAgents.Length > 0 && needNewCertificates
            ? Refuse(
                $"their certificates are from the previous CA: {Phrases.List(outdatedAgents)}",
                DescribeHowToIssue(observation)
            )
            : null;

        PlanRefusal Refuse(string reason, string remedy) =>
            new(
                ErrorId.AgentsNotPrepared,
                $"The rotation would disconnect client agents of '{workload.Name}', because {reason}. "
                    + "The servers still trust both CAs.",
                $"{remedy} " + Advice.Run("To continue afterward", $"Update-ConsulCA {workload.Name}")
            );
    }

    private static string DescribeHowToIssue(CAObservation observation)
    {
        CredentialReferences credentials = observation.Set.Workload.Credentials;
        bool isPromoted = observation.Rotation is { NewCAIsIssuer: true };
        if (credentials.IsCAFromChart && isPromoted)
        {
            return "Restart the agents of the Helm release, which get a certificate when they start. "
                + "Issue certificates for other agents from the new CA.";
        }

        string entry = isPromoted ? "ca" : "next";
        string source = observation.IsUserSupplied
            ? "your new CA"
            : $"the entries '{entry}.crt' and '{entry}.key' of the Secret '{credentials.CAKey?.Name}'";
        return $"Issue the certificates with 'consul tls cert create -client' from {source}, and reload the agents.";
    }

    private static string? FormatAgentNames(PetSetObservation set) =>
        GetMembers(set) is [_, ..] agents ? Phrases.List([.. agents.Select(static agent => agent.Name)]) : null;
}
