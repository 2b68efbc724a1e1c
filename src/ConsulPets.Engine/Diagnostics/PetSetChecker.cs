using ConsulPets.Diagnostics;
using ConsulPets.Engine.Mesh;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Runs the checks of a pet set, and finds its cause.</summary>
internal sealed class PetSetChecker(ClusterConnection cluster)
{
    // A server that has had no leader since its start holds a request for this long, and each is asked in turn.
    private static readonly TimeSpan TimePerServer = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan DiagnosisLifetime = TimeSpan.FromSeconds(30);

    /// <summary>The diagnoses for the earlier errors of a command, by the UID of their set.</summary>
    public Dictionary<string, (PetSetObservation? Set, long Timestamp)> Diagnoses { get; init; } = [];

    /// <summary>Whether to add the check 'ColdStart'.</summary>
    public bool ColdStart { get; init; }

    /// <summary>Whether to add the checks of -Deep.</summary>
    public bool Deep { get; init; }

    public async Task<IReadOnlyList<ConsulPetSetCheck>> RunAsync(
        ObservedWorkload set,
        CancellationToken cancellationToken
    )
    {
        (PetSetObservation observation, PetSetSurroundings surroundings) = await ObserveAsync(set, cancellationToken);
        IReadOnlyList<(string Name, CheckVerdict Verdict)> checks = PetSetChecks.Evaluate(observation, surroundings);
        foreach (
            (string name, CheckVerdict verdict) in checks.Where(static check =>
                check.Verdict.WithheldFixReason is not null
            )
        )
        {
            cluster.OnVerbose?.Invoke($"{name}: {verdict.WithheldFixReason}");
        }

        return [.. checks.Select(check => PetSetChecks.CreateResult(check.Name, check.Verdict, observation))];
    }

    public async Task<(PetSetObservation Observation, PetSetSurroundings Surroundings)> ObserveAsync(
        ObservedWorkload set,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation observation = await cluster.Observer.RepeatAsync(
            () =>
                cluster.Observer.ObserveAsync(
                    set,
                    new ConsulReadOptions(Leader: true, EveryServer: true, ToleratesRefusal: true),
                    cancellationToken
                ),
            WaitRules.CanRecoverSoon,
            cancellationToken
        );
        PetSetObservation setWithNeighbors = await new NeighborFinder(cluster).AddNeighborsAsync(
            observation,
            cancellationToken
        );
        var reader = new DiagnosisReader(cluster, setWithNeighbors);
        Task<Result<ObservedComponents>> components = new ComponentReader(cluster, observation)
        {
            Deep = Deep,
        }.ReadAsync(cancellationToken);
        Task<ObservedRelease>? release = set.Release is { } name
            ? new ReleaseReader(cluster, observation, name).ReadAsync(cancellationToken)
            : null;
        PetSetSurroundings surroundings = await reader.ReadSurroundingsAsync(cancellationToken);
        (observation, Evidence evidence) = await reader.DiagnoseAsync(cancellationToken);
        surroundings = surroundings with
        {
            Evidence = evidence,
            Components = await components,
            Release = release is null ? null : await release,
        };
        if (!Deep && evidence.Loss is null)
        {
            surroundings = surroundings with
            {
                Entries = await DataSurveyor.SurveyEntriesAsync(cluster, observation, cancellationToken),
            };
        }

        if (Deep)
        {
            // Both wait for Pods. Each must have deleted its Pods before an error of the other one ends the command.
            Task<ObservedStart> coldStart = reader.ProbeColdStartAsync(isDeep: true, cancellationToken);
            Task<Result<ObservedApplications>> applications = new ApplicationProbe(cluster, observation).RunAsync(
                cancellationToken
            );
            await Task.WhenAll(coldStart, applications);
            var deepResults = new ObservedDeep
            {
                Data = await new DataSurveyor(cluster, observation).SurveyAsync(cancellationToken),
                Applications = await applications,
                Discovery = await new DiscoveryReader(cluster, observation).ReadAsync(cancellationToken),
                Mesh = await new MeshChecker(cluster).FindFaultsAsync(observation, cancellationToken),
                LastWritten = await new LastWriteReader(cluster, observation).ReadAsync(
                    surroundings.Loads.Items,
                    cancellationToken
                ),
            };
            // The test writes come last, so that the metrics above do not count them.
            surroundings = surroundings with
            {
                ColdStart = await coldStart,
                Deep = deepResults,
                WriteProbes = await new WriteProbe(cluster, observation).RunAsync(cancellationToken),
                Signing = await new SigningProbe(cluster, observation).RunAsync(surroundings.MeshCA, cancellationToken),
            };
        }
        else if (ColdStart)
        {
            surroundings = surroundings with
            {
                ColdStart = await reader.ProbeColdStartAsync(isDeep: false, cancellationToken),
            };
        }

        return (observation, surroundings);
    }

    public async Task<Cause?> FindCauseAsync(PetSetObservation set, CancellationToken cancellationToken) =>
        (await new DiagnosisReader(cluster, set).DiagnoseAsync(cancellationToken)).Set.Cause;

    /// <summary>Returns an error that shows only a symptom with the cause that the set has now.</summary>
    /// <inheritdoc cref="CauseErrors.Explain"/>
    public async Task<ConsulPetsException> ExplainAsync(
        ConsulPetsException error,
        ObservedWorkload workload,
        string command,
        IEnumerable<string> parameters,
        CancellationToken cancellationToken
    )
    {
        bool lacksAdvice = error.Advice == Advice.UnknownCause;
        if (!lacksAdvice && !CauseErrors.IsSymptom(error))
        {
            return error;
        }

        // A pipeline can have the same error for each of its items.
        bool isKnown =
            Diagnoses.TryGetValue(workload.Uid, out var diagnosis)
            && cluster.Clock.GetElapsedTime(diagnosis.Timestamp) < DiagnosisLifetime;
        if (!isKnown)
        {
            diagnosis = (await DiagnoseAgainAsync(workload, cancellationToken), cluster.Clock.GetTimestamp());
            Diagnoses[workload.Uid] = diagnosis;
        }

        PetSetObservation? set = diagnosis.Set;
        if (lacksAdvice)
        {
            return ErrorAdvice.Complete(error, workload, set, command, parameters);
        }

        return set is null ? error : CauseErrors.Explain(error, set, command, parameters);
    }

    private async Task<PetSetObservation?> DiagnoseAgainAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        ReadAhead.DiscardPrefetchedResponses();
        Result<PetSetObservation> result = await cluster.ReadEvidenceAsync<PetSetObservation>(
            async timeoutToken =>
                await cluster.Observer.ObserveAgainAsync(workload, new(ToleratesRefusal: true), timeoutToken),
            cancellationToken,
            TimePerServer * (workload.Replicas + ConsulClient.MaxReadsWithoutLeader + 1)
        );
        return result.TryGet(out PetSetObservation? set, out _)
            ? set with
            {
                Cause = await FindCauseAsync(set, cancellationToken),
            }
            : null;
    }
}
