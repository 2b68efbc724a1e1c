using System.Collections;
using System.ComponentModel;
using System.Management.Automation;
using System.Management.Automation.Host;

namespace ConsulPets.Formatting;

/// <summary>Colors and line breaks for the cells in module/ConsulPets.Format.ps1xml.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TableCell
{
    /// <summary>The field of an ACL token that no view shows.</summary>
    internal const string TokenSecret = "SecretID";

    private const int MaxLength = 8000;
    private const string Red = "\u001b[31;1m";
    private const string Yellow = "\u001b[33;1m";
    private const string Reset = "\u001b[0m";

    /// <summary>
    /// Returns untrusted text in a form that a terminal or a CI runner does not interpret. Very long text is truncated,
    /// because PowerShell needs quadratic time to show it.
    /// </summary>
    public static string Text(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (text.Length > MaxLength)
        {
            text = FormattableString.Invariant($"{text[..MaxLength]}... ({text.Length:N0} characters)");
        }

        return PlainText.Sanitize(text);
    }

    /// <summary>Returns the content of a Consul response as text that is safe to display.</summary>
    public static string Content(object? content) => Text(Describe(content));

    /// <summary>
    /// Returns a state, in color if it is a problem. PowerShell removes the color for files and strings.
    /// </summary>
    public static string State(PSHost host, string state)
    {
        ArgumentNullException.ThrowIfNull(host);
        string? color = state switch
        {
            "False" or "Failed" or "NoLeader" or "Unreachable" or "Critical" => Red,
            "Warning" or "Unknown" or "NoAccess" or "Degraded" or "Leaving" or "Left" => Yellow,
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
        return Wrap(text, GetWindowWidth(host) - indent - 1);
    }

    /// <summary>
    /// Returns text with line breaks between words. PowerShell does this only for six languages, and not with
    /// <c>LANG=C.UTF-8</c>.
    /// </summary>
    public static string Wrap(string text, int width)
    {
        string safeText = Text(text);
        if (width < 1)
        {
            return safeText;
        }

        IEnumerable<string> lines = safeText.Split('\n').SelectMany(line => WrapLine(line, width));
        return string.Join('\n', lines);
    }

    /// <summary>Returns the width of the window; 0 or less if the host has none.</summary>
    internal static int GetWindowWidth(PSHost host)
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

    private static string Describe(object? value)
    {
        if (value is PSObject { BaseObject: not PSCustomObject } wrapper)
        {
            value = wrapper.BaseObject;
        }

        switch (value)
        {
            case PSObject item:
                IEnumerable<string> properties = item
                    .Properties.Where(static property => property.Name != TokenSecret)
                    .Select(static property => $"{property.Name}={Describe(property.Value)}");
                return "@{" + string.Join("; ", properties) + "}";
            case IDictionary table:
                IEnumerable<string> entries = table.Keys.Cast<object>().Select(key => $"{key}={Describe(table[key])}");
                return "@{" + string.Join("; ", entries) + "}";
            case Array array:
                IEnumerable<string> items = array.Cast<object>().Take(MaxLength).Select(Describe);
                return "{" + string.Join(", ", items) + "}";
            default:
                return FormattableString.Invariant($"{value}");
        }
    }

    private static IEnumerable<string> WrapLine(string text, int width)
    {
        while (text.Length > width)
        {
            // A word that is longer than the column breaks between its parts: a path, a DNS name, or
            // CreateContainerConfigError.
            int end = FindLastBreak(IsWordEnd)
                ?? FindLastBreak(IsAfterPunctuation)
                ?? FindLastBreak(IsWordPartStart)
                ?? width;
            yield return text[..end];
            text = text[end..].TrimStart(' ');
        }

        yield return text;

        bool IsWordEnd(int index) => text[index] == ' ' && text[index - 1] != ' ';

        bool IsAfterPunctuation(int index) => text[index - 1] is '/' or '.' or ':' or ',';

        bool IsWordPartStart(int index) => text[index - 1] == '-' || char.IsUpper(text[index]);

        int? FindLastBreak(Func<int, bool> isBreak)
        {
            int index = Enumerable.Range(1, width).LastOrDefault(isBreak);
            return index > 0 ? index : null;
        }
    }
}
