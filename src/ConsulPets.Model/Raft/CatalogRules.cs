namespace ConsulPets.Raft;

/// <summary>
/// Finds catalog entries that hide a running server. If a server returns empty under its old name without having left,
/// and after a restore, the catalog keeps the old ID and address. DNS then returns a dead address until someone
/// deregisters the node (hashicorp/consul#4741, #5485).
/// </summary>
internal static class CatalogRules
{
    /// <param name="OutdatedNode">The node to replace next.</param>
    /// <param name="Server">The running server with its name.</param>
    /// <param name="UnregisteredServer">
    /// The server that is not registered yet. Wait for it first, so that DNS always returns the other servers.
    /// </param>
    internal readonly record struct Decision(
        CatalogNode? OutdatedNode,
        ObservedMember? Server,
        string? UnregisteredServer
    );

    /// <summary>
    /// Returns the servers with ACLs whose agent has not completed its entry. Without a token, it never does.
    /// </summary>
    public static IEnumerable<ObservedPod> FindPodsWithoutAgentToken(
        PetSetObservation set,
        IReadOnlyList<CatalogNode> nodes
    )
    {
        var matcher = new ServerMatcher(set);
        return set.Pods.Where(pod =>
            matcher.FindMember(pod) is { NodeId: { } id } member
            && member.Tags.GetValueOrDefault("acls") != "0"
            && nodes.Any(node => node.Id == id && !node.IsComplete)
        );
    }

    /// <summary>
    /// Returns whether a line of an agent's log shows that its token is missing, unknown, or too weak (Consul 1.8 to
    /// 2.1).
    /// </summary>
    public static bool IsRejection(string line) =>
        line.Contains("update blocked by ACLs", StringComparison.Ordinal) || IsUnknownToken(line);

    /// <summary>Returns whether a line of an agent's log shows that Consul does not know the agent's token.</summary>
    public static bool IsUnknownToken(string line) =>
        line.Contains("ACL not found", StringComparison.Ordinal)
        && (
            line.Contains("Coordinate update error", StringComparison.Ordinal)
            || line.Contains("failed to sync remote state", StringComparison.Ordinal)
        );

    public static string DescribeMissingToken(ObservedWorkload workload, IReadOnlyList<string> servers)
    {
        string verb = servers.Count == 1 ? "has" : "have";
        return $"{string.Join(", ", servers)} {verb} no valid ACL token for the agent, "
            + $"so Consul does not update the catalog. {SuggestTokenFix(workload)}";
    }

    public static string SuggestTokenFix(ObservedWorkload workload)
    {
        string? release = ReleaseAdvice.FindRelease(workload);
        if (workload.IsFromChart && release is not null)
        {
            string command = workload.Scope.FormatCommand(ReleaseAdvice.CreateJobCommand(workload, release));
            return $"The chart's ACL Job sets these tokens. {ReleaseAdvice.ChartVariables} Then run: {command}";
        }

        string? helmAlternative = release is null ? null : "Update-ConsulRelease, or run ";
        return $"Run {helmAlternative}'consul acl set-agent-token agent <token>' in each of these Pods.";
    }

    /// <summary>
    /// Returns the result of a command that has started servers with empty volumes. The chart keeps their agent tokens
    /// only there.
    /// </summary>
    public static string AppendLostTokenNote(string result, PetSetObservation set)
    {
        IEnumerable<ObservedMember> members = set
            .Servers.Select(static server => server.Member)
            .OfType<ObservedMember>()
            .Concat(set.Consul?.Members ?? []);
        bool hasAcls = members.Any(static member => member.Tags.GetValueOrDefault("acls") is not (null or "0"));
        return set.Workload.IsFromChart && hasAcls
            ? $"{result} Servers that started with an empty volume need their agent token again. "
                + $"{SuggestTokenFix(set.Workload)}"
            : result;
    }

    public static Decision Decide(IEnumerable<ObservedMember> members, IReadOnlyList<CatalogNode> nodes)
    {
        ObservedMember[] servers =
        [
            .. members.Where(static member =>
                member is { IsServer: true, Status: ConsulMemberStatus.Alive, NodeId: not null }
            ),
        ];
        CatalogNode? FindEntry(ObservedMember server) =>
            nodes.FirstOrDefault(node => node.Name.Equals(server.Name, StringComparison.OrdinalIgnoreCase));
        ObservedMember? hiddenServer = servers.FirstOrDefault(server =>
            FindEntry(server) is { } entry && entry.Id != server.NodeId
        );
        CatalogNode? outdatedNode = hiddenServer is null ? null : FindEntry(hiddenServer);
        ObservedMember? unregisteredServer = servers.FirstOrDefault(server => FindEntry(server) is null);
        return new Decision(outdatedNode, hiddenServer, unregisteredServer?.Name);
    }
}
