using ConsulPets.Engine.Manifests;
using ConsulPets.Helm;
using static System.FormattableString;

namespace ConsulPets.Engine.Helm;

/// <summary>
/// An upgrade or a rollback of a Helm release that has passed its checks, and waits for confirmation.
/// </summary>
internal sealed record ReleasePlan(InstalledRelease Release, ReleaseTarget Target, IReadOnlyList<PlannedObject> Objects)
{
    private const int MaxNames = 20;

    public IReadOnlyList<Replacement> Replacements { get; init; } = [];

    /// <summary>Null if the release has no servers before or after the change.</summary>
    public ServerPlan? Servers { get; init; }

    /// <summary>The copy of a revision that Helm needs to compare with. Null if it needs none.</summary>
    public RevisionCopy? Copy { get; init; }

    /// <summary>What the release loses because the user has allowed it.</summary>
    public IReadOnlyList<string> Losses { get; init; } = [];

    public ReleaseHistory History => Release.History;

    /// <summary>
    /// Whether the plan only completes an interrupted change of the size, after which another one follows.
    /// </summary>
    public bool IsPartial => Servers is { IsPartial: true };

    public IReadOnlyList<ConsulPetStep> Steps =>
        IsPartial ? [.. Servers!.SizeSteps] : [.. Servers?.FirstSteps ?? [], .. HelmSteps, .. Servers?.LastSteps ?? []];

    /// <summary>What helps the user to decide.</summary>
    public IEnumerable<string> Notes => IsPartial ? [] : [.. ReleaseNotes, .. Servers?.Notes ?? []];

    /// <summary>What a script must see too.</summary>
    public IReadOnlyList<string> Risks => [.. Losses, .. ClientRisks, .. Servers?.Risks ?? []];

    private IEnumerable<ConsulPetStep> HelmSteps
    {
        get
        {
            if (Copy is not null)
            {
                yield return new(Invariant($"copy revision {Target.Base.Number} of"), History.Name, Copy.Reason);
            }

            foreach ((PlannedObject item, string reason) in Replacements)
            {
                yield return new($"delete the {item.Kind}", item.Name, reason);
            }

            string goal = Target.RollbackTo is { } number ? Invariant($"to revision {number}") : Target.Revision.Chart!;
            yield return new($"run helm {Target.Verb} for", History.Name, goal);
        }
    }

    private IEnumerable<string> ReleaseNotes
    {
        get
        {
            (HelmRevision before, HelmRevision after) = (Target.Base, Target.Revision);
            yield return Target.Base.Chart == Target.Revision.Chart
                ? $"Chart: {Target.Revision.Chart}, as before."
                : $"Chart: {Target.Base.Chart} -> {Target.Revision.Chart}";
            if (ReleaseValues.FindChanged(before.Values, after.Values) is [_, ..] changedValues)
            {
                yield return $"Values that change: {Phrases.List(changedValues, MaxNames)}";
            }

            if (ReleaseValues.FindLost(before.Values, after.Values) is [_, ..] lostValues)
            {
                yield return $"Values that get lost: {Phrases.List(lostValues, MaxNames)}";
            }

            foreach (
                string note in ReleaseValues.DescribePinnedImages(
                    (before.Values, before.DefaultValues),
                    (after.Values, after.DefaultValues)
                )
            )
            {
                yield return note;
            }

            foreach (
                IGrouping<string, PlannedObject> deleted in Objects
                    .Where(static item => item.IsDeleted)
                    .GroupBy(static item => item.Kind)
            )
            {
                string[] names = [.. deleted.Select(static item => item.Name)];
                yield return $"Helm deletes {Phrases.NameObjects(deleted.Key, names, MaxNames)}.";
            }

            foreach (Replacement replacement in Replacements)
            {
                yield return $"The command deletes the {replacement.Object}, and Helm creates it again.";
            }

            foreach (string note in ReleaseObstacles.DescribeNewVersions(Objects))
            {
                yield return note;
            }
        }
    }

    private IEnumerable<string> ClientRisks =>
        from item in Objects
        where item is { Kind: "DaemonSet", IsFromChart: true, Live: not null, ChangesTemplate: true }
        where item.Result!.Value.Template().Labels().GetValueOrDefault("component") == "client"
        where !PlacementReader.ParseUpdateStrategy(item.Result!.Value).IsOnDelete
        select $"Kubernetes replaces the client agents of the {item}. Applications that use them lose their locks.";
}
