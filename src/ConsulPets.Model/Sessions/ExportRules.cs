namespace ConsulPets.Sessions;

/// <summary>Decides which variables of the user fit the pet set that a session exports.</summary>
internal static class ExportRules
{
    /// <summary>Returns the variables that an export keeps, although it removes them for other sets.</summary>
    /// <param name="hasToken">Whether the session exports a token.</param>
    public static IReadOnlyList<string> FindKeptVariables(ObservedConsul consul, bool hasToken)
    {
        List<string> names = [];

        // The Community edition rejects a request with a namespace or a partition. ACLs can hide the edition.
        ObservedMember[] servers = [.. consul.Members.Where(static member => member.IsServer)];
        if (servers.Length == 0 || Array.Exists(servers, static server => server.IsEnterprise))
        {
            names.AddRange(["CONSUL_NAMESPACE", "CONSUL_PARTITION"]);
        }

        // The module does not read this file, but it can be the only token that consul-template has.
        if (consul.HasAcls && !hasToken)
        {
            names.Add("CONSUL_TOKEN_FILE");
        }

        return names;
    }
}
