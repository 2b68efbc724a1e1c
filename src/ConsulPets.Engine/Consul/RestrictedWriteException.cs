using System.Net;

namespace ConsulPets.Engine.Consul;

/// <summary>
/// The cause of an error if <c>http_config.allow_write_http_from</c> lacks the address of a request. Consul checks that
/// setting before the token and the body, so the request has had no effect.
/// </summary>
/// <param name="source">Where the request came from.</param>
internal sealed class RestrictedWriteException(string source)
    : Exception($"the setting 'http_config.allow_write_http_from' does not allow {source}")
{
    /// <summary>Whether both the Pod proxy and a port-forward have reached Consul, and were refused.</summary>
    public bool RefusesBothRoutes { get; init; }

    public static async Task<bool> IsRestrictedAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        if (response.StatusCode != HttpStatusCode.Forbidden)
        {
            return false;
        }

        string text = await response.Content.ReadAsStringAsync(cancellationToken);
        return text.StartsWith("Access is restricted", StringComparison.Ordinal);
    }

    /// <summary>Returns the error for a connection that the user has chosen.</summary>
    /// <param name="route">Null for an address that the user specified.</param>
    public static ConsulPetsException CreateFixedRouteError(string agent, ConsulRoute? route)
    {
        string source =
            route == ConsulRoute.PortForward ? "a port-forward (127.0.0.1)" : "the address of this computer";
        string parameter = route is null ? "-Address" : "-Via";
        string action = $"Add that address to the setting, or connect without {parameter}.";
        return new RestrictedWriteException(source).ToError(agent, action);
    }

    public ConsulPetsException ToError(string agent, string action) =>
        new(
            ErrorId.ConsulPermissionDenied,
            $"Consul on '{agent}' refused a write, because {Message}.",
            action,
            agent,
            this
        );
}
