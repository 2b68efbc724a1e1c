namespace ConsulPets.Operations;

/// <summary>What one difference requires of a server.</summary>
/// <param name="Reason">Completes "because".</param>
internal sealed record ServerNeed(ChangeWay Way, string Reason, bool IsImage = false)
{
    /// <inheritdoc cref="OperationStep.Delay"/>
    public TimeSpan Delay { get; init; }
}

/// <summary>What one server needs to run a template.</summary>
internal sealed record ServerUpdate(IReadOnlyList<ServerNeed> Needs)
{
    /// <summary>The cheapest way that is enough for all needs.</summary>
    public ChangeWay Way => Needs.Select(static need => need.Way).DefaultIfEmpty().Max();

    public string Reason => Needs.FirstOrDefault(need => need.Way == Way)?.Reason ?? "it already runs this revision";

    public bool ChangesImage => Needs.Any(static need => need.IsImage);

    /// <summary>Whether new files must arrive in the Pod first.</summary>
    public bool NeedsFiles { get; init; }

    /// <summary>Whether the memory limit gets lower, or is new. That can end the server.</summary>
    public bool LimitsMemory { get; init; }

    /// <summary>Why Consul cannot restart inside the Pod. Null if it can, or if only its resources change.</summary>
    public string? RestartObstacle { get; init; }

    /// <summary>Why the Pod cannot change at all while it runs. Null if a trial has succeeded.</summary>
    public string? PodObstacle { get; init; }

    public static ServerUpdate Of(ChangeWay way, string reason) => new([new(way, reason)]);

    public bool Has(ChangeWay way) => Needs.Any(need => need.Way == way);

    public ServerUpdate With(ChangeWay way, string reason) => this with { Needs = [.. Needs, new(way, reason)] };

    /// <summary>Adds what an interrupted change of the Pod needed, because nobody knows how far it got.</summary>
    public ServerUpdate After(InPlaceChange? earlier) =>
        earlier is { IsComplete: false }
            ? this with
            {
                Needs =
                [
                    .. Needs,
                    .. earlier.Ways.Select(static way => new ServerNeed(way, "an earlier change was interrupted")
                    {
                        Delay = way == ChangeWay.Reload ? CheapestWay.Later : default,
                    }),
                ],
            }
            : this;
}
