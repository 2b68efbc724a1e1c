namespace ConsulPets.Security;

/// <summary>The steps of a gossip key rotation, for -WhatIf.</summary>
internal static class GossipKeyOutline
{
    public static IReadOnlyList<ConsulPetStep> GetSteps(GossipKeyObservation observation)
    {
        string set = observation.Set.Workload.Name;
        string secret = observation.Set.Workload.Credentials.GossipKey?.Name ?? string.Empty;
        IEnumerable<ConsulPetStep> shareSteps = observation
            .OtherSets.Where(static otherSet => otherSet.Value is not null)
            .Select(static otherSet => new ConsulPetStep(
                "store the new key for",
                otherSet.Key,
                "its servers belong to the same Consul cluster"
            ));
        (GossipKeyRotationStep Step, ConsulPetStep Text)[] allSteps =
        [
            (GossipKeyRotationStep.Save, new("save a new key in the Secret", secret, "so that it cannot be lost")),
            (GossipKeyRotationStep.Install, new("install the new key in", set, "members accept both keys")),
            (GossipKeyRotationStep.Use, new("encrypt with the new key in", set, "after all members have it")),
            (
                GossipKeyRotationStep.Promote,
                new("make the new key the current one in the Secret", secret, "after all members use it")
            ),
            .. shareSteps.Select(static step => (GossipKeyRotationStep.Share, step)),
            (GossipKeyRotationStep.Remove, new("remove the previous key from", set, "no member uses it")),
            (GossipKeyRotationStep.Finish, new("delete the previous key from the Secret", secret, "no member has it")),
        ];
        GossipKeyRotationStep firstStep = GossipKeyPlanner.Decide(observation, isStarted: false).Step
            ?? GetFirstStep(observation.StoredKeys);
        if (firstStep == GossipKeyRotationStep.Correct)
        {
            return [new("store the gossip key in use in the Secret", secret, "new servers need it to join")];
        }

        bool isPromoted = observation.StoredKeys.Previous is not null;
        return
        [
            .. allSteps
                .SkipWhile(step => step.Step != firstStep)
                .Where(step => !isPromoted || step.Step != GossipKeyRotationStep.Promote)
                .Select(static step => step.Text),
        ];
    }

    /// <summary>
    /// Returns a note about the servers whose set is unknown, so that the rotation cannot store the key for them.
    /// </summary>
    public static IEnumerable<string> GetNotes(GossipKeyObservation observation)
    {
        PetSetObservation set = observation.Set;
        IEnumerable<string> serversWithoutPod = OtherServers
            .FindInDatacenter(set)
            .Where(member => !HasPod(member))
            .Select(static member => member.Name);
        IEnumerable<string> unchangeableSets = observation
            .OtherSets.Where(static otherSet => otherSet.Value is null)
            .Select(static otherSet => otherSet.Key);
        string[] names = [.. serversWithoutPod, .. unchangeableSets];
        if (names.Length == 0)
        {
            return [];
        }

        return
        [
            $"These servers get the new key, but their configuration keeps the previous key: {Phrases.List(names)}.",
        ];

        bool HasPod(ObservedMember member) =>
            set.PodsWithNeighbors.Any(pod => ServerMatcher.MatchMember(pod, set.Consul!.Members) == member);
    }

    private static GossipKeyRotationStep GetFirstStep(StoredGossipKeys keys)
    {
        if (keys.Previous is not null)
        {
            return GossipKeyRotationStep.Remove;
        }

        return keys.Next is null ? GossipKeyRotationStep.Save : GossipKeyRotationStep.Install;
    }
}
