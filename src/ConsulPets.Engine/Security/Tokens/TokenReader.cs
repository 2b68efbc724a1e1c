using System.Collections.Concurrent;
using System.Text.Json;
using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>Lists the tokens of a set.</summary>
internal sealed class TokenReader(ClusterConnection cluster, PetSetObservation set)
{
    // Consul returns the rules of only one policy for each request.
    private const int MaxPoliciesWithRules = 500;
    private const int ParallelRequests = 8;

    private readonly DataSource source = new(cluster, set, ReadOrder.PreferLeader(set));

    /// <summary>Returns the policy of a name, and its tokens. This does not list all tokens.</summary>
    public static async Task<NamedToken> ReadNamedAsync(
        ConsulClient agent,
        string name,
        CancellationToken cancellationToken
    )
    {
        if (await agent.FindPolicyAsync(TokenNames.GetPolicyName(name), cancellationToken) is not { } policy)
        {
            return new NamedToken(name, null, []);
        }

        (IReadOnlyList<AclToken> tokens, _) = await agent.ReadTokensAsync(
            $"policy={policy.ID}",
            false,
            cancellationToken
        );
        return new NamedToken(name, policy, [.. tokens.OrderBy(static token => token.CreateTime)]);
    }

    public async Task<IReadOnlyList<AclToken>> ListAsync(CancellationToken cancellationToken)
    {
        (IReadOnlyList<AclToken> tokens, _) = await source.ReadAsync(
            static sizes => sizes.UncountedList,
            agent => agent.ReadTokensAsync(string.Empty, stale: false, cancellationToken),
            cancellationToken
        );
        return tokens;
    }

    /// <summary>Returns the names of the auth methods through which Pods log in.</summary>
    public async Task<HashSet<string>> ReadPodLoginMethodsAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement> methods = await source.Agent.ReadKubernetesAuthMethodsAsync(cancellationToken);
        return [.. methods.Select(static method => method.Text("Name"))];
    }

    /// <summary>Returns the results for tokens, with the rules of their policies and their Secrets.</summary>
    public async Task<IEnumerable<ConsulToken>> DescribeAsync(
        IReadOnlyList<AclToken> tokens,
        CancellationToken cancellationToken
    )
    {
        Task<ILookup<string, string>> secrets = ReadSecretsByAccessorAsync(cancellationToken);
        IEnumerable<string> policyNames = tokens
            .OrderBy(static token => TokenNames.FindName(token) is null)
            .SelectMany(static token => token.Policies)
            .Select(static link => link.Name)
            .Distinct()
            .Take(MaxPoliciesWithRules);
        var policies = new ConcurrentBag<AclPolicy?>();
        await Parallel.ForEachAsync(
            policyNames,
            new ParallelOptions { MaxDegreeOfParallelism = ParallelRequests, CancellationToken = cancellationToken },
            async (name, loopToken) => policies.Add(await source.Agent.FindPolicyAsync(name, loopToken))
        );
        var projection = new TokenProjection(set, policies.OfType<AclPolicy>()) { SecretsByAccessor = await secrets };
        return tokens.Select(projection.ToResult).OrderBy(static token => token.Name, StringComparer.OrdinalIgnoreCase);
    }

    private async Task<ILookup<string, string>> ReadSecretsByAccessorAsync(CancellationToken cancellationToken)
    {
        SourceEntry[] entries = await cluster.TryAsync("cannot read the Secrets with tokens", () =>
            new ServerTokens(cluster, set).ReadTokenSecretsAsync(cancellationToken)
        ) ?? [];
        string?[] accessors = await Task.WhenAll(
            entries.Select(entry => source.Agent.FindAccessorAsync(entry.Text.Trim(), cancellationToken))
        );
        return accessors
            .Zip(entries)
            .ToLookup(
                static pair => pair.First ?? string.Empty,
                pair => $"{set.Workload.Namespace}/{pair.Second.Name}"
            );
    }
}
