namespace ConsulPets.Fakes;

/// <summary>The server's certificate.</summary>
public enum FakeServerCertificate
{
    Good,
    Expired,
    WrongHost,
}

/// <summary>How the server listens, and which clients it accepts.</summary>
public sealed record FakeApiServerOptions
{
    public bool PlainHttp { get; init; }

    public FakeServerCertificate Certificate { get; init; }

    /// <summary>Whether an unknown CA issued this server's CA.</summary>
    public bool CAIsIntermediate { get; init; }

    /// <summary>The required bearer token; null for none.</summary>
    public string? Token { get; init; }

    public bool DemandClientCertificate { get; init; }

    /// <summary>A Unix socket to listen on instead of the network, in plain HTTP; null for none.</summary>
    public string? UnixSocket { get; init; }
}

/// <summary>The credentials in a kubeconfig.</summary>
public enum FakeAccount
{
    None,
    Token,
    ClientCertificate,
    ExpiredClientCertificate,
    ExecPlugin,
}

/// <summary>The content of a kubeconfig.</summary>
public sealed record FakeKubeConfigOptions
{
    public string FileName { get; init; } = "config";

    public string Context { get; init; } = "fake";

    public string? Namespace { get; init; }

    public FakeAccount Account { get; init; } = FakeAccount.Token;

    public string Token { get; init; } = "fake-token";

    public string? TlsServerName { get; init; }

    public string? Impersonate { get; init; }

    /// <summary>The trusted CA certificates in PEM; null for the server's own.</summary>
    public string? CACertificates { get; init; }

    /// <summary>The server's URL; null for the fake server's.</summary>
    public string? Server { get; init; }

    /// <summary>
    /// The arguments of the exec plugin, a script that returns <see cref="Token"/> and writes its arguments to the file
    /// <c>exec-arguments</c>, one per line.
    /// </summary>
    public IReadOnlyList<string> ExecArguments { get; init; } = [];
}
