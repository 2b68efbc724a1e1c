using System.Text.Json;

namespace ConsulPets.Engine.Keys;

/// <summary>Finds the namespace and the partition of Consul Enterprise that a command for data uses.</summary>
internal static class ScopeReader
{
    /// <summary>Returns those in the environment, else those of the token. Null for the Community edition.</summary>
    /// <exception cref="ConsulPetsException">InvalidArgument.</exception>
    public static async Task<KeyScope?> ReadAsync(DataSource source, CancellationToken cancellationToken)
    {
        string? partition = ConsulEnvironment.GetString("CONSUL_PARTITION");
        string? namespaceName = ConsulEnvironment.GetString("CONSUL_NAMESPACE");
        IReadOnlyList<ObservedMember> members = source.Consul.Members;
        bool isEnterprise = members.Any(static member => member.IsEnterprise);

        // ACLs can hide the members. A transaction does not inherit the scope of its token.
        bool canHaveScope = source.Consul.HasAcls && (isEnterprise || members.Count == 0);
        JsonElement token = canHaveScope ? await source.Agent.FindOwnTokenAsync(cancellationToken) : default;
        var scope = new KeyScope(
            partition ?? token.TextOrNull("Partition") ?? KeyScope.Default.Partition,
            namespaceName ?? token.TextOrNull("Namespace") ?? KeyScope.Default.Namespace
        );
        if (isEnterprise || token.TextOrNull("Namespace") is not null)
        {
            return scope;
        }

        // The Community edition would ignore the scope of a transaction, and change the key of that name.
        bool isForOtherServers = members.Count > 0 && !ConsulAddress.IsEnvironmentFor(source.Address);
        return scope == KeyScope.Default || isForOtherServers
            ? null
            : throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"CONSUL_NAMESPACE or CONSUL_PARTITION selects '{scope.Partition}/{scope.Namespace}', "
                    + $"but {source.Name} is not known to run Consul Enterprise.",
                "Remove the variable, or specify the address and a token of your Enterprise servers.",
                source.Name
            );
    }
}
