namespace ConsulPets.Creation;

/// <summary>What depends on a set, and stays when the set is removed.</summary>
internal sealed record RemovalLeftovers(ObservedWorkload Workload)
{
    private const int MaxNames = 6;

    /// <summary>The objects that no other set uses, for example <c>Service consul</c>.</summary>
    public IReadOnlyList<string> Objects { get; init; } = [];

    /// <summary>The existing Secrets with the keys and the token that no other set uses.</summary>
    public IReadOnlyList<string> Secrets { get; init; } = [];

    /// <summary>The custom resources that the injector of its release writes to Consul.</summary>
    public IReadOnlyList<string> CustomResources { get; init; } = [];

    /// <summary>Returns one note for each kind of leftover.</summary>
    /// <param name="keepsData">Whether volumes stay.</param>
    public IReadOnlyList<string> Describe(bool keepsData)
    {
        string?[] notes = [DescribeOwner(), DescribeCustomResources(), DescribeSecrets(keepsData)];
        return [.. notes.OfType<string>()];
    }

    // A GitOps controller has a refusal and a warning of its own.
    private string? DescribeOwner()
    {
        if (Workload is not { DeploymentTool: { } tool, GitOpsController: null })
        {
            return Objects.Count == 0
                ? null
                : $"These objects stay, because ConsulPets did not create them: {Phrases.List(Objects, MaxNames)}.";
        }

        string note = $"The set belongs to {tool}, which keeps its other objects, and can create the set again.";
        return Workload.IsFromChart
            ? $"{note} To uninstall the release, follow docs/runbooks/uninstall.md in the module folder."
            : note;
    }

    private string? DescribeCustomResources() =>
        CustomResources.Count == 0
            ? null
            : $"These custom resources stay: {Phrases.List(CustomResources)}. Their finalizers block a deletion "
                + "unless the injector and the servers run.";

    private string? DescribeSecrets(bool keepsData)
    {
        if (Secrets.Count == 0)
        {
            return null;
        }

        if (keepsData)
        {
            return $"Keep {Phrases.NameObjects("Secret", Secrets, MaxNames)} as long as the volumes, "
                + "because servers with this data need the same keys and token.";
        }

        // New servers accept a token that their configuration contains, but the chart's job stores one in the data.
        return Workload.Credentials is { IsTokenGuessed: true, Token.Name: { } token } && Secrets.Contains(token)
            ? $"The Secret '{token}' stays, and new servers do not know its token. Delete it before you install "
                + "again, but keep a copy for your snapshots."
            : null;
    }
}
