namespace ConsulPets.Sessions;

/// <summary>Decides which variables of the user fit the pet set that a session exports.</summary>
internal static class ExportRules
{
    /// <summary>Returns whether the servers can need a token. ACLs can hide the members that would show it.</summary>
    public static bool CanHaveAcls(ObservedConsul consul) => consul.HasAcls || consul.Members.Count == 0;

    public static ConsulPetsException CreateOtherTokenError(ObservedWorkload set) =>
        new(
            ErrorId.TokenRequired,
            "Your environment has a token for another address or program. "
                + $"-SetEnvironment would replace it with the management token of '{set.FullName}'.",
            "Specify a token for this pet set with -Token. To export the management token, first close the session "
                + "that has set your token, or remove CONSUL_HTTP_TOKEN, CONSUL_HTTP_TOKEN_FILE, CONSUL_TOKEN, and "
                + "CONSUL_TOKEN_FILE.",
            set.FullName
        );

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
