namespace ConsulPets.Keys;

/// <summary>The steps of a CA rotation, for -WhatIf.</summary>
internal static class CAOutline
{
    public static IReadOnlyList<ConsulPetStep> Of(CAObservation observation, bool trustOnly)
    {
        ObservedWorkload workload = observation.Set.Workload;
        bool isIssuedByChart = workload.Credentials.IsIssuedByChart;
        (bool IsNeeded, string Action, string Target, string Reason)[] steps =
        [
            (
                observation.Rotation is null,
                "save a new CA in Secret",
                workload.Credentials.CAKey!.Name,
                "so that it cannot be lost"
            ),
            (
                observation.Rotation is not { IsPromoted: true },
                "trust both CAs on all servers of",
                workload.Name,
                "clients with their own copy of the CA certificate need the new certificate too"
            ),
            (
                !trustOnly,
                "issue a new certificate for all servers of",
                workload.Name,
                isIssuedByChart ? "from the new CA, as the next 'helm upgrade' does" : "from the new CA"
            ),
            (
                !trustOnly,
                "stop trusting the previous CA on all servers of",
                workload.Name,
                "no server has a certificate from it"
            ),
        ];
        return
        [
            .. steps
                .Where(static step => step.IsNeeded)
                .Select(static step => new ConsulPetStep(step.Action, step.Target, step.Reason)),
        ];
    }
}
