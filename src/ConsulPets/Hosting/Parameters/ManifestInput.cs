using System.Management.Automation;
using System.Text;

namespace ConsulPets.Hosting;

/// <summary>
/// Manifests from the pipeline. Get-Content writes a file line by line, so lines are collected until the text is
/// complete.
/// </summary>
internal sealed class ManifestInput
{
    private readonly StringBuilder lines = new();

    /// <summary>Takes one input object and returns the texts and file paths that are complete.</summary>
    public IEnumerable<(string? Text, string? Path)> Add(object input)
    {
        if (Unwrap(input) is string line && !line.Contains('\n', StringComparison.Ordinal))
        {
            lines.Append(line).Append('\n');
            return [];
        }

        return [.. Flush(), Read(input, "InputObject")];
    }

    /// <summary>Returns the collected text after the last input object.</summary>
    public IEnumerable<(string? Text, string? Path)> Flush()
    {
        string text = lines.ToString();
        lines.Clear();
        return text.Length == 0 ? [] : [(text, null)];
    }

    /// <summary>
    /// Returns a parameter value as text or as a file path. A string with one line is a path, unless it is JSON.
    /// </summary>
    public static (string? Text, string? Path) Read(object input, string parameter) =>
        Unwrap(input) switch
        {
            string text when text.Contains('\n', StringComparison.Ordinal) || text.TrimStart().StartsWith('{') => (
                text,
                null
            ),
            string path => (null, path),
            FileSystemInfo file => (null, file.FullName),
            PathInfo pathInfo => (null, pathInfo.ProviderPath),
            ConsulPetManifest manifest => (JsonValues.ToJson(manifest.Content, parameter), null),
            _ => (JsonValues.ToJson(input, parameter), null),
        };

    /// <summary>Returns the value in a PSObject. For a number literal, returns the text that the user typed.</summary>
    public static object Unwrap(object input)
    {
        if (NumberLiteral.Find(input) is { } literal)
        {
            return literal.Text;
        }

        return input is PSObject { BaseObject: not PSCustomObject } wrapper ? wrapper.BaseObject : input;
    }
}
