using System.Collections;
using System.Text.Json.Nodes;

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
        JsonObject settings = path is null
            ? ServerConfigText.Parse(text!)
            : await ServerConfigText.ReadAsync(await cmdlet.ResolvePathAsync(path), cmdlet.StopToken);
        ServerConfigKeys.Normalize(settings);
        return settings.ToJsonString();
    }

    private static bool IsInlineConfig(string value) =>
        value.Trim() is "" or ['[', ..]
        || value.AsSpan().ContainsAny("{=\"")
        || value.Contains(": ", StringComparison.Ordinal);
}
