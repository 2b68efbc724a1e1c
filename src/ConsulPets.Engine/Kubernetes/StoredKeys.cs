using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// The keys of client certificates on Windows, where TLS cannot use a key that exists only in memory
/// (dotnet/runtime#23749). A PKCS 12 copy has its key in the user's profile until the copy is disposed or finalized.
/// Connections last as long as the process, and no finalizer runs at its end.
/// </summary>
internal static class StoredKeys
{
    private static readonly ConditionalWeakTable<X509Certificate2, object?> Copies = [];

    static StoredKeys() => ProcessEnd.Ending += RemoveAll;

    /// <summary>Returns a copy of a certificate with a stored key, and disposes the original.</summary>
    /// <exception cref="CryptographicException">The system cannot store the key.</exception>
    public static X509Certificate2 Store(X509Certificate2 pair)
    {
        try
        {
#pragma warning disable SYSLIB0057 // The replacement needs .NET 9.
            var copy = new X509Certificate2(pair.Export(X509ContentType.Pkcs12));
#pragma warning restore SYSLIB0057
            Copies.Add(copy, null);
            return copy;
        }
        catch (CryptographicException exception)
        {
            throw new CryptographicException(
                $"Windows cannot store the key for TLS in your profile: {exception.Message.TrimEnd('.')}",
                exception
            );
        }
        finally
        {
            pair.Dispose();
        }
    }

    public static void RemoveAll()
    {
        foreach ((X509Certificate2 copy, _) in Copies)
        {
            copy.Dispose();
        }
    }
}
