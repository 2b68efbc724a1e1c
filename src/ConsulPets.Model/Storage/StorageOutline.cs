namespace ConsulPets.Storage;

/// <summary>Describes a change of the volumes for -WhatIf and for the confirmation prompt.</summary>
internal static class StorageOutline
{
    /// <param name="replacement">The plan for the volumes that must be replaced.</param>
    /// <param name="deferredServers">
    /// The servers whose volumes are replaced after an interrupted command is complete.
    /// </param>
    public static IReadOnlyList<ConsulPetStep> GetSteps(
        string set,
        StorageSettings desired,
        StorageObservation observation,
        ConsulPetPlan? replacement,
        IEnumerable<string> deferredServers
    )
    {
        var steps = new List<ConsulPetStep>();
        if (observation.Template is { } template && !template.Meets(desired))
        {
            steps.Add(
                new(
                    "replace the StatefulSet",
                    set,
                    "Kubernetes cannot change the volumes of an existing StatefulSet. The servers keep running"
                )
            );
        }

        foreach (DataVolume volume in observation.Volumes.Where(volume => StoragePlanner.CanExpand(volume, desired)))
        {
            steps.Add(new("expand the volume", volume.Name, $"{volume.Server} keeps running"));
        }

        steps.AddRange(replacement?.Steps ?? []);
        string?[] unplannedServers = [.. deferredServers.Except(steps.Select(static step => step.Server))];
        foreach (string? server in unplannedServers)
        {
            steps.Add(
                new ConsulPetStep("replace the volume", server!, "an interrupted command is completed first")
                {
                    Server = server,
                }
            );
        }

        return steps;
    }
}
