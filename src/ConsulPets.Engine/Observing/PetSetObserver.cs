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
    ) =>
        [
            .. (
                await new WorkloadFinder(cluster.Api, cluster.OnDetail).FindAsync(
                    namespaceName,
                    name,
                    cancellationToken
                )
            )
                .Where(static found => found.Role == ConsulRole.Server)
                .Select(static found => found.Workload),
        ];

    /// <summary>Returns the StatefulSet or DaemonSet with a name. The StatefulSet takes precedence.</summary>
    public async Task<ObservedWorkload> GetWorkloadAsync(
        string namespaceName,
        string name,
        CancellationToken cancellationToken
    ) =>
        (await FindWorkloadsAsync(namespaceName, name, cancellationToken)).FirstOrDefault()
        ?? throw await MissingAsync(namespaceName, name, cancellationToken);

    /// <summary>Returns the error for a set that was not found. A workload with this name can exist.</summary>
    public async Task<ConsulPetsException> MissingAsync(
        string? namespaceName,
        string name,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<(ObservedWorkload Workload, ConsulRole Role)> found = await new WorkloadFinder(
            cluster.Api,
            cluster.OnDetail
        ).FindAsync(namespaceName, name, cancellationToken);
        IReadOnlyList<ObservedWorkload> others =
            found.Count == 0 ? await FindWorkloadsAsync(namespaceName, null, cancellationToken) : [];
        if (others.FirstOrDefault(set => set.Release == name) is { } released)
        {
            return new(
                ErrorId.PetSetNotFound,
                $"'{name}' is a Helm release. The name of its pet set is '{released.Name}'.",
                Advice
                    .Run("Specify this name. To show the set", $"Get-ConsulPetSet {released.Name}")
                    .In(released.Scope),
                $"{released.Namespace}/{name}"
            );
        }

        ConsulPetsException notFound =
            found is [(var workload, var role), ..] ? WorkloadFinder.NotServers(workload, role)
            : others.FirstOrDefault(set => PetName.CanBelongTo(name, set)) is { } owner
                ? new(
                    ErrorId.PetSetNotFound,
                    $"'{name}' is a server of the pet set '{owner.Name}'. The command needs a whole pet set.",
                    "For one server, use Get-ConsulPet, Restart-ConsulPet, Reset-ConsulPet, "
                        + "Move-ConsulLeader -To, or Test-ConsulQuorum -Without.",
                    $"{owner.Namespace}/{name}"
                )
            : NotFound(namespaceName, name, others.Select(static set => set.Name));
        if (namespaceName is null || found.Count > 0)
        {
            return notFound;
        }

        notFound = await WorkloadFinder.DeploymentAsync(cluster, namespaceName, name, cancellationToken) ?? notFound;
        return await new StatefulSetCopy(cluster, namespaceName, name).MissingAsync(notFound, cancellationToken);
    }

    /// <summary>Returns the names of the Pods of one set, or of all sets in a namespace.</summary>
    public async Task<IReadOnlyList<string>> PetNamesAsync(
        string namespaceName,
        string? set,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedWorkload> workloads = await FindWorkloadsAsync(namespaceName, set, cancellationToken);
        IReadOnlyList<ObservedPod>[] pods = await Task.WhenAll(
            workloads.Select(workload => PodsAsync(workload, cancellationToken))
        );
        return [.. pods.SelectMany(static list => list).Select(static pod => pod.Name)];
    }

    public async Task<ObservedWorkload> ReadAgainAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        JsonElement found = await cluster.Api.FindAsync(
            KubernetesResource.Of(workload.Kind),
            workload.Namespace,
            workload.Name,
            cancellationToken
        ) ?? throw NotFound(workload.Namespace, workload.Name);
        return WorkloadReader.Workload(found, workload.Kind) with { Scope = workload.Scope };
    }

    /// <summary>Observes a workload that was just read.</summary>
    public async Task<PetSetObservation> ObserveAsync(
        ObservedWorkload workload,
        ConsulQuestions questions,
        CancellationToken cancellationToken
    )
    {
        cluster.OnUsed?.Invoke(workload);
        Task<(IReadOnlyList<ObservedClaim> Claims, ConsulPetsException? Refusal)> claims = TolerantAsync(
            ClaimsAsync(workload, cancellationToken),
            [],
            questions
        );
        IReadOnlyList<ObservedPod> pods = await PodsAsync(workload, cancellationToken);
        Task<((ObservedConsul? View, ConsulPetsException? Failure) Answer, ConsulPetsException? Refusal)> consul =
            TolerantAsync(
                ConsulObserver.AskAnyAsync(
                    AskingOrder(pods).Select(pod => cluster.Agent(workload, pod)),
                    questions,
                    cluster.OnDetail,
                    cancellationToken
                ),
                default,
                questions
            );
        await Task.WhenAll(claims, consul);
        (IReadOnlyList<ObservedClaim> known, ConsulPetsException? claimsRefusal) = await claims;
        ((ObservedConsul? view, ConsulPetsException? failure), ConsulPetsException? consulRefusal) = await consul;

        // A server that is not alive for the others can be alone, and then only it knows that. So its own view does not
        // count here.
        bool canBeAlone =
            questions.Leader
            && view is not null
            && pods.Any(pod =>
                pod is { Running: true, Deleting: false }
                && ServerMatcher.MemberFor(pod, view.Members) is not { Status: ConsulMemberStatus.Alive }
            );
        if (view is not null && questions.EveryAgent)
        {
            IEnumerable<ConsulClient> others = AskingOrder(pods)
                .Where(pod => pod.Name != view.AnsweredBy)
                .Select(pod => cluster.Agent(workload, pod));
            view = await ConsulObserver.AddOthersAsync(view, others, questions, cluster.OnDetail, cancellationToken);
        }

        if (view is not null && questions.Leader)
        {
            view = view with { LeavingToLeader = await LeavingToLeaderAsync(workload, pods, view, cancellationToken) };
        }

        IReadOnlyList<ObservedServer> servers =
            questions.EveryServer || canBeAlone || view is not { HasLeader: true }
                ? await ServersAsync(workload, pods, cancellationToken)
                : [];
        string? tokenProblem = cluster.Route?.TokenProblemOf(workload);
        view = UnknownToken.Explain(view, servers, pods, tokenProblem, cluster.Clock.GetUtcNow());
        string noConsul = pods.Count == 0 ? "there are no Pods" : "no Consul server runs yet";
        return new PetSetObservation
        {
            Taken = cluster.Clock.GetUtcNow(),
            Context = cluster.Api.Connection.Context,
            KubeConfig = cluster.Api.Connection.Choice.KubeConfig,
            Workload = workload,
            Pods = view is null ? pods : await IdentifyAsync(workload, pods, view, cancellationToken),
            Claims =
                workload.ClaimTemplates.Count > 0 ? known : await NamedClaimsAsync(workload, pods, cancellationToken),
            ClaimsRefusal = FailureOf(claimsRefusal),
            Consul = view,
            Servers = servers,
            Settings = VisibleSettings.Of(cluster.Api.Connection, workload),
            ConsulRefusal = FailureOf(consulRefusal),
            ConsulFailure = FailureOf(failure),
            TokenProblem = tokenProblem,
            IsTokenWithheld = cluster.Route?.WithholdsToken(workload) == true,
            ConsulProblem = view is null ? (failure ?? consulRefusal)?.Message ?? noConsul : null,
        };
    }

    public async Task<PetSetObservation> ObserveAgainAsync(
        ObservedWorkload workload,
        ConsulQuestions questions,
        CancellationToken cancellationToken
    ) => await ObserveAsync(await ReadAgainAsync(workload, cancellationToken), questions, cancellationToken);

    /// <summary>
    /// Returns the Pods that run, with the ready ones first, then the oldest, because an agent knows only what happened
    /// since its start.
    /// </summary>
    public static IEnumerable<ObservedPod> AskingOrder(IReadOnlyList<ObservedPod> pods) =>
        pods.Where(static pod => pod.Running)
            .OrderByDescending(static pod => pod.Ready)
            .ThenBy(static pod => pod.Deleting)
            .ThenBy(static pod => pod.Started);

    public async Task<IReadOnlyList<ObservedServer>> ServersAsync(
        ObservedWorkload workload,
        IReadOnlyList<ObservedPod> pods,
        CancellationToken cancellationToken
    )
    {
        ObservedServer?[] servers = await Task.WhenAll(
            pods.Where(static pod => pod is { Running: true, Deleting: false })
                .Select(pod =>
                    cluster.TryAsync(pod.Name, () => cluster.Agent(workload, pod).ServerAsync(cancellationToken))
                )
        );
        return [.. servers.OfType<ObservedServer>()];
    }

    private async Task<IReadOnlyList<string>> LeavingToLeaderAsync(
        ObservedWorkload workload,
        IReadOnlyList<ObservedPod> pods,
        ObservedConsul view,
        CancellationToken cancellationToken
    )
    {
        ObservedPod? pod = pods.FirstOrDefault(pod =>
            pod.Running && ServerMatcher.MemberFor(pod, view.Members)?.NodeId == view.Leader?.Id
        );
        if (view.Leader is null || pod is null)
        {
            return [];
        }

        IReadOnlyList<ObservedMember>? members =
            pod.Name == view.AnsweredBy
                ? view.Members
                : await cluster.TryAsync(pod.Name, async () =>
                    (await cluster.Agent(workload, pod).MembersAsync(wan: false, cancellationToken)).Members
                );
        return
        [
            .. (members ?? [])
                .Where(static member => member.Status == ConsulMemberStatus.Leaving)
                .Select(static member => member.Name),
        ];
    }

    public async Task<IReadOnlyList<ObservedPod>> PodsAsync(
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
        return await Task.WhenAll(
            pods.Where(pod =>
                    WorkloadReader.OwnerUid(pod) is { } owner ? owner == workload.Uid : IsAdopted(pod, workload)
                )
                .OrderBy(KubernetesJson.Name, PetNameOrder.Instance)
                .Select(async pod =>
                {
                    ApiPorts ports = await ApiPorts.ReadAsync(
                        cluster,
                        workload.Namespace,
                        pod.Find("spec") ?? default,
                        cancellationToken
                    );
                    return WorkloadReader.Pod(pod) with { ConsulPort = ports.Port, TlsPort = ports.Tls };
                })
        );
    }

    // A moment after a StatefulSet was replaced, its Pods have no owner yet.
    private static bool IsAdopted(JsonElement pod, ObservedWorkload workload) =>
        workload.Kind == PetSetKind.StatefulSet && PetName.Ordinal(pod.Name(), workload.Name) is not null;

    // The controller gives the labels of the set's selector to the claims that it creates. Those that a person created
    // may have none, so the names that are missing are looked up, and the next one. A list of all claims would be slow
    // in a large namespace.
    private async Task<IReadOnlyList<ObservedClaim>> ClaimsAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        if (workload.ClaimTemplates.Count == 0)
        {
            return [];
        }

        List<JsonElement> claims =
        [
            .. await cluster.Api.ListAsync(
                KubernetesResource.Claims,
                workload.Namespace,
                workload.Selector,
                null,
                cancellationToken
            ),
        ];
        HashSet<string> known = [.. claims.Select(static claim => claim.Name())];
        foreach (string template in workload.ClaimTemplates)
        {
            for (int ordinal = workload.FirstOrdinal; ; ordinal++)
            {
                string name = FormattableString.Invariant($"{template}-{workload.Name}-{ordinal}");
                if (known.Contains(name))
                {
                    continue;
                }

                if (
                    await cluster.Api.FindInListAsync(
                        KubernetesResource.Claims,
                        workload.Namespace,
                        name,
                        cancellationToken
                    ) is
                    { } claim
                )
                {
                    claims.Add(claim);
                }
                else if (!workload.Wants(ordinal))
                {
                    break;
                }
            }
        }

        return
        [
            .. claims
                .Select(claim => WorkloadReader.Claim(claim, workload))
                .Where(static claim => claim.Ordinal is not null)
                .OrderBy(static claim => claim.Name, PetNameOrder.Instance),
        ];
    }

    // A set of one server can name its claim in the Pod template. Such a set works without the permission to read
    // claims.
    private async Task<IReadOnlyList<ObservedClaim>> NamedClaimsAsync(
        ObservedWorkload workload,
        IReadOnlyList<ObservedPod> pods,
        CancellationToken cancellationToken
    )
    {
        var claims = new List<ObservedClaim>();
        foreach (string name in pods.Select(static pod => pod.DataClaim).OfType<string>().Distinct())
        {
            JsonElement? claim = await cluster.TryAsync(
                $"cannot read the claim {name}",
                () =>
                    cluster.Api.FindInListAsync(KubernetesResource.Claims, workload.Namespace, name, cancellationToken),
                ErrorId.KubernetesForbidden
            );
            if (claim is { } found)
            {
                claims.Add(WorkloadReader.Claim(found, workload));
            }
        }

        return claims;
    }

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
            && !pods.Any(pod => ServerMatcher.MemberFor(pod, view.Members) == member)
        );
        bool isUnclear(ObservedPod pod) =>
            pod.Running
            && (
                ServerMatcher.MemberFor(pod, view.Members) is { } member
                    ? ServerMatcher.NeedsConfirmation(pod, member)
                    : hasUnmatchedMember
            );
        return await Task.WhenAll(
            pods.Select(async pod => isUnclear(pod) ? await IdentifyAsync(workload, pod, cancellationToken) : pod)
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
            (string? nodeId, string? address) = await cluster.Agent(workload, pod).SelfAsync(cancellationToken);
            return pod with { AgentNodeId = nodeId ?? string.Empty, AgentAddress = address };
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            cluster.OnDetail?.Invoke($"{pod.Name}: {exception.Message}");

            // Without the permission to ask the agent, the name must be enough.
            return exception.Kind == ErrorKind.PermissionDenied ? pod : pod with { AgentNodeId = string.Empty };
        }
    }

    private static async Task<(T Answer, ConsulPetsException? Refusal)> TolerantAsync<T>(
        Task<T> call,
        T without,
        ConsulQuestions questions
    )
    {
        try
        {
            return (await call, null);
        }
        catch (ConsulPetsException refusal)
            when (questions.ToleratesRefusal && refusal is { Kind: ErrorKind.PermissionDenied, EndsCommand: false })
        {
            return (without, refusal);
        }
    }

    [return: System.Diagnostics.CodeAnalysis.NotNullIfNotNull(nameof(failure))]
    public static ObservedFailure? FailureOf(ConsulPetsException? failure) =>
        failure is null ? null : new ObservedFailure(failure.ErrorId, failure.Message, failure.Advice);

    public static ConsulPetsException NotFound(
        string? namespaceName,
        string name,
        IEnumerable<string>? others = null
    ) =>
        new(
            ErrorId.PetSetNotFound,
            $"{(namespaceName is null ? "The cluster" : $"Namespace '{namespaceName}'")} has no StatefulSet or "
                + $"DaemonSet '{name}' that runs Consul servers."
                + Spelling.DidYouMean(name, others ?? []),
            Advice.Run("To list all pet sets", $"Get-ConsulPetSet -AllNamespaces"),
            namespaceName is null ? name : $"{namespaceName}/{name}"
        );
}
