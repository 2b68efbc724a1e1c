using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Cluster.Tests.Storms;

namespace ConsulPets.Cluster.Tests.Diagnostics;

/// <summary>With CONSULPETS_WRITE_EVIDENCE=1, stores the responses that commands get, without secrets.</summary>
internal static partial class ApiRecorder
{
    // This text is valid as a token and as a gossip key.
    private static readonly string Placeholder = Convert.ToBase64String(new byte[32]);

    public static void Record(TestNamespace ns, string set, string name, params string[] commands)
    {
        if (Environment.GetEnvironmentVariable("CONSULPETS_WRITE_EVIDENCE") != "1")
        {
            return;
        }

        var responses = new ConcurrentDictionary<string, ApiResponse>();
        using var relay = new ApiRelay(ns, "recorder")
        {
            ChooseFailure = static request => CanReplay(request) ? ApiFailure.None : ApiFailure.Forbidden,

            // A list of only the metadata has the same address as the whole list.
            OnResponse = (request, response) =>
                responses.AddOrUpdate($"{request.Method} {request.Path}{request.Query}", response, (_, earlier) =>
                    earlier.Body.Length > response.Body.Length ? earlier : response
                ),
        };
        var kubectl = new Kubectl(ns);
        string account = $"{ns.Name}:{TestNamespace.Account}";
        kubectl.Run($"create clusterrolebinding {ns.Name} --clusterrole=cluster-admin --serviceaccount={account}");
        try
        {
            using Shell shell = ns.NewShell(relay.KubeConfig);
            foreach (string command in commands)
            {
                shell.Ok($"{command} @kube");
            }
        }
        finally
        {
            kubectl.Run($"delete clusterrolebinding {ns.Name}");
        }

        string[] secrets = [.. responses.Where(IsSecret).SelectMany(static pair => FindSecrets(pair.Value.Body))];
        var recording = new ApiRecording(DateTimeOffset.UtcNow, ns.Name, set, []);
        foreach ((string request, ApiResponse response) in responses.Where(static pair => !IsCertificate(pair.Key)))
        {
            string body = Hide(response.Body, secrets);
            Assert.DoesNotContain("PRIVATE KEY", body, StringComparison.Ordinal);
            recording.Responses[request] = response with { Body = body };
        }

        ns.AssertNoSecretLeaked(string.Concat(recording.Responses.Values.Select(static response => response.Body)));
        recording.Save(name);
    }

    // The Secrets of Helm are large, and contain the values of the chart.
    private static bool CanReplay(ApiRequest request) =>
        !request.IsWrite && !StreamOrReleasePattern().IsMatch(request.Path + request.Query);

    // The name of the service is random, and the response has a private key.
    private static bool IsCertificate(string request) => request.Contains("/ca/leaf/", StringComparison.Ordinal);

    private static bool IsSecret(KeyValuePair<string, ApiResponse> pair) =>
        pair.Key.Contains("/secrets", StringComparison.Ordinal);

    private static IEnumerable<string> FindSecrets(string body)
    {
        JsonNode response = JsonNode.Parse(body)!;
        JsonNode?[] secrets = response["items"] is JsonArray items ? [.. items] : [response];
        return secrets
            .SelectMany(static secret => secret!["data"] as JsonObject ?? [])
            .Where(static entry => !entry.Key.EndsWith(".crt", StringComparison.Ordinal))
            .Select(static entry => $"{entry.Value}");
    }

    private static string Hide(string body, string[] encodedEntries)
    {
        foreach (string encodedEntry in encodedEntries)
        {
            // An entry can be a configuration file with secret strings.
            string entry = Encoding.UTF8.GetString(Convert.FromBase64String(encodedEntry));
            entry = entry.Replace(@"\u002B", "+", StringComparison.Ordinal);
            string[] secrets = entry.StartsWith('{')
                ? [.. LongStringPattern().Matches(entry).Select(static match => match.Value)]
                : [entry];
            foreach (string secret in secrets)
            {
                entry = entry.Replace(secret, Placeholder, StringComparison.Ordinal);
                body = body.Replace(secret, Placeholder, StringComparison.Ordinal);
            }

            string hiddenEntry = Convert.ToBase64String(Encoding.UTF8.GetBytes(entry));
            body = body.Replace($"\"{encodedEntry}\"", $"\"{hiddenEntry}\"", StringComparison.Ordinal);
        }

        return IdentifierPattern().Replace(body, "hidden");
    }

    [GeneratedRegex(@"[\w+/=-]{32,}")]
    private static partial Regex LongStringPattern();

    [GeneratedRegex(@"/(exec|portforward|log)\b|/secrets.*helm")]
    private static partial Regex StreamOrReleasePattern();

    [GeneratedRegex(
        """(?<="(SecretID|machineID|systemUUID|bootID)": ?"|"ServiceAccountJWT": ?"[\w-]+\.[\w-]+\.)[\w-]+"""
    )]
    private static partial Regex IdentifierPattern();
}
