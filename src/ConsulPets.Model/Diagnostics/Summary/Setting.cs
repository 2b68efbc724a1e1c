using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>
/// A Helm value, a setting of Consul, or an option. No pattern finds each secret, so its text is visible only if its
/// name and its form show that it is something else.
/// </summary>
/// <param name="Path">For example <c>server.extraConfig.ports.http</c>, or <c>-retry-join</c>.</param>
/// <param name="Value">Null for an option without a value.</param>
internal sealed partial record Setting(string Path, string? Value)
{
    private const RegexOptions Options = RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    public bool IsVisible
    {
        get
        {
            if (Value is null or "" or "true" or "false" || VariablePattern().IsMatch(Value))
            {
                return true;
            }

            string name = WordBoundaryPattern().Replace(Path, "_").ToLowerInvariant();
            if (FreeTextPattern().IsMatch(name) || SecretPatterns.IsSecretName(Path) || SecretPatterns.HasSecret(Value))
            {
                return false;
            }

            if (SecretNumberPattern().IsMatch(name))
            {
                return false;
            }

            if (Value.All(char.IsAsciiDigit) && name.Split('_')[^1] is "size" or "bytes")
            {
                return true;
            }

            // The chart takes a selector as YAML, and labels are no secrets.
            if (IsQuantity(Value) || name.EndsWith("_selector", StringComparison.Ordinal))
            {
                return true;
            }

            return HarmlessNamePattern().IsMatch(name) && PlainValuePattern().IsMatch(Value);
        }
    }

    /// <summary>Returns whether a text is a number, a duration, an amount, or an IPv4 address.</summary>
    public static bool IsQuantity(string value) => QuantityPattern().IsMatch(value);

    public override string ToString() => Value is null ? Path : $"{Path}={(IsVisible ? Value : SecretPatterns.Hidden)}";

    [GeneratedRegex(@"(?<=[a-z0-9])(?=[A-Z][a-z]|[A-Z]{2})|-", Options)]
    private static partial Regex WordBoundaryPattern();

    // A secret with such a name is short enough to look like an amount.
    [GeneratedRegex(@"(^|[._])(pin|puk|otp|cv[cv]|(pin|pass|access|security)_?code)([._\[\d]|$)", Options)]
    private static partial Regex SecretNumberPattern();

    // The user chooses the names below these, so they say nothing about a value.
    [GeneratedRegex(
        @"(^|[._])(env|environment_vars|annotations|meta|headers?|args|command|tokens|secrets|data|http_get)"
            + @"(\[[^\]]*\])?(\.|$)",
        Options
    )]
    private static partial Regex FreeTextPattern();

    [GeneratedRegex(
        @"(^|[._/])(image(_?k8_?s|_consul_dataplane|_envoy)?|version|name|namespaces?|datacenter|domain"
            + "|addr|address(es)?|advertise(_wan)?|bind|client|node|hosts?|join(_wan)?|recursors?|[a-z_]*sans?|ports?"
            + "|partition|service|upstreams|file|dir|path|certs"
            + "|class|policy|mode|type|level|provider|protocol|backend|method|strategy|action|kind)$"
            + @"|(^|[._])(labels|selector|affinity|tolerations)[.\[]",
        Options
    )]
    private static partial Regex HarmlessNamePattern();

    [GeneratedRegex(
        @"\A(-?\d{1,5}(\.\d{1,3})?([KMGT]i?|%)?|(\d{1,5}(\.\d{1,3})?(ms|s|m|h)){1,3}"
            + @"|\d{1,3}(\.\d{1,3}){3}([:/]\d{1,5})?)\z",
        Options
    )]
    private static partial Regex QuantityPattern();

    [GeneratedRegex(@"\A\$(\{[A-Z_]+\??\}|\([A-Z_]+\)|[A-Z_]+)\z", Options)]
    private static partial Regex VariablePattern();

    [GeneratedRegex(@"\A([\w./:*,\[\]-]|\$\{[A-Z_]+\}|\$\([A-Z_]+\)){1,200}(@sha256:[0-9a-f]{64})?\z", Options)]
    private static partial Regex PlainValuePattern();
}
