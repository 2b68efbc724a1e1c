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
    /// <param name="explicitNamespaces">The namespaces of the context and of the command line.</param>
    /// <param name="arguments">The values of the parameters, also from the pipeline.</param>
    public static bool? IsOnlyFound(
        string namespaceName,
        IEnumerable<string?> explicitNamespaces,
        bool searchesAll,
        IEnumerable<object?> arguments
    )
    {
        if (explicitNamespaces.Contains(namespaceName))
        {
            return false;
        }

        if (searchesAll)
        {
            return true;
        }

        return arguments.Select(GetOrigin).FirstOrDefault(origin => origin.Namespace == namespaceName).IsOnlyFound;
    }

    private static (string? Namespace, bool? IsOnlyFound) GetOrigin(object? argument) =>
        argument switch
        {
            ClusterObject item => (item.Namespace, item.IsFromAllNamespaces),
            PetSetReference set => (set.Namespace, set.IsFromAllNamespaces),
            _ => (null, null),
        };
}
