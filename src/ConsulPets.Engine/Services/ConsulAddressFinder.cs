using System.Text.Json;
using System.Text.RegularExpressions;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Finds the address for Consul in the variables and the options of an application.</summary>
internal static partial class ConsulAddressFinder
{
    public const string StandardVariable = "CONSUL_HTTP_ADDR";

    public static ConfiguredAddress? Find(JsonElement pod, JsonElement container)
    {
        var variables = new Dictionary<string, string>();
        foreach (JsonElement variable in container.Items("env"))
        {
            variables[variable.Text("name")] = variable.Text("valueFrom", "fieldRef", "fieldPath") switch
            {
                "" => Expand(variable.Text("value")),
                var path => pod.Text(path.Split('.')),
            };
        }

        // An option overrides the variables.
        Match option = AddressOption().Match(Expand(container.CommandLine()));
        if (Parse(option.Groups["name"].Value, option.Groups["value"].Value) is { } optionAddress)
        {
            return optionAddress;
        }

        IEnumerable<string> otherNames = variables.Keys.Where(static name => AddressVariable().IsMatch(name));
        foreach (string name in otherNames.Prepend(StandardVariable))
        {
            string value = variables.GetValueOrDefault(name, string.Empty);
            bool isPortGuessed = false;
            bool isBareIPv6 = value is [not '[', ..] && Uri.CheckHostName(value) == UriHostNameType.IPv6;
            if (name.EndsWith("_HOST", StringComparison.Ordinal) && (isBareIPv6 || !HasPort().IsMatch(value)))
            {
                string? port = variables.GetValueOrDefault($"{name[..^"HOST".Length]}PORT");
                isPortGuessed = port is null;
                value = isBareIPv6 ? NetworkAddress.Join(value, port ?? "8500") : $"{value}:{port ?? "8500"}";
            }

            if (Parse(name, value) is { } address)
            {
                return address with { IsPortGuessed = isPortGuessed };
            }
        }

        return null;

        string Expand(string text) =>
            VariableReference()
                .Replace(text, reference =>
                    variables.GetValueOrDefault(reference.Groups[1].Value) is [_, ..] value ? value : reference.Value
                );
    }

    /// <summary>
    /// Keeps only the host and the port, because a URL can contain a password. Returns null for a Unix socket, and if
    /// the port depends on the application.
    /// </summary>
    public static ConfiguredAddress? Parse(string setting, string value)
    {
        bool hasScheme = value.Contains("://", StringComparison.Ordinal);
        if (!hasScheme && !HasPort().IsMatch(value))
        {
            return null;
        }

        if (!Uri.TryCreate(hasScheme ? value : $"http://{value}", UriKind.Absolute, out Uri? url))
        {
            return null;
        }

        var target = new TrafficTarget(url.DnsSafeHost, url.Port);
        return target is { IsValid: true, Port: > 0 } ? new ConfiguredAddress(setting, target) : null;
    }

    [GeneratedRegex("(^|_)CONSUL(_HTTP)?_(ADDR|ADDRESS|URL|HOST)$")]
    private static partial Regex AddressVariable();

    [GeneratedRegex(
        """(?<!\S)(?<name>-[\w.-]*consul[.-](addr|address|url|host|hostname|server))[= ]["']?(?<value>[^\s"']+)"""
    )]
    private static partial Regex AddressOption();

    [GeneratedRegex(@"\$\((\w+)\)")]
    private static partial Regex VariableReference();

    [GeneratedRegex(":[0-9]+(/|$)")]
    private static partial Regex HasPort();
}
