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
        ConsulEnvironment.GetToken() is not null || ConsulEnvironment.IsSet("CONSUL_HTTP_TOKEN_FILE");

    public static string? FromEnvironment() => ConsulEnvironment.GetString("CONSUL_HTTP_ADDR");

    /// <summary>
    /// Returns whether the token, the password, and the namespace in the environment are for a target.
    /// </summary>
    /// <param name="address">Null for a pet set.</param>
    public static bool IsEnvironmentFor(string? address)
    {
        if (FromEnvironment() is not { } ownAddress)
        {
            return true;
        }

        return address is not null && Split(address) == Split(ownAddress);
    }

    /// <summary>Returns the user's token. Empty if the variables have none, and null if they are not set.</summary>
    public static string? TokenFromEnvironment()
    {
        string? file = ConsulEnvironment.GetPath("CONSUL_HTTP_TOKEN_FILE");
        string? tokenInFile = file is null ? null : ReadToken(file);
        if (!string.IsNullOrEmpty(tokenInFile))
        {
            return tokenInFile;
        }

        return ConsulEnvironment.GetToken() ?? (HasTokenInEnvironment ? string.Empty : null);
    }

    /// <summary>Returns the user's token. Null also if its file cannot be read.</summary>
    public static string? FindReadableToken()
    {
        try
        {
            return TokenFromEnvironment();
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.TokenFileUnreadable)
        {
            return null;
        }
    }

    /// <summary>
    /// Parses an address as the <c>consul</c> command does: <c>host:port</c>, a URL, or <c>unix:///path</c>.
    /// </summary>
    /// <param name="tls">How its certificate is verified; null for the environment variables.</param>
    public static ConsulAddress Parse(string address, ConsulTls? tls = null)
    {
        (Uri? server, string? socket) = Split(address);
        return new ConsulAddress
        {
            Server = server
                ?? throw new ConsulPetsException(
                    ErrorId.AddressInvalid,
                    $"'{address}' is not the address of an HTTP API.",
                    "Specify host:port, https://host:port, or unix:///path.",
                    address
                ),
            UnixSocket = socket,
            Tls = tls ?? ConsulTls.FromEnvironment(),
        };
    }

    /// <summary>Returns the address of a Pod's agent in the cluster's network.</summary>
    public static ConsulAddress FromPod(ObservedPod pod, ConsulTls tls)
    {
        ConsulAddress address = Parse(NetworkAddress.Join(pod.PodIP, pod.ConsulPort.Number), tls);

        // The Pod's port decides about TLS, and CONSUL_HTTP_SSL does not.
        var server = new UriBuilder(pod.ConsulPort.Scheme, address.Server.Host, pod.ConsulPort.Number);
        return address with { Server = server.Uri };
    }

    // The server is null if the address is invalid.
    private static (Uri? Server, string? Socket) Split(string address)
    {
        if (address.StartsWith("unix://", StringComparison.Ordinal))
        {
            return (new Uri("http://localhost"), UserFile.FullPath(address["unix://".Length..]));
        }

        string url = address.Contains("://", StringComparison.Ordinal) ? address : $"http://{address}";

        // From Consul 2.1.1 on, a value that is not a Boolean selects HTTPS.
        bool asksForTls =
            ConsulEnvironment.GetString("CONSUL_HTTP_SSL") is not null
            && ConsulEnvironment.GetBoolean("CONSUL_HTTP_SSL") is not false;
        bool needsTls = asksForTls && !ExportedVariables.IsExported(address);
        if (needsTls && url.StartsWith("http://", StringComparison.OrdinalIgnoreCase))
        {
            url = $"https{url["http".Length..]}";
        }

        bool isUrl = Uri.TryCreate(url, UriKind.Absolute, out Uri? server);
        if (!isUrl || server is not { Scheme: "http" or "https", Host.Length: > 0 })
        {
            return default;
        }

        // An address without a port means port 80, as it does for the consul command.
        return (new Uri(server.GetLeftPart(UriPartial.Path).TrimEnd('/') + "/"), null);
    }

    private static string ReadToken(string file)
    {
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
}
