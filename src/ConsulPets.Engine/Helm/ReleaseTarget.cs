using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Helm;

/// <summary>What one run of Helm will write.</summary>
/// <param name="Revision">The objects and values that the release gets.</param>
/// <param name="Base">The revision with which Helm compares them.</param>
/// <param name="Arguments">The command of Helm, and then its arguments.</param>
internal sealed record ReleaseTarget(HelmRevision Revision, HelmRevision Base, IReadOnlyList<string> Arguments)
{
    /// <summary>The revision to which a rollback returns. Null for an upgrade.</summary>
    public long? RollbackTo { get; init; }

    /// <summary>A failed revision after <see cref="Base"/>, which an upgrade ignores. Null if there is none.</summary>
    public HelmRevision? Failed { get; init; }

    /// <summary>Whether Helm uses server-side apply instead of a three-way merge.</summary>
    public bool IsAppliedByServer { get; init; }

    /// <summary>Whether Helm takes fields from other owners.</summary>
    public bool ForcesConflicts { get; init; }

    /// <summary>The hooks that Helm runs.</summary>
    public IReadOnlyList<HelmHook> Hooks { get; init; } = [];

    public string Verb => Arguments[0];

    public static HelmHook[] SelectHooks(HelmRevision revision, string verb) =>
        [.. revision.Hooks.Where(hook => hook.Events.Contains($"pre-{verb}") || hook.Events.Contains($"post-{verb}"))];

    /// <summary>Returns a message of Helm or of the API server without the secrets of these revisions.</summary>
    public static string HideSecrets(string message, params HelmRevision[] revisions)
    {
        string text = revisions.Aggregate(message, static (text, revision) =>
            ReleaseReader.GetReason(revision with { Description = text })
        );
        return Phrases.EndWithPeriod(StatusText.Shorten(text));
    }

    public string HideSecrets(string message) => HideSecrets(message, Revision, Base);

    public ReleaseRevision FindBaseIn(ReleaseHistory history) =>
        history.Revisions.First(revision => revision.Number == Base.Number);
}
