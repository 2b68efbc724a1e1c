using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// Shortens the messages of the API server, which repeat the whole object if a request is invalid. That object can be a
/// Secret.
/// </summary>
internal static partial class StatusText
{
    private const int KeptAtEachEnd = 1000;

    /// <summary>
    /// Returns a message without quoted objects. If it is still long, its middle is cut, because the reason is at the
    /// end.
    /// </summary>
    public static string Shorten(string message)
    {
        string text = WithoutObjects(message);
        return text.Length <= 2 * KeptAtEachEnd ? text : $"{text[..KeptAtEachEnd]} ... {text[^KeptAtEachEnd..]}";
    }

    public static string WithoutObjects(string message) =>
        QuotedObject().Replace(WithoutScripts(message), "(the request)").TrimStart();

    /// <summary>
    /// Returns a message of the kubelet or the container runtime without the shell script of a command, a probe, or a
    /// hook.
    /// </summary>
    public static string WithoutScripts(string message) => QuotedScript().Replace(message, "(a script)");

    // In the address of a request, in quotes, or as a list of Go. A script can contain brackets, so the words after the
    // list mark its end.
    [GeneratedRegex(
        """(?<=\?)command=[^\s"]+|"[\w/]*sh -\w*c ([^"\\]|\\.)*"|"""
            + """\[[\w/]*sh -\w*c .*?\](?=, exit code|\) for Container|: |$)|'[\w/]*sh -\w*c .*?'(?= exited with)""",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture | RegexOptions.Singleline
    )]
    private static partial Regex QuotedScript();

    // JSON or a map of Go, in quotes.
    [GeneratedRegex(
        """
            "(\{\\"|map\[)([^"\\]|\\.)*"
            """,
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex QuotedObject();
}
