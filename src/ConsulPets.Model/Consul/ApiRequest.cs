using System.Collections.Specialized;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Web;

namespace ConsulPets.Consul;

/// <summary>
/// A request that a user wrote for Consul's HTTP API. Its address always stays below <c>v1/</c> of the agent.
/// </summary>
internal sealed partial class ApiRequest
{
    private readonly string path;
    private readonly string query;
    private readonly NameValueCollection options;

    public ApiRequest(string method, string pathAndQuery)
    {
        Method = method.ToUpperInvariant();
        string[] parts = pathAndQuery.Split('?', 2);
        string name = RootPattern().Replace(Uri.UnescapeDataString(parts[0]), string.Empty);

        // Proxies remove such segments. With an empty variable, "kv/app/$name/?recurse" would then mean all keys of
        // "app".
        if (AmbiguousSegmentPattern().IsMatch(name))
        {
            throw CreatePathError(
                "-Path cannot be a URL, or contain '.', '..', or an empty segment.",
                "Specify a path of Consul's API, for example: kv/app/config"
            );
        }

        path = string.Join('/', name.Split('/').Select(Uri.EscapeDataString));

        // A URL ends at '#', and Go ignores a parameter with ';'.
        query = parts is [_, var text]
            ? $"?{text}".Replace("#", "%23", StringComparison.Ordinal).Replace(";", "%3B", StringComparison.Ordinal)
            : string.Empty;
        options = HttpUtility.ParseQueryString(query);
        if (HasOption("token"))
        {
            throw CreatePathError(
                "-Path cannot contain a token, because servers log paths.",
                "Specify the token with -Token."
            );
        }
    }

    public string Method { get; }

    /// <summary>The escaped path and the query, relative to the agent.</summary>
    public string Address => $"v1/{path}{query}";

    public bool IsWrite => Method != "GET";

    /// <summary>Whether the request changes servers or replaces all data.</summary>
    public bool ChangesSet => IsWrite && path.Split('/')[0] is "operator" or "agent" or "snapshot";

    public bool IsTransaction => IsWrite && path == "txn";

    /// <summary>Whether the response is a stored value, which must not be parsed.</summary>
    public bool IsRaw => HasOption("raw") && !(IsWrite || HasOption("recurse") || HasOption("keys"));

    public bool IsStreaming => path is "agent/monitor" or "agent/metrics/stream";

    /// <summary>
    /// The longest wait for the response to begin. Consul extends the wait of a blocking query by up to a sixteenth.
    /// </summary>
    public TimeSpan Timeout
    {
        get
        {
            if (path == "snapshot")
            {
                return TimeSpan.FromMinutes(10);
            }

            double waitMinutes = Math.Min(GetBlockingTime().TotalMinutes, 24 * 60);
            return TimeSpan.FromMinutes(1 + (waitMinutes * 17 / 16));
        }
    }

    private TimeSpan GetBlockingTime()
    {
        TimeSpan? requestedWait = ConsulDuration.Parse(options["wait"] ?? string.Empty);
        if (requestedWait is { Ticks: > 0 })
        {
            return requestedWait.Value;
        }

        bool isBlockingQuery = HasOption("index") || HasOption("hash");
        return isBlockingQuery ? TimeSpan.FromMinutes(5) : TimeSpan.Zero;
    }

    /// <summary>
    /// Returns whether a response reports bad health. Consul uses the same statuses when it throttles requests.
    /// </summary>
    public static bool IsHealthReport(int status, string body) =>
        status is 429 or 503 && body is ['{' or '[', ..] or "warning" or "critical";

    /// <summary>
    /// Returns whether the request deletes all keys, or restores a snapshot. An empty variable is enough for the first.
    /// </summary>
    public bool ReplacesAllKeys(byte[]? body) =>
        GetDeletedPrefixes(body).Contains(string.Empty) || (IsWrite && path == "snapshot");

    /// <summary>Returns the prefixes whose keys the request deletes.</summary>
    public IReadOnlyList<string> GetDeletedPrefixes(byte[]? body)
    {
        string[] segments = path.Split('/', 2);
        if (Method == "DELETE" && segments[0] == "kv" && HasOption("recurse"))
        {
            string prefix = segments.Length > 1 ? segments[1] : string.Empty;
            return [Uri.UnescapeDataString(prefix)];
        }

        return IsTransaction ? ParseDeleteTreePrefixes(body) : [];
    }

    /// <summary>
    /// Returns a request for at least the keys with a prefix, in the same datacenter, partition, and namespace.
    /// </summary>
    public ApiRequest CreateKeyListRequest(string prefix)
    {
        string urlSafePrefix = string.Concat(
            prefix.TakeWhile((_, index) => new KeyEntry(prefix[..(index + 1)], []).FitsUrl && prefix[index] != '\\')
        );
        IEnumerable<string> scope = query
            .TrimStart('?')
            .Split('&')
            .Where(static option => option.Split('=')[0] is "dc" or "ns" or "partition");
        return new ApiRequest(
            "GET",
            $"kv/{Uri.EscapeDataString(urlSafePrefix)}?{string.Join('&', scope.Prepend("keys"))}"
        );
    }

    /// <summary>Returns the sentence of a prompt about the keys that a request deletes.</summary>
    public static string DescribeDeleted(IReadOnlyCollection<string> keys)
    {
        const int MaxNames = 10;
        string names = string.Join(", ", keys.Take(MaxNames).Select(static key => $"'{new KeyEntry(key, [])}'"));
        string separator = keys.Count == 0 ? string.Empty : ": ";
        string suffix = keys.Count > MaxNames ? ", and so on" : string.Empty;
        return $"It deletes {Phrases.Count(keys.Count, "key")}{separator}{names}{suffix}.";
    }

    public override string ToString() => $"{Method} /{LegacyTokenPattern().Replace(Address, "[hidden]")}";

    // As Go reads JSON: names ignore case, the last value that is not null wins, and text after the first value is
    // ignored.
    private static string[] ParseDeleteTreePrefixes(byte[]? body)
    {
        try
        {
            var reader = new Utf8JsonReader(
                Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(body ?? [])),
                new JsonReaderOptions { MaxDepth = 10_000 }
            );
            JsonElement root = JsonElement.ParseValue(ref reader);
            JsonElement[] operations = root.ValueKind == JsonValueKind.Array ? [.. root.EnumerateArray()] : [root];
            var prefixes = new List<string>();
            foreach (JsonElement operation in operations)
            {
                IEnumerable<JsonElement> kvFields = FindFields([operation], "KV");
                if (FindFields(kvFields, "Verb").Any(static verb => verb.ToString() == "delete-tree"))
                {
                    prefixes.Add(FindFields(kvFields, "Key").LastOrDefault().ToString());
                }
            }

            return [.. prefixes];
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            return [];
        }

        static IEnumerable<JsonElement> FindFields(IEnumerable<JsonElement> parents, string name) =>
            from parent in parents
            where parent.ValueKind == JsonValueKind.Object
            from field in parent.EnumerateObject()
            where
                field.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
                && field.Value.ValueKind != JsonValueKind.Null
            select field.Value;
    }

    private bool HasOption(string option)
    {
        string[] optionsWithoutValue = options.GetValues(null) ?? [];
        return options[option] is not null || optionsWithoutValue.Contains(option);
    }

    private static ConsulPetsException CreatePathError(string message, string action) =>
        new(ErrorId.InvalidArgument, message, action, "Path") { EndsCommand = true };

    [GeneratedRegex("^/?(v1/)?")]
    private static partial Regex RootPattern();

    [GeneratedRegex(@"^(/|$)|//|(^|[/\\])\.\.?([/\\]|$)")]
    private static partial Regex AmbiguousSegmentPattern();

    // Before Consul 1.11, these paths end with the secret of a token.
    [GeneratedRegex("(?<=^v1/acl/(info|clone|destroy)/)[^?]+")]
    private static partial Regex LegacyTokenPattern();
}
