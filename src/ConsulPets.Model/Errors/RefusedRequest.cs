namespace ConsulPets;

/// <summary>An entry of <c>details.causes</c> in a Status object of Kubernetes.</summary>
internal sealed record StatusCause(string Reason, string Field);

/// <summary>A request that the API server has answered with an error.</summary>
/// <param name="Resource">The resource with its subresource, for example <c>pods/resize</c>.</param>
/// <param name="Code">The HTTP status.</param>
/// <param name="Message">The message of the API server.</param>
internal sealed record RefusedRequest(
    string Verb,
    string Resource,
    int Code,
    string Message,
    IReadOnlyList<StatusCause> Causes
);
