using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Reads when the objects of a set last changed, and who did it. The API server records both in <c>managedFields</c>.
/// </summary>
internal sealed class ChangeReader(EvidenceStore store, PetSetObservation set, TemplateSources sources)
{
    private static readonly TimeSpan TimeTolerance = TimeSpan.FromSeconds(3);
    private readonly ObservedWorkload workload = set.Workload;

    public async Task<IReadOnlyList<ObservedChange>> ReadAsync()
    {
        Task<JsonElement[]> policies = ServiceLister.FindPoliciesAsync(store, workload);
        ObservedChange? templateChange = await store.ReadOptionalAsync(FindTemplateChangeAsync);
        var references = new TemplateReferences(sources.Workload);
        IEnumerable<ObservedChange?> objectChanges =
        [
            .. sources.Files.Select(static file => FindLastChange(file.Kind, file.Item, "f:data")),
            .. (sources.Services ?? [])
                .Where(references.IsServedBy)
                .Select(static service => FindLastChange("Service", service, "f:spec")),
            .. (await policies).Select(static policy => FindLastChange("NetworkPolicy", policy, "f:spec")),
        ];

        // An object that was created with the set is not a change. This module checks its own changes of files, and
        // reloads them.
        ObservedChange[] changes =
        [
            .. objectChanges
                .OfType<ObservedChange>()
                .Where(change =>
                    change.Time > workload.Created + TimeTolerance && change.Manager != KubernetesApi.FieldManager
                )
                .Concat(templateChange is null ? [] : [templateChange]),
        ];
        return changes.Any(static change => change.IsByHelm) ? await AddHelmValuesAsync(changes) : changes;
    }

    // A client that only removes fields leaves no entry, and an entry does not show which of its fields has changed.
    private static ObservedChange? FindLastChange(string kind, JsonElement item, string field)
    {
        JsonElement lastWrite = ListWrites(item, field).LastOrDefault();
        DateTimeOffset? time = GetWriteTime(lastWrite) ?? item.Created();
        return time is null ? null : new ObservedChange(kind, item.Name(), time.Value, lastWrite.TextOrNull("manager"));
    }

    private static IEnumerable<JsonElement> ListWrites(JsonElement item, params string[] field) =>
        item.Items("metadata", "managedFields")
            .Where(entry => entry.Find(["fieldsV1", .. field]) is not null)
            .OrderBy(GetWriteTime);

    private static DateTimeOffset? GetWriteTime(JsonElement entry) => entry.Time("time");

    private async Task<ObservedChange?> FindTemplateChangeAsync(CancellationToken cancellationToken)
    {
        var revisions = await new RevisionReader(store.Cluster, workload).ListAsync(set.Pods, cancellationToken);
        if (revisions.Count < 2)
        {
            return null;
        }

        ConsulRevision currentRevision = revisions[^1];
        DateTimeOffset time = currentRevision.Time;
        JsonElement firstWrite = ListWrites(sources.Workload, "f:spec", "f:template")
            .FirstOrDefault(entry => GetWriteTime(entry) >= time - TimeTolerance);

        // A template that was in use before is already the result of a rollback.
        bool isFirstUse = currentRevision.FirstRevision == currentRevision.Revision;
        return new ObservedChange(null, workload.Name, time, firstWrite.TextOrNull("manager"))
        {
            Differences =
            [
                .. currentRevision.Changes.Where(static change =>
                    !change.StartsWith($"{SetupKey.Checksum}", StringComparison.Ordinal)
                ),
            ],
            PreviousRevision = isFirstUse ? RevisionHistory.FindLastCompleted(revisions)?.Revision : null,
        };
    }

    // The user changes values, and not the objects that they lead to.
    private async Task<IReadOnlyList<ObservedChange>> AddHelmValuesAsync(ObservedChange[] changes)
    {
        IReadOnlyList<HelmRevision>? history = await store.ReadOptionalAsync(timeoutToken =>
            HelmRevision.ListAsync(store.Cluster, workload, status: null, timeoutToken)
        );
        return [.. changes.Select(change => change.IsByHelm ? WithValues(change) : change)];

        // Helm stores a revision before it writes the objects.
        ObservedChange WithValues(ObservedChange change)
        {
            IEnumerable<HelmRevision> revisions = (history ?? []).Where(item =>
                item.Created <= change.Time + TimeTolerance
            );
            if (revisions.ToArray() is not [.., var previousRevision, var newRevision])
            {
                return change with { PreviousRevision = null };
            }

            List<string> differences = [];
            if (previousRevision.Chart != newRevision.Chart)
            {
                differences.Add($"chart {previousRevision.Chart} -> {newRevision.Chart}");
            }

            differences.AddRange(
                SetupDifference
                    .FindBetween(GetValues(previousRevision), GetValues(newRevision))
                    .Select(static difference => $"{difference}")
            );
            return change with { Differences = differences, PreviousRevision = previousRevision.Number };
        }

        static ServerSetup GetValues(HelmRevision revision) =>
            TemplateSetup.Flatten(
                SetupKey.HelmValue,
                revision.Values.ValueKind == JsonValueKind.Object ? JsonObject.Create(revision.Values) : null
            );
    }
}
