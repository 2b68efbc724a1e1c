using ConsulPets.Diagnostics;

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

    /// <summary>Whether to warn about each thing that production needs, and that the set lacks.</summary>
    public bool Production { get; init; }

    public async Task<IReadOnlyList<ConsulPetSetCheck>> RunAsync(
        ObservedWorkload set,
        CancellationToken cancellationToken
    )
    {
        (PetSetObservation observation, CollectedEvidence evidence) = await ObserveAsync(set, cancellationToken);
        IReadOnlyList<(string Name, CheckVerdict Verdict)> checks = PetSetChecks.Evaluate(
            observation,
            evidence,
            Production
        );
        foreach ((string name, CheckVerdict verdict) in checks)
        {
            if ((verdict.Defect?.ToString() ?? verdict.WithheldFixReason) is { } note)
            {
                cluster.OnVerbose?.Invoke($"{name}: {SecretPatterns.Hide(note)}");
            }
        }

        return [.. checks.Select(check => PetSetChecks.CreateResult(check.Name, check.Verdict, observation))];
    }

    public async Task<(PetSetObservation Observation, CollectedEvidence Evidence)> ObserveAsync(
        ObservedWorkload set,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation observation = await ObserveServersAsync(set, cancellationToken);
        return await CollectAsync(new EvidenceStore(cluster, defaultTimeout: null, cancellationToken), observation);
    }

    public async Task<PetSetObservation> ObserveServersAsync(ObservedWorkload set, CancellationToken cancellationToken)
    {
        var options = new ConsulReadOptions(Leader: true, EveryServer: true, ToleratesRefusal: true);
        PetSetObservation observation = await cluster.Observer.RepeatAsync(
            () => cluster.Observer.ObserveAsync(set, options, cancellationToken),
            WaitRules.CanRecoverSoon,
            cancellationToken
        );
        return await new NeighborFinder(cluster).AddNeighborsAsync(observation, cancellationToken);
    }

    /// <summary>Returns the observation with its cause, and the evidence for its checks.</summary>
    public async Task<(PetSetObservation, CollectedEvidence)> CollectAsync(
        EvidenceStore store,
        PetSetObservation observation
    )
    {
        // The search for a cause can end ReadAhead, so the small reads come first.
        await SetReaders.AddTo(store, observation, Deep).CollectAsync();
        (observation, Evidence causeFacts) = await new CauseReader(store, observation).DiagnoseAsync();
        var trials = new TrialReaders(store, observation);
        if (Deep)
        {
            trials.AddDeep();
        }
        else if (ColdStart)
        {
            trials.AddColdStart();
        }

        if (!Deep && causeFacts.Loss is null)
        {
            trials.AddEntries();
        }

        CollectedEvidence evidence = await store.CollectAsync();
        return (observation, evidence.With(SetEvidence.CauseFacts, causeFacts));
    }

    public async Task<Cause?> FindCauseAsync(PetSetObservation set, CancellationToken cancellationToken) =>
        (await new CauseReader(cluster, set, cancellationToken).DiagnoseAsync()).Set.Cause;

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
        return result.IfRead() is { } set ? set with { Cause = await FindCauseAsync(set, cancellationToken) } : null;
    }
}
