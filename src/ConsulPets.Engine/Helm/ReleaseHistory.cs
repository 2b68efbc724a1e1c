using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Engine.Manifests;
using ConsulPets.Helm;
using static System.FormattableString;

namespace ConsulPets.Engine.Helm;

/// <summary>The revisions of a Helm release at one moment. Each is in a Secret, which is read only if needed.</summary>
/// <param name="revisions">The revisions, with the newest one first.</param>
internal sealed class ReleaseHistory(
    ClusterConnection cluster,
    string namespaceName,
    string name,
    IReadOnlyList<ReleaseRevision> revisions
)
{
    /// <summary>The label with <see cref="ReleaseChange.Run"/>. Helm copies it to each later revision.</summary>
    public const string RunLabel = "consulpets.io/run";

    public const string StoppedReason = "Helm was stopped";

    private readonly Dictionary<long, HelmRevision> contents = [];

    public string Name => name;

    public string Namespace => namespaceName;

    public string FullName => $"{namespaceName}/{name}";

    /// <summary>The revisions, with the newest one first.</summary>
    public IReadOnlyList<ReleaseRevision> Revisions => revisions;

    public ReleaseRevision Newest => revisions[0];

    /// <summary>The revision with which <c>helm upgrade</c> compares. A rollback compares with the newest.</summary>
    public ReleaseRevision Current => revisions.FirstOrDefault(static revision => revision.IsDeployed) ?? Newest;

    /// <exception cref="ConsulPetsException">ReleaseNotFound, and others.</exception>
    public static async Task<ReleaseHistory> ReadAsync(
        ClusterConnection cluster,
        string namespaceName,
        string name,
        CancellationToken cancellationToken
    )
    {
        ILookup<string, ReleaseRevision> releases = await ReleaseIndex.ListAsync(
            cluster.Api,
            namespaceName,
            null,
            cancellationToken,
            includesSuperseded: true
        );
        if (releases[name].FirstOrDefault() is { Status: not ("uninstalled" or "uninstalling") })
        {
            return new ReleaseHistory(cluster, namespaceName, name, [.. releases[name]]);
        }

        string[] otherNames = [.. releases.Select(static release => release.Key).Where(other => other != name)];
        string others =
            otherNames.Length == 0 ? string.Empty : $" It has {Phrases.NameObjects("release", otherNames)}.";
        throw new ConsulPetsException(
            ErrorId.ReleaseNotFound,
            $"The namespace '{namespaceName}' has no installed Helm release '{name}'.{others}",
            Advice.Run("Check the name and -Namespace. To list the releases", $"helm list --all-namespaces"),
            $"{namespaceName}/{name}"
        );
    }

    public Task<ReleaseHistory> ReadAgainAsync(CancellationToken cancellationToken) =>
        ReadAsync(cluster, namespaceName, name, cancellationToken);

    public async Task<HelmRevision> ReadAsync(ReleaseRevision revision, CancellationToken cancellationToken)
    {
        if (!contents.TryGetValue(revision.Number, out HelmRevision? content))
        {
            (JsonElement secret, JsonElement release) = await ReadSecretAsync(revision, cancellationToken);
            content = HelmRevision.Parse(release, secret.Created());
            contents[revision.Number] = content;
        }

        return content;
    }

    /// <summary>Returns when Helm last wrote the newest revision. Null if another run has created it.</summary>
    public async Task<DateTimeOffset?> FindOwnWriteAsync(ReleaseChange? change, CancellationToken cancellationToken)
    {
        if (Newest.Number != change?.Revision)
        {
            return null;
        }

        // 'helm rollback' accepts no label.
        (JsonElement secret, JsonElement release) = await ReadSecretAsync(Newest, cancellationToken);
        bool isOwn = change.RollbackTo is { } target
            ? release.Text("info", "description") == Invariant($"Rollback to {target}")
            : secret.Labels().GetValueOrDefault(RunLabel) == change.Run;
        return isOwn ? secret.LastWriteTime() ?? Newest.Created : null;
    }

    /// <summary>
    /// Marks the newest revision as failed, as Helm does if it can react to its end. Unlike a deleted revision, a
    /// failed one still shows a rollback which objects Helm can have created.
    /// </summary>
    public async Task MarkFailedAsync(string reason, CancellationToken cancellationToken)
    {
        HelmRevision content = await ReadAsync(Newest, cancellationToken);
        string action = ReleaseRules.IsRollback(content.Description) ? "Rollback" : "Upgrade";
        await WriteStatusAsync(Newest, "failed", $"{action} \"{name}\" failed: {reason}", cancellationToken);
    }

    /// <summary>
    /// Adds a copy of a revision with another manifest, as Helm's plugin mapkubeapis does. That changes no other
    /// object. Helm then compares its next revision with the copy.
    /// </summary>
    public async Task AddCopyAsync(ReleaseRevision original, string manifest, CancellationToken cancellationToken)
    {
        (JsonElement secret, JsonElement json) = await ReadSecretAsync(original, cancellationToken);
        long number = Newest.Number + 1;
        JsonObject release = JsonObject.Create(json)!;
        release["version"] = number;
        release["manifest"] = manifest;
        release["info"]!["last_deployed"] = cluster.Clock.GetUtcNow();
        release["info"]!["description"] = Invariant($"Copy of revision {original.Number}, prepared by ConsulPets");
        ReleaseValues.RemovePause(release["config"] as JsonObject ?? []);

        JsonObject metadata = secret.GetProperty("metadata").Copy("namespace", "labels");
        metadata["name"] = Invariant($"sh.helm.release.v1.{name}.v{number}");
        metadata["labels"]!["version"] = number.ToString(CultureInfo.InvariantCulture);
        JsonObject copy = secret.Copy("apiVersion", "kind", "type");
        copy["metadata"] = metadata;
        copy["data"] = HelmRevision.Encode(release);
        if (!await cluster.Api.TryCreateAsync(KubernetesResource.Secrets, copy, cancellationToken))
        {
            throw CreateChangedError();
        }

        if (original.IsDeployed)
        {
            await WriteStatusAsync(original, "superseded", null, cancellationToken);
        }
    }

    public ConsulPetsException CreateChangedError() =>
        new(
            ErrorId.PetSetChanged,
            $"Another client has changed the Helm release '{name}' or its servers while the command ran.",
            "Run the command again, and check its plan.",
            FullName
        );

    /// <param name="description">Null to keep it.</param>
    private async Task WriteStatusAsync(
        ReleaseRevision revision,
        string status,
        string? description,
        CancellationToken cancellationToken
    )
    {
        (JsonElement secret, JsonElement json) = await ReadSecretAsync(revision, cancellationToken);
        JsonObject release = JsonObject.Create(json)!;
        release["info"]!["status"] = status;
        release["info"]!["description"] = description ?? json.Text("info", "description");
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["resourceVersion"] = secret.ResourceVersion(),
                ["labels"] = new JsonObject { ["status"] = status },
            },
            ["data"] = HelmRevision.Encode(release),
        };
        bool isWritten =
            json.Text("info", "status") == revision.Status
            && await cluster.Api.TryMergeAsync(
                KubernetesResource.Secrets,
                namespaceName,
                revision.Secret,
                patch,
                cancellationToken
            );
        if (!isWritten)
        {
            throw CreateChangedError();
        }
    }

    private async Task<(JsonElement Secret, JsonElement Release)> ReadSecretAsync(
        ReleaseRevision revision,
        CancellationToken cancellationToken
    )
    {
        JsonElement secret = await cluster.Api.FindAsync(
            KubernetesResource.Secrets,
            namespaceName,
            revision.Secret,
            cancellationToken
        ) ?? throw CreateChangedError();
        try
        {
            return (secret, HelmRevision.Decode(secret) ?? throw new InvalidDataException());
        }
        catch (Exception exception) when (exception is FormatException or InvalidDataException or JsonException)
        {
            throw new ConsulPetsException(
                ErrorId.ReleaseNotFound,
                $"The Secret '{revision.Secret}' is not in the format of Helm.",
                Advice.Run("To see whether Helm can read the release", $"helm history {name}"),
                FullName,
                exception
            );
        }
    }
}
