using System.ComponentModel;
using System.Management.Automation;
using ConsulPets.Keys;

namespace ConsulPets.Formatting;

/// <summary>The value of a key in module/ConsulPets.Format.ps1xml. A key from a job has only the properties.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class KeyText
{
    private const int PreviewLength = 200;

    // A longer value takes too long to search for secrets.
    private const int MaxLength = 7000;

    /// <summary>Returns the start of the value as one line.</summary>
    public static string Preview(PSObject key)
    {
        string[] words = Value(key).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return Shorten(string.Join(' ', words), PreviewLength);
    }

    /// <summary>Returns the value without the secrets that the module recognizes.</summary>
    public static string Value(PSObject key)
    {
        ArgumentNullException.ThrowIfNull(key);
        string? value = key.Properties[nameof(ConsulKey.Value)]?.Value as string;
        if (value is null || value.Contains('\0', StringComparison.Ordinal))
        {
            return "(binary)";
        }

        string name = $"{key.Properties[nameof(ConsulKey.Key)]?.Value}";
        return KeyLines.HasSecretName(name) && value.Length > 0
            ? SecretPatterns.Hidden
            : SecretPatterns.Hide(Shorten(value, MaxLength));
    }

    private static string Shorten(string text, int length) => text.Length > length ? $"{text[..length]}..." : text;
}
