namespace ConsulPets.Operations;

/// <summary>What one difference requires of a server.</summary>
/// <param name="Reason">Completes "because".</param>
internal sealed record UpdateRequirement(UpdateMethod Method, string Reason, bool IsImage = false)
{
    /// <inheritdoc cref="OperationStep.Delay"/>
    public TimeSpan Delay { get; init; }

    /// <summary>Whether a request or a limit is removed.</summary>
    public bool RemovesResource { get; init; }
}

/// <summary>What one server needs to run a template.</summary>
internal sealed record ServerUpdate(IReadOnlyList<UpdateRequirement> Requirements)
{
    /// <summary>The cheapest update method that meets all requirements.</summary>
    public UpdateMethod Method => Requirements.Select(static requirement => requirement.Method).DefaultIfEmpty().Max();

    public string Reason =>
        Requirements.FirstOrDefault(requirement => requirement.Method == Method)?.Reason
        ?? "it already runs this revision";

    public bool ChangesImage => Requirements.Any(static requirement => requirement.IsImage);

    public bool NeedsNewPodOnlyForResources =>
        Requirements.All(static requirement =>
            requirement.Method != UpdateMethod.NewPod || requirement.RemovesResource
        );

    /// <summary>Whether new files must arrive in the Pod first.</summary>
    public bool NeedsFiles { get; init; }

    /// <summary>Whether the memory limit gets lower, or is new. That can kill the server.</summary>
    public bool LimitsMemory { get; init; }

    /// <summary>The CPU that the server can get for a restart in place. Null if it gets none.</summary>
    public CpuLoan? CpuLoan { get; init; }

    /// <summary>Why Consul cannot restart inside the Pod. Null if it can, or if only its resources change.</summary>
    public string? RestartObstacle { get; init; }

    /// <summary>Why the Pod cannot change at all while it runs. Null if a dry run has succeeded.</summary>
    public string? PodObstacle { get; init; }

    /// <summary>The error behind <see cref="PodObstacle"/> if it is a missing permission. Otherwise, null.</summary>
    public string? Denial { get; init; }

    /// <summary>A sentence that says why the server must not get the change with any method. Null if it can.</summary>
    public string? Rejection { get; init; }

    public static ServerUpdate Create(UpdateMethod method, string reason) => new([new(method, reason)]);

    public bool Requires(UpdateMethod method) => Requirements.Any(requirement => requirement.Method == method);

    public ServerUpdate WithRequirement(UpdateMethod method, string reason) =>
        this with
        {
            Requirements = [.. Requirements, new(method, reason)],
        };

    /// <summary>Adds what an interrupted change of the Pod needed, because nobody knows how far it got.</summary>
    public ServerUpdate WithInterruptedChange(InPlaceChange? previousChange)
    {
        if (previousChange is null || previousChange.IsComplete)
        {
            return this;
        }

        List<UpdateRequirement> requirements = [.. Requirements];
        foreach (UpdateMethod method in previousChange.Methods)
        {
            TimeSpan delay = method == UpdateMethod.Reload ? UpdateMethods.ReloadDelay : TimeSpan.Zero;
            requirements.Add(new UpdateRequirement(method, "an earlier change was interrupted") { Delay = delay });
        }

        return this with
        {
            Requirements = requirements,
        };
    }
}
