using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// Observes pet sets. An observation needs the same number of requests for any size: the workload, its Pods, its
/// PersistentVolumeClaims, and four to one Consul agent.
/// </summary>
internal sealed partial class PetSetObserver(ClusterConnection cluster)
{
    /// <summary>Returns the StatefulSets and DaemonSets that run Consul servers.</summary>
    public async Task<IReadOnlyList<ObservedWorkload>> FindWorkloadsAsync(
        string? namespaceName,
        string? name,
        CancellationToken cancellationToken
    )
    {
        var finder = new WorkloadFinder(cluster.Api, cluster.OnVerbose);
        IReadOnlyList<(ObservedWorkload Workload, ConsulRole Role)> matches = await finder.FindAsync(
            namespaceName,
            name,
            cancellationToken
        );
        return
        [
            .. matches.Where(static match => match.Role == ConsulRole.Server).Select(static match => match.Workload),
        ];
    }

    /// <summary>Returns the StatefulSet or DaemonSet with a name. The StatefulSet takes precedence.</summary>
    public async Task<ObservedWorkload> GetWorkloadAsync(
        string namespaceName,
        string name,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedWorkload> workloads = await FindWorkloadsAsync(namespaceName, name, cancellationToken);
        if (workloads.Count == 0)
        {
            throw await ExplainMissingSetAsync(namespaceName, name, cancellationToken);
        }

        return workloads[0];
    }

    /// <summary>Returns the error for a set that was not found. A workload with this name can exist.</summary>
    public async Task<ConsulPetsException> ExplainMissingSetAsync(
        string? namespaceName,
        string name,
        CancellationToken cancellationToken
    )
    {
        var finder = new WorkloadFinder(cluster.Api, cluster.OnVerbose);
        IReadOnlyList<(ObservedWorkload Workload, ConsulRole Role)> matches = await finder.FindAsync(
            namespaceName,
            name,
            cancellationToken
        );
        if (matches.Count > 0)
        {
            (ObservedWorkload workload, ConsulRole role) = matches[0];
            return await new MissingSetExplainer(cluster, workload.Namespace).ExplainNotServersAsync(
                workload,
                role,
                cancellationToken
            );
        }

        IReadOnlyList<ObservedWorkload> otherSets = await FindWorkloadsAsync(namespaceName, null, cancellationToken);
        if (otherSets.FirstOrDefault(set => set.Release == name) is { } releaseSet)
        {
            return new(
                ErrorId.PetSetNotFound,
                $"'{name}' is a Helm release. The name of its pet set is '{releaseSet.Name}'.",
                Advice
                    .Run("Specify this name. To show the set", $"Get-ConsulPetSet {releaseSet.Name}")
                    .Format(releaseSet.Scope),
                $"{releaseSet.Namespace}/{name}"
            );
        }

        ObservedWorkload? owner = otherSets.FirstOrDefault(set => set.CanHaveServer(name));
        ConsulPetsException notFound = owner is not null
            ? new ConsulPetsException(
                ErrorId.PetSetNotFound,
                $"'{name}' is a server of the pet set '{owner.Name}'. The command needs a whole pet set.",
                "For one server, use Get-ConsulPet, Restart-ConsulPet, Reset-ConsulPet, "
                    + "Move-ConsulLeader -To, or Test-ConsulQuorum -Without.",
                $"{owner.Namespace}/{name}"
            )
            : CreateNotFoundError(namespaceName, name, otherSets.Select(static set => set.Name));
        if (namespaceName is null)
        {
            return notFound;
        }

        var explainer = new MissingSetExplainer(cluster, namespaceName);
        notFound = await explainer.FindNamespaceErrorAsync(notFound.Target, cancellationToken)
            ?? await explainer.FindDeploymentErrorAsync(name, cancellationToken)
            ?? await cluster.FindReleaseError(namespaceName, otherSets.Count == 0 ? null : name, cancellationToken)
            ?? await explainer.FindLeftoverErrorAsync(name, notFound, cancellationToken)
            ?? (otherSets.Count == 0 ? await explainer.FindExternalServersErrorAsync(cancellationToken) : null)
            ?? notFound;
        return await new StatefulSetCopy(cluster, namespaceName, name).CreateNotFoundErrorAsync(
            notFound,
            cancellationToken
        );
    }

    /// <summary>Returns the names of the Pods of one set, or of all sets in a namespace.</summary>
    public async Task<IReadOnlyList<string>> ReadPodNamesAsync(
        string namespaceName,
        string? set,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedWorkload> workloads = await FindWorkloadsAsync(namespaceName, set, cancellationToken);
        IReadOnlyList<ObservedPod>[] pods = await Task.WhenAll(
            workloads.Select(workload => ReadPodsAsync(workload, cancellationToken))
        );
        return [.. pods.SelectMany(static list => list).Select(static pod => pod.Name)];
    }

    public async Task<ObservedWorkload> ReadAgainAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        JsonElement json = await cluster.Api.FindAsync(
            KubernetesResource.FromKind(workload.Kind),
            workload.Namespace,
            workload.Name,
            cancellationToken
        ) ?? throw CreateNotFoundError(workload.Namespace, workload.Name);
        return WorkloadReader.ParseWorkload(json, workload.Kind) with { Scope = workload.Scope };
    }

    /// <summary>Observes a workload that was just read.</summary>
    public async Task<PetSetObservation> ObserveAsync(
        ObservedWorkload workload,
        ConsulReadOptions questions,
        CancellationToken cancellationToken
    )
    {
        cluster.OnUsed?.Invoke(workload);
        Task<(IReadOnlyList<ObservedClaim> Claims, ConsulPetsException? Refusal)> claimsTask = CatchDenialAsync(
            ReadClaimsAsync(workload, cancellationToken),
            [],
            questions
        );
        IReadOnlyList<ObservedPod> pods = await ReadPodsAsync(workload, cancellationToken);
        IEnumerable<ConsulClient> agents = OrderForQueries(pods).Select(pod => cluster.Agent(workload, pod));
        Task<((ObservedConsul? View, ConsulPetsException? Failure) Answer, ConsulPetsException? Refusal)> consulTask =
            CatchDenialAsync(
                ConsulObserver.AskAnyAsync(agents, questions, cluster.OnVerbose, cancellationToken),
                default,
                questions
            );
        await Task.WhenAll(claimsTask, consulTask);
        (IReadOnlyList<ObservedClaim> templateClaims, ConsulPetsException? claimsRefusal) = await claimsTask;
        ((ObservedConsul? view, ConsulPetsException? failure), ConsulPetsException? consulRefusal) = await consulTask;

        // A server that is not alive for the others can be alone, and then only it knows that. So its own view does not
        // count here.
        bool canBeIsolated =
            questions.Leader
            && view is not null
            && pods.Any(pod =>
                pod is { Running: true, Deleting: false }
                && ServerMatcher.MatchMember(pod, view.Members) is not { Status: ConsulMemberStatus.Alive }
            );
        if (view is not null && questions.EveryAgent)
        {
            IEnumerable<ConsulClient> otherAgents = OrderForQueries(pods)
                .Where(pod => pod.Name != view.AnsweredBy)
                .Select(pod => cluster.Agent(workload, pod));
            view = await ConsulObserver.MergeMembersAsync(
                view,
                otherAgents,
                questions,
                cluster.OnVerbose,
                cancellationToken
            );
        }

        if (view is not null && questions.Leader)
        {
            view = view with
            {
                ReportedAsLeavingByLeader = await AskLeaderForLeavingMembersAsync(
                    workload,
                    pods,
                    view,
                    cancellationToken
                ),
            };
        }

        bool shouldAskEachServer = questions.EveryServer || canBeIsolated || view is not { HasLeader: true };
        IReadOnlyList<ObservedServer> servers = shouldAskEachServer
            ? await ReadServersAsync(workload, pods, cancellationToken)
            : [];
        string? tokenProblem = cluster.Route?.FindTokenProblem(workload);
        view = UnknownToken.MarkDeniedIfOverdue(view, servers, pods, tokenProblem, cluster.Clock.GetUtcNow());
        string noConsulReason = pods.Count == 0 ? "there are no Pods" : "no Consul server runs yet";
        return new PetSetObservation
        {
            ObservedAt = cluster.Clock.GetUtcNow(),
            Context = cluster.Api.Connection.Context,
            KubeConfig = cluster.Api.Connection.Choice.KubeConfig,
            Workload = workload,
            Pods = view is null ? pods : await IdentifyAsync(workload, pods, view, cancellationToken),
            Claims =
                workload.ClaimTemplates.Count > 0
                    ? templateClaims
                    : await ReadNamedClaimsAsync(workload, pods, cancellationToken),
            ClaimsRefusal = ToFailure(claimsRefusal),
            Consul = view,
            Servers = servers,
            Settings = VisibleSettings.CreateDeferred(cluster.Api.Connection, workload),
            ConsulRefusal = ToFailure(consulRefusal),
            ConsulFailure = ToFailure(failure),
            TokenProblem = tokenProblem,
            WithheldToken = cluster.Route?.FindWithheldToken(workload),
            ConsulProblem = view is null ? (failure ?? consulRefusal)?.Message ?? noConsulReason : null,
        };
    }

    public async Task<PetSetObservation> ObserveAgainAsync(
        ObservedWorkload workload,
        ConsulReadOptions questions,
        CancellationToken cancellationToken
    )
    {
        ObservedWorkload latestWorkload = await ReadAgainAsync(workload, cancellationToken);
        return await ObserveAsync(latestWorkload, questions, cancellationToken);
    }

    /// <summary>
    /// Returns the Pods that run, with the ready ones first, then the oldest, because an agent knows only what happened
    /// since its start.
    /// </summary>
    public static IEnumerable<ObservedPod> OrderForQueries(IReadOnlyList<ObservedPod> pods) =>
        pods.Where(static pod => pod.Running).OrderBy(GetQueryRank).ThenBy(static pod => pod.StartedAt);

    private static int GetQueryRank(ObservedPod pod) =>
        pod switch
        {
            { Ready: true, Deleting: false } => 0,
            { Ready: true } => 1,
            { Deleting: false } => 2,
            _ => 3,
        };

    public async Task<IReadOnlyList<ObservedServer>> ReadServersAsync(
        ObservedWorkload workload,
        IReadOnlyList<ObservedPod> pods,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<Task<ObservedServer?>> reads = pods.Where(static pod => pod is { Running: true, Deleting: false })
            .Select(pod =>
                cluster.TryAsync(pod.Name, () => cluster.Agent(workload, pod).ReadServerAsync(cancellationToken))
            );
        ObservedServer?[] servers = await Task.WhenAll(reads);
        return [.. servers.OfType<ObservedServer>()];
    }

    private async Task<IReadOnlyList<string>> AskLeaderForLeavingMembersAsync(
        ObservedWorkload workload,
        IReadOnlyList<ObservedPod> pods,
        ObservedConsul view,
        CancellationToken cancellationToken
    )
    {
        ObservedPod? pod = pods.FirstOrDefault(pod =>
            pod.Running && ServerMatcher.MatchMember(pod, view.Members)?.NodeId == view.Leader?.Id
        );
        if (view.Leader is null || pod is null)
        {
            return [];
        }

        IReadOnlyList<ObservedMember>? members =
            pod.Name == view.AnsweredBy
                ? view.Members
                : await cluster.TryAsync(pod.Name, async () =>
                    (await cluster.Agent(workload, pod).ReadMembersAsync(wan: false, cancellationToken)).Members
                );
        return
        [
            .. (members ?? [])
                .Where(static member => member.Status == ConsulMemberStatus.Leaving)
                .Select(static member => member.Name),
        ];
    }

    public async Task<IReadOnlyList<ObservedPod>> ReadPodsAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> pods = await cluster.Api.ListAsync(
            KubernetesResource.Pods,
            workload.Namespace,
            workload.Selector,
            null,
            cancellationToken
        );
        IEnumerable<JsonElement> podsOfSet = pods.Where(BelongsToSet)
            .OrderBy(KubernetesJson.Name, PodNameComparer.Instance);
        return await Task.WhenAll(podsOfSet.Select(ReadPodAsync));

        bool BelongsToSet(JsonElement pod) =>
            WorkloadReader.FindOwnerUid(pod) is { } ownerUid ? ownerUid == workload.Uid : CanBeAdopted(pod, workload);

        async Task<ObservedPod> ReadPodAsync(JsonElement pod)
        {
            ApiPorts ports = await ApiPorts.ReadAsync(
                cluster,
                workload.Namespace,
                pod.Find("spec") ?? default,
                cancellationToken
            );
            return WorkloadReader.ParsePod(pod) with { ConsulPort = ports.Port, TlsPort = ports.Tls };
        }
    }

    // A moment after a StatefulSet was replaced, its Pods have no owner yet.
    private static bool CanBeAdopted(JsonElement pod, ObservedWorkload workload) =>
        workload.Kind == PetSetKind.StatefulSet && PodNaming.ParseOrdinal(pod.Name(), workload.Name) is not null;

    // A Pod is matched to its member by name or address. In two cases, only the Pod's own agent knows its member.
    // First, neither matches, because the agent has another node name and advertises another address. Second, the
    // member has another address, because the Pod was just replaced.
    private async Task<IReadOnlyList<ObservedPod>> IdentifyAsync(
        ObservedWorkload workload,
        IReadOnlyList<ObservedPod> pods,
        ObservedConsul view,
        CancellationToken cancellationToken
    )
    {
        bool hasUnmatchedMember = view.Members.Any(member =>
            member is { IsServer: true, Status: ConsulMemberStatus.Alive }
            && !pods.Any(pod => ServerMatcher.MatchMember(pod, view.Members) == member)
        );
        bool NeedsIdentification(ObservedPod pod)
        {
            if (!pod.Running)
            {
                return false;
            }

            ObservedMember? member = ServerMatcher.MatchMember(pod, view.Members);
            return member is null ? hasUnmatchedMember : ServerMatcher.NeedsConfirmation(pod, member);
        }

        return await Task.WhenAll(
            pods.Select(async pod =>
                NeedsIdentification(pod) ? await IdentifyAsync(workload, pod, cancellationToken) : pod
            )
        );
    }

    private async Task<ObservedPod> IdentifyAsync(
        ObservedWorkload workload,
        ObservedPod pod,
        CancellationToken cancellationToken
    )
    {
        try
        {
            (string? nodeId, string? address) = await cluster.Agent(workload, pod).ReadIdentityAsync(cancellationToken);
            return pod with { AgentNodeId = nodeId ?? string.Empty, AgentAddress = address };
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            cluster.OnVerbose?.Invoke($"{pod.Name}: {exception.Message}");

            // Without the permission to ask the agent, the name must be enough.
            return exception.Kind == ErrorKind.PermissionDenied ? pod : pod with { AgentNodeId = string.Empty };
        }
    }

    // Unlike TolerantRead, this returns a fallback value together with the denial, so that the observation continues.
    private static async Task<(T Answer, ConsulPetsException? Refusal)> CatchDenialAsync<T>(
        Task<T> call,
        T fallback,
        ConsulReadOptions questions
    )
    {
        try
        {
            return (await call, null);
        }
        catch (ConsulPetsException refusal)
            when (questions.ToleratesRefusal && refusal is { Kind: ErrorKind.PermissionDenied, EndsCommand: false })
        {
            return (fallback, refusal);
        }
    }

    [return: System.Diagnostics.CodeAnalysis.NotNullIfNotNull(nameof(failure))]
    public static ObservedFailure? ToFailure(ConsulPetsException? failure) =>
        failure is null ? null : new ObservedFailure(failure.ErrorId, failure.Message, failure.Advice);

    public static ConsulPetsException CreateNotFoundError(
        string? namespaceName,
        string name,
        IEnumerable<string>? existingNames = null
    )
    {
        string location = namespaceName is null ? "The cluster" : $"Namespace '{namespaceName}'";
        return new ConsulPetsException(
            ErrorId.PetSetNotFound,
            $"{location} has no StatefulSet or DaemonSet '{name}' that runs Consul servers."
                + Spelling.DidYouMean(name, existingNames ?? []),
            Advice.Run("To list all pet sets", $"Get-ConsulPetSet -AllNamespaces"),
            namespaceName is null ? name : $"{namespaceName}/{name}"
        );
    }
}
