using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// A revision of a Helm release. Helm stores each one as compressed JSON in a Secret (helm/helm,
/// pkg/storage/driver/util.go).
/// </summary>
internal sealed record HelmRevision(DateTimeOffset? Created, string Manifest, JsonElement Values)
{
    /// <summary>The text between two documents of a manifest.</summary>
    public const string Separator = "\n---\n";

    /// <summary>The status of the revision from which the next upgrade starts.</summary>
    public const string Deployed = "status=deployed";

    /// <summary>The status of a revision that Helm is applying, or has applied only in part.</summary>
    public const string Incomplete = "status in (pending-upgrade,pending-rollback,failed)";

    public long? Number { get; init; }

    /// <summary>For example, <c>deployed</c> or <c>failed</c>.</summary>
    public string? Status { get; init; }

    /// <summary>Helm's own account, such as the reason for a failure. It can contain secrets.</summary>
    public string Description { get; init; } = string.Empty;

    public IReadOnlyList<HelmHook> Hooks { get; init; } = [];

    /// <summary>The name and the version of the chart.</summary>
    public string? Chart { get; init; }

    /// <summary>The version of HashiCorp's chart. Null for any other chart, also for one that includes it.</summary>
    public string? ChartVersion { get; init; }

    /// <summary>The values that the chart has by default.</summary>
    public JsonElement DefaultValues { get; init; }

    /// <summary>The version of the chart, whichever chart it is.</summary>
    public string Version { get; init; } = string.Empty;

    /// <summary>Whether Helm has used server-side apply, which is new in Helm 4.</summary>
    public bool IsAppliedByServer { get; init; }

    /// <summary>Returns the revisions, with the oldest one first. None if they cannot be read.</summary>
    /// <param name="status">A selector for the status. Null for all revisions.</param>
    public static async Task<IReadOnlyList<HelmRevision>> ListAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        string? status,
        CancellationToken cancellationToken
    )
    {
        if (workload.Release is null)
        {
            return [];
        }

        try
        {
            string selector = $"owner=helm,name={workload.Release}";
            if (status is not null)
            {
                selector += $",{status}";
            }
            IReadOnlyList<JsonElement> secrets = await cluster.Api.ListAsync(
                KubernetesResource.Secrets,
                workload.Namespace,
                selector,
                null,
                cancellationToken
            );
            return
            [
                .. secrets
                    .Select(FromSecret)
                    .OfType<HelmRevision>()
                    .OrderBy(static revision => (revision.Created, revision.Number)),
            ];
        }
        catch (Exception exception)
            when (exception
                    is ConsulPetsException { EndsCommand: false }
                        or FormatException
                        or InvalidDataException
                        or JsonException
            )
        {
            cluster.OnVerbose?.Invoke($"cannot read the values of {workload.DeploymentTool}: {exception.Message}");
            return [];
        }
    }

    /// <summary>Returns the revision in a Secret of Helm. Null if there is no such Secret.</summary>
    /// <exception cref="IOException">The Secret has another format.</exception>
    public static async Task<HelmRevision?> FindAsync(
        KubernetesApi api,
        string namespaceName,
        string secretName,
        CancellationToken cancellationToken
    )
    {
        JsonElement? secret = await api.FindAsync(
            KubernetesResource.Secrets,
            namespaceName,
            secretName,
            cancellationToken
        );
        try
        {
            return secret is null ? null : FromSecret(secret.Value);
        }
        catch (Exception exception) when (exception is FormatException or InvalidDataException or JsonException)
        {
            throw new IOException($"The Secret '{secretName}' is not in the format of Helm.", exception);
        }
    }

    /// <summary>Returns the objects of a manifest, except for those whose YAML only Helm accepts.</summary>
    public static IEnumerable<JsonObject> ReadObjects(string manifest) =>
        manifest.Split(Separator).SelectMany(ReadDocument);

    /// <summary>Returns the objects in one document of a manifest.</summary>
    /// <exception cref="ConsulPetsException">ManifestInvalid, ManifestTooLarge.</exception>
    public static JsonObject[] ParseDocument(string document)
    {
        var errors = new ManifestErrors(document.TrimStart('-', '\n').Split('\n', 2)[0]);
        IEnumerable<ManifestMap> maps = ManifestLists.Objects(ManifestReader.ReadRendered(document, errors), errors);
        return [.. maps.Select(map => JsonObject.Create(ManifestJson.ToElement(map, errors))!)];
    }

    /// <summary>Returns the JSON in a Secret of Helm. Null if the Secret has none.</summary>
    public static JsonElement? Decode(JsonElement secret)
    {
        if (SecretData.FindEntry(secret, "release") is not { } text)
        {
            return null;
        }

        using var json = new GZipStream(new MemoryStream(Convert.FromBase64String(text)), CompressionMode.Decompress);
        return JsonSerializer.Deserialize<JsonElement>(json);
    }

    /// <summary>Returns the data of a Secret of Helm.</summary>
    public static JsonObject Encode(JsonObject release)
    {
        using var bytes = new MemoryStream();
        using (var json = new GZipStream(bytes, CompressionLevel.SmallestSize))
        {
            JsonSerializer.Serialize(json, release, JsonObjects.Readable);
        }

        return SecretData.Encode([KeyValuePair.Create("release", (string?)Convert.ToBase64String(bytes.ToArray()))]);
    }

    /// <param name="release">The content of a Secret, or the output of a dry run.</param>
    public static HelmRevision Parse(JsonElement release, DateTimeOffset? created)
    {
        JsonElement chart = release.Find("chart", "metadata") ?? default;
        bool isOfficial =
            chart.Text("description") == "Official HashiCorp Consul Chart" && !chart.Items("dependencies").Any();
        return new HelmRevision(created, release.Text("manifest"), release.Find("config") ?? default)
        {
            Number = release.Number("version"),
            Status = release.Text("info", "status"),
            Description = release.Text("info", "description"),
            Hooks = [.. release.Items("hooks").Select(ParseHook)],
            Chart = $"{chart.Text("name")}-{chart.Text("version")}",
            ChartVersion = isOfficial ? chart.Text("version") : null,
            Version = chart.Text("version"),
            DefaultValues = release.Find("chart", "values") ?? default,
            IsAppliedByServer = release.Text("apply_method") == "ssa",
        };
    }

    /// <summary>Returns an object of the manifest. Null if there is none, or if it cannot be read.</summary>
    public JsonObject? Find(string kind, string name) =>
        FindAll(kind, name).FirstOrDefault(item => (string?)item["metadata"]?["name"] == name);

    /// <summary>Returns the objects of a kind whose text contains another text. It parses no others.</summary>
    public IEnumerable<JsonObject> FindAll(string kind, string text = "") =>
        Manifest
            .Split(Separator)
            .Where(document =>
                document.Contains($"\nkind: {kind}", StringComparison.Ordinal)
                && document.Contains(text, StringComparison.Ordinal)
            )
            .SelectMany(ReadDocument);

    private static JsonObject[] ReadDocument(string document)
    {
        try
        {
            return ParseDocument(document);
        }
        catch (ConsulPetsException)
        {
            return [];
        }
    }

    private static HelmHook ParseHook(JsonElement hook) =>
        new(hook.Text("kind"), hook.Text("name"), hook.Text("manifest"), hook.Text("last_run", "phase"))
        {
            Events = [.. hook.Texts("events")],
            DeletePolicies = [.. hook.Texts("delete_policies")],
        };

    private static HelmRevision? FromSecret(JsonElement secret) =>
        Decode(secret) is { } release ? Parse(release, secret.Created()) : null;
}

/// <param name="Phase">The result of its last run: <c>Running</c>, <c>Succeeded</c>, <c>Failed</c>, or empty.</param>
internal sealed record HelmHook(string Kind, string Name, string Manifest, string Phase)
{
    /// <summary>When Helm runs it, such as <c>pre-upgrade</c>.</summary>
    public IReadOnlyList<string> Events { get; init; } = [];

    /// <summary>When Helm deletes it. Without a policy, Helm deletes it before it creates it again.</summary>
    public IReadOnlyList<string> DeletePolicies { get; init; } = [];

    public bool IsUnfinished => Phase is "Running" or "Failed" or "Unknown";
}
