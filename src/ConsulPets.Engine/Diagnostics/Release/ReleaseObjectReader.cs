using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads each object that a revision of a Helm release names, of any kind.</summary>
internal sealed class ReleaseObjectReader(EvidenceStore store, string namespaceName)
{
    // HashiCorp's chart has about 120 objects with all its parts, but a chart that includes it can have any number.
    private const int MaxObjects = 400;
    private const int MaxParallelReads = 16;

    private readonly ResourceFinder resources = new(store.Cluster.Api);

    /// <param name="earlier">The revision before, whose objects a failed upgrade can have left.</param>
    public async Task<ReleaseObject[]> ReadAsync(HelmRevision newest, HelmRevision? earlier)
    {
        IEnumerable<Entry> hooks =
            from hook in newest.Hooks
            where hook.IsUnfinished
            from manifest in HelmRevision.ReadObjects(hook.Manifest)
            select new Entry(manifest, $"its hook is {hook.Phase}");
        IEnumerable<Entry> wanted = HelmRevision.ReadObjects(newest.Manifest).Select(static item => new Entry(item));
        IEnumerable<Entry> dropped = HelmRevision
            .ReadObjects(earlier?.Manifest ?? string.Empty)
            .Select(item => new Entry(item, $"only revision {earlier!.Number} has it"));
        Entry[] entries = [.. hooks.Concat(wanted).UnionBy(dropped, static entry => (entry.Kind, entry.Name))];

        var objects = new ReleaseObject?[entries.Length];
        var options = new ParallelOptions
        {
            MaxDegreeOfParallelism = MaxParallelReads,
            CancellationToken = store.StopToken,
        };
        await Parallel.ForAsync(0, entries.Length, options, async (index, token) =>
            objects[index] = index < MaxObjects ? await ShareAsync(entries[index], token) : Unread(entries[index])
        );
        return [.. objects.OfType<ReleaseObject>()];
    }

    private static ReleaseObject Unread(Entry entry) => new(entry.Kind, entry.Name, ["not read"], IsSettled: false);

    private Task<ReleaseObject?> ShareAsync(Entry entry, CancellationToken token) =>
        store.ShareAsync((entry.Kind, entry.Name, entry.Origin), stop => ReadAsync(entry, stop), token);

    private async Task<ReleaseObject?> ReadAsync(Entry entry, CancellationToken cancellationToken)
    {
        KubernetesResource? resource = null;
        JsonElement? live = null;
        ObservedFailure? failure = await store.Cluster.RunOptionalAsync(
            async token =>
            {
                resource = await resources.FindAsync($"{entry.Manifest["apiVersion"]}", entry.Kind, token);
                live = resource is null ? null : await FindAsync(resource, entry, token);
            },
            cancellationToken,
            TimeSpan.FromSeconds(20)
        );
        if (failure is not null)
        {
            return Unread(entry);
        }

        if (live is not { } json)
        {
            string absence = resource is null ? "the cluster does not serve this kind" : "does not exist";

            // Helm deletes a hook that has ended, and HashiCorp's chart deletes its Job for ACLs.
            bool isExpected = entry.Origin is null && entry.Kind != "Job";
            return isExpected ? new(entry.Kind, entry.Name, [absence], IsSettled: false) : null;
        }

        string[] status = [.. new ObjectStatus(entry.Kind, json).Remarks];
        bool isComparable = entry.Origin is null && entry.Kind != "Secret";
        string[] edits = isComparable ? DescribeEdits(resource!, entry, json) : [];
        string[] origin = entry.Origin is null ? [] : [entry.Origin];
        bool isRunningHook = entry.Origin is not null && json.Text("status", "phase") == "Running";
        bool isSettled = status.Length == 0 && !isRunningHook;
        return new ReleaseObject(entry.Kind, entry.Name, [.. origin, .. status, .. edits], isSettled)
        {
            LastWrite = json.LastWriteTime(),
        };
    }

    // The release can also have the Secrets of an application, so only their metadata is read.
    private async Task<JsonElement?> FindAsync(KubernetesResource resource, Entry entry, CancellationToken token)
    {
        string objectNamespace = entry.Manifest["metadata"]?["namespace"]?.ToString() ?? namespaceName;
        if (entry.Kind != "Secret")
        {
            return await store.FindObjectAsync(resource, objectNamespace, entry.Name, token);
        }

        string fields = $"metadata.name={entry.Name}";
        var secrets = await store.Cluster.Api.ListAsync(
            resource,
            objectNamespace,
            null,
            fields,
            token,
            onlyMetadata: true
        );
        return secrets is [.., var secret] ? secret : null;
    }

    // The values can be secret. A field that the manifest lacks is a default, or belongs to a controller.
    private string[] DescribeEdits(KubernetesResource resource, Entry entry, JsonElement live)
    {
        string[] paths =
        [
            .. ObjectDifferences
                .Between((namespaceName, entry.Name), resource, live, entry.Manifest)
                .Where(static difference => difference.Desired is not null)
                .Select(static difference => difference.Path),
        ];
        if (paths.Length == 0)
        {
            return [];
        }

        string? writer = live.Items("metadata", "managedFields")
            .Where(static write => write.Text("subresource") != "status")
            .OrderBy(static write => write.Time("time") ?? DateTimeOffset.MaxValue)
            .LastOrDefault()
            .TextOrNull("manager");
        string difference = $"differs from the manifest in {Phrases.List(paths)}";
        return writer is null ? [difference] : [difference, $"last written by {writer}"];
    }

    /// <param name="Origin">Null for an ordinary object of the newest revision.</param>
    private sealed record Entry(JsonObject Manifest, string? Origin = null)
    {
        public string Kind { get; } = $"{Manifest["kind"]}";

        public string Name { get; } = Manifest.Name();
    }
}
