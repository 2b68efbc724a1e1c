namespace ConsulPets.Hosting;

internal static class MissingPet
{
    /// <summary>
    /// Returns the error for a server that does not exist. The name can be mistyped, or that of a pet set.
    /// </summary>
    /// <param name="namespaceName">Null for all namespaces.</param>
    public static ConsulPetsException Error(
        string name,
        string? namespaceName,
        IEnumerable<string> sets,
        IEnumerable<string> servers
    )
    {
        ShellCommand list = $"Get-ConsulPet{namespaceName is null:-AllNamespaces}";
        return new(
            ErrorId.PetNotFound,
            $"{(namespaceName is null ? "The cluster" : $"Namespace '{namespaceName}'")} has no Consul server "
                + $"'{name}'.{Spelling.DidYouMean(name, servers)}",
            sets.Contains(name, StringComparer.OrdinalIgnoreCase)
                ? Advice.Run(
                    $"'{name}' is a pet set. To restart all its servers, use Restart-ConsulPetSet. To list its servers",
                    $"{list} -PetSet {name}"
                )
                : Advice.Run("To list the servers", list),
            name
        );
    }
}
