using System.Collections;

namespace ConsulPets.Hosting;

/// <summary>Reads the value of -ServerConfig: a hashtable, JSON text, its lines, or a file.</summary>
internal static class ServerConfigParameter
{
    /// <summary>Returns the settings as JSON; null without a value.</summary>
    public static async Task<string?> ReadAsync(AsyncCmdlet cmdlet, object? value)
    {
        if (value is null)
        {
            return null;
        }

        (string? text, string? path) = ManifestInput.Unwrap(value) switch
        {
            string line when IsInlineConfig(line) && !File.Exists(line) => (line, null),
            IList lines when lines.Cast<object>().All(static line => ManifestInput.Unwrap(line) is string) => (
                string.Join('\n', lines.Cast<object>()),
                null
            ),
            _ => ManifestInput.Read(value, "ServerConfig"),
        };
        if (path is null)
        {
            return ServerConfigText.Parse(text!).ToJsonString();
        }

        string fullPath = await cmdlet.ResolvePathAsync(path);
        return (await ServerConfigText.ReadAsync(fullPath, cmdlet.StopToken)).ToJsonString();
    }

    private static bool IsInlineConfig(string value) =>
        value.Trim() is "" or ['[', ..]
        || value.AsSpan().ContainsAny("{=\"")
        || value.Contains(": ", StringComparison.Ordinal);
}
