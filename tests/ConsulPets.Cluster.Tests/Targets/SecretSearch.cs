using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Searches for the secret values of the sets in everything that a namespace stores outside Secrets, in the logs of its
/// Pods, in the output of commands, and in files.
/// </summary>
public sealed partial class SecretSearch(ClusterApi api)
{
    private static readonly string[] SearchedResources =
    [
        "configmaps",
        "pods",
        "statefulsets",
        "daemonsets",
        "services",
        "endpoints",
        "events",
        "leases",
        "persistentvolumeclaims",
        "controllerrevisions",
        "serviceaccounts",
        "poddisruptionbudgets",
        "roles",
    ];

    // Shorter strings are names of fields.
    private const int MinimumLength = 32;

    private readonly ConcurrentQueue<string> output = new();
    private readonly ConcurrentBag<string> credentials = [];

    /// <summary>Adds a token for the API server. The test's files may contain it.</summary>
    public void AddCredential(string token) => credentials.Add(token);

    /// <summary>Adds what a command printed.</summary>
    public void AddOutput(string text) => output.Enqueue(text);

    /// <summary>Searches for the current values of all Secrets, and for those that the test read earlier.</summary>
    /// <param name="folder">The folder of the test's files.</param>
    public void AssertNoSecretLeaked(string folder)
    {
        string[] secrets =
        [
            .. api.List("secrets")
                .Where(static secret => secret.GetProperty("type").GetString() == "Opaque")
                .Where(static secret => !HasOnlyPublicIds(secret))
                .SelectMany(DecodeValues)
                .Concat(api.SecretsRead)
                .SelectMany(GetSearchTerms)
                .Distinct(),
        ];
        IEnumerable<string> files =
            secrets.Length == 0
                ? []
                : Directory
                    .EnumerateFiles(folder, "*", SearchOption.AllDirectories)
                    .Where(file => secrets.Any(File.ReadAllText(file).Contains));
        string[] secretsAndCredentials = [.. secrets, .. credentials];
        Assert.Empty(
            ReadTexts()
                .Where(source => secretsAndCredentials.Any(source.Text.Contains))
                .Select(static source => source.Where)
                .Concat(files)
                .Distinct()
        );
    }

    private IEnumerable<(string Where, string Text)> ReadTexts() =>
        [
            .. SearchedResources.SelectMany(resource =>
                api.List(resource).Select(item => ($"{resource}/{ClusterApi.NameOf(item)}", item.GetRawText()))
            ),
            .. api.Names("pods").Select(pod => ($"the log of {pod}", api.Log(pod))),
            .. output.Select(static text => ("the output of a command", text)),
        ];

    // The record of revoked tokens has their accessor IDs, which commands print.
    private static bool HasOnlyPublicIds(JsonElement secret) =>
        ClusterApi.NameOf(secret).EndsWith("-revoked-tokens", StringComparison.Ordinal);

    private static IEnumerable<string> DecodeValues(JsonElement secret) =>
        secret.TryGetProperty("data", out JsonElement data)
            ? data.EnumerateObject().Select(static entry => Encoding.UTF8.GetString(entry.Value.GetBytesFromBase64()))
            : [];

    // The secret parts of an entry, as text and as base64: all strings of a configuration, and the lines of a key
    // (elliptic curve, PKCS 8) with its private part. The public part is in the certificate too.
    private static IEnumerable<string> GetSearchTerms(string entry)
    {
        IEnumerable<string> values = entry switch
        {
            _ when entry.StartsWith('{') => JsonStrings().Matches(entry).Select(static match => match.Groups[1].Value),
            _ when entry.Contains("PRIVATE KEY", StringComparison.Ordinal) => entry.Split('\n')[1..3],
            _ when entry.Contains("BEGIN CERTIFICATE", StringComparison.Ordinal) => [],
            _ when entry.Contains(".svc:", StringComparison.Ordinal) => [],
            _ => [entry],
        };
        return values
            .Where(static value => value.Length >= MinimumLength)
            .SelectMany(static value => (string[])[value, Convert.ToBase64String(Encoding.UTF8.GetBytes(value))]);
    }

    [GeneratedRegex("\"([^\"]+)\"", RegexOptions.CultureInvariant)]
    private static partial Regex JsonStrings();
}
