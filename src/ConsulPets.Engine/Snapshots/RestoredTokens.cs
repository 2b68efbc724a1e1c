namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// Finds out what a restore has done to the access to a set. A failed request leaves out a line, and never fails the
/// restore.
/// </summary>
internal sealed class RestoredTokens(ClusterConnection cluster, ObservedWorkload workload)
{
    private string[] before = [];

    /// <summary>Remembers the management tokens of the previous data.</summary>
    public async Task ReadBeforeAsync(ConsulClient leader, CancellationToken cancellationToken) =>
        before = await ManagementAsync(leader, cancellationToken);

    /// <summary>
    /// Returns lines about the management tokens that have come back, and about a Secret whose token is no longer
    /// valid.
    /// </summary>
    public async Task<IReadOnlyList<string>> NotesAsync(ConsulClient leader, CancellationToken cancellationToken)
    {
        if (await ManagementAsync(leader, cancellationToken) is not [_, ..] after)
        {
            return [];
        }

        var notes = new List<string>();
        string? own = await cluster.TryAsync("cannot read the token", () => leader.OwnAccessorAsync(cancellationToken));
        string? secret = await cluster.TryAsync("cannot read the Secret", () =>
            new PetSetCredentials(cluster.Api, workload).TokenAsync(cancellationToken)
        );
        string? stored = secret is null
            ? null
            : await cluster.TryAsync("cannot check the Secret", () =>
                leader.AccessorOfAsync(secret, cancellationToken)
            );
        if (stored is "" && workload.Credentials.Token is { } reference)
        {
            string patch = $$$"""{"stringData":{"{{{reference.Key}}}":"TOKEN"}}""";
            notes.Add(
                $"Consul no longer accepts the token in the Secret '{reference.Name}', "
                    + "so commands without -Token are denied. "
                    + "To store a management token from the snapshot in that Secret, replace TOKEN and run: "
                    + workload.Scope.Locate($"kubectl patch secret {reference.Name} -p {patch}")
            );
        }

        // A run that finishes a restore does not know the previous tokens. The servers themselves can use the token of
        // the Secret.
        bool isKnown =
            before.Length > 0 && own is not null && (stored is not null || workload.Credentials.Token is null);
        string[] returned = [.. after.Except([.. before, own ?? string.Empty, stored ?? string.Empty])];
        if (returned.Length > 0 && !isKnown)
        {
            string list = workload.Scope.Locate($"Invoke-ConsulApi acl/tokens {workload.Name}");
            notes.Add(
                "All management tokens in the snapshot are valid, including the tokens of a lost cluster. "
                    + $"To review the tokens, run: {list}"
            );
        }
        else if (returned.Length > 0)
        {
            notes.Add(
                $"The snapshot has brought back {Phrases.Count(returned.Length, "management token")} with all "
                    + "permissions, for example the token of a lost cluster. "
                    + $"To delete {(returned.Length == 1 ? "it" : "them")} when nothing needs "
                    + $"{(returned.Length == 1 ? "it" : "them")} anymore, run:"
            );
            notes.AddRange(
                returned.Select(id =>
                    workload.Scope.Locate($"Invoke-ConsulApi acl/token/{id} {workload.Name} -Method Delete")
                )
            );
        }

        return notes;
    }

    // Without ACLs, the request fails.
    private async Task<string[]> ManagementAsync(ConsulClient leader, CancellationToken cancellationToken) =>
        [
            .. await cluster.TryAsync("cannot list the management tokens", () =>
                leader.ManagementAccessorsAsync(cancellationToken)
            ) ?? [],
        ];
}
