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
internal sealed class ChangeReader(ClusterConnection cluster, PetSetObservation set, TemplateSources sources)
{
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(3);
    private readonly ObservedWorkload workload = set.Workload;

    public async Task<IReadOnlyList<ObservedChange>> ReadAsync(CancellationToken cancellationToken)
    {
        Task<IReadOnlyList<JsonElement>?> policies = cluster.ReadOptionalAsync(
            timeoutToken =>
                cluster.Api.ListAsync(KubernetesResource.NetworkPolicies, workload.Namespace, null, null, timeoutToken),
            cancellationToken
        );
        ObservedChange? template = await cluster.ReadOptionalAsync(TemplateAsync, cancellationToken);
        var references = new TemplateReferences(sources.Workload);
        IEnumerable<ObservedChange?> others =
        [
            .. sources.Files.Select(static file => Of(file.Kind, file.Item, "f:data")),
            .. (sources.Services ?? [])
                .Where(references.IsServedBy)
                .Select(static service => Of("Service", service, "f:spec")),
            .. (await policies ?? [])
                .Where(SelectsServers)
                .Select(static policy => Of("NetworkPolicy", policy, "f:spec")),
        ];

        // What was there from the start is not a change. This module checks its own changes of files, and reloads them.
        ObservedChange[] changes =
        [
            .. others
                .OfType<ObservedChange>()
                .Where(change =>
                    change.Time > workload.Created + Moment && change.Manager != KubernetesApi.FieldManager
                )
                .Concat(template is null ? [] : [template]),
        ];
        return changes.Any(static change => change.IsByHelm)
            ? await WithHelmAsync(changes, cancellationToken)
            : changes;
    }

    // A client that only removes fields leaves no entry, and an entry does not show which of its fields has changed.
    private static ObservedChange? Of(string kind, JsonElement item, string field)
    {
        JsonElement last = item.Items("metadata", "managedFields")
            .Where(entry => entry.Find("fieldsV1", field) is not null)
            .OrderBy(Time)
            .LastOrDefault();
        return (Time(last) ?? item.Created()) is { } time
            ? new(kind, item.Name(), time, last.TextOrNull("manager"))
            : null;
    }

    private static DateTimeOffset? Time(JsonElement entry) => entry.Time("time");

    private bool SelectsServers(JsonElement policy) =>
        PlacementReader.Selector(policy.Find("spec", "podSelector") ?? default).Fits(workload.TemplateLabels);

    private async Task<ObservedChange?> TemplateAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<ConsulRevision> revisions = await new RevisionReader(cluster, workload).ListAsync(
            set.Pods,
            cancellationToken
        );
        if (revisions is not [_, .., var current])
        {
            return null;
        }

        DateTimeOffset time = current.Time;
        JsonElement[] writers =
        [
            .. sources
                .Workload.Items("metadata", "managedFields")
                .Where(entry =>
                    entry.Find("fieldsV1", "f:spec", "f:template") is not null && Time(entry) >= time - Moment
                )
                .OrderBy(Time),
        ];

        // A template that has returned is already the rollback.
        bool isFirstUse = current.FirstRevision == current.Revision;
        return new(null, workload.Name, time, writers.FirstOrDefault().TextOrNull("manager"))
        {
            Differences =
            [
                .. current.Changes.Where(static change =>
                    !change.StartsWith($"{SetupKey.Checksum}", StringComparison.Ordinal)
                ),
            ],
            Earlier = isFirstUse ? RevisionHistory.LastHealthy(revisions)?.Revision : null,
        };
    }

    // The user changes values, and not the objects that they lead to.
    private async Task<IReadOnlyList<ObservedChange>> WithHelmAsync(
        ObservedChange[] changes,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<HelmRevision>? history = await cluster.ReadOptionalAsync(
            timeoutToken => HelmRevision.ListAsync(cluster, workload, onlyDeployed: false, timeoutToken),
            cancellationToken
        );
        return [.. changes.Select(change => change.IsByHelm ? WithValues(change) : change)];

        // Helm stores a revision before it writes the objects.
        ObservedChange WithValues(ObservedChange change) =>
            (history ?? []).Where(revision => revision.Created <= change.Time + Moment).ToArray()
                is [.., var before, var after]
                ? change with
                {
                    Differences =
                    [
                        .. SetupDifference
                            .Between(ValuesOf(before), ValuesOf(after))
                            .Select(static difference => $"{difference}"),
                    ],
                    Earlier = before.Number,
                }
                : change with
                {
                    Earlier = null,
                };

        static ServerSetup ValuesOf(HelmRevision revision) =>
            TemplateSetup.Of(
                SetupKey.HelmValue,
                revision.Values.ValueKind == JsonValueKind.Object ? JsonObject.Create(revision.Values) : null
            );
    }
}
