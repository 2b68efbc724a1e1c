namespace ConsulPets.Keys;

/// <summary>The steps of a gossip key rotation, for -WhatIf.</summary>
internal static class GossipKeyOutline
{
    public static IReadOnlyList<ConsulPetStep> Of(GossipKeyObservation observation)
    {
        string set = observation.Set.Workload.Name;
        string secret = observation.Set.Workload.Credentials.GossipKey?.Name ?? string.Empty;
        (GossipKeyStep Step, ConsulPetStep Text)[] all =
        [
            (GossipKeyStep.Save, new("save a new key in the Secret", secret, "so that it cannot be lost")),
            (GossipKeyStep.Install, new("install the new key in", set, "members accept both keys")),
            (GossipKeyStep.Use, new("encrypt with the new key in", set, "after all members have it")),
            (
                GossipKeyStep.Promote,
                new("make the new key the current one in the Secret", secret, "after all members use it")
            ),
            .. observation
                .Others.Where(static other => other.Value is not null)
                .Select(static other =>
                    (
                        GossipKeyStep.Share,
                        new ConsulPetStep(
                            "store the new key for",
                            other.Key,
                            "its servers belong to the same Consul cluster"
                        )
                    )
                ),
            (GossipKeyStep.Remove, new("remove the previous key from", set, "no member uses it")),
            (GossipKeyStep.Finish, new("delete the previous key from the Secret", secret, "no member has it")),
        ];
        GossipKeyStep first = GossipKeyPlanner.Decide(observation, isStarted: false).Step
            ?? FirstStep(observation.Stored);
        if (first == GossipKeyStep.Correct)
        {
            return [new("store the gossip key in use in the Secret", secret, "new servers need it to join")];
        }

        bool isPromoted = observation.Stored.Previous is not null;
        return
        [
            .. all.SkipWhile(step => step.Step != first)
                .Where(step => !isPromoted || step.Step != GossipKeyStep.Promote)
                .Select(static step => step.Text),
        ];
    }

    /// <summary>
    /// Returns a note about the servers whose set is unknown, so that the rotation cannot store the key for them.
    /// </summary>
    public static IEnumerable<string> Notes(GossipKeyObservation observation)
    {
        PetSetObservation set = observation.Set;
        string[] unknown =
        [
            .. OtherServers
                .InDatacenter(set)
                .Where(member =>
                    !set.PodsWithNeighbors.Any(pod => ServerMatcher.MemberFor(pod, set.Consul!.Members) == member)
                )
                .Select(static member => member.Name),
            .. observation.Others.Where(static other => other.Value is null).Select(static other => other.Key),
        ];
        return unknown.Length == 0
            ? []
            :
            [
                "These servers get the new key, but their configuration keeps the previous key: "
                    + $"{Phrases.List(unknown)}.",
            ];
    }

    private static GossipKeyStep FirstStep(StoredGossipKeys stored)
    {
        if (stored.Previous is not null)
        {
            return GossipKeyStep.Remove;
        }

        return stored.Next is null ? GossipKeyStep.Save : GossipKeyStep.Install;
    }
}
