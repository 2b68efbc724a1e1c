namespace ConsulPets.Diagnostics;

/// <summary>Decides whether a Pod with a client agent works as a part of Consul.</summary>
internal sealed class AgentPodRules(PetSetObservation set)
{
    // The names and addresses of the clients that are alive. Null if there can be more.
    private readonly HashSet<string>? liveClients = FindLiveClients(set);

    // Consul Enterprise lists only one partition and one segment.
    public static bool ShowsAllMembers(PetSetObservation set) =>
        set.Consul is { FilteredByAcls: false, Members: [_, ..] members }
        && !members.Any(static member => member.IsEnterprise);

    /// <summary>
    /// Returns the state of a Pod as a part of Consul. In a Pod that exists for its agent, each container counts,
    /// because each can take the Pod out of its Service. In any other Pod, only the agent counts.
    /// </summary>
    public PodState Evaluate(PodState pod, AgentContainer agent)
    {
        pod = pod with
        {
            MainContainer = agent.Name,
            HasApplication = agent.SharedPod is not null,
            Purpose = agent.SharedPod?.GetPurpose(pod.Owner) ?? AgentPodPurpose.Agent,
        };
        bool isLost = agent.IsRunning && IsLost(pod, agent);
        if (pod.Purpose == AgentPodPurpose.Agent && !isLost)
        {
            return pod;
        }

        pod = pod with
        {
            Kill = agent.Kill,
            Crash = agent.Crash,
            HasRestarted = agent.IsRunning && agent.Crash is not null && !isLost,
        };
        if (agent.IsRunning)
        {
            bool isReady = agent.IsReady && (pod.IsReady || pod.Purpose != AgentPodPurpose.Agent);
            pod = pod with { Container = agent.Name, Problem = agent.Problem, IsReady = isReady };
            return isLost ? MarkAsLost(pod) : pod;
        }

        if (agent.Problem is null)
        {
            return pod with { HasApplicationFault = true };
        }

        return pod with
        {
            Container = agent.Name,
            Problem = agent.Problem,
        };
    }

    private static HashSet<string>? FindLiveClients(PetSetObservation set)
    {
        if (!ShowsAllMembers(set))
        {
            return null;
        }

        return set.Consul!.Members.Where(static member =>
                member is { Status: ConsulMemberStatus.Alive, IsServer: false }
            )
            .SelectMany(static member => new[] { member.Name, member.Address })
            .ToHashSet();
    }

    private bool IsLost(PodState pod, AgentContainer agent) =>
        liveClients is not null && !liveClients.Contains(pod.Name) && !liveClients.Overlaps(agent.Addresses);

    // An agent without a readiness probe does not show when it lost the servers.
    private PodState MarkAsLost(PodState pod)
    {
        DateTimeOffset serversStarted = set.Pods.Min(static server => server.RunningSince) ?? pod.Since;
        return pod with
        {
            IsLostAgent = true,
            Since = pod.IsReady && serversStarted > pod.Since ? serversStarted : pod.Since,
        };
    }
}

/// <summary>The container of a Pod that runs a client agent.</summary>
/// <param name="Addresses">Those of its Pod, and with a host port also that of its node.</param>
internal sealed record AgentContainer(string Name, IReadOnlyList<string> Addresses)
{
    public bool IsRunning { get; init; }

    public bool IsReady { get; init; }

    /// <summary>Why it does not run. Null if its status shows no fault.</summary>
    public string? Problem { get; init; }

    public MemoryKill? Kill { get; init; }

    public ContainerCrash? Crash { get; init; }

    /// <summary>Null if its Pod has no other container, or is a part of the Helm release.</summary>
    public AgentPodSpec? SharedPod { get; init; }
}
