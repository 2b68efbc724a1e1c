using System.Text.RegularExpressions;
using ConsulPets.Diagnostics;

namespace ConsulPets.Reports;

/// <summary>The text that all formats share.</summary>
internal static partial class ReportText
{
    /// <summary>
    /// Returns one line that XML can hold, and that contains no command for a terminal or a CI system. It must not
    /// begin a line of a log.
    /// </summary>
    public static string Sanitize(string text)
    {
        string xmlText = string.Concat(
            text.EnumerateRunes().Where(static rune => rune.Value is not (0xFFFE or 0xFFFF))
        );
        string plainText = PlainText.Sanitize(StateProjection.ToPrintable(xmlText));
        return AttachmentPattern().Replace(plainText, "$0 ");
    }

    public static string DescribeFinding(ReportedSet set, ConsulPetSetCheck check)
    {
        string? fix = check.Fix is null ? null : $" Run: {check.Fix}";
        return Sanitize($"{check.Result}: {check.Name} of {set.Name}: {check.Detail}{fix}");
    }

    public static string DescribeHealth(ConsulPetState server) =>
        server.Reason ?? (server.Healthy == true ? "healthy" : "health unknown");

    public static string DescribeRole(ConsulPetState server) =>
        server.RaftRole switch
        {
            null => "Role unknown",
            RaftRole.None => "Not a peer",
            RaftRole.NonVoter => "Non-voter",
            var role => role,
        };

    public static string DescribeLag(ConsulPetState server) =>
        server.LogLag switch
        {
            null => "unknown",
            0 => "up to date",
            1 => "1 entry behind",
            var lag => FormattableString.Invariant($"{lag:N0} entries behind"),
        };

    // In a JUnit file, "[[ATTACHMENT|path]]" uploads a file.
    [GeneratedRegex(@"\[(?=\[ATTACHMENT)", RegexOptions.CultureInvariant | RegexOptions.IgnoreCase)]
    private static partial Regex AttachmentPattern();
}
