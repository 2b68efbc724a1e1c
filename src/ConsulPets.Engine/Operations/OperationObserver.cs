using System.Text.Json;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Observes what the planner of an operation needs: the set, Autopilot's settings, and the operation's state.
/// </summary>
internal sealed class OperationObserver(
    ClusterConnection cluster,
    OperationKind kind,
    DataComparer? sharedComparer = null
)
{
    // A server needs 6 to 15 s to leave (hashicorp/consul, agent/consul/server.go, Leave). If its Pod is killed before,
    // it has not left.
    private const int MinGracePeriodSeconds = 15;

    // Operations that remove dead servers need the view of every agent.
    private static readonly ConsulReadOptions AskEveryAgent = new(EveryAgent: true, Leader: true);
    private static readonly ConsulReadOptions AskLeader = new(Leader: true);

    private readonly NeighborFinder neighborFinder = new(cluster);
    private readonly DataComparer comparer = sharedComparer ?? new(cluster);
    private readonly WriteTester writeTester = new(cluster);
    private readonly List<PetSetObservation> recentObservations = [];
    private readonly Dictionary<string, bool?> leaveSettingsByUid = new(StringComparer.Ordinal);
    private string? reloadedMap;

    /// <summary>The requests of the last observation, which the next one sends at once.</summary>
    public ReadHistory History { get; private init; } = new();

    /// <summary>Checks that a stopped server can start again. Null if the operation does not continue.</summary>
    public StartPrerequisiteReader? Prerequisites { get; init; }

    /// <summary>Null if all servers get new Pods.</summary>
    public InPlaceReader? InPlace { get; init; }

    /// <summary>The operation whose servers are compared. Null for no comparison.</summary>
    private OperationRequest? Operation { get; init; }

    /// <summary>When the latest observation began to read the servers, for <see cref="Freshness"/>.</summary>
    public long VotersReadAt { get; private set; }

    /// <summary>Null to send no ordinary reads, and to try no writes.</summary>
    private ServingReader? ServingReader { get; init; }

    /// <summary>Returns the observer with everything that the planner needs to continue an operation.</summary>
    /// <param name="planHistory">
    /// The requests that were sent for the plan. Null while planning, which does not probe reads and writes.
    /// </param>
    public static OperationObserver Create(
        ClusterConnection cluster,
        OperationRequest operation,
        PreparedTemplate? template,
        InPlaceReader inPlace,
        DataComparer comparer,
        ReadHistory? planHistory = null
    )
    {
        ServingReader? servingReader = null;
        if (planHistory is not null && ServingPrecondition.IsNeeded(operation))
        {
            servingReader = new ServingReader(cluster) { ProbesConnections = operation.LimitsConnections };
        }

        return new OperationObserver(cluster, operation.Kind, comparer)
        {
            Prerequisites = new StartPrerequisiteReader(cluster, operation, template?.Template)
            {
                CreatedObjects = template?.CreatedObjects ?? [],
            },
            InPlace = operation.InPlace ? inPlace : null,
            Operation = operation,
            History = planHistory ?? new ReadHistory(),
            ServingReader = servingReader,
        };
    }

    /// <returns>The observation, and the workload's <c>resourceVersion</c>, which a write must specify.</returns>
    public async Task<(OperationObservation Observation, string Version)> ObserveAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        (OperationObservation observation, string resourceVersion) = await ReadAsync(workload, cancellationToken);
        bool shouldCompare =
            Operation is not null && DataPrecondition.IsNeeded(new OperationView(Operation, observation));
        Task<bool> comparisonTask = shouldCompare
            ? comparer.CompareAsync(observation.Set, cancellationToken)
            : Task.FromResult(false);
        long observedAt = Freshness.Now;
        await Task.WhenAll(comparisonTask, ProbeAsync(observation, cancellationToken));
        if (await comparisonTask || !Freshness.IsFresh(observedAt))
        {
            (observation, resourceVersion) = await ReadAsync(workload, cancellationToken);
        }

        return (
            WithProbeResults(observation) with
            {
                DataComparison = shouldCompare ? comparer.GetResult(observation.Set) : null,
            },
            resourceVersion
        );
    }

    // Tries reads and writes.
    private async Task ProbeAsync(OperationObservation observation, CancellationToken cancellationToken)
    {
        if (ServingReader is null)
        {
            return;
        }

        await ServingReader.ProbeAsync(observation.Set, cancellationToken);
        var view = new OperationView(Operation!, WithProbeResults(observation));
        await writeTester.ProbeAsync(view, cancellationToken);
    }

    private OperationObservation WithProbeResults(OperationObservation observation)
    {
        if (ServingReader is null)
        {
            return observation;
        }

        var view = new OperationView(Operation!, observation);
        return observation with
        {
            Reads = ServingReader.GetResults(observation.Set),
            WriteProbes = writeTester.GetResults(view),
        };
    }

    private async Task<(OperationObservation Observation, string Version)> ReadAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        if (InPlace is null)
        {
            return await ReadSetAsync(workload, cancellationToken);
        }

        Task<IReadOnlyDictionary<string, ServerUpdate>> updatesTask = ReadUpdatesAsync(
            InPlace,
            workload,
            cancellationToken
        );
        Task<(OperationObservation, string)> setTask = ReadSetAsync(workload, cancellationToken);
        await ((Task)setTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        long observedAt = Freshness.Now;

        IReadOnlyDictionary<string, ServerUpdate> updates = await updatesTask;
        (OperationObservation observation, string resourceVersion) = await setTask;
        if (!Freshness.IsFresh(observedAt))
        {
            (observation, resourceVersion) = await ReadSetAsync(workload, cancellationToken);
        }

        return (observation with { Updates = updates }, resourceVersion);
    }

    /// <summary>Observes the set without the slow parts: updates in place, comparisons, and probes.</summary>
    public async Task<(OperationObservation Observation, string Version)> ReadSetAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        using var readAhead = new ReadAhead(History, cancellationToken);
        Task<TemporarySelector[]> selectorsTask = new TemporarySelectorReader(cluster, workload).ReadAsync(
            cancellationToken
        );
        JsonElement json = await cluster.GetAsync(workload, cancellationToken);
        ObservedWorkload currentWorkload = WorkloadReader.ParseWorkload(json, workload.Kind) with
        {
            Scope = workload.Scope,
        };
        string target = workload.FullName;
        if (currentWorkload.Uid != workload.Uid)
        {
            throw new ConsulPetsException(
                ErrorId.PetSetWasReplaced,
                $"'{target}' was deleted and created again while the command ran.",
                Advice.Run("If your change still applies, retry. To check the new set", $"Get-ConsulPetSet"),
                target
            );
        }

        VotersReadAt = Freshness.Now;
        PetSetObservation set = await ObserveSetAsync(
            currentWorkload,
            ChooseQuestions(currentWorkload),
            cancellationToken
        );
        set = await neighborFinder.AddNeighborsAsync(set, cancellationToken);
        recentObservations.Add(set);
        PetSetObservation? confirmingObservation = FindEarlierObservation(set, OperationView.ConfirmationInterval);
        if (confirmingObservation is not null)
        {
            // This observation is old enough to confirm that a server is dead, so older ones are not needed.
            recentObservations.RemoveRange(0, recentObservations.IndexOf(confirmingObservation));
        }

        var observation = new OperationObservation
        {
            Set = set,
            EarlierSet = confirmingObservation,
            Selector = TemporarySelector.FindMostUrgent(await selectorsTask),
            CaughtUpServers = InPlaceRestartPrecondition.FindCaughtUpServers(
                FindEarlierObservation(set, InPlaceRestartPrecondition.Interval),
                set
            ),
            CountedAsUpdated = json.Count("status", "updatedReplicas"),
            TemplateHash = OperationAnnotation.ComputeHash(json.GetProperty("spec").GetProperty("template")),
            OnDelete = PlacementReader.ParseUpdateStrategy(json).IsOnDelete,
            PartitionBeforePause = RolloutPause.FindPreviousPartition(json),
            Autopilot = await ReadAutopilotAsync(set, cancellationToken),
            State = OperationAnnotation.Read(json.Annotations(), workload.Kind, target),
            Bootstrap =
                kind == OperationKind.Resize
                    ? await new ServerConfigMaps(cluster.Api).ReadBootstrapAsync(
                        currentWorkload,
                        json,
                        cancellationToken
                    )
                    : new([], null),
            LeavesOnTerminate = NeedsLeaveSetting(currentWorkload)
                ? await DoAllLeaveOnTerminateAsync(set, json, cancellationToken)
                : null,
            ReloadedConfigMap = reloadedMap,
        };
        if (Prerequisites is not null)
        {
            observation = await Prerequisites.AddAsync(observation, json, cancellationToken);
        }

        return (observation, json.ResourceVersion());
    }

    private ConsulReadOptions ChooseQuestions(ObservedWorkload workload)
    {
        bool removesDeadServers =
            workload.Kind == PetSetKind.DaemonSet
            || kind is OperationKind.Resize or OperationKind.Suspend or OperationKind.Resume or OperationKind.Reset;
        ConsulReadOptions questions = removesDeadServers ? AskEveryAgent : AskLeader;
        return questions with { EveryServer = IsRestartingInPlace() };
    }

    private bool IsRestartingInPlace()
    {
        if (InPlace is null || recentObservations.Count == 0)
        {
            return false;
        }

        PetSetObservation lastObservation = recentObservations[^1];
        return lastObservation.Pods.Any(pod => pod.WasSignaledRecently(lastObservation.ObservedAt));
    }

    private bool NeedsLeaveSetting(ObservedWorkload workload) =>
        kind is OperationKind.Resize or OperationKind.Suspend
        || workload.Replicas == 2
        || comparer.LacksMemory
        || comparer.MeshIsChanging;

    private async Task<PetSetObservation> ObserveSetAsync(
        ObservedWorkload workload,
        ConsulReadOptions questions,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await cluster.Observer.ObserveAsync(workload, questions, cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId == ErrorId.ConsulPermissionDenied && CanBeLoadingTokens(workload))
        {
            throw new ConsulPetsException(
                ErrorId.TokenNotYetValid,
                exception.Message,
                exception.Advice,
                exception.Target,
                exception
            );
        }
    }

    // After its restart, a single server denies the user's token until it has applied its log.
    private bool CanBeLoadingTokens(ObservedWorkload workload)
    {
        if (ServingReader is null || workload.Replicas != 1 || recentObservations.Count == 0)
        {
            return false;
        }

        return cluster.Clock.GetUtcNow() - recentObservations[^1].ObservedAt < UnknownToken.MaxReplicationDelay;
    }

    private async Task<IReadOnlyDictionary<string, ServerUpdate>> ReadUpdatesAsync(
        InPlaceReader reader,
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        if (recentObservations.LastOrDefault()?.Pods is not { } pods)
        {
            pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
            reader.ForgetChanged(pods);
        }

        return await reader.ReadAsync(workload, pods, cancellationToken);
    }

    // Returns the latest observation that is old enough.
    private PetSetObservation? FindEarlierObservation(PetSetObservation set, TimeSpan minAge) =>
        recentObservations.LastOrDefault(observation => set.ObservedAt - observation.ObservedAt >= minAge);

    // Each agent is asked once, because servers can have different configurations during an update. Returns null if an
    // agent does not respond.
    private async Task<bool?> DoAllLeaveOnTerminateAsync(
        PetSetObservation set,
        JsonElement workloadJson,
        CancellationToken cancellationToken
    )
    {
        // The next observation does not need these requests.
        ReadAhead.DiscardPrefetchedResponses();
        reloadedMap = null;
        if (workloadJson.PodSpec().Count("terminationGracePeriodSeconds") < MinGracePeriodSeconds)
        {
            return false;
        }

        // If an update turns the setting on, the new Pods do not show how their predecessors have stopped.
        if (
            kind is OperationKind.Update or OperationKind.Undo
            && comparer.LacksMemory
            && leaveSettingsByUid.ContainsValue(false)
        )
        {
            return false;
        }

        bool isKnown = set.Pods.Count > 0;
        foreach (ObservedPod pod in set.Pods)
        {
            if (!leaveSettingsByUid.TryGetValue(pod.Uid, out bool? leavesOnTerminate) && pod.Running)
            {
                leavesOnTerminate = await cluster.TryAsync(pod.Name, () =>
                    ReadLeaveOnTerminateAsync(set.Workload, workloadJson, pod, cancellationToken)
                );
                if (leavesOnTerminate is not null)
                {
                    leaveSettingsByUid[pod.Uid] = leavesOnTerminate;
                }
            }

            if (leavesOnTerminate == false)
            {
                return false;
            }

            isKnown &= leavesOnTerminate is not null;
        }

        return isKnown ? true : null;
    }

    // After a reload, a server reports the value in its files, but keeps the one from its start
    // (hashicorp/consul#18681). A manual reload is not detected.
    private async Task<bool?> ReadLeaveOnTerminateAsync(
        ObservedWorkload workload,
        JsonElement workloadJson,
        ObservedPod pod,
        CancellationToken cancellationToken
    )
    {
        (bool? leavesOnTerminate, bool reloadsFiles) = await cluster
            .Agent(workload, pod)
            .ReadLeaveAndReloadSettingsAsync(cancellationToken);
        if (!reloadsFiles)
        {
            return leavesOnTerminate;
        }

        JsonElement? livePod = await cluster.Api.FindInListAsync(
            KubernetesResource.Pods,
            workload.Namespace,
            pod.Name,
            cancellationToken
        );
        if (livePod is not { } json)
        {
            return leavesOnTerminate;
        }

        MountedFiles files = await MountedFiles.ReadAsync(
            cluster,
            workload,
            workloadJson.Template(),
            [json],
            null,
            cancellationToken
        );
        if (files.FindEditedMap(json, "leave_on_terminate") is { } map)
        {
            reloadedMap = map;
            cluster.OnVerbose?.Invoke(
                $"{pod.Name} might have reloaded its files, so the value of 'leave_on_terminate' that it "
                    + "reports may not be in effect."
            );
            return null;
        }

        return leavesOnTerminate;
    }

    private async Task<AutopilotSettings?> ReadAutopilotAsync(
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        if (set.Consul?.Leader is null)
        {
            return null;
        }

        return await cluster.TryAsync("cannot read Autopilot's configuration", async () =>
        {
            AutopilotConfiguration configuration = await cluster
                .Agent(set)
                .ReadAutopilotConfigurationAsync(stale: false, cancellationToken);
            return configuration.PlannerSettings;
        });
    }
}
