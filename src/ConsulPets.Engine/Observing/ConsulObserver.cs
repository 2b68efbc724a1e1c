namespace ConsulPets.Engine.Observing;

/// <summary>Reads the state of a cluster from Consul agents.</summary>
internal static class ConsulObserver
{
    /// <summary>Asks one agent after another, until one knows a leader.</summary>
    /// <param name="onSkip">Called with the reason if an agent does not respond.</param>
    /// <returns>The first view with a leader, otherwise the first view, otherwise the last failure.</returns>
    public static async Task<(ObservedConsul? View, ConsulPetsException? Failure)> AskAnyAsync(
        IEnumerable<ConsulClient> agents,
        ConsulQuestions questions,
        Action<string>? onSkip,
        CancellationToken cancellationToken
    )
    {
        ObservedConsul? leaderless = null;
        ConsulPetsException? failure = null;
        foreach (ConsulClient agent in agents)
        {
            try
            {
                ObservedConsul view = await AskAsync(agent, questions, cancellationToken);
                if (view.HasLeader)
                {
                    return (view, null);
                }

                leaderless ??= view;
            }
            catch (ConsulPetsException exception)
                when (!exception.EndsCommand && exception.Kind != ErrorKind.PermissionDenied)
            {
                failure = exception;
                onSkip?.Invoke($"{agent.Name}: {exception.Message}");
            }
        }

        return (leaderless, leaderless is null ? failure : null);
    }

    /// <summary>
    /// Asks one agent. Parts that it cannot return are null, and <see cref="ObservedConsul.Problem"/> contains the
    /// reason.
    /// </summary>
    public static async Task<ObservedConsul> AskAsync(
        ConsulClient agent,
        ConsulQuestions questions,
        CancellationToken cancellationToken
    )
    {
        Task<(IReadOnlyList<ObservedMember> Members, bool IsFiltered)> members = agent.MembersAsync(
            wan: false,
            cancellationToken
        );
        Task<(IReadOnlyList<ObservedMember> Members, bool IsFiltered)>? wan = questions.Wan
            ? agent.MembersAsync(wan: true, cancellationToken)
            : null;
        Task<string?> leader = agent.LeaderAddressAsync(cancellationToken);
        await Task.WhenAll(members, wan ?? Task.CompletedTask, leader);

        // Without a leader, Consul holds these requests for 7 s (agent/consul, RPCHoldTimeout). So they are sent only
        // if there is one.
        bool hasLeader = await leader is not null;
        Task<Part<ObservedPeer>> raft = TryAsync(
            hasLeader
                ? agent.RaftConfigurationAsync(stale: false, cancellationToken)
                : LeaderlessPeersAsync(agent, cancellationToken)
        );
        Task<Part<ObservedServerHealth>> health = hasLeader
            ? TryAsync(agent.HealthAsync(cancellationToken))
            : Task.FromResult(new Part<ObservedServerHealth>(null, "No cluster leader", false));
        await Task.WhenAll(raft, health);
        Part<ObservedPeer> peers = await raft;
        Part<ObservedServerHealth> servers = await health;
        bool isStale = !hasLeader;
        if (peers is { Answer: null, IsDenied: false } && hasLeader)
        {
            // The cluster lost its leader between the two requests. If the agent itself is lost, the caller asks
            // another one.
            peers = await TryAsync(LeaderlessPeersAsync(agent, cancellationToken), toleratesUnreachable: false);
            isStale = true;
            hasLeader = false;
        }

        (IReadOnlyList<ObservedMember> lan, bool isFiltered) = await members;
        (IReadOnlyList<ObservedMember> Members, bool IsFiltered)? wanAnswer = wan is null ? null : await wan;
        string? leaderAddress = hasLeader ? await leader : null;
        IReadOnlyList<ObservedPeer>? configuration = isStale
            ? peers.Answer?.Select(static peer => peer with { IsLeader = false }).ToArray()
            : peers.Answer;
        bool canHaveStandbys =
            hasLeader
            && configuration?.Any(peer =>
                !peer.IsVoter
                && lan.Any(member => member.NodeId == peer.Id && member is { IsEnterprise: true, IsReadReplica: false })
            ) == true;
        return new ObservedConsul
        {
            AnsweredBy = agent.Name,
            Members = lan,
            FilteredByAcls =
                isFiltered
                || wanAnswer is { IsFiltered: true }
                || await HidesServersAsync(agent, lan, peers, cancellationToken),
            WanMembers = wanAnswer?.Members,
            LeaderAddress = leaderAddress,
            Peers = configuration is null ? null : RaftConfiguration.Complete(configuration, lan, leaderAddress),
            PeersAreStale = isStale && peers.Answer is not null,
            Health = servers.Answer,
            Zones = canHaveStandbys ? (await TryAsync(agent.ZonesAsync(cancellationToken))).Answer ?? [] : [],
            Problem = peers.Problem ?? servers.Problem,
            IsDenied = peers.IsDenied || servers.IsDenied,
            IsTokenUnknown = peers.IsTokenUnknown,
        };
    }

    /// <summary>Adds the members that other agents know to a view.</summary>
    public static async Task<ObservedConsul> AddOthersAsync(
        ObservedConsul view,
        IEnumerable<ConsulClient> others,
        ConsulQuestions questions,
        Action<string>? onSkip,
        CancellationToken cancellationToken
    )
    {
        ConsulClient[] agents = [.. others];
        (IReadOnlyList<ObservedMember> Members, bool IsFiltered)[] lan = await Task.WhenAll(
            agents.Select(agent => AskMembersAsync(agent, wan: false))
        );
        (IReadOnlyList<ObservedMember> Members, bool IsFiltered)[] wan = questions.Wan
            ? await Task.WhenAll(agents.Select(agent => AskMembersAsync(agent, wan: true)))
            : [];
        return view with
        {
            Members = GossipViews.Merge(lan.Select(static answer => answer.Members).Prepend(view.Members)),
            WanMembers = view.WanMembers is null
                ? null
                : GossipViews.Merge(wan.Select(static answer => answer.Members).Prepend(view.WanMembers)),
            FilteredByAcls = view.FilteredByAcls || lan.Concat(wan).Any(static answer => answer.IsFiltered),
        };

        async Task<(IReadOnlyList<ObservedMember> Members, bool IsFiltered)> AskMembersAsync(
            ConsulClient agent,
            bool wan
        )
        {
            try
            {
                return await agent.MembersAsync(wan, cancellationToken);
            }
            catch (ConsulPetsException exception) when (!exception.EndsCommand)
            {
                onSkip?.Invoke($"{agent.Name}: {exception.Message}");
                return ([], false);
            }
        }
    }

    // Consul reports filtered results only since 1.11, and never without a token. But ACLs do not filter the Raft
    // peers.
    private static async Task<bool> HidesServersAsync(
        ConsulClient agent,
        IReadOnlyList<ObservedMember> members,
        Part<ObservedPeer> peers,
        CancellationToken cancellationToken
    )
    {
        if (peers.IsDenied)
        {
            return (await TryAsync(agent.RaftAddressesAsync(cancellationToken))).Answer?.Count
                > members.Count(static member => member.IsServer);
        }

        if (Unlisted(peers.Answer, members).Length == 0)
        {
            return false;
        }

        // A peer can also be missing because it is gone, or because the agent has just started. In its own copy of the
        // configuration, a server names only the peers that it knows from gossip. The members are read again, because
        // one can have joined between the requests.
        ObservedPeer[] known = Unlisted(
            (await TryAsync(agent.RaftConfigurationAsync(stale: true, cancellationToken))).Answer,
            members
        );
        return known.Length > 0
            && Unlisted(known, (await agent.MembersAsync(wan: false, cancellationToken)).Members).Length > 0;

        static ObservedPeer[] Unlisted(IReadOnlyList<ObservedPeer>? peers, IReadOnlyList<ObservedMember> members) =>
            [
                .. (peers ?? []).Where(peer =>
                    peer.IsNamed && !members.Any(member => member.Name == peer.Name || member.NodeId == peer.Id)
                ),
            ];
    }

    // A server that was never bootstrapped rejects even a stale read of the configuration (seen on 1.8.7). But it
    // reports that it has no addresses.
    private static async Task<IReadOnlyList<ObservedPeer>> LeaderlessPeersAsync(
        ConsulClient agent,
        CancellationToken cancellationToken
    ) =>
        (await agent.RaftAddressesAsync(cancellationToken)).Count == 0
            ? []
            : await agent.RaftConfigurationAsync(stale: true, cancellationToken);

    // Without a leader or a permission, the members are still useful. So the problem is returned and not thrown.
    private static async Task<Part<T>> TryAsync<T>(Task<IReadOnlyList<T>> call, bool toleratesUnreachable = true)
    {
        try
        {
            return new Part<T>(await call, null, false);
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId
                    is ErrorId.NoConsulLeader
                        or ErrorId.ConsulPermissionDenied
                        or ErrorId.ConsulRequestFailed
                        or ErrorId.ConsulBusy
                        or ErrorId.TokenNotYetValid
                || (toleratesUnreachable && exception.ErrorId == ErrorId.PodUnreachable)
            )
        {
            return new Part<T>(
                null,
                exception.Message,
                exception.ErrorId == ErrorId.ConsulPermissionDenied,
                exception.ErrorId == ErrorId.TokenNotYetValid
            );
        }
    }

    private sealed record Part<T>(
        IReadOnlyList<T>? Answer,
        string? Problem,
        bool IsDenied,
        bool IsTokenUnknown = false
    );
}
