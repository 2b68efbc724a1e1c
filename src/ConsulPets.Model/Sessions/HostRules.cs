namespace ConsulPets.Sessions;

/// <summary>
/// Recognizes host names with which a web page could reach a local port. The owner of a public name can point it to
/// 127.0.0.1 (DNS rebinding), and the browser then lets the owner's pages use the port.
/// </summary>
internal static class HostRules
{
    // Nobody can register a name in these domains.
    private static readonly string[] PrivateDomains =
    [
        // Reserved by the IETF or by ICANN.
        "localhost",
        "local",
        "internal",
        "home.arpa",
        "test",
        "example",
        "invalid",
        "alt",
        // Common in private networks, and not in the root zone.
        "localdomain",
        "lan",
        "home",
        "corp",
        "intranet",
        "private",
        "docker",
        "svc",
        "consul",
    ];

    /// <summary>Returns the name in a request that a public site can own. Null if there is none.</summary>
    public static string? FindPublicName(HttpHead request)
    {
        List<string> authorities = [.. request.GetValues("Host")];

        // A request for a proxy has the name in its target, as in "GET http://name/path".
        if (!request.Target.StartsWith('/') && request.Target.Split("://", 2) is [_, string rest])
        {
            authorities.Add(rest.Split('/', '?')[0]);
        }

        return authorities.Select(GetName).FirstOrDefault(IsPublic);
    }

    /// <summary>
    /// Returns why a web page can have sent a request. Null if it is from a program, or from Consul's UI.
    /// </summary>
    public static string? FindProblem(HttpHead request)
    {
        if (FindPublicName(request) is { } name)
        {
            return DescribeRefusal(name);
        }

        string ownOrigin = $"http://{request.GetValues("Host").FirstOrDefault()}";
        bool isForeign = request
            .GetValues("Origin")
            .Any(origin => !origin.Equals(ownOrigin, StringComparison.OrdinalIgnoreCase));
        return isForeign
            ? "The request is from a web page of another origin, and Consul has not confirmed that it requires a token."
            : null;
    }

    private static string DescribeRefusal(string name) =>
        $"The host name '{name}' is refused, because a web page can use a public name to reach this port "
        + "(DNS rebinding), and Consul has not confirmed that it requires a token. Use 127.0.0.1 or localhost.";

    private static string GetName(string authority)
    {
        string host = authority[(authority.LastIndexOf('@') + 1)..];
        return host.Split(':')[0].TrimEnd('.');
    }

    private static bool IsPublic(string name)
    {
        string[] labels = name.Split('.');

        // No top-level domain is a number. Of an IPv6 address, only the part before the first colon is left here.
        bool isAddress = labels[^1].All(char.IsAsciiDigit);
        bool isPrivate = Array.Exists(PrivateDomains, domain =>
            $".{name}".EndsWith($".{domain}", StringComparison.OrdinalIgnoreCase)
        );
        return labels.Length > 1 && !isAddress && !isPrivate;
    }
}
