namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// Finds out what a restore has done to the access to a set. A failed request leaves out a line, and never fails the
/// restore.
/// </summary>
internal sealed class RestoredTokens(ClusterConnection cluster, ObservedWorkload workload)
{
    private string[] previousAccessors = [];

    /// <summary>Remembers the management tokens of the previous data.</summary>
    public async Task RememberTokensAsync(ConsulClient leader, CancellationToken cancellationToken) =>
        previousAccessors = await ListManagementAccessorsAsync(leader, cancellationToken);

    /// <summary>
    /// Returns lines about the management tokens that have come back, and about a Secret whose token is no longer
    /// valid.
    /// </summary>
    public async Task<IReadOnlyList<string>> DescribeChangesAsync(
        ConsulClient leader,
        CancellationToken cancellationToken
    )
    {
        string[] currentAccessors = await ListManagementAccessorsAsync(leader, cancellationToken);
        if (currentAccessors.Length == 0)
        {
            return [];
        }

        var notes = new List<string>();
        string? callerAccessor = await cluster.TryAsync("cannot read the token", () =>
            leader.ReadCurrentAccessorAsync(cancellationToken)
        );
        string? secret = await cluster.TryAsync("cannot read the Secret", () =>
            new PetSetCredentials(cluster.Api, workload).GetTokenAsync(cancellationToken)
        );
        string? secretAccessor = secret is null
            ? null
            : await cluster.TryAsync("cannot check the Secret", () =>
                leader.FindAccessorAsync(secret, cancellationToken)
            );
        if (secretAccessor is "" && workload.Credentials.Token is { } reference)
        {
            string patch = $$$"""{"stringData":{"{{{reference.Key}}}":"TOKEN"}}""";
            notes.Add(
                $"Consul no longer accepts the token in the Secret '{reference.Name}', "
                    + "so commands without -Token are denied. "
                    + "To store a management token from the snapshot in that Secret, replace TOKEN and run: "
                    + workload.Scope.FormatCommand($"kubectl patch secret {reference.Name} -p {patch}")
            );
        }

        string? dnsToken = await cluster.TryAsync("cannot read the settings", () =>
            new PetSetCredentials(cluster.Api, workload).FindDnsTokenAsync(cancellationToken)
        );
        string? dnsAccessor = dnsToken is null
            ? null
            : await cluster.TryAsync("cannot check the token for DNS", () =>
                leader.FindAccessorAsync(dnsToken, cancellationToken)
            );
        if (dnsAccessor is "")
        {
            string command = workload.Scope.FormatCommand($"New-ConsulToken dns {workload.Name} -For Dns");
            notes.Add($"The snapshot lacks the token for DNS, so DNS queries fail until you run: {command}");
        }

        // A run that finishes a restore does not know the previous tokens. The servers themselves can use the token of
        // the Secret.
        bool isSecretChecked = secretAccessor is not null || workload.Credentials.Token is null;
        bool knowsPreviousTokens = previousAccessors.Length > 0 && callerAccessor is not null && isSecretChecked;
        string[] restoredAccessors =
        [
            .. currentAccessors.Except([
                .. previousAccessors,
                callerAccessor ?? string.Empty,
                secretAccessor ?? string.Empty,
            ]),
        ];
        if (restoredAccessors.Length > 0 && !knowsPreviousTokens)
        {
            string listCommand = workload.Scope.FormatCommand($"Get-ConsulToken -PetSet {workload.Name}");
            notes.Add(
                "All management tokens in the snapshot are valid, including the tokens of a lost cluster. "
                    + $"To review the tokens, run: {listCommand}"
            );
        }
        else if (restoredAccessors.Length > 0)
        {
            string pronoun = restoredAccessors.Length == 1 ? "it" : "them";
            notes.Add(
                $"The snapshot has brought back {Phrases.Count(restoredAccessors.Length, "management token")} with all "
                    + "permissions, for example a replaced token or that of a lost cluster. "
                    + $"Unless an application needs {pronoun}, revoke {pronoun} now:"
            );
            notes.AddRange(
                restoredAccessors.Select(id => workload.Scope.FormatCommand($"Remove-ConsulToken {id} {workload.Name}"))
            );
        }

        return notes;
    }

    // Without ACLs, the request fails.
    private async Task<string[]> ListManagementAccessorsAsync(ConsulClient leader, CancellationToken cancellationToken)
    {
        IEnumerable<string>? accessors = await cluster.TryAsync("cannot list the management tokens", () =>
            leader.ReadManagementAccessorsAsync(cancellationToken)
        );
        return accessors is null ? [] : [.. accessors];
    }
}
