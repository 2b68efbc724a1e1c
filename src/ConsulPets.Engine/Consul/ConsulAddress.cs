namespace ConsulPets.Engine.Consul;

/// <summary>
/// The address of a Consul HTTP API. The environment variables mean the same as for the <c>consul</c> command
/// (developer.hashicorp.com/consul/commands, "Environment Variables").
/// </summary>
internal sealed record ConsulAddress
{
    public required Uri Server { get; init; }

    /// <summary>The path of a Unix socket; null to use the network.</summary>
    public string? UnixSocket { get; init; }

    public ConsulTls Tls { get; init; } = ConsulTls.None;

    public static bool HasTokenInEnvironment =>
        (ConsulEnvironment.GetToken() ?? ConsulEnvironment.GetString("CONSUL_HTTP_TOKEN_FILE")) is not null;

    public static string? FromEnvironment() => ConsulEnvironment.GetString("CONSUL_HTTP_ADDR");

    public static string? TokenFromEnvironment()
    {
        if (ConsulEnvironment.GetToken() is { } token)
        {
            return token;
        }

        if (ConsulEnvironment.GetPath("CONSUL_HTTP_TOKEN_FILE") is not { } file)
        {
            return null;
        }

        try
        {
            return UserFile.ReadText(file).Trim();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new ConsulPetsException(
                ErrorId.TokenFileUnreadable,
                $"Cannot read the token file '{file}': {exception.Message.TrimEnd('.')}.",
                "Set CONSUL_HTTP_TOKEN_FILE to a readable file, or use -Token.",
                file,
                exception
            );
        }
    }

    /// <summary>
    /// Parses an address as the <c>consul</c> command does: <c>host:port</c>, a URL, or <c>unix:///path</c>.
    /// </summary>
    /// <param name="tls">How its certificate is verified; null for the environment variables.</param>
    public static ConsulAddress Parse(string address, ConsulTls? tls = null)
    {
        string? socket = null;
        string url = address;
        if (address.StartsWith("unix://", StringComparison.Ordinal))
        {
            socket = UserFile.FullPath(address["unix://".Length..]);
            url = "http://localhost";
        }
        else if (!address.Contains("://", StringComparison.Ordinal))
        {
            string scheme = ConsulEnvironment.GetBoolean("CONSUL_HTTP_SSL") is true ? "https" : "http";
            url = $"{scheme}://{address}";
        }

        if (
            !Uri.TryCreate(url, UriKind.Absolute, out Uri? server)
            || server.Scheme is not ("http" or "https")
            || server.Host.Length == 0
        )
        {
            throw new ConsulPetsException(
                ErrorId.AddressInvalid,
                $"'{address}' is not the address of an HTTP API.",
                "Specify host:port, https://host:port, or unix:///path.",
                address
            );
        }

        // An address without a port means port 80, as it does for the consul command.
        return new ConsulAddress
        {
            Server = new Uri(server.GetLeftPart(UriPartial.Path).TrimEnd('/') + "/"),
            UnixSocket = socket,
            Tls = tls ?? ConsulTls.FromEnvironment(),
        };
    }

    /// <summary>Returns the address of a Pod's agent in the cluster's network.</summary>
    public static ConsulAddress FromPod(ObservedPod pod, ConsulTls tls)
    {
        string ip = pod.PodIP ?? string.Empty;
        string host = ip.Contains(':', StringComparison.Ordinal) ? $"[{ip}]" : ip;
        return Parse(FormattableString.Invariant($"{pod.ConsulPort.Scheme}://{host}:{pod.ConsulPort.Number}"), tls);
    }
}
