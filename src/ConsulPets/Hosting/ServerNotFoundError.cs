namespace ConsulPets.Hosting;

internal static class ServerNotFoundError
{
    /// <summary>
    /// Returns the error for a server that does not exist. The name can be mistyped, or that of a pet set.
    /// </summary>
    /// <param name="namespaceName">Null for all namespaces.</param>
    public static ConsulPetsException Create(
        string name,
        string? namespaceName,
        IEnumerable<string> sets,
        IEnumerable<string> servers
    )
    {
        ShellCommand listCommand = $"Get-ConsulPet{namespaceName is null:-AllNamespaces}";
        string location = namespaceName is null ? "The cluster" : $"Namespace '{namespaceName}'";
        string message = $"{location} has no Consul server '{name}'.{Spelling.DidYouMean(name, servers)}";
        bool isSetName = sets.Contains(name, StringComparer.OrdinalIgnoreCase);
        Advice advice = isSetName
            ? Advice.Run(
                $"'{name}' is a pet set. To restart all its servers, use Restart-ConsulPetSet. To list its servers",
                $"{listCommand} -PetSet {name}"
            )
            : Advice.Run("To list the servers", listCommand);
        return new ConsulPetsException(ErrorId.PetNotFound, message, advice, name);
    }
}
