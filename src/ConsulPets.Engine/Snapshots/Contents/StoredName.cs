using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace ConsulPets.Engine.Snapshots;

/// <summary>A name in a snapshot. Consul accepts any bytes in the name of a key.</summary>
internal static class StoredName
{
    /// <summary>
    /// Returns the text. Bytes that are not UTF-8 become U+FFFD and their hexadecimal digits, so that names stay
    /// different.
    /// </summary>
    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes))
        {
            return Encoding.UTF8.GetString(bytes);
        }

        var text = new StringBuilder();
        while (!bytes.IsEmpty)
        {
            bool isValid = Rune.DecodeFromUtf8(bytes, out Rune rune, out int length) == OperationStatus.Done;
            text.Append(rune.ToString());
            if (!isValid)
            {
                text.Append(Convert.ToHexString(bytes[..length]));
            }
            bytes = bytes[length..];
        }

        return text.ToString();
    }
}
