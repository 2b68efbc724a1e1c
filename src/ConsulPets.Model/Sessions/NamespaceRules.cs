namespace ConsulPets.Sessions;

/// <summary>
/// Anyone can make a workload look like Consul, so a namespace that only -AllNamespaces found gets no credentials from
/// the environment.
/// </summary>
internal static class NamespaceRules
{
    /// <summary>
    /// Returns whether only -AllNamespaces found a namespace. Null if the command does not show it, so that the last
    /// known answer applies.
    /// </summary>
    /// <param name="chosen">The namespaces of the context and of the command line.</param>
    /// <param name="arguments">The values of the parameters, also from the pipeline.</param>
    public static bool? IsOnlyFound(
        string namespaceName,
        IEnumerable<string?> chosen,
        bool searchesAll,
        IEnumerable<object?> arguments
    ) =>
        chosen.Contains(namespaceName) ? false
        : searchesAll ? true
        : arguments.Select(Origin).FirstOrDefault(origin => origin.Namespace == namespaceName).IsOnlyFound;

    private static (string? Namespace, bool? IsOnlyFound) Origin(object? argument) =>
        argument is ClusterObject item ? (item.Namespace, item.IsOnlyFound)
        : argument is PetSetReference set ? (set.Namespace, set.IsOnlyFound)
        : default;
}
