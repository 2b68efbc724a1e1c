using System.Net.Http.Headers;
using System.Text;

namespace ConsulPets.Engine.Consul;

/// <summary>
/// The environment variables of the <c>consul</c> command (developer.hashicorp.com/consul/commands, "Environment
/// Variables").
/// </summary>
internal static class ConsulEnvironment
{
    /// <summary>Returns the user's value of a variable; null if it is not set, or empty.</summary>
    public static string? GetString(string name) =>
        ExportedVariables.GetUserValue(name) is { Length: > 0 } value ? value : null;

    /// <summary>Returns whether the user has set a variable, even to an empty value.</summary>
    public static bool IsSet(string name) => ExportedVariables.GetUserValue(name) is not null;

    /// <summary>Returns the full path that a variable names; null if it is not set, or empty.</summary>
    public static string? GetPath(string name) => GetString(name) is { } path ? UserFile.FullPath(path) : null;

    /// <summary>
    /// Returns CONSUL_HTTP_TOKEN, which can be empty. Null if it is not set, or if a session has exported that token
    /// for its own set.
    /// </summary>
    public static string? GetToken()
    {
        string? token = ExportedVariables.GetUserValue("CONSUL_HTTP_TOKEN");
        return token is null || ExportedVariables.IsInherited(token) ? null : token.Trim();
    }

    /// <summary>
    /// Returns the value of a variable by the rules of Go's strconv.ParseBool; null if it is not set, or not a Boolean.
    /// </summary>
    public static bool? GetBoolean(string name) =>
        GetString(name) switch
        {
            "1" or "t" or "T" or "true" or "TRUE" or "True" => true,
            "0" or "f" or "F" or "false" or "FALSE" or "False" => false,
            _ => null,
        };

    /// <summary>
    /// Returns the user name and password of CONSUL_HTTP_AUTH, for a Consul behind a proxy that requires them.
    /// </summary>
    public static AuthenticationHeaderValue? GetAuthorization()
    {
        if (GetString("CONSUL_HTTP_AUTH") is not { } text)
        {
            return null;
        }

        string credentials = text.Contains(':', StringComparison.Ordinal) ? text : text + ":";
        return new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials)));
    }
}
