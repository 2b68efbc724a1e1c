namespace ConsulPets.Operations;

/// <summary>What one difference requires of a server.</summary>
/// <param name="Reason">Completes "because".</param>
internal sealed record ServerNeed(UpdateMethod Way, string Reason, bool IsImage = false)
{
    /// <inheritdoc cref="OperationStep.Delay"/>
    public TimeSpan Delay { get; init; }
}

/// <summary>What one server needs to run a template.</summary>
internal sealed record ServerUpdate(IReadOnlyList<ServerNeed> Needs)
{
    /// <summary>The cheapest update method that meets all requirements.</summary>
    public UpdateMethod Way => Needs.Select(static requirement => requirement.Way).DefaultIfEmpty().Max();

    public string Reason =>
        Needs.FirstOrDefault(requirement => requirement.Way == Way)?.Reason ?? "it already runs this revision";

    public bool ChangesImage => Needs.Any(static requirement => requirement.IsImage);

    /// <summary>Whether new files must arrive in the Pod first.</summary>
    public bool NeedsFiles { get; init; }

    /// <summary>Whether the memory limit gets lower, or is new. That can kill the server.</summary>
    public bool LimitsMemory { get; init; }

    /// <summary>Why Consul cannot restart inside the Pod. Null if it can, or if only its resources change.</summary>
    public string? RestartObstacle { get; init; }

    /// <summary>Why the Pod cannot change at all while it runs. Null if a dry run has succeeded.</summary>
    public string? PodObstacle { get; init; }

    public static ServerUpdate Of(UpdateMethod method, string reason) => new([new(method, reason)]);

    public bool Has(UpdateMethod method) => Needs.Any(requirement => requirement.Way == method);

    public ServerUpdate With(UpdateMethod method, string reason) =>
        this with
        {
            Needs = [.. Needs, new(method, reason)],
        };

    /// <summary>Adds what an interrupted change of the Pod needed, because nobody knows how far it got.</summary>
    public ServerUpdate After(InPlaceChange? previousChange)
    {
        if (previousChange is null || previousChange.IsComplete)
        {
            return this;
        }

        List<ServerNeed> requirements = [.. Needs];
        foreach (UpdateMethod method in previousChange.Methods)
        {
            TimeSpan delay = method == UpdateMethod.Reload ? CheapestWay.Later : TimeSpan.Zero;
            requirements.Add(new ServerNeed(method, "an earlier change was interrupted") { Delay = delay });
        }

        return this with
        {
            Needs = requirements,
        };
    }
}
