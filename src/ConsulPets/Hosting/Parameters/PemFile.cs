using ConsulPets.Engine.Security;

namespace ConsulPets.Hosting;

/// <summary>Reads the certificate and the key of the user's own CA.</summary>
internal static class PemFile
{
    public static void ValidateCA(string? certificate, string? key, object? target)
    {
        if ((certificate is null) != (key is null))
        {
            throw ErrorRecords.InvalidArgument(
                "-CACertificate and -CAKey must be used together.",
                "Specify both, or omit both.",
                target
            );
        }
    }

    public static async Task<SuppliedCA> ReadCAAsync(AsyncCmdlet cmdlet, string certificate, string key)
    {
        string certificatePem = await ReadAsync(cmdlet, certificate);
        string keyPem = await ReadAsync(cmdlet, key);
        return new SuppliedCA(certificatePem, keyPem);
    }

    private static async Task<string> ReadAsync(AsyncCmdlet cmdlet, string path)
    {
        string file = await cmdlet.ResolvePathAsync(path);
        try
        {
            return PemText.Read(file);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new ConsulPetsException(
                ErrorId.TlsFileUnreadable,
                $"Cannot read the file '{file}': {exception.Message.TrimEnd('.')}.",
                "Specify a PEM or DER file that you can read.",
                file,
                exception
            );
        }
    }
}
