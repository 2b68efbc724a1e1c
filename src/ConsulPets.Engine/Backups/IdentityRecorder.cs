using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Sessions;

namespace ConsulPets.Engine.Backups;

/// <summary>
/// Gives a set without a record its <see cref="DataIdentity"/>, unless its claims or backups show a loss. A failure
/// does not fail the command, because the user has asked for another change.
/// </summary>
internal sealed class IdentityRecorder(ClusterConnection cluster, string namespaceName, string setName)
{
    // The controller writes the status of the StatefulSet at the end of a change, which can cause a conflict.
    private const int MaxAttempts = 3;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <param name="workload">The set as the command has read it. If it has a record, no request is sent.</param>
    public static Task RecordAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        CancellationToken cancellationToken
    ) =>
        workload is { Kind: PetSetKind.StatefulSet, RecordedIdentity: null }
            ? new IdentityRecorder(cluster, workload.Namespace, workload.Name).RecordAsync(cancellationToken)
            : Task.CompletedTask;

    /// <summary>
    /// Records only with a management token, or without ACLs. A token for keys cannot read what the record needs, and
    /// Consul would log each denied request as an error.
    /// </summary>
    /// <param name="isTokenOfUser">False if the command uses the token in the set's Secret.</param>
    public static async Task RecordAfterKeysAsync(
        DataSource source,
        bool isTokenOfUser,
        CancellationToken cancellationToken
    )
    {
        if (source is not { Cluster: { } cluster, Set.Workload: { RecordedIdentity: null } workload })
        {
            return;
        }

        if (isTokenOfUser && ExportRules.CanHaveAcls(source.Consul))
        {
            (_, AclToken? token) = await cluster.ReadOptionalAsync(
                source.Agent.DescribeOwnTokenAsync,
                cancellationToken
            );
            if (token is not { IsManagement: true })
            {
                return;
            }
        }

        await RecordAsync(cluster, workload, cancellationToken);
    }

    public async Task RecordAsync(CancellationToken cancellationToken)
    {
        ObservedFailure? failure = await cluster.RunOptionalAsync(ObserveAndWriteAsync, cancellationToken, Timeout);
        if (failure is { ErrorId: ErrorId.AdmissionCausedRestart })
        {
            cluster.OnWarning?.Invoke($"{failure.Message} {failure.RecommendedAction}");
        }
    }

    private async Task ObserveAndWriteAsync(CancellationToken cancellationToken)
    {
        for (int attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            ReadAhead.DiscardPrefetchedResponses();
            JsonElement? statefulSet = await cluster.Api.FindAsync(
                KubernetesResource.StatefulSets,
                namespaceName,
                setName,
                cancellationToken
            );
            if (statefulSet is null || await TryWriteAsync(statefulSet.Value, cancellationToken))
            {
                return;
            }
        }
    }

    // Returns false if the StatefulSet has changed since it was read, which a restore does.
    private async Task<bool> TryWriteAsync(JsonElement statefulSet, CancellationToken cancellationToken)
    {
        ObservedWorkload workload = WorkloadReader.ParseWorkload(statefulSet, PetSetKind.StatefulSet);
        if (
            !DataIdentity.NeedsRecord(workload)
            || await FindIdentityAsync(workload, cancellationToken) is not { } identity
        )
        {
            return true;
        }

        // An interrupted command has created the StatefulSet again, and its next run makes the record valid.
        bool hasOtherRecord = statefulSet.Annotations().ContainsKey(DataIdentity.AnnotationName);
        var copy = new StatefulSetCopy(cluster, namespaceName, setName);
        if (hasOtherRecord && await copy.FindAsync(cancellationToken) is not null)
        {
            return true;
        }

        var annotations = new JsonObject
        {
            [DataIdentity.AnnotationName] = DataIdentity.Format(identity, workload.Uid),
        };
        var metadata = new JsonObject
        {
            ["resourceVersion"] = statefulSet.ResourceVersion(),
            ["annotations"] = annotations,
        };

        // No prompt has named what a webhook would add to the template, so the template must stay as it is.
        string templateHash = OperationAnnotation.ComputeHash(statefulSet.Template());
        var writer = new WorkloadWriter(cluster, workload);
        return await writer.PatchAsync(new JsonObject { ["metadata"] = metadata }, templateHash, cancellationToken);
    }

    private async Task<string?> FindIdentityAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        PetSetObservation set = await cluster.Observer.ObserveAsync(workload, default, cancellationToken);
        if (set.Consul is not { HasLeader: true } || !DataLoss.KeepsData(set))
        {
            return null;
        }

        // A set without an identity gets here after each change, so one server answers that first.
        if (await cluster.Agent(set).ReadOriginAsync(cancellationToken) is not { HasOwnDomain: true })
        {
            return null;
        }

        var reader = new DataHistoryReader(cluster, set) { ReadBackups = new BackupReader(cluster.Api).ReadDatesAsync };
        return DataIdentity.FindRecordable(set, await reader.ReadAsync(cancellationToken));
    }
}
