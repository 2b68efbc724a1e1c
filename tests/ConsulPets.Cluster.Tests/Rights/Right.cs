namespace ConsulPets.Cluster.Tests;

/// <summary>An RBAC permission: one verb on one resource.</summary>
/// <param name="Group">The API group; empty for the core group.</param>
/// <param name="Resource">The resource, with an optional subresource: <c>pods/proxy</c>.</param>
/// <param name="Verb">The verb.</param>
public sealed record Right(string Group, string Resource, string Verb)
{
    /// <summary>
    /// The rights that the API server asks for when it is sent a request
    /// (https://kubernetes.io/docs/reference/access-authn-authz/authorization/, "Determine the request verb").
    /// </summary>
    /// <param name="request">The request.</param>
    /// <returns>None for the discovery of APIs and versions, which every authenticated user may request.</returns>
    public static IEnumerable<Right> FromRequest(HttpRequestMessage request)
    {
        // api/v1/…, apis/GROUP/VERSION/…; then namespaces/NAME/ where the resource is in one.
        string[] path = request.RequestUri!.AbsolutePath.Trim('/').Split('/');
        int index = path[0] == "api" ? 2 : 3;
        string group = path[0] == "api" ? string.Empty : path[Math.Min(1, path.Length - 1)];
        if (path[0] is not ("api" or "apis") || path.Length <= index)
        {
            return [];
        }

        if (path[index] == "namespaces" && path.Length > index + 2)
        {
            index += 2;
        }

        string? name = path.Length > index + 1 ? path[index + 1] : null;
        string resource = path.Length > index + 2 ? $"{path[index]}/{path[index + 2]}" : path[index];
        return GetVerbs(request, name).Select(verb => new Right(group, resource, verb));
    }

    private static IEnumerable<string> GetVerbs(HttpRequestMessage request, string? name) =>
        request.Method.Method switch
        {
            "GET" when name is not null => ["get"],
            "GET" when request.RequestUri!.Query.Contains("watch=true", StringComparison.Ordinal) => ["watch"],
            "GET" => ["list"],
            "POST" => ["create"],
            "PUT" => ["update"],
            "DELETE" => ["delete"],

            // An apply that creates the object also needs the verb "create".
            "PATCH" when request.Content?.Headers.ContentType?.MediaType == "application/apply-patch+yaml" =>
            [
                "patch",
                "create",
            ],
            "PATCH" => ["patch"],
            _ => [request.Method.Method],
        };
}
