namespace ConsulPets.Observing;

/// <summary>Explains a denied request if the environment has a token that the set did not receive.</summary>
internal static class WithheldToken
{
    private const string Reason =
        "The token in CONSUL_HTTP_TOKEN or CONSUL_HTTP_TOKEN_FILE was withheld, "
        + "because only -AllNamespaces found this namespace.";

    /// <summary>Returns the reason, and what to do.</summary>
    public static string Describe(ObservedWorkload set) =>
        $"{Reason} If you trust the namespace, replace -AllNamespaces with -Namespace {set.Namespace}. "
        + "Or specify a token with -Token.";

    /// <summary>Returns whether a token could have avoided an error.</summary>
    public static bool CanCause(ErrorId error) =>
        error
            is ErrorId.ConsulPermissionDenied
                or ErrorId.ConsulResultsFiltered
                or ErrorId.TokenSecretNotFound
                or ErrorId.KubernetesForbidden;

    /// <summary>
    /// Returns the reason and what to do, or null if the token is not why an observation is incomplete.
    /// </summary>
    public static string? FindExplanation(PetSetObservation observation)
    {
        bool isDenied = observation.ConsulRefusal is { } refusal
            ? CanCause(refusal.ErrorId)
            : observation.Consul is { FilteredByAcls: true } or { IsDenied: true };
        return observation.IsTokenWithheld && isDenied ? Describe(observation.Workload) : null;
    }

    /// <summary>Returns an error with the reason, or unchanged if it is not about the token.</summary>
    public static ConsulPetsException AddExplanation(ConsulPetsException error, ObservedWorkload set)
    {
        if (!CanCause(error.ErrorId))
        {
            return error;
        }

        string tokenSecret = $"{set.Namespace}/{set.Credentials.Token?.Name}";
        if (error.ErrorId == ErrorId.KubernetesForbidden && $"{error.Target}" != tokenSecret)
        {
            return error;
        }

        Advice advice = new Advice($"{Describe(set)} ") + error.Advice;
        return new ConsulPetsException(error.ErrorId, error.Message, advice, error.Target, error);
    }
}
