namespace ConsulPets.Diagnostics;

/// <summary>What the status of any Pod says about it.</summary>
/// <param name="Container">The container with the problem, else one that is not ready, else the first one.</param>
internal sealed record PodState(string Namespace, string Name, string Uid, string Container)
{
    /// <summary>Why it does not run, for example "its init container 'login' fails with exit code 1".</summary>
    public string? Problem { get; init; }

    /// <summary>The last time that one of its containers ran out of memory. Null if that is long ago.</summary>
    public MemoryKill? Kill { get; init; }

    /// <summary>Null if no container has exited, or if its next run has shown that the exits have ended.</summary>
    public ContainerCrash? Crash { get; init; }

    /// <summary>Whether its recent past is a fault, even if it works now.</summary>
    public bool HasRecentFault => Kill is not null || Crash is { IsRepeated: true };

    /// <summary>Whether the container runs again after a crash, so that its previous log has the reason.</summary>
    public bool HasRestarted { get; init; }

    public bool IsReady { get; init; }

    public bool HasEnded { get; init; }

    /// <summary>When the grace period of its deletion ends. Null if it is not being deleted.</summary>
    public DateTimeOffset? DeletionDeadline { get; init; }

    public bool IsDeleting => DeletionDeadline is not null;

    /// <summary>What its status says if it is not ready, and no container explains that.</summary>
    public string? UnreadyReason { get; init; }

    public bool HasUnreadyContainer { get; init; }

    /// <summary>Whether all containers run, and only readiness probes of its application keep it unready.</summary>
    public bool FailsOnlyReadinessProbe { get; init; }

    /// <summary>Whether the container has ever run.</summary>
    public bool HasStarted { get; init; }

    public bool IsUnschedulable { get; init; }

    /// <summary>Whether its status shows that the kubelet no longer reports.</summary>
    public bool IsOnUnreadyNode { get; init; }

    public string? Node { get; init; }

    public string? Address { get; init; }

    public string? NodeAddress { get; init; }

    public DateTimeOffset Created { get; init; }

    /// <summary>Whether one of its containers runs an agent, which can belong to other servers.</summary>
    public bool HasAgent { get; init; }

    /// <summary>The container of its client agent for these servers, or else <see cref="Container"/>.</summary>
    public string MainContainer { get; init; } = Container;

    /// <summary>Whether it has a client agent for these servers, and another container.</summary>
    public bool HasApplication { get; init; }

    public AgentPodPurpose Purpose { get; init; }

    /// <summary>Whether its state concerns only one application.</summary>
    public bool IsApplication =>
        Purpose == AgentPodPurpose.Application || (Purpose == AgentPodPurpose.Unclear && HasApplicationFault);

    /// <summary>Whether it runs a client agent that the servers do not list as alive.</summary>
    public bool IsLostAgent { get; init; }

    /// <summary>Whether it is an application's Pod whose agent does not run, but has not failed.</summary>
    public bool HasApplicationFault { get; init; }

    /// <summary>When it started or stopped to work.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>Its workload, or the Pod itself if it has no owner.</summary>
    public WorkloadId Owner { get; init; } = new("Pod", Namespace, Name);

    public bool IsWorking => IsReady && !IsDeleting && !IsLostAgent;

    public string Describe() =>
        this switch
        {
            { Problem: { } problem } => $"The Pod {Name} does not run, because {Phrases.EndWithPeriod(problem)}",
            { HasEnded: true } => $"The Pod {Name} has failed.",
            { IsLostAgent: true } => $"The agent in the Pod {Name} runs, but is not a member.",
            { IsReady: true, Kill: { } kill } => $"In the Pod {Name}, the container '{kill.Container}' {kill} within "
                + "the last hour.",
            { IsReady: true, Crash: { } crash } =>
                $"The Pod {Name} is ready now, but its container '{crash.Container}' {crash.Describe()}.",
            { UnreadyReason: { } reason } => $"The Pod {Name} is not ready, because {Phrases.EndWithPeriod(reason)}",
            { HasUnreadyContainer: true } => $"The Pod {Name} is not ready, because of its container '{Container}'.",
            _ => $"The Pod {Name} is not ready.",
        };
}

/// <summary>The end of a container with the reason OOMKilled.</summary>
/// <param name="IsCurrent">Whether it explains why the container is not ready.</param>
internal sealed record MemoryKill(string Container, long? Limit, bool IsCurrent)
{
    public override string ToString() => $"was {ContainerCauses.DescribeKill(Limit)}";
}

internal sealed record WorkloadId(string Kind, string Namespace, string Name)
{
    public Suggestion SuggestDescribe() =>
        new Suggestion.Show($"kubectl describe {Kind} {Name} --namespace {Namespace}");

    public override string ToString() => $"{Kind} {Namespace}/{Name}";
}
