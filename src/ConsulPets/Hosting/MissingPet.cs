namespace ConsulPets.Hosting;

internal static class MissingPet
{
    /// <summary>Returns the error for a server that does not exist. The name can be mistyped, or that of a pet set.</summary>
    /// <param name="namespaceName">Null for all namespaces.</param>
    public static ConsulPetsException Error(string name, string? namespaceName, IEnumerable<string> sets, IEnumerable<string> servers)
    {
        string list = namespaceName is null ? "Get-ConsulPet -AllNamespaces" : "Get-ConsulPet";
        return new(
            ErrorId.PetNotFound,
            $"{(namespaceName is null ? "The cluster" : $"Namespace '{namespaceName}'")} has no Consul server '{name}'.{Spelling.DidYouMean(name, servers)}",
            sets.Contains(name, StringComparer.OrdinalIgnoreCase)
                ? $"'{name}' is a pet set. To restart all its servers, use Restart-ConsulPetSet. To list them, run: {list} -PetSet {name}"
                : $"To list the servers, run: {list}",
            name
        );
    }
}
