namespace ConsulPets.Operations;

/// <summary>Another set, with the addresses through which its servers join their cluster.</summary>
internal sealed record JoiningSet(ObservedWorkload Workload, IReadOnlyList<string> Addresses);

/// <summary>Says what other sets and datacenters lose if all servers of a set stop.</summary>
internal static class Dependents
{
    /// <param name="wan">Null if it is unknown.</param>
    public static RolloutFinding GetFinding(ObservedWorkload set, IReadOnlyList<JoiningSet> otherSets, ObservedWan? wan)
    {
        IEnumerable<string> joinNotes =
            from otherSet in otherSets
            where
                otherSet.Addresses.Count > 0
                && otherSet.Addresses.All(address => IsAddressOfSet(set, address, otherSet.Workload.Namespace))
            select DescribeJoinDependency(set, otherSet.Workload);
        string[] secondaries =
            wan is not null && wan.Primary == wan.Datacenter
                ? [.. wan.OtherDatacenters.Where(name => wan.GetStatus(name) != WanStatus.Left)]
                : [];
        string primaryNote =
            $"'{set.Name}' has servers of the primary datacenter. "
            + $"Without that datacenter, {Phrases.List(secondaries)} cannot change ACLs or intentions, "
            + "or renew the certificates of the service mesh.";
        return new RolloutFinding { Notes = secondaries.Length == 0 ? [.. joinNotes] : [.. joinNotes, primaryNote] };
    }

    private static string DescribeJoinDependency(ObservedWorkload set, ObservedWorkload otherSet)
    {
        string settings = $"{{\"retry_join\":[\"{otherSet.ServiceName ?? otherSet.Name}\"]}}";
        string action = otherSet is { IsCreatedByModule: true, DeploymentTool: null }
            ? "To change that first, run: "
                + $"{new Suggestion.Change($" -ServerConfig {settings}").ToCommandText(otherSet)}"
            : "Change the setting 'retry_join' of these servers first.";
        return $"The servers of '{otherSet.Name}' join only through '{set.Name}', so they cannot rejoin the cluster if "
            + $"they restart afterwards. {action}";
    }

    // For example "blue", "blue-client.shop.svc:8301", or "blue-0.blue.$(POD_NAMESPACE).svc".
    private static bool IsAddressOfSet(ObservedWorkload set, string address, string defaultNamespace)
    {
        string[] labels = address.Split(':')[0].Split('.');
        bool startsWithPodName = labels.Length > 1 && PodNaming.ParseOrdinal(labels[0], set.Name) is not null;
        if (startsWithPodName)
        {
            labels = labels[1..];
        }
        bool hasNamespace = labels.Length > 1 && !labels[1].StartsWith('$');
        string namespaceName = hasNamespace ? labels[1] : defaultNamespace;
        return namespaceName == set.Namespace && (labels[0] == set.ServiceName || labels[0] == $"{set.Name}-client");
    }
}
