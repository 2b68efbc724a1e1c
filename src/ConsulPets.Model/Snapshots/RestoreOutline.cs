using System.Globalization;

namespace ConsulPets.Snapshots;

/// <summary>The writes of a restore, in order.</summary>
internal enum RestoreStep
{
    /// <summary>Restores the snapshot into a temporary server.</summary>
    Test,

    /// <summary>Saves the current data to a local file.</summary>
    Save,

    /// <summary>Writes the marker and the annotation.</summary>
    Record,

    /// <summary>Sends the snapshot to the leader.</summary>
    Restore,

    /// <summary>Creates the management token in the set's Secret again, and continues with it.</summary>
    RecreateToken,

    /// <summary>Revokes the tokens again that the snapshot has brought back.</summary>
    RevokeTokens,

    /// <summary>Compares the data with the snapshot.</summary>
    Compare,

    /// <summary>Sets Autopilot's MinQuorum for the size of the set.</summary>
    SetMinQuorum,

    /// <summary>Corrects an outdated entry of a server in the catalog.</summary>
    CorrectCatalog,

    /// <summary>Removes the marker and the annotation.</summary>
    Finish,

    /// <summary>Removes them too, because the request had no effect.</summary>
    Cancel,
}

/// <summary>The steps of a restore, for -WhatIf.</summary>
internal static class RestoreOutline
{
    /// <param name="file">The name of the snapshot file.</param>
    /// <param name="previousDataPath">The path for the current data.</param>
    /// <param name="interruptedRestore">The interrupted restore that the command ends first; null for none.</param>
    /// <param name="isResuming">
    /// Whether that is the restore of this snapshot, so that the command only finishes it.
    /// </param>
    public static IReadOnlyList<ConsulPetStep> GetSteps(
        PetSetObservation set,
        string file,
        string previousDataPath,
        bool skipTest,
        RestoreState? interruptedRestore,
        bool isResuming
    )
    {
        string name = set.Workload.Name;
        List<ConsulPetStep> steps = [];
        if (!isResuming)
        {
            if (interruptedRestore is not null)
            {
                AddStep("end the interrupted restore of", interruptedRestore.File, "without sending that file again");
            }

            if (!skipTest)
            {
                AddStep("test", file, "in a temporary server of the same version, in its own Pod");
            }

            AddStep("save the current data of", name, $"to {previousDataPath}");
            AddStep("restore", file, $"replaces all data of {name}");
        }

        int voterCount = set.Consul?.Peers?.Count(static peer => peer.IsVoter) ?? set.Workload.Replicas;
        int minQuorum = RaftQuorum.Majority(voterCount);
        if (set.Consul is { HasAcls: true })
        {
            AddStep("revoke tokens again in", name, "if ConsulPets has revoked them since the snapshot");
        }

        AddStep("compare the data of", name, "with the snapshot");
        AddStep("set Autopilot's MinQuorum for", name, string.Create(CultureInfo.InvariantCulture, $"to {minQuorum}"));
        AddStep("correct the catalog entries of", name, "if they are outdated");
        return [.. steps];

        void AddStep(string action, string target, string reason) =>
            steps.Add(new ConsulPetStep(action, target, reason));
    }
}
