using System.Text;

namespace ConsulPets.Engine.Manifests;

internal static class ManifestFile
{
    // A character has at most four bytes.
    private const int MaxFileSize = 4 * UserFile.MaxLength;

    /// <summary>
    /// Returns the text of a file, including its byte order mark. Without one, the encoding is UTF-8.
    /// </summary>
    /// <exception cref="ConsulPetsException">ManifestUnreadable, ManifestTooLarge, ManifestInvalid.</exception>
    public static async Task<string> ReadAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            var file = new FileInfo(path);
            if (file.Exists && file.Length > MaxFileSize)
            {
                throw new ManifestErrors(path).CreateTooLargeError(
                    FormattableString.Invariant($"The file has {file.Length} bytes, and the limit is {MaxFileSize}")
                );
            }

            byte[] bytes = await Task.Run(() => UserFile.Read(path, MaxFileSize), cancellationToken);
            return Decode(bytes, path);
        }
        catch (Exception exception) when (UserFile.IsFileError(exception))
        {
            throw UserFile.CreateReadError(
                ErrorId.ManifestUnreadable,
                path,
                "Specify an existing YAML or JSON file.",
                exception
            );
        }
    }

    /// <summary>Writes a file. If writing fails, an existing file stays as it is.</summary>
    /// <param name="isSecret">Whether only the current user can read the file.</param>
    public static Task WriteAsync(
        string path,
        string text,
        bool createsFolder,
        bool isSecret,
        CancellationToken cancellationToken
    )
    {
        return UserFile.WriteAsync(
            path,
            overwrites: true,
            WriteAsync,
            ErrorId.ManifestUnwritable,
            "Specify a file in an existing folder to which you can write."
        );

        async Task<bool> WriteAsync(string temporaryPath)
        {
            if (createsFolder)
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            }

            using FileStream file = isSecret ? UserFile.CreateSecret(temporaryPath) : File.Create(temporaryPath);
            await file.WriteAsync(Encoding.UTF8.GetBytes(text), cancellationToken);
            return true;
        }
    }

    private static string Decode(byte[] bytes, string path)
    {
        Encoding encoding = bytes switch
        {
            [0xFF, 0xFE, ..] => Encoding.Unicode,
            [0xFE, 0xFF, ..] => Encoding.BigEndianUnicode,
            _ => new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true),
        };
        try
        {
            return encoding.GetString(bytes);
        }
        catch (DecoderFallbackException exception)
        {
            ReadOnlySpan<byte> validBytes = bytes.AsSpan(0, Math.Clamp(exception.Index, 0, bytes.Length));
            int line = validBytes.Count((byte)'\n') + 1;
            int lineStart = validBytes.LastIndexOf((byte)'\n') + 1;
            int column = Encoding.UTF8.GetCharCount(validBytes[lineStart..]) + 1;
            var errors = new ManifestErrors(path, Encoding.Latin1.GetString(bytes));
            throw errors.CreateInvalidError(line, column, "the text is not valid UTF-8");
        }
    }
}
