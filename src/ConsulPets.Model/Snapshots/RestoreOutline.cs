using System.Globalization;

namespace ConsulPets.Snapshots;

/// <summary>The writes of a restore, in order.</summary>
public enum RestoreStep
{
    /// <summary>Restores the snapshot into a temporary server.</summary>
    Test,

    /// <summary>Saves the current data to a local file.</summary>
    Save,

    /// <summary>Writes the marker and the annotation.</summary>
    Record,

    /// <summary>Sends the snapshot to the leader.</summary>
    Restore,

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
    /// <param name="previous">The path for the current data.</param>
    /// <param name="unfinished">The interrupted restore that the command ends first; null for none.</param>
    /// <param name="continues">
    /// Whether that is the restore of this snapshot, so that the command only finishes it.
    /// </param>
    public static IReadOnlyList<ConsulPetStep> Of(
        PetSetObservation set,
        string file,
        string previous,
        bool skipTest,
        RestoreState? unfinished,
        bool continues
    )
    {
        string name = set.Workload.Name;
        (string Action, string Target, string Reason)[] first =
        [
            ("test", file, "in a temporary server of the same version, in its own Pod"),
            ("save the current data of", name, $"to {previous}"),
            ("restore", file, $"replaces all data of {name}"),
        ];
        (string Action, string Target, string Reason)[] last =
        [
            ("compare the data of", name, "with the snapshot"),
            (
                "set Autopilot's MinQuorum for",
                name,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"to "
                        + $"{RaftQuorum.Majority(set.Consul?.Peers?.Count(static peer => peer.IsVoter) ?? set.Workload.Replicas)}"
                )
            ),
            ("correct the catalog entries of", name, "if they are outdated"),
        ];
        IEnumerable<(string Action, string Target, string Reason)> steps = continues
            ? last
            : first.Skip(skipTest ? 1 : 0).Concat(last);
        if (unfinished is not null && !continues)
        {
            steps = steps.Prepend(
                ("end the interrupted restore of", unfinished.File, "without sending that file again")
            );
        }

        return [.. steps.Select(static step => new ConsulPetStep(step.Action, step.Target, step.Reason))];
    }
}
