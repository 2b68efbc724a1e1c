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
    private const int RoundsIfGone = 10;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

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
        for (int failures = 0; ; await Task.Delay(Pause, cluster.Clock, cancellationToken))
        {
            try
            {
                PetSetObservation observation = await cluster.Observer.ObserveAgainAsync(
                    workload,
                    default,
                    cancellationToken
                );
                failures = 0;
                if (await OnState(await CompleteAsync(observation, cancellationToken), observation))
                {
                    return;
                }
            }
            // A change of the volumes deletes the StatefulSet for a moment.
            catch (ConsulPetsException exception)
                when (exception.IsTemporary || (exception.ErrorId == ErrorId.PetSetNotFound && failures < RoundsIfGone))
            {
                failures++;
                OnProblem(StateProjection.Printable(exception.Message));
            }
        }
    }

    private async Task<ConsulPetSetState> CompleteAsync(
        PetSetObservation observation,
        CancellationToken cancellationToken
    )
    {
        Task<IReadOnlyList<ConsulPetSetEvent>?>? events =
            round % EventRounds == 0
                ? cluster.ReadOptionalAsync(
                    timeoutToken => NewEventsAsync(observation.Workload, timeoutToken),
                    cancellationToken
                )
                : null;
        if (round++ % BackupRounds == 0)
        {
            var reader = new DiagnosisReader(cluster, observation);
            backups = await cluster.ReadOptionalAsync(
                timeoutToken =>
                    new BackupReader(cluster.Api).ReadAsync(workload.Namespace, workload.Name, timeoutToken),
                cancellationToken
            );
            IReadOnlyList<ObservedCertificate>? cas = await cluster.ReadOptionalAsync(
                reader.CACertificatesAsync,
                cancellationToken
            );
            IReadOnlyList<ObservedCertificate>? servers = await cluster.ReadOptionalAsync(
                reader.CertificatesAsync,
                cancellationToken
            );

            // A CA alone would promise years, although the certificate of the servers can have expired.
            certificates = servers is { Count: > 0 } ? [.. servers, .. cas ?? []] : servers;
        }

        // A cause that has passed disappears at once.
        bool hasPassed = cause is { Kind: not CauseKind.MergedClusters } && !Causes.NeedsEvidence(observation);
        cause = round % CauseRounds == 1 || hasPassed ? await cluster.FindCause(observation, cancellationToken) : cause;
        IReadOnlyList<ConsulPetSetEvent>? recorded = events is null ? null : await events;
        cancellationToken.ThrowIfCancellationRequested();
        return state = (observation with { Cause = cause }).ToState(backups, certificates).After(state, recorded ?? []);
    }

    private async Task<IReadOnlyList<ConsulPetSetEvent>> NewEventsAsync(
        ObservedWorkload set,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> events = await cluster.Api.ListAsync(
            KubernetesResource.Events,
            set.Namespace,
            null,
            $"involvedObject.uid={set.Uid}",
            cancellationToken
        );
        HashSet<string> seen = seenEvents;
        seenEvents = [.. events.Select(Version)];
        return
        [
            .. events
                .Where(item => !seen.Contains(Version(item)))
                .Select(static item => new ConsulPetSetEvent
                {
                    Time = (
                        item.Time("lastTimestamp") ?? item.Time("eventTime") ?? item.Created() ?? default
                    ).LocalDateTime,
                    Message = item.Text("message"),
                    IsWarning = item.Text("type") == "Warning",
                })
                .OrderBy(static item => item.Time),
        ];

        static string Version(JsonElement item) => $"{item.Name()} {item.Text("lastTimestamp")}";
    }
}
