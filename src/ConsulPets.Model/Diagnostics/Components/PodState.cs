namespace ConsulPets.Diagnostics;

/// <summary>What the status of any Pod says about it.</summary>
/// <param name="Container">The container with the problem, else one that is not ready, else the first one.</param>
internal sealed record PodState(string Namespace, string Name, string Uid, string Container)
{
    /// <summary>Why it does not run, for example "its init container 'login' fails with exit code 1".</summary>
    public string? Problem { get; init; }

    public bool IsReady { get; init; }

    public bool HasEnded { get; init; }

    public bool IsDeleting { get; init; }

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
            { IsLostAgent: true } => $"The agent in the Pod {Name} runs, but is not a member. "
                + "If it has joined before, replace the Pod, because an agent joins only when it starts.",
            { IsReady: true } => $"The Pod {Name} still runs.",
            _ => $"The Pod {Name} is not ready.",
        };
}

internal sealed record WorkloadId(string Kind, string Namespace, string Name)
{
    public Suggestion SuggestDescribe() =>
        new Suggestion.Show($"kubectl describe {Kind} {Name} --namespace {Namespace}");

    public override string ToString() => $"{Kind} {Namespace}/{Name}";
}
