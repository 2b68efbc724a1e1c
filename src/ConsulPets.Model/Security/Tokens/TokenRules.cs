namespace ConsulPets.Security;

/// <summary>A place from which the servers, the chart, or the backups can read a token.</summary>
/// <param name="Name">The name in messages, for example <c>the Secret 'consul-token'</c>.</param>
internal sealed record TokenPlace(string Name, string Content)
{
    public bool IsManagementToken { get; init; }

    /// <summary>Whether New-ConsulToken stores the token for DNS here.</summary>
    public bool CanBeForDns { get; init; }

    public bool Contains(string secret) => Content.Contains(secret, StringComparison.Ordinal);
}

/// <summary>The refusals of the commands for tokens.</summary>
internal static class TokenRules
{
    private const string FederationRunbook = "docs/runbooks/federation.md in the module folder";

    public static PlanRefusal? CheckAcls(PetSetObservation set)
    {
        if (set.Consul is not { HasLeader: true } consul)
        {
            return ConsulPreconditions.Check(set);
        }

        if (consul.HasAcls || consul.FilteredByAcls)
        {
            return null;
        }

        ObservedWorkload workload = set.Workload;
        Advice advice = workload.IsFromChart
            ? "To turn ACLs on, set the chart's value global.acls.manageSystemACLs=true."
            : Advice.Run("To see how ACLs are turned on", $"Protect-ConsulPetSet {workload.Name} -Acl -WhatIf");
        return new PlanRefusal(ErrorId.AclsNotEnabled, $"'{workload.Name}' has no ACLs, so it has no tokens.", advice);
    }

    /// <summary>Returns whether a server refuses requests about tokens, as Consul 1.8 does after its start.</summary>
    public static bool IsInLegacyMode(PetSetObservation set) =>
        (set.Consul?.Members ?? []).Any(static member =>
            member is { IsServer: true, Status: ConsulMemberStatus.Alive }
            && member.Tags.GetValueOrDefault("acls") == "2"
        );

    /// <param name="workload">Null for an address.</param>
    public static PlanRefusal RefuseMissing(ObservedWorkload? workload, string name)
    {
        // An ID can be the secret of a token, which no message may show.
        string subject = Guid.TryParse(name, out _) ? "with this accessor ID" : $"'{name}'";
        if (workload is null)
        {
            return new(ErrorId.TokenNotFound, $"Consul has no token {subject}.", "Specify its accessor ID.");
        }

        return new PlanRefusal(
            ErrorId.TokenNotFound,
            $"'{workload.Name}' has no token {subject}.",
            Advice.Run("To list the tokens", $"Get-ConsulToken -PetSet {workload.Name}")
        );
    }

    public static PlanRefusal RefuseFolder(string key) =>
        new(
            ErrorId.InvalidArgument,
            $"'{key}' is not a key, and a permission for that name does not include the keys below '{key}/'.",
            $"For the keys below it, specify '{key}/'. For the one key '{key}', create that key first."
        );

    public static PlanRefusal RefuseAmbiguous(string name, IEnumerable<AclToken> tokens)
    {
        IEnumerable<string> descriptions = tokens.Select(static token =>
            FormattableString.Invariant($"{token.AccessorID} from {token.CreateTime.UtcDateTime:yyyy-MM-dd}")
        );
        return new PlanRefusal(
            ErrorId.InvalidArgument,
            $"The name '{name}' is not unique. These tokens have it: {Phrases.List([.. descriptions])}.",
            "Specify an accessor ID, or pipe the tokens from Get-ConsulToken."
        );
    }

    /// <param name="cause">Why the data folders of the servers cannot be read.</param>
    public static PlanRefusal RefuseUnchecked(AclToken token, ConsulPetsException cause) =>
        new(
            cause.ErrorId,
            $"The token '{TokenNames.GetDisplayName(token)}' has permissions that a server needs, "
                + $"and the command cannot check whether a server uses it. {cause.Message}",
            "If the token has leaked, or no server uses it, add -Force."
        );

    /// <param name="place">Where the token is stored. Null if it was found nowhere.</param>
    public static PlanRefusal? CheckRemoval(ObservedWorkload workload, AclToken token, TokenPlace? place)
    {
        string name = TokenNames.GetDisplayName(token);
        if (token.AccessorID == AclToken.AnonymousAccessor)
        {
            return new(ErrorId.TokenInUse, "Consul needs the anonymous token.", "Specify another token.");
        }

        if (place is { IsManagementToken: true })
        {
            return new PlanRefusal(
                ErrorId.TokenInUse,
                $"'{name}' is a management token in {place.Name}. A new leader can create such a token again.",
                Advice.Run(
                    "To replace it, or to finish its replacement",
                    $"Update-ConsulManagementToken {workload.Name}"
                )
            );
        }

        if (place is not null)
        {
            return new PlanRefusal(
                ErrorId.TokenInUse,
                $"'{workload.Name}' needs the token '{name}', which is in {place.Name}.",
                "Replace the token there first."
            );
        }

        // The chart's components log in once, when their Pod starts.
        bool isComponentLogin =
            token.AuthMethod?.Contains("-k8s-component-auth-method", StringComparison.Ordinal) == true;
        return isComponentLogin
            ? new PlanRefusal(
                ErrorId.TokenInUse,
                $"A Pod of HashiCorp's chart has logged in with the token '{name}'.",
                Advice.Run(
                    "Delete that Pod first. To remove the tokens of Pods that are gone",
                    $"Remove-StalePet {workload.Name} -Kind Token"
                )
            )
            : null;
    }

    /// <summary>Refuses to replace the management token while servers outside the set can use it.</summary>
    /// <param name="hasReplicationToken">Whether the chart has created a token for other datacenters.</param>
    public static PlanRefusal? CheckSharedToken(PetSetObservation set, bool isPrimary, bool hasReplicationToken)
    {
        string name = set.Workload.Name;
        string[] neighbors = [.. OtherServers.FindInDatacenter(set).Select(static member => member.Name)];
        if (neighbors.Length > 0)
        {
            return new PlanRefusal(
                ErrorId.TokenIsShared,
                $"Servers outside '{name}' can have its management token in their settings, "
                    + $"and would create it again: {Phrases.List(neighbors)}.",
                $"Remove those servers first, or follow 'Replace the management token' in {FederationRunbook}."
            );
        }

        string[] datacenters =
        [
            .. OtherServers.FindInOtherDatacenters(set).Select(static member => $"{member.Datacenter}").Distinct(),
        ];
        if (isPrimary && (datacenters.Length == 0 || hasReplicationToken))
        {
            return null;
        }

        string others = isPrimary ? Phrases.NameObjects("datacenter", datacenters) : "its primary datacenter";
        return new PlanRefusal(
            ErrorId.TokenIsShared,
            $"'{name}' can share its management token with {others}, which would lose access.",
            $"Follow 'Replace the management token' in {FederationRunbook}."
        );
    }
}
