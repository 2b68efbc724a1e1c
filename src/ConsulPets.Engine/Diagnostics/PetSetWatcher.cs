using System.Text.Json;
using ConsulPets.Backups;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Backups;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Reads the state of a set repeatedly. Events, backups, and certificates are read less often, so a round costs less
/// than Get-ConsulPet.
/// </summary>
internal sealed class PetSetWatcher(ClusterConnection cluster, ObservedWorkload workload)
{
    private const int EventRounds = 2;
    private const int CauseRounds = 5;
    private const int BackupRounds = 60;
    private const int MaxNotFoundRetries = 10;
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private IReadOnlyList<ObservedBackups>? backups;
    private IReadOnlyList<ObservedCertificate>? certificates;
    private HashSet<string> seenEvents = [];
    private ConsulPetSetState? state;
    private Cause? cause;
    private int round;

    /// <summary>Receives each state with its observation, and returns whether to end.</summary>
    public required Func<ConsulPetSetState, PetSetObservation, Task<bool>> OnState { get; init; }

    /// <summary>Receives the reason why a round has no state.</summary>
    public required Action<string> OnProblem { get; init; }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        int failures = 0;
        while (true)
        {
            try
            {
                PetSetObservation observation = await cluster.Observer.ObserveAgainAsync(
                    workload,
                    default,
                    cancellationToken
                );
                failures = 0;
                ConsulPetSetState newState = await BuildStateAsync(observation, cancellationToken);
                bool shouldStop = await OnState(newState, observation);
                if (shouldStop)
                {
                    return;
                }
            }
            // A change of the volumes deletes the StatefulSet for a moment.
            catch (ConsulPetsException exception)
                when (exception.IsTemporary
                    || (exception.ErrorId == ErrorId.PetSetNotFound && failures < MaxNotFoundRetries)
                )
            {
                failures++;
                OnProblem(StateProjection.ToPrintable(exception.Message));
            }

            await Task.Delay(PollInterval, cluster.Clock, cancellationToken);
        }
    }

    private async Task<ConsulPetSetState> BuildStateAsync(
        PetSetObservation observation,
        CancellationToken cancellationToken
    )
    {
        Task<IReadOnlyList<ConsulPetSetEvent>?>? events =
            round % EventRounds == 0
                ? cluster.ReadOptionalAsync(
                    timeoutToken => ReadNewEventsAsync(observation.Workload, timeoutToken),
                    cancellationToken
                )
                : null;
        bool shouldReadBackups = round % BackupRounds == 0;
        round++;
        if (shouldReadBackups)
        {
            var store = new EvidenceStore(cluster, EvidenceStore.ShortTimeout, cancellationToken);
            SetReaders.AddTo(store, observation);
            var reader = new BackupReader(cluster.Api);
            backups = await store.ReadOptionalAsync(token =>
                reader.ReadAsync(workload.Namespace, workload.Name, token)
            );
            IReadOnlyList<ObservedCertificate>? caCertificates = await store.FindAsync(SetEvidence.CACertificates);
            IReadOnlyList<ObservedCertificate>? serverCertificates = await store.FindAsync(SetEvidence.Certificates);

            // A CA alone would promise years, although the certificate of the servers can have expired.
            certificates = serverCertificates is { Count: > 0 }
                ? [.. serverCertificates, .. caCertificates ?? []]
                : serverCertificates;
        }

        // A cause that is resolved disappears at once.
        bool isResolved =
            cause is { Kind: not (CauseKind.MergedClusters or CauseKind.DataLost or CauseKind.EmptyStart) }
            && !Causes.HasSymptoms(observation);
        if (round % CauseRounds == 1 || isResolved)
        {
            cause = await cluster.FindCause(observation, cancellationToken);
        }

        IReadOnlyList<ConsulPetSetEvent>? newEvents = events is null ? null : await events;
        cancellationToken.ThrowIfCancellationRequested();
        state = (observation with { Cause = cause }).ToState(backups, certificates).WithHistory(state, newEvents ?? []);
        return state;
    }

    private async Task<IReadOnlyList<ConsulPetSetEvent>> ReadNewEventsAsync(
        ObservedWorkload set,
        CancellationToken cancellationToken
    )
    {
        var events = await new PodExplainer(cluster).ListEventsAsync(set.Namespace, set.Uid, cancellationToken);
        HashSet<string> previousEvents = seenEvents;
        seenEvents = [.. events.Select(GetEventKey)];
        return
        [
            .. events
                .Where(item => !previousEvents.Contains(GetEventKey(item)))
                .Select(ParseEvent)
                .OrderBy(static item => item.Time),
        ];

        static ConsulPetSetEvent ParseEvent(JsonElement item) =>
            new()
            {
                Time = PodExplainer.GetLastTime(item).GetValueOrDefault().LocalDateTime,
                Message = item.Text("message"),
                IsWarning = item.Text("type") == "Warning",
            };

        static string GetEventKey(JsonElement item) => $"{item.Name()} {item.Text("lastTimestamp")}";
    }
}
