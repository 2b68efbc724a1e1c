using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// Reads a certificate or a private key as PEM, also if it is stored as DER, which Windows exports by default.
/// </summary>
internal static class PemText
{
    private const byte SequenceTag = 0x30;

    public static string Read(string path) => FromBytes(UserFile.Read(path));

    public static string FromBytes(byte[] content)
    {
        return content is [SequenceTag, ..] && FindPemLabel(content) is { } label
            ? PemEncoding.WriteString(label, content)
            : UserFile.Decode(content);
    }

    // A key starts with its version. The next field shows its format: PKCS 1, SEC 1, or PKCS 8.
    private static string? FindPemLabel(byte[] der)
    {
        try
        {
            AsnReader fields = new AsnReader(der, AsnEncodingRules.DER).ReadSequence();
            if (fields.PeekTag() != Asn1Tag.Integer)
            {
                return X509Certificate2.GetCertContentType(der) == X509ContentType.Cert ? "CERTIFICATE" : null;
            }

            fields.ReadEncodedValue();
            if (fields.PeekTag() == Asn1Tag.Integer)
            {
                return "RSA PRIVATE KEY";
            }

            return fields.PeekTag() == Asn1Tag.Sequence ? "PRIVATE KEY" : "EC PRIVATE KEY";
        }
        catch (Exception exception) when (exception is AsnContentException or CryptographicException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns each certificate in the same form, because other tools write PEM with other line ends and comments.
    /// </summary>
    public static string[] Split(string pem)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(pem);
        return [.. certificates.Select(static certificate => certificate.ExportCertificatePem() + "\n")];
    }
}
