namespace ConsulPets.Observing;

/// <summary>Explains a denied request if the environment has a token that the set did not receive.</summary>
/// <param name="Explanation">The reason, and what to do.</param>
internal sealed record WithheldToken(string Explanation)
{
    private const string Subject = "The token in CONSUL_HTTP_TOKEN or CONSUL_HTTP_TOKEN_FILE was withheld";

    public static readonly WithheldToken ForAddress = new(
        $"{Subject}, because it belongs to CONSUL_HTTP_ADDR. To send a token here, specify it with -Token."
    );

    public static WithheldToken ForNamespace(string name) =>
        new(
            $"{Subject}, because only -AllNamespaces found this namespace. "
                + $"If you trust the namespace, replace -AllNamespaces with -Namespace {name}. "
                + "Or specify a token with -Token."
        );

    /// <summary>Returns a note about the token that a command uses instead. Null if the set has none.</summary>
    public string? DescribeReplacement(ObservedWorkload set) =>
        set.Credentials.Token is { } secret
            ? $"If the pet set has ACLs, the command uses the management token in the Secret '{secret.Name}'. "
                + Explanation
            : null;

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
        return isDenied ? observation.WithheldToken?.Explanation : null;
    }

    /// <summary>Returns an error with the reason, or unchanged if it is not about the token.</summary>
    public ConsulPetsException AddExplanation(ConsulPetsException error, ObservedWorkload? set)
    {
        if (!CanCause(error.ErrorId))
        {
            return error;
        }

        string tokenSecret = $"{set?.Namespace}/{set?.Credentials.Token?.Name}";
        if (error.ErrorId == ErrorId.KubernetesForbidden && $"{error.Target}" != tokenSecret)
        {
            return error;
        }

        Advice advice = new Advice($"{Explanation} ") + error.Advice;
        return new ConsulPetsException(error.ErrorId, error.Message, advice, error.Target, error);
    }
}
