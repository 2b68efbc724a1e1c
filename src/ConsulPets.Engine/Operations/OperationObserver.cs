using System.Text.Json;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Observes what the planner of an operation needs: the set, Autopilot's settings, and the operation's state.
/// </summary>
internal sealed class OperationObserver(ClusterConnection cluster, OperationKind kind, DataComparer? shared = null)
{
    // A server needs 6 to 15 s to leave (hashicorp/consul, agent/consul/server.go, Leave). If its Pod is killed before,
    // it has not left.
    private const int ShortestGracePeriod = 15;

    // Operations that remove dead servers need the view of every agent.
    private static readonly ConsulQuestions EveryAgent = new(EveryAgent: true, Leader: true);
    private static readonly ConsulQuestions AndLeader = new(Leader: true);

    private readonly NeighborFinder neighbors = new(cluster);
    private readonly DataComparer comparer = shared ?? new(cluster);
    private readonly WriteTester writes = new(cluster);
    private readonly List<PetSetObservation> earlier = [];
    private readonly Dictionary<string, bool?> leaves = new(StringComparer.Ordinal);
    private string? reloadedMap;

    /// <summary>The requests of the last observation, which the next one sends at once.</summary>
    public ReadHistory History { get; private init; } = new();

    /// <summary>Reads what a stopped server needs to return. Null if the operation does not continue.</summary>
    public ReturnReader? Returns { get; init; }

    /// <summary>Null if all servers get new Pods.</summary>
    public InPlaceReader? InPlace { get; init; }

    /// <summary>The operation whose servers are compared. Null for no comparison.</summary>
    private OperationRequest? Operation { get; init; }

    /// <summary>Null to send no ordinary reads, and to try no writes.</summary>
    private ServingReader? Serving { get; init; }

    /// <summary>Returns the observer with everything that the planner needs to continue an operation.</summary>
    /// <param name="planned">
    /// The requests of the plan, for its run. Only a run finds out whether the servers serve.
    /// </param>
    public static OperationObserver For(
        ClusterConnection cluster,
        OperationRequest operation,
        PreparedTemplate? template,
        InPlaceReader inPlace,
        DataComparer comparer,
        ReadHistory? planned = null
    ) =>
        new(cluster, operation.Kind, comparer)
        {
            Returns = new ReturnReader(cluster, operation, template?.Template)
            {
                CreatedConfigMap = template?.ConfigMap?.Name(),
            },
            InPlace = operation.InPlace ? inPlace : null,
            Operation = operation,
            History = planned ?? new(),
            Serving =
                planned is not null && ServingGate.IsNeeded(operation)
                    ? new(cluster) { TriesConnections = operation.LimitsConnections }
                    : null,
        };

    /// <returns>The observation, and the workload's <c>resourceVersion</c>, which a write must specify.</returns>
    public async Task<(OperationObservation Observation, string Version)> ObserveAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        (OperationObservation observation, string version) = await ReadAsync(workload, cancellationToken);
        bool compares = Operation is not null && SameData.IsNeeded(new OperationView(Operation, observation));
        bool[] tookLong = await Task.WhenAll(
            compares ? comparer.CompareAsync(observation.Set, cancellationToken) : Task.FromResult(false),
            Serving?.AskAsync(observation.Set, cancellationToken) ?? Task.FromResult(false)
        );
        bool writesTookLong =
            Serving is not null && await writes.TryAsync(new(Operation!, WithServing(observation)), cancellationToken);
        if (tookLong.Contains(true) || writesTookLong)
        {
            (observation, version) = await ReadAsync(workload, cancellationToken);
        }

        return (WithServing(observation) with { Data = compares ? comparer.For(observation.Set) : null }, version);
    }

    private OperationObservation WithServing(OperationObservation observation)
    {
        if (Serving is null)
        {
            return observation;
        }

        var view = new OperationView(Operation!, observation);
        return observation with { Reads = Serving.For(observation.Set), WriteTrials = writes.For(view) };
    }

    private async Task<(OperationObservation Observation, string Version)> ReadAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        // This can take long, so it comes before everything that must be fresh.
        IReadOnlyDictionary<string, ServerUpdate>? updates = InPlace is null
            ? null
            : await UpdatesAsync(InPlace, workload, cancellationToken);
        using var ahead = new ReadAhead(History, cancellationToken);
        Task<TemporarySelector?> selector = new ClientServices(cluster, workload).TemporaryAsync(cancellationToken);
        JsonElement json = await cluster.GetAsync(workload, cancellationToken);
        ObservedWorkload now = WorkloadReader.Workload(json, workload.Kind) with { Scope = workload.Scope };
        string target = workload.FullName;
        if (now.Uid != workload.Uid)
        {
            throw new ConsulPetsException(
                ErrorId.PetSetWasReplaced,
                $"'{target}' was deleted and created again while the command ran.",
                Advice.Run("If your change still applies, retry. To check the new set", $"Get-ConsulPetSet"),
                target
            );
        }

        ConsulQuestions questions =
            now.Kind == PetSetKind.DaemonSet
            || kind is OperationKind.Resize or OperationKind.Suspend or OperationKind.Resume or OperationKind.Reset
                ? EveryAgent
                : AndLeader;
        bool isRestarting =
            InPlace is not null
            && earlier.LastOrDefault() is { } last
            && last.Pods.Any(pod => pod.WasSignaledLately(last.Taken));
        PetSetObservation set = await ObserveSetAsync(
            now,
            questions with
            {
                EveryServer = isRestarting,
            },
            cancellationToken
        );
        set = await neighbors.AddAsync(set, cancellationToken);
        var observation = new OperationObservation
        {
            Set = set,
            Earlier = Remember(set),
            Updates = updates,
            Selector = await selector,
            Following = InPlaceReturn.Following(
                earlier.LastOrDefault(candidate => set.Taken - candidate.Taken >= InPlaceReturn.Interval),
                set
            ),
            CountedAsUpdated = json.Count("status", "updatedReplicas"),
            TemplateHash = OperationAnnotation.HashOf(json.GetProperty("spec").GetProperty("template")),
            OnDelete = PlacementReader.Update(json).IsOnDelete,
            PartitionBeforePause = RolloutPause.PreviousPartition(json),
            Autopilot = await AutopilotAsync(set, cancellationToken),
            State = OperationAnnotation.Read(json.Annotations(), workload.Kind, target),
            Bootstrap =
                kind == OperationKind.Resize
                    ? await new ServerConfigMaps(cluster.Api).BootstrapAsync(now, json, cancellationToken)
                    : new([], null),
            LeavesOnTerminate =
                kind is OperationKind.Resize or OperationKind.Suspend
                || now.Replicas == 2
                || comparer.LacksMemory
                || comparer.MeshIsChanging
                    ? await LeavesOnTerminateAsync(set, json, cancellationToken)
                    : null,
            ReloadedConfigMap = reloadedMap,
        };
        observation = Returns is null ? observation : await Returns.AddAsync(observation, json, cancellationToken);
        return (observation, json.ResourceVersion());
    }

    private async Task<PetSetObservation> ObserveSetAsync(
        ObservedWorkload workload,
        ConsulQuestions questions,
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

    // After its restart, an only server denies the user's token until it has applied its log.
    private bool CanBeLoadingTokens(ObservedWorkload workload)
    {
        if (Serving is null || workload.Replicas != 1 || earlier.Count == 0)
        {
            return false;
        }

        return cluster.Clock.GetUtcNow() - earlier[^1].Taken < UnknownToken.LongestDelay;
    }

    private async Task<IReadOnlyDictionary<string, ServerUpdate>> UpdatesAsync(
        InPlaceReader reader,
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        if (earlier.LastOrDefault()?.Pods is not { } pods)
        {
            pods = await cluster.Observer.PodsAsync(workload, cancellationToken);
            reader.ForgetChanged(pods);
        }

        return await reader.ReadAsync(workload, pods, cancellationToken);
    }

    // Returns the latest observation that is old enough to confirm that a server is dead.
    private PetSetObservation? Remember(PetSetObservation set)
    {
        earlier.Add(set);
        PetSetObservation? second = earlier.LastOrDefault(candidate =>
            set.Taken - candidate.Taken >= OperationView.ConfirmationInterval
        );
        if (second is not null)
        {
            earlier.RemoveRange(0, earlier.IndexOf(second));
        }

        return second;
    }

    // Each agent is asked once, because servers can have different configurations during an update. Returns null if an
    // agent does not respond.
    private async Task<bool?> LeavesOnTerminateAsync(
        PetSetObservation set,
        JsonElement live,
        CancellationToken cancellationToken
    )
    {
        // The next observation does not need these requests.
        ReadAhead.End();
        reloadedMap = null;
        if (live.PodSpec().Count("terminationGracePeriodSeconds") < ShortestGracePeriod)
        {
            return false;
        }

        // If an update turns the setting on, the new Pods do not show how their predecessors have stopped.
        if (kind is OperationKind.Update or OperationKind.Undo && comparer.LacksMemory && leaves.ContainsValue(false))
        {
            return false;
        }

        bool isKnown = set.Pods.Count > 0;
        foreach (ObservedPod pod in set.Pods)
        {
            if (!leaves.TryGetValue(pod.Uid, out bool? isLeaving))
            {
                isLeaving = pod.Running
                    ? await cluster.TryAsync(pod.Name, () => LeavesAsync(set.Workload, live, pod, cancellationToken))
                    : null;
                if (isLeaving is not null)
                {
                    leaves[pod.Uid] = isLeaving;
                }
            }

            if (isLeaving == false)
            {
                return false;
            }

            isKnown &= isLeaving is not null;
        }

        return isKnown ? true : null;
    }

    // After a reload, a server reports the value in its files, but keeps the one from its start
    // (hashicorp/consul#18681). A manual reload is not detected.
    private async Task<bool?> LeavesAsync(
        ObservedWorkload workload,
        JsonElement live,
        ObservedPod pod,
        CancellationToken cancellationToken
    )
    {
        (bool? leavesOnTerminate, bool reloads) = await cluster
            .Agent(workload, pod)
            .LeavingAndReloadingAsync(cancellationToken);
        if (
            !reloads
            || await cluster.Api.FindInListAsync(
                KubernetesResource.Pods,
                workload.Namespace,
                pod.Name,
                cancellationToken
            )
                is not { } json
        )
        {
            return leavesOnTerminate;
        }

        MountedFiles files = await MountedFiles.ReadAsync(
            cluster,
            workload,
            live.Template(),
            [json],
            null,
            cancellationToken
        );
        if (files.MapThatMayHaveChanged(json, "leave_on_terminate") is { } map)
        {
            reloadedMap = map;
            cluster.OnDetail?.Invoke(
                $"{pod.Name} might have reloaded its files, so the value of 'leave_on_terminate' that it "
                    + "reports may not be in effect."
            );
            return null;
        }

        return leavesOnTerminate;
    }

    private async Task<AutopilotSettings?> AutopilotAsync(PetSetObservation set, CancellationToken cancellationToken) =>
        set.Consul is { Leader: not null }
            ? await cluster.TryAsync("cannot read Autopilot's configuration", async () =>
                (await cluster.Agent(set).AutopilotConfigurationAsync(stale: false, cancellationToken)).ForQuorum
            )
            : null;
}
