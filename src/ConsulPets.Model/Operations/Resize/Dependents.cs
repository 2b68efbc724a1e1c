namespace ConsulPets.Operations;

/// <summary>Another set, with the addresses through which its servers join their cluster.</summary>
internal sealed record JoiningSet(ObservedWorkload Workload, IReadOnlyList<string> Addresses);

/// <summary>Says what other sets and datacenters lose if all servers of a set stop.</summary>
internal static class Dependents
{
    /// <param name="wan">Null if it is unknown.</param>
    public static RolloutFinding Of(ObservedWorkload set, IReadOnlyList<JoiningSet> others, ObservedWan? wan)
    {
        IEnumerable<string> stranded =
            from other in others
            where
                other.Addresses.Count > 0
                && other.Addresses.All(address => IsOf(set, address, other.Workload.Namespace))
            select Stranded(set, other.Workload);
        string[] secondaries =
            wan is not null && wan.Primary == wan.Datacenter
                ? [.. wan.Others.Where(name => wan.StatusOf(name) != WanStatus.Left)]
                : [];
        string primary =
            $"'{set.Name}' has servers of the primary datacenter. "
            + $"Without that datacenter, {Phrases.List(secondaries)} cannot change ACLs or intentions, "
            + "or renew the certificates of the service mesh.";
        return new() { Notes = secondaries.Length == 0 ? [.. stranded] : [.. stranded, primary] };
    }

    private static string Stranded(ObservedWorkload set, ObservedWorkload other)
    {
        string settings = $"{{\"retry_join\":[\"{other.ServiceName ?? other.Name}\"]}}";
        string action = other is { IsOurs: true, Tool: null }
            ? $"To change that first, run: {new Suggestion.Change($" -ServerConfig {settings}").Text(other)}"
            : "Change the setting 'retry_join' of these servers first.";
        return $"The servers of '{other.Name}' join only through '{set.Name}', so they cannot rejoin the cluster if "
            + $"they restart afterwards. {action}";
    }

    // For example "blue", "blue-client.shop.svc:8301", or "blue-0.blue.$(POD_NAMESPACE).svc".
    private static bool IsOf(ObservedWorkload set, string address, string place)
    {
        string[] labels = address.Split(':')[0].Split('.');
        labels = labels.Length > 1 && PetName.Ordinal(labels[0], set.Name) is not null ? labels[1..] : labels;
        string namespaceName = labels is [_, var specified, ..] && !specified.StartsWith('$') ? specified : place;
        return namespaceName == set.Namespace && (labels[0] == set.ServiceName || labels[0] == $"{set.Name}-client");
    }
}
