namespace ConsulPets.Helm;

/// <summary>Finds a change after which an updated server cannot talk to the servers that are not updated yet.</summary>
internal static class SplitRules
{
    private const string StagesAdvice =
        "Turn a protection on or off in stages, with one upgrade for each. "
        + "The error of Protect-ConsulPetSet lists the values for each stage.";

    /// <param name="servers">What each server that works runs now.</param>
    /// <param name="next">What the servers will run.</param>
    /// <param name="settings">The settings of Consul after the change, for a setup that does not name any.</param>
    public static PlanRefusal? Check(
        ObservedWorkload workload,
        IReadOnlyList<ServerSetup> servers,
        ServerSetup next,
        ServerSetup settings
    )
    {
        var updated = PeerSettings.Parse(next, settings);
        (string Problem, string Advice)?[] conflicts =
        [
            .. servers.Select(server => FindConflict(PeerSettings.Parse(server, settings), updated, workload.Replicas)),
        ];

        // If one server agrees with the change, the servers are already split, and the change joins them again.
        if (conflicts.Contains(null) || conflicts.FirstOrDefault() is not var (problem, advice))
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.ServersWouldSplit,
            $"An updated server of '{workload.FullName}' could not rejoin Consul, because {problem}.",
            $"{advice} To skip this check, use -Force."
        );
    }

    private static (string Problem, string Advice)? FindConflict(
        PeerSettings present,
        PeerSettings updated,
        int replicas
    )
    {
        if (present.Datacenter != updated.Datacenter)
        {
            return (
                $"its datacenter changes from '{present.Datacenter}' to '{updated.Datacenter}'",
                "Keep the name of the datacenter."
            );
        }

        if (replicas == 1)
        {
            return null;
        }

        if (!present.Tls.CanTalkTo(updated.Tls))
        {
            return ("only one side would use TLS", StagesAdvice);
        }

        // A server keeps a key that it once had in its volume.
        if (!present.Gossip.Understands && !present.Gossip.CanTalkTo(updated.Gossip))
        {
            return ("only one side would encrypt gossip", StagesAdvice);
        }

        if (!present.HasAcls && updated.DeniesByDefault)
        {
            return (
                "it would require a token, which cannot exist until the leader has ACLs too",
                "First turn ACLs on with \"acl\": { \"default_policy\": \"allow\" } in 'server.extraConfig', "
                    + "and remove that setting in a second upgrade."
            );
        }

        bool verifiesNames = present.VerifiesNames || updated.VerifiesNames;
        if (verifiesNames && present.Domain != updated.Domain)
        {
            return (
                "the certificates of the servers would be for different domains",
                "Keep the domain. To use another one for DNS, set 'alt_domain' in 'server.extraConfig'."
            );
        }

        return null;
    }
}
