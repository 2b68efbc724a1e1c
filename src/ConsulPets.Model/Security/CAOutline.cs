namespace ConsulPets.Security;

/// <summary>The steps of a CA rotation, for -WhatIf.</summary>
internal static class CAOutline
{
    public static IReadOnlyList<ConsulPetStep> GetSteps(CAObservation observation, bool trustOnly)
    {
        ObservedWorkload workload = observation.Set.Workload;
        List<ConsulPetStep> steps = [];
        if (observation.Rotation is null)
        {
            steps.Add(
                new ConsulPetStep(
                    "save a new CA in Secret",
                    workload.Credentials.CAKey!.Name,
                    "so that it cannot be lost"
                )
            );
        }

        if (observation.Rotation is not { NewCAIsIssuer: true })
        {
            steps.Add(
                new ConsulPetStep(
                    "trust both CAs on all servers of",
                    workload.Name,
                    "clients with their own copy of the CA certificate need the new certificate too"
                )
            );
        }

        string[] secrets =
        [
            .. observation.Applications.Where(static copy => copy.CanWrite).Select(static copy => copy.Secret.Path),
        ];
        if (secrets.Length > 0)
        {
            steps.Add(
                new ConsulPetStep(
                    "renew the CA certificates in",
                    Phrases.NameObjects("Secret", secrets),
                    "for applications"
                )
            );
        }

        if (!trustOnly)
        {
            string issuer = workload.Credentials.IsIssuedByChart
                ? "from the new CA, as the next 'helm upgrade' does"
                : "from the new CA";
            steps.Add(new ConsulPetStep("issue a new certificate for all servers of", workload.Name, issuer));
            steps.Add(
                new ConsulPetStep(
                    "stop trusting the previous CA on all servers of",
                    workload.Name,
                    "no server has a certificate from it"
                )
            );
        }

        return [.. steps];
    }
}
