using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// The settings that Consul reads only while a server has no data, and that depend on the number of servers:
/// <c>bootstrap_expect</c> and autopilot's <c>min_quorum</c>. They are changed in place, in JSON and HCL, so that the
/// rest of the file stays as it is.
/// </summary>
internal static partial class BootstrapSettings
{
    /// <summary>Returns <c>bootstrap_expect</c> from a configuration file.</summary>
    public static int? Read(string text) => FindNumber(BootstrapExpectRegex(), text);

    /// <summary>Returns a configuration file for another number of servers. Missing settings are not added.</summary>
    public static string Change(string text, int serverCount)
    {
        string changedText = BootstrapExpectRegex().Replace(text, FormatNumber(serverCount));
        return MinQuorumRegex().Replace(changedText, FormatNumber(RaftQuorum.Majority(serverCount)));
    }

    /// <summary>Returns <c>-bootstrap-expect</c> from the command line of a container.</summary>
    public static int? ReadArgument(JsonElement container) => FindNumber(ArgumentRegex(), container.CommandLine());

    /// <summary>Matches the value of <c>-bootstrap-expect</c> in a command line or a shell script.</summary>
    [GeneratedRegex("""(?<=(?<![\w-])--?bootstrap-expect[= ]["']?)[0-9]+""", RegexOptions.CultureInvariant)]
    public static partial Regex ArgumentRegex();

    private static int? FindNumber(Regex setting, string text) =>
        int.TryParse(setting.Match(text).ValueSpan, CultureInfo.InvariantCulture, out int value) ? value : null;

    private static string FormatNumber(int value) => value.ToString(CultureInfo.InvariantCulture);

    // Ignores lines that are comments in HCL.
    [GeneratedRegex(
        """(?<=^(?![ \t]*(?:#|//)).*(?<!\w)bootstrap_expect"?\s*[=:]\s*)[0-9]+""",
        RegexOptions.CultureInvariant | RegexOptions.Multiline
    )]
    private static partial Regex BootstrapExpectRegex();

    [GeneratedRegex("""(?<=(?<!\w)min_quorum"?\s*[=:]\s*)[0-9]+""", RegexOptions.CultureInvariant)]
    private static partial Regex MinQuorumRegex();
}
