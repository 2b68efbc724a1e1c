using System.Security.Cryptography;
using System.Text;

namespace ConsulPets.Engine.Consul;

/// <summary>
/// The environment variables that a session has set for other programs. The module itself keeps reading the values that
/// the user had before, so that the token of one set never reaches another.
/// </summary>
internal sealed class ExportedVariables : IDisposable
{
    // A child process inherits the token, but not the list of exports.
    private const string MarkerVariable = "CONSULPETS_TOKEN_SCOPE";

    // The hash of an exported token that the user has specified, which a stronger one must not replace.
    private const string SpecifiedVariable = "CONSULPETS_SPECIFIED_TOKEN";

    // With these, consul, consul-template, or Terraform would use the token, the address, the certificates, or the
    // namespace of another cluster.
    private static readonly string[] CompetingVariables =
    [
        "CONSUL_HTTP_TOKEN_FILE",
        "CONSUL_HTTP_SSL",
        "CONSUL_GRPC_ADDR",
        "CONSUL_ADDRESS",
        "CONSUL_TOKEN",
        "CONSUL_SCHEME",
        "CONSUL_HTTP_SCHEME",
        "CONSUL_TOKEN_FILE",
        "CONSUL_CA_FILE",
        "CONSUL_CA_PATH",
        "CONSUL_CERT_FILE",
        "CONSUL_KEY_FILE",
        "CONSUL_NAMESPACE",
        "CONSUL_PARTITION",
    ];

    private static readonly List<ExportedVariables> Exports = [];

    private readonly Guid owner;
    private readonly Dictionary<string, string?> values;
    private readonly Dictionary<string, string?> previousValues = [];

    /// <summary>Sets the variables.</summary>
    /// <param name="tls">The files for clients that speak TLS themselves. Null for a plain address.</param>
    /// <param name="owner">The runspace that exports them.</param>
    /// <param name="omitsPassword">Whether the servers must not receive CONSUL_HTTP_AUTH.</param>
    /// <param name="keptVariables">The competing variables that keep the values of the user.</param>
    /// <param name="isTokenSpecified">Whether the user has specified the token with -Token.</param>
    /// <exception cref="ConsulPetsException">EnvironmentInUse.</exception>
    public ExportedVariables(
        string address,
        string? token,
        ConsulTls? tls,
        Guid owner = default,
        bool omitsPassword = false,
        IReadOnlyList<string>? keptVariables = null,
        bool isTokenSpecified = false
    )
    {
        this.owner = owner;
        values = CompetingVariables.ToDictionary(static name => name, static string? (_) => null);
        foreach (string name in keptVariables ?? [])
        {
            // An earlier session can have removed the variable.
            values[name] = GetUserValue(name);
        }

        values["CONSUL_HTTP_ADDR"] = address;
        values["CONSUL_HTTP_TOKEN"] = string.IsNullOrEmpty(token) ? null : token;
        bool isOnlyForAddress = !string.IsNullOrEmpty(token) && !IsTokenOfUser(token);
        values[MarkerVariable] = isOnlyForAddress ? $"{Hash(token!)} {address}" : null;
        values[SpecifiedVariable] = isOnlyForAddress && isTokenSpecified ? Hash(token!) : null;
        if (omitsPassword)
        {
            values["CONSUL_HTTP_AUTH"] = null;
        }

        if (tls is not null)
        {
            values["CONSUL_CACERT"] = tls.CAFile;
            values["CONSUL_CLIENT_CERT"] = tls.CertificateFile;
            values["CONSUL_CLIENT_KEY"] = tls.KeyFile ?? tls.CertificateFile;
            values["CONSUL_TLS_SERVER_NAME"] = tls.ServerName ?? "localhost";
        }

        lock (Exports)
        {
            if (Exports.Exists(export => export.owner != owner))
            {
                throw new ConsulPetsException(
                    ErrorId.EnvironmentInUse,
                    "Another runspace of this process has set the environment, and its programs would use this set.",
                    "Use Start-Job, which has its own environment, or give your program the address from -LocalPort.",
                    address
                );
            }

            Exports.Add(this);
            foreach ((string name, string? value) in values)
            {
                previousValues[name] = Read(name);
                Environment.SetEnvironmentVariable(name, value);
            }
        }
    }

    /// <summary>Whether a session of a parent process has exported a token that the user has specified.</summary>
    public static bool InheritsSpecifiedToken =>
        GetUserValue("CONSUL_HTTP_TOKEN") is { } token && GetUserValue(SpecifiedVariable) == Hash(token);

    /// <summary>Returns the value that a variable would have without the sessions of this process.</summary>
    /// <returns>Null if the variable is not set. The value can be empty.</returns>
    public static string? GetUserValue(string name)
    {
        lock (Exports)
        {
            string? value = Read(name);
            foreach (ExportedVariables export in Enumerable.Reverse(Exports))
            {
                if (export.values.TryGetValue(name, out string? exportedValue) && exportedValue == value)
                {
                    value = export.previousValues[name];
                }
            }

            return value;
        }
    }

    /// <summary>Returns whether a session of a parent process has exported a token.</summary>
    public static bool IsInherited(string token) =>
        GetUserValue(MarkerVariable)?.StartsWith(Hash(token), StringComparison.Ordinal) is true;

    /// <summary>Returns whether a session of this process has exported an address.</summary>
    public static bool IsExported(string address)
    {
        lock (Exports)
        {
            return Exports.Exists(export => export.values["CONSUL_HTTP_ADDR"] == address);
        }
    }

    /// <summary>Returns the token that a session of any process has exported with an address, or null.</summary>
    public static string? FindToken(string address)
    {
        lock (Exports)
        {
            string? token = Read("CONSUL_HTTP_TOKEN");
            return token is not null && Read(MarkerVariable) == $"{Hash(token)} {address}" ? token : null;
        }
    }

    /// <summary>Restores each variable that neither the user nor a later session has changed.</summary>
    public void Dispose()
    {
        lock (Exports)
        {
            List<ExportedVariables> laterExports = Exports[(Exports.IndexOf(this) + 1)..];
            Exports.Remove(this);
            foreach ((string name, string? value) in values)
            {
                ExportedVariables? next = laterExports.Find(export => export.values.ContainsKey(name));
                if (next is null && Read(name) == value)
                {
                    Environment.SetEnvironmentVariable(name, previousValues[name]);
                }
                else if (next is not null && next.previousValues[name] == value)
                {
                    next.previousValues[name] = previousValues[name];
                }
            }
        }
    }

    private static bool IsTokenOfUser(string token) =>
        ConsulAddress.IsEnvironmentFor(null) && token == ConsulAddress.FindReadableToken();

    private static string? Read(string name) => Environment.GetEnvironmentVariable(name);

    private static string Hash(string token) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
}
