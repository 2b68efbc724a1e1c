using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Finds the entries of Secrets and ConfigMaps that a server cannot use. <c>consul validate</c> sees neither variables
/// nor certificates.
/// </summary>
internal static partial class EntryChecker
{
    /// <param name="settings">The command line and the configuration files.</param>
    public static IEnumerable<BrokenEntry> Find(TemplateSources sources, string settings, DateTimeOffset now) =>
        CheckVariables(sources, settings).Concat(CheckCertificates(sources, settings, now)).Distinct();

    private static BrokenEntry CreateBrokenEntry(SourceEntry entry, EntryFlaw flaw) =>
        new(entry.Kind, entry.Name, entry.Key, flaw);

    private static IEnumerable<BrokenEntry> CheckVariables(TemplateSources sources, string settings)
    {
        IEnumerable<JsonElement> containers = sources.Workload.Template().AllContainers();
        foreach (JsonElement variable in containers.SelectMany(static container => container.Items("env")))
        {
            if (sources.FindVariableEntry(variable) is not { Content: [_, ..] content } entry)
            {
                continue;
            }

            if (GossipVariable().Match(settings).Value == variable.Text("name") && !IsGossipKey(entry.Text))
            {
                yield return CreateBrokenEntry(entry, EntryFlaw.NotGossipKey);
            }
            else if (!Utf8.IsValid(content) || content.Contains((byte)0))
            {
                yield return CreateBrokenEntry(entry, EntryFlaw.NotText);
            }
        }
    }

    private static bool IsGossipKey(string text) =>
        Convert.TryFromBase64String(text, stackalloc byte[32], out int length) && length is 16 or 24 or 32;

    private static List<BrokenEntry> CheckCertificates(TemplateSources sources, string settings, DateTimeOffset now)
    {
        ILookup<string, SourceEntry?> files = TlsFile()
            .Matches(settings)
            .ToLookup(
                static match => match.Groups["use"].Value,
                match => sources.FindFileEntry(match.Groups["path"].Value)
            );
        SourceEntry[] knownEntries = [.. files.SelectMany(static entries => entries).OfType<SourceEntry>()];
        if (knownEntries.FirstOrDefault(static entry => entry.Content is null) is { } missingEntry)
        {
            return [CreateBrokenEntry(missingEntry, EntryFlaw.Missing)];
        }

        SourceEntry? unreadableEntry = files["ca"]
            .Concat(files["cert"])
            .FirstOrDefault(static entry => entry is not null && Parse(entry).Count == 0);
        if (unreadableEntry is not null)
        {
            return [CreateBrokenEntry(unreadableEntry, EntryFlaw.NotCertificate)];
        }

        // Consul does not need the server's own certificate to be from its CA if the file is only for HTTPS. So one
        // pair that fits is enough.
        SourceEntry[] certificates = [.. files["cert"].OfType<SourceEntry>()];
        (SourceEntry? Entry, EntryFlaw Flaw)[] flaws =
        [
            (certificates.FirstOrDefault(entry => Parse(entry)[0].NotAfter <= now), EntryFlaw.Expired),
            (AreAllMismatched(files["cert"], files["key"], HasKey) ? files["key"].First() : null, EntryFlaw.OtherKey),
            (AreAllMismatched(files["cert"], files["ca"], IsIssuedBy) ? certificates[0] : null, EntryFlaw.OtherCA),
        ];
        return [.. from item in flaws where item.Entry is not null select CreateBrokenEntry(item.Entry, item.Flaw)];
    }

    private static bool AreAllMismatched(
        IEnumerable<SourceEntry?> certificates,
        IEnumerable<SourceEntry?> candidates,
        Func<SourceEntry, SourceEntry, bool> matches
    ) =>
        certificates.Any()
        && candidates.Any()
        && certificates.All(entry =>
            entry is not null && candidates.All(candidate => candidate is not null && !matches(entry, candidate))
        );

    private static X509Certificate2Collection Parse(SourceEntry entry)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(entry.Text);
            return certificates;
        }
        catch (CryptographicException)
        {
            return [];
        }
    }

    private static bool HasKey(SourceEntry certificate, SourceEntry key)
    {
        try
        {
            using var pair = X509Certificate2.CreateFromPem(certificate.Text, key.Text);
            return true;
        }
        catch (Exception exception) when (exception is CryptographicException or ArgumentException)
        {
            // .NET loads only RSA and ECDSA keys.
            return Parse(certificate)[0].GetKeyAlgorithm() is not ("1.2.840.113549.1.1.1" or "1.2.840.10045.2.1");
        }
    }

    // Consul trusts each certificate of its CA file, also an intermediate one.
    private static bool IsIssuedBy(SourceEntry certificate, SourceEntry ca)
    {
        X509Certificate2Collection serverChain = Parse(certificate);
        X509Certificate2Collection caCertificates = Parse(ca);
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.CustomTrustStore.AddRange(caCertificates);
        chain.ChainPolicy.ExtraStore.AddRange(serverChain);
        chain.ChainPolicy.ExtraStore.AddRange(caCertificates);
        _ = chain.Build(serverChain[0]);
        return chain.ChainElements.Any(element => caCertificates.Contains(element.Certificate))
            && !chain.ChainStatus.Any(static status => status.Status.HasFlag(X509ChainStatusFlags.NotSignatureValid));
    }

    [GeneratedRegex("""(?<=-encrypt[= ]["']?\$[({]?)\w+""", RegexOptions.CultureInvariant)]
    private static partial Regex GossipVariable();

    // In JSON, in HCL, and escaped in a script.
    [GeneratedRegex(
        """(?<![\w])(?<use>ca|cert|key)_file\\?"?\s*[=:]\s*\\?"(?<path>/[\w./-]+)\\?["]""",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex TlsFile();
}
