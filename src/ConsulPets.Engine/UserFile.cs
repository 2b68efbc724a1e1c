using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;
using System.Text;

namespace ConsulPets.Engine;

/// <summary>Files whose paths the user specifies.</summary>
internal static class UserFile
{
    public const int BufferBytes = 128 * 1024;

    /// <summary>The limit for a text that is read as a whole. An object in Kubernetes has at most 1.5 MB.</summary>
    public const int MaxLength = 16 * 1024 * 1024;

    // StreamReader stays with this encoding after a UTF-8 byte order mark only if the encoding has that mark itself.
    private static readonly UTF8Encoding StrictUtf8 = new(
        encoderShouldEmitUTF8Identifier: true,
        throwOnInvalidBytes: true
    );

    private static readonly AsyncLocal<string?> CommandFolder = new();

    /// <summary>
    /// Where relative paths start for the current command and its tasks. PowerShell's location is not the folder of the
    /// process.
    /// </summary>
    public static string CurrentFolder
    {
        get => CommandFolder.Value ?? Environment.CurrentDirectory;
        set => CommandFolder.Value = value;
    }

    public static string FullPath(string path) =>
        Path.IsPathFullyQualified(path) ? Path.GetFullPath(path) : Path.GetFullPath(path, CurrentFolder);

    /// <summary>Returns the full path that an environment variable names; null if it is not set, or empty.</summary>
    public static string? FromVariable(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } path ? FullPath(path) : null;

    /// <summary>Returns the content of a file. It counts the bytes, because a pipe or a device has no length.</summary>
    /// <exception cref="IOException">The file is too large or cannot be read.</exception>
    public static byte[] Read(string path, int maxBytes = MaxLength)
    {
        using FileStream file = File.OpenRead(path);
        int expectedBytes = file.CanSeek ? (int)Math.Min(file.Length, maxBytes) : 0;
        using var content = new MemoryStream(expectedBytes);
        Span<byte> buffer = stackalloc byte[4096];
        while (file.Read(buffer) is > 0 and int count)
        {
            if (content.Length + count > maxBytes)
            {
                throw new IOException($"The file is larger than the limit of {maxBytes >> 20} MiB.");
            }

            content.Write(buffer[..count]);
        }

        return content.ToArray();
    }

    /// <summary>Returns the text of a file, without its byte order mark.</summary>
    /// <exception cref="IOException">The file is too large, cannot be read, or is not valid text.</exception>
    public static string ReadText(string path, int maxBytes = MaxLength) => Decode(Read(path, maxBytes));

    /// <summary>Returns the text of UTF-8, or of the encoding that a byte order mark names.</summary>
    /// <exception cref="InvalidTextException">The content is not valid text.</exception>
    public static string Decode(byte[] content)
    {
        using var text = new StringWriter();
        Decode(new MemoryStream(content), text);
        return text.ToString();
    }

    /// <summary>Decodes in the same way, but piece by piece, for a text that can be large.</summary>
    /// <exception cref="InvalidTextException">The content is not valid text.</exception>
    public static void Decode(Stream content, TextWriter output)
    {
        using var reader = new StreamReader(content, StrictUtf8);
        Span<char> buffer = stackalloc char[4096];
        try
        {
            while (reader.Read(buffer) is > 0 and int count)
            {
                ReadOnlySpan<char> text = buffer[..count];

                // For UTF-16, StreamReader switches to a decoder that replaces invalid bytes instead of throwing.
                bool hasReplacedBytes = reader.CurrentEncoding is not UTF8Encoding && text.Contains('\uFFFD');

                // UTF-16 without a byte order mark can be valid UTF-8, in which every other character is NUL.
                if (hasReplacedBytes || text.Contains('\0'))
                {
                    throw new InvalidTextException();
                }

                output.Write(text);
            }
        }
        catch (DecoderFallbackException)
        {
            throw new InvalidTextException();
        }
    }

    /// <summary>Creates a file that only the current user can read.</summary>
    public static FileStream CreateSecret(string path, FileOptions options = FileOptions.None)
    {
        if (OperatingSystem.IsWindows())
        {
            return new FileInfo(path).Create(
                FileMode.CreateNew,
                FileSystemRights.Modify,
                FileShare.Read,
                BufferBytes,
                options,
                CreateCurrentUserAcl()
            );
        }

        var streamOptions = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            BufferSize = BufferBytes,
            Options = options,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        };
        return new FileStream(path, streamOptions);
    }

    public static bool IsFileError(Exception exception) =>
        exception is IOException or UnauthorizedAccessException or NotSupportedException;

    public static ConsulPetsException CreateReadError(ErrorId error, string path, string action, Exception exception)
    {
        string problem = exception switch
        {
            FileNotFoundException or DirectoryNotFoundException => "It does not exist.",
            _ when Directory.Exists(path) => "It is a folder.",
            _ => exception.Message,
        };
        return new ConsulPetsException(error, $"Cannot read the file '{path}'. {problem}", action, path, exception);
    }

    /// <summary>
    /// Writes a file under a temporary name, and renames it at the end. If writing fails, an existing file stays as it
    /// is.
    /// </summary>
    /// <param name="write">Writes the file with this path.</param>
    public static async Task<T> WriteAsync<T>(
        string path,
        bool overwrites,
        Func<string, Task<T>> write,
        ErrorId error,
        string action
    )
    {
        using TemporaryPath temporaryFile = TemporaryPath.Beside(path);
        try
        {
            T result = await write(temporaryFile.FullName);
            File.Move(temporaryFile.FullName, path, overwrites);
            return result;
        }
        catch (Exception exception) when (IsFileError(exception))
        {
            string problem = exception switch
            {
                _ when Directory.Exists(path) => "It is a folder.",
                DirectoryNotFoundException => $"The folder '{Path.GetDirectoryName(path)}' does not exist.",
                _ => exception.Message,
            };
            throw new ConsulPetsException(error, $"Cannot write the file '{path}'. {problem}", action, path, exception);
        }
    }

    [SupportedOSPlatform("windows")]
    private static FileSecurity CreateCurrentUserAcl()
    {
        using var identity = WindowsIdentity.GetCurrent();
        var security = new FileSecurity();
        security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        security.AddAccessRule(
            new FileSystemAccessRule(identity.User!, FileSystemRights.FullControl, AccessControlType.Allow)
        );
        return security;
    }
}
