namespace ConsulPets;

/// <summary>An error that a user can act on. It carries everything that PowerShell's error record shows.</summary>
/// <param name="errorId">The ID, which also determines the kind.</param>
/// <param name="message">What failed, and why.</param>
/// <param name="recommendedAction">What to do, with the exact command.</param>
/// <param name="target">The affected object, by the name that the user knows.</param>
/// <param name="innerException">The cause, if another exception is one.</param>
public sealed class ConsulPetsException(
    ErrorId errorId,
    string message,
    string recommendedAction,
    object? target,
    Exception? innerException = null
) : Exception(PlainText.Sanitize(message), innerException)
{
    internal ConsulPetsException(
        ErrorId errorId,
        string message,
        Advice advice,
        object? target,
        Exception? innerException = null
    )
        : this(errorId, message, advice.ToString(), target, innerException) => Advice = advice;

    /// <summary>The ID, for example <c>PetSetNotFound</c>.</summary>
    public ErrorId ErrorId => errorId;

    /// <summary>Whether a retry can succeed without a change.</summary>
    public bool IsTemporary =>
        Kind is ErrorKind.ConnectionError or ErrorKind.ResourceUnavailable
        || ErrorId is ErrorId.KubernetesBusy or ErrorId.ConsulBusy;

    /// <summary>What to do next.</summary>
    public string RecommendedAction => PlainText.Sanitize(Advice.ToString());

    /// <summary>The affected object.</summary>
    public object? Target => target;

    /// <summary>
    /// Whether the command cannot process further input either (no kubeconfig, no connection, account rejected).
    /// </summary>
    public bool EndsCommand { get; init; }

    internal ErrorKind Kind => ErrorKindAttribute.GetKind(errorId);

    /// <summary>Whether the message already names why the set is not healthy.</summary>
    internal bool HasCause { get; init; }

    /// <summary>What the other program has reported, without the sentence around it.</summary>
    internal string? RemoteMessage { get; init; }

    /// <summary>Whether Consul has responded with status 400, which says nothing about its health.</summary>
    internal bool IsBadRequest { get; init; }

    /// <summary>The admission webhook that the API server could not call. Null for all other errors.</summary>
    internal string? FailedWebhook { get; init; }

    /// <summary>The request with the answer of the API server. Null for all other errors.</summary>
    internal RefusedRequest? Request { get; set; }

    /// <summary>The exit code of a command in a Pod. Null if it is unknown, and for all other errors.</summary>
    internal int? ExitCode { get; init; }

    internal Advice Advice { get; } = recommendedAction;

    internal ConsulPetsException WithErrorId(ErrorId otherId) => new(otherId, Message, Advice, Target, this);
}
