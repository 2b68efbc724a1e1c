using System.Collections;
using System.ComponentModel;
using System.Management.Automation;
using System.Management.Automation.Host;

namespace ConsulPets.Formatting;

/// <summary>Colors and line breaks for the cells in module/ConsulPets.Format.ps1xml.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TableCell
{
    private const int MaxLength = 8000;
    private const string Red = "\u001b[31;1m";
    private const string Yellow = "\u001b[33;1m";
    private const string Reset = "\u001b[0m";

    /// <summary>
    /// Returns text from outside so that it cannot act. Very long text is cut, because PowerShell needs quadratic time
    /// to show it.
    /// </summary>
    public static string Text(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return PlainText.Of(
            text.Length > MaxLength
                ? FormattableString.Invariant($"{text[..MaxLength]}... ({text.Length:N0} characters)")
                : text
        );
    }

    /// <summary>Returns the content of a response of Consul so that it cannot act.</summary>
    public static string Content(object? content) => Text(Describe(content));

    /// <summary>
    /// Returns a state, in color if it is a problem. PowerShell removes the color for files and strings.
    /// </summary>
    public static string State(PSHost host, string state)
    {
        ArgumentNullException.ThrowIfNull(host);
        string? color = state switch
        {
            "False" or CheckResult.Failed or "NoLeader" or "Unreachable" => Red,
            CheckResult.Warning or CheckResult.Unknown or "Degraded" or "Leaving" or "Left" => Yellow,
            _ => null,
        };
        bool showsColor =
            host.UI.SupportsVirtualTerminal && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("NO_COLOR"));
        return color is not null && showsColor ? color + state + Reset : Text(state);
    }

    /// <summary>
    /// Returns text for the last column, which starts after <paramref name="indent"/> characters and ends at the edge
    /// of the terminal.
    /// </summary>
    public static string Rest(PSHost host, string text, int indent)
    {
        ArgumentNullException.ThrowIfNull(host);
        return Wrap(text, Columns(host) - indent - 1);
    }

    /// <summary>
    /// Returns text with line breaks between words. PowerShell does this only for six languages, and not with
    /// <c>LANG=C.UTF-8</c>.
    /// </summary>
    public static string Wrap(string text, int width) =>
        width < 1 ? Text(text) : string.Join('\n', Text(text).Split('\n').SelectMany(line => Lines(line, width)));

    /// <summary>Returns the width of the window; 0 or less if the host has none.</summary>
    internal static int Columns(PSHost host)
    {
        try
        {
            return host.UI.RawUI?.WindowSize.Width ?? 0;
        }
        catch (Exception exception) when (exception is HostException or NotImplementedException)
        {
            return 0;
        }
    }

    private static string Describe(object? value) =>
        (value is PSObject { BaseObject: not PSCustomObject } wrapped ? wrapped.BaseObject : value) switch
        {
            PSObject item =>
                $"@{{{string.Join("; ", item.Properties.Select(static property => $"{property.Name}={Describe(property.Value)}"))}}}",
            IDictionary table =>
                $"@{{{string.Join("; ", table.Keys.Cast<object>().Select(key => $"{key}={Describe(table[key])}"))}}}",
            Array items => $"{{{string.Join(", ", items.Cast<object>().Take(MaxLength).Select(Describe))}}}",
            var other => FormattableString.Invariant($"{other}"),
        };

    private static IEnumerable<string> Lines(string text, int width)
    {
        while (text.Length > width)
        {
            // A word that is longer than the column breaks between its parts: a path, a DNS name, or
            // CreateContainerConfigError.
            int end = last(index => text[index] == ' ' && text[index - 1] != ' ')
                ?? last(index => text[index - 1] is '/' or '.' or ':' or ',')
                ?? last(index => text[index - 1] == '-' || char.IsUpper(text[index]))
                ?? width;
            yield return text[..end];
            text = text[end..].TrimStart(' ');
        }

        yield return text;

        int? last(Func<int, bool> isBreak) =>
            Enumerable.Range(1, width).LastOrDefault(isBreak) is > 0 and var index ? index : null;
    }
}
