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
        manifest.Split("\n---\n").SelectMany(ReadDocument);

    /// <summary>Returns an object of the manifest. Null if there is none, or if it cannot be read.</summary>
    public JsonObject? Find(string kind, string name) =>
        FindAll(kind, name).FirstOrDefault(item => (string?)item["metadata"]?["name"] == name);

    /// <summary>Returns the objects of a kind whose text contains another text. It parses no others.</summary>
    public IEnumerable<JsonObject> FindAll(string kind, string text = "") =>
        Manifest
            .Split("\n---\n")
            .Where(document =>
                document.Contains($"\nkind: {kind}", StringComparison.Ordinal)
                && document.Contains(text, StringComparison.Ordinal)
            )
            .SelectMany(ReadDocument);

    private static IReadOnlyList<JsonObject> ReadDocument(string document)
    {
        try
        {
            return ManifestConverter.Read(document, null);
        }
        catch (ConsulPetsException)
        {
            return [];
        }
    }

    private static HelmHook ParseHook(JsonElement hook) =>
        new(hook.Text("kind"), hook.Text("name"), hook.Text("manifest"), hook.Text("last_run", "phase"));

    private static HelmRevision? FromSecret(JsonElement secret)
    {
        if (SecretData.FindEntry(secret, "release") is not { } text)
        {
            return null;
        }

        using var json = new GZipStream(new MemoryStream(Convert.FromBase64String(text)), CompressionMode.Decompress);
        JsonElement release = JsonSerializer.Deserialize<JsonElement>(json);
        JsonElement chart = release.Find("chart", "metadata") ?? default;
        bool isOfficial =
            chart.Text("description") == "Official HashiCorp Consul Chart" && !chart.Items("dependencies").Any();
        return new HelmRevision(secret.Created(), release.Text("manifest"), release.Find("config") ?? default)
        {
            Number = release.Number("version"),
            Status = release.Text("info", "status"),
            Description = release.Text("info", "description"),
            Hooks = [.. release.Items("hooks").Select(ParseHook)],
            Chart = $"{chart.Text("name")}-{chart.Text("version")}",
            ChartVersion = isOfficial ? chart.Text("version") : null,
        };
    }
}

/// <param name="Phase">The result of its last run: <c>Running</c>, <c>Succeeded</c>, <c>Failed</c>, or empty.</param>
internal sealed record HelmHook(string Kind, string Name, string Manifest, string Phase)
{
    public bool IsUnfinished => Phase is "Running" or "Failed" or "Unknown";
}
