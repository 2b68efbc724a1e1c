namespace ConsulPets.Storage;

/// <summary>Describes a change of the volumes for -WhatIf and for the question.</summary>
internal static class StorageOutline
{
    /// <param name="replacement">The plan for the volumes that must be replaced.</param>
    /// <param name="later">The servers whose volumes are replaced after an interrupted command is complete.</param>
    public static IReadOnlyList<ConsulPetStep> Of(
        string set,
        StorageSettings wanted,
        StorageObservation observation,
        ConsulPetPlan? replacement,
        IEnumerable<string> later
    )
    {
        var steps = new List<ConsulPetStep>();
        if (observation.Template?.Meets(wanted) == false)
        {
            steps.Add(
                new(
                    "replace the StatefulSet",
                    set,
                    "Kubernetes cannot change the volumes of an existing StatefulSet. The servers keep running"
                )
            );
        }

        foreach (DataVolume volume in observation.Volumes.Where(volume => StoragePlanner.CanExpand(volume, wanted)))
        {
            steps.Add(new("expand the volume", volume.Name, $"{volume.Server} keeps running"));
        }

        steps.AddRange(replacement?.Steps ?? []);
        steps.AddRange(
            later
                .Except(steps.Select(static step => step.Server))
                .Select(static server => new ConsulPetStep(
                    "replace the volume",
                    server!,
                    "an interrupted command is completed first"
                )
                {
                    Server = server,
                })
        );
        return steps;
    }
}
