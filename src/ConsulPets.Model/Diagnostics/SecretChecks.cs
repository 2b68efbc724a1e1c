using ConsulPets.Keys;
using ConsulPets.Raft;

namespace ConsulPets.Diagnostics;

internal static class SecretChecks
{
    public static CheckVerdict GossipKey(CheckSubject subject) =>
        subject.Surroundings.GossipKeys switch
        {
            null => CheckVerdict.Skipped("The servers read no gossip key from a Secret."),
            { Failure: { } failure } => CheckVerdict.Warning($"The gossip keys cannot be compared. {Phrases.Sentence(failure.Message)}", null),
            { Value: { Fits: false } keys } => CheckVerdict.Failed(
                $"New servers cannot join. {NewServerKey.Problem(subject.Workload, keys)}",
                keys.Pools.Count == 0 ? null : new Suggestion.Configure($"Update-ConsulGossipKey {subject.Name}")
            ),
            _ => CheckVerdict.Passed("The Secret contains the gossip key in use."),
        };

    /// <summary>Without an agent token, ACLs prevent a server from completing its entry in the catalog.</summary>
    public static CheckVerdict AgentTokens(CheckSubject subject)
    {
        if (subject.Surroundings.Catalog.Value is not { } nodes)
        {
            return CheckVerdict.Skipped("Consul's catalog was not checked.");
        }

        string[] servers =
        [
            .. CatalogRules.WithoutAgentToken(subject.Observation, nodes).Where(pod => !subject.IsStarting(pod)).Select(static pod => pod.Name),
        ];
        return servers.Length == 0
            ? CheckVerdict.Passed("All servers can update their entries in the catalog.")
            : CheckVerdict.Warning(CatalogRules.DescribeMissingToken(servers), null, servers);
    }
}
