using ConsulPets.Security;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// Finds the ACL tokens that a restore of all data invalidates or brings back. A failed read never fails the
/// restore.
/// </summary>
internal sealed class InvalidatedTokens(ClusterConnection cluster, PetSetObservation set)
{
    private const string GlobalTokensNote = "The primary datacenter keeps the global tokens.";

    private const string ReturningTokensNote =
        "Each token that was deleted since the snapshot returns, unless ConsulPets has revoked that token.";

    private readonly TokenKeeper keeper = new(cluster, set.Workload);

    // The management tokens in the configuration and in the Secret are created again, with other accessor IDs.
    private readonly Dictionary<string, string?> recreatedAccessorsBySecret = [];

    /// <summary>Returns the note for the plan. Null if no token is known to change.</summary>
    public async Task<string?> PlanAsync(RestoreRequest request, CancellationToken cancellationToken)
    {
        // Without ACLs, the request fails.
        string? callerAccessor = await cluster.ReadOptionalAsync(
            deadline => cluster.Agent(set).ReadCurrentAccessorAsync(deadline),
            cancellationToken
        );
        if (string.IsNullOrEmpty(callerAccessor))
        {
            return null;
        }

        if (await IsSecondaryAsync(cancellationToken))
        {
            return "The restore invalidates each local ACL token that the snapshot lacks. " + GlobalTokensNote;
        }

        await cluster.RunOptionalAsync(FindRecreatedTokensAsync, cancellationToken);
        IEnumerable<AclToken>? tokens = await new LargeReader(cluster, set).ReadOptionalAsync(
            "tokens",
            static sizes => sizes.UncountedList,
            static async (agent, deadline) => (await agent.ReadTokensAsync(string.Empty, stale: true, deadline)).Tokens,
            cancellationToken
        );
        const string GeneralNote = "The restore invalidates each ACL token that the snapshot lacks.";
        if (tokens is null)
        {
            return $"{GeneralNote} {ReturningTokensNote}";
        }

        if (request.Snapshot.Checksum is not null)
        {
            return await CompareWithFileAsync(tokens, request.Path, cancellationToken);
        }

        // Before the prompt, only the time of a backup is known.
        IEnumerable<AclToken> olderTokens = tokens.Where(token =>
            request.Snapshot.Time is not { } time || token.CreateTime <= time
        );
        string? note = Describe(
            GetNames(tokens),
            olderTokens.Select(static token => token.AccessorID),
            isRestored: false
        );
        return note is null
            ? $"{GeneralNote} {ReturningTokensNote}"
            : $"{note} A backup of another set also lacks the older tokens. {ReturningTokensNote}";
    }

    /// <summary>Returns the line for the result. Null if no token is known to be invalidated.</summary>
    /// <param name="previous">The data from just before the restore. Null if an earlier run has saved it.</param>
    public async Task<string?> DescribeResultAsync(
        RestoreRequest request,
        ConsulSnapshot? previous,
        CancellationToken cancellationToken
    )
    {
        bool hasTokens = previous is null ? request.Snapshot.Count(SnapshotRecordType.Token) > 0 : previous.Tokens > 0;
        if (!hasTokens)
        {
            return null;
        }

        if (await IsSecondaryAsync(cancellationToken))
        {
            return "The restore has invalidated each local ACL token that the snapshot lacks. " + GlobalTokensNote;
        }

        if (previous is null)
        {
            return "The restore has invalidated each ACL token that the snapshot lacks. "
                + "To list these tokens, pass the previous data and the snapshot to Compare-ConsulSnapshot.";
        }

        if (await ReadFileAsync(previous.Path, cancellationToken) is not { } tokens)
        {
            return null;
        }

        List<SavedToken>? savedTokens = await ReadFileAsync(request.Path, cancellationToken);
        return Describe(GetNames(tokens), savedTokens?.Select(static token => token.Accessor), isRestored: true);
    }

    private async Task<string?> CompareWithFileAsync(
        IEnumerable<AclToken> tokens,
        string path,
        CancellationToken cancellationToken
    )
    {
        if (await ReadFileAsync(path, cancellationToken) is not { } savedTokens)
        {
            return null;
        }

        RevokedTokens revoked = await cluster.ReadOptionalAsync(
            deadline => keeper.FindRecordAsync(set, deadline),
            cancellationToken
        ) ?? RevokedTokens.None;
        HashSet<string> accessors = [.. tokens.Select(static token => token.AccessorID)];
        IEnumerable<SavedToken> returningTokens =
            from token in savedTokens
            where !accessors.Contains(token.Accessor) && !recreatedAccessorsBySecret.ContainsKey(token.Secret)
            where !revoked.Contains(token.Secret)
            where token.ExpirationTime is null || token.ExpirationTime > set.ObservedAt
            select token;
        string?[] notes =
        [
            Describe(GetNames(tokens), savedTokens.Select(static token => token.Accessor), isRestored: false),
            RestoreRules.DescribeReturningTokens(GetNames(returningTokens)),
        ];
        string note = string.Join(' ', notes.OfType<string>());
        return note.Length == 0 ? null : note;
    }

    private async Task<bool> IsSecondaryAsync(CancellationToken cancellationToken)
    {
        string? otherPrimary = await cluster.ReadOptionalAsync(
            async deadline =>
            {
                (string? own, string? primary) = await cluster.Agent(set).ReadDatacentersAsync(deadline);
                return primary == own ? null : primary;
            },
            cancellationToken
        );
        return otherPrimary is not null;
    }

    private async Task FindRecreatedTokensAsync(CancellationToken cancellationToken)
    {
        string?[] secrets =
        [
            await new PetSetCredentials(cluster.Api, set.Workload).FindInitialTokenAsync(cancellationToken),
            await keeper.FindKeptTokenAsync(set, cancellationToken),
        ];
        foreach (string secret in secrets.OfType<string>().Distinct())
        {
            recreatedAccessorsBySecret[secret] = await cluster.Agent(set).FindAccessorAsync(secret, cancellationToken);
        }
    }

    private static IEnumerable<(string, string?)> GetNames(IEnumerable<AclToken> tokens) =>
        tokens.Select(static token => (token.AccessorID, token.Description));

    private static IEnumerable<(string, string?)> GetNames(IEnumerable<SavedToken> tokens) =>
        tokens.Select(static (string, string?) (token) => (token.Accessor, token.Description));

    private string? Describe(
        IEnumerable<(string, string?)> tokens,
        IEnumerable<string>? savedAccessors,
        bool isRestored
    ) =>
        savedAccessors is null
            ? null
            : RestoreRules.DescribeInvalidatedTokens(
                tokens,
                [.. recreatedAccessorsBySecret.Values, .. savedAccessors],
                isRestored
            );

    private Task<List<SavedToken>?> ReadFileAsync(string path, CancellationToken cancellationToken) =>
        cluster.TryAsync($"cannot read the tokens in {path}", () => SavedToken.ReadAllAsync(path, cancellationToken));
}
