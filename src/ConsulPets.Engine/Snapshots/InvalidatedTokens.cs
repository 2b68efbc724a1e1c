using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// Finds the ACL tokens that a restore of all data invalidates. A failed read never fails the restore.
/// </summary>
internal sealed class InvalidatedTokens(ClusterConnection cluster, PetSetObservation set)
{
    private const string GlobalTokensNote = "The primary datacenter keeps the global tokens.";

    // Servers create the management token of their configuration again, with another accessor ID.
    private string? recreatedAccessor;

    /// <summary>Returns the note for the plan. Null if no token is known to become invalid.</summary>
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

        recreatedAccessor = await cluster.ReadOptionalAsync(FindRecreatedAccessorAsync, cancellationToken);
        IEnumerable<AclToken>? tokens = await new LargeReader(cluster, set).ReadOptionalAsync(
            "tokens",
            static sizes => sizes.UncountedList,
            static async (agent, deadline) => (await agent.ReadTokensAsync(string.Empty, stale: true, deadline)).Tokens,
            cancellationToken
        );
        const string GeneralNote = "The restore invalidates each ACL token that the snapshot lacks.";
        if (tokens is null)
        {
            return GeneralNote;
        }

        if (request.Snapshot.Checksum is not null)
        {
            return Describe(tokens, await ReadFileAsync(request.Path, cancellationToken), isRestored: false);
        }

        // Before the prompt, only the time of a backup is known.
        IEnumerable<AclToken> olderTokens = tokens.Where(token =>
            request.Snapshot.Time is not { } time || token.CreateTime <= time
        );
        string? note = Describe(tokens, olderTokens, isRestored: false);
        return note is null ? GeneralNote : $"{note} A backup of another set also lacks the older tokens.";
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

        return Describe(tokens, await ReadFileAsync(request.Path, cancellationToken), isRestored: true);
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

    private async Task<string?> FindRecreatedAccessorAsync(CancellationToken cancellationToken)
    {
        var credentials = new PetSetCredentials(cluster.Api, set.Workload);
        string? secret = await credentials.FindInitialTokenAsync(cancellationToken);
        return secret is null ? null : await cluster.Agent(set).FindAccessorAsync(secret, cancellationToken);
    }

    private string? Describe(IEnumerable<AclToken> tokens, IEnumerable<AclToken>? savedTokens, bool isRestored) =>
        savedTokens is null
            ? null
            : RestoreRules.DescribeInvalidatedTokens(
                tokens.Select(static token => (token.AccessorID, token.Description)),
                [recreatedAccessor, .. savedTokens.Select(static token => token.AccessorID)],
                isRestored
            );

    private Task<List<AclToken>?> ReadFileAsync(string path, CancellationToken cancellationToken)
    {
        var tokens = new List<AclToken>();
        return cluster.TryAsync($"cannot read the tokens in {path}", async () =>
        {
            using FileStream file = SnapshotFile.Open(path);
            SnapshotContent content = await SnapshotReader.ReadAsync(file, cancellationToken, onRecord: Add);
            return content.Problem is null ? tokens : null;
        });

        void Add(byte type, MessagePackReader reader)
        {
            if (type != SnapshotRecordType.Token)
            {
                reader.Skip();
                return;
            }

            RecordFields record = RecordFields.Read(type, reader, withFingerprint: true);
            tokens.Add(new AclToken(record["AccessorID"], record["Description"], Local: false, CreateTime: default));
        }
    }
}
