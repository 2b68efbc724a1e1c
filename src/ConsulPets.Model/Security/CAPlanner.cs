using ConsulPets.Mesh;
using ConsulPets.Stale;

namespace ConsulPets.Security;

/// <summary>A step of a CA rotation. Each is one request, except Share and Reissue, and can be repeated.</summary>
internal enum CARotationStep
{
    /// <summary>Saves a new CA in the Secret of the current one, before anyone trusts it.</summary>
    Save,

    /// <summary>Adds the new CA to the certificates that servers or clients trust.</summary>
    Trust,

    /// <summary>Copies the certificates that clients trust into the Secrets of applications.</summary>
    Share,

    /// <summary>Makes a server reload its files.</summary>
    Reload,

    /// <summary>Makes the new CA the one that issues certificates, when every server trusts it.</summary>
    Promote,

    /// <summary>Rotates the servers' certificate, which the new CA issues.</summary>
    Reissue,

    /// <summary>
    /// Removes the previous CA from the certificates that servers or clients trust, when no server uses a certificate
    /// from it.
    /// </summary>
    Drop,

    /// <summary>Deletes the record of the previous CA. The rotation is complete.</summary>
    Complete,
}

/// <summary>The CAs of an unfinished rotation.</summary>
/// <param name="Previous">The subject of the CA to remove.</param>
/// <param name="Next">The subject of the new CA.</param>
/// <param name="NewCAIsIssuer">Whether the new CA issues the certificates.</param>
/// <param name="IsReissued">
/// Whether the certificate in the Secret is from the new CA, and no rotation of it is in progress.
/// </param>
/// <param name="IsNextTrusted">Whether all stored copies for servers and clients contain the new CA.</param>
/// <param name="IsPreviousTrusted">Whether any of them contains the previous CA.</param>
internal sealed record CARotation(
    string Previous,
    string Next,
    bool NewCAIsIssuer,
    bool IsReissued,
    bool IsNextTrusted,
    bool IsPreviousTrusted
)
{
    /// <summary>
    /// Whether HashiCorp's Helm chart already uses the new CA, but still the previous key. Until this ends, 'helm
    /// upgrade' fails.
    /// </summary>
    public bool IsPromoting { get; init; }
}

/// <summary>What a server uses for connections to other servers.</summary>
/// <param name="TrustedCAs">The subjects of the CAs in its file. Null if it did not respond.</param>
/// <param name="IsLoaded">Whether this run has made it load that file.</param>
/// <param name="HasNextCertificate">Whether its certificate is from the new CA.</param>
internal sealed record ServerTrust(
    string Server,
    IReadOnlyList<string>? TrustedCAs,
    bool IsLoaded,
    bool HasNextCertificate
);

/// <param name="Rotation">Null if no rotation is in progress.</param>
/// <param name="CatalogNodes">The names of the nodes in Consul's catalog. Null if there is no leader.</param>
internal sealed record CAObservation(
    PetSetObservation Set,
    CARotation? Rotation,
    IReadOnlyList<ServerTrust> Servers,
    IReadOnlyList<string>? CatalogNodes
)
{
    /// <summary>Whether the current CA has expired. Then there is no leader until the rotation is complete.</summary>
    public bool IsExpired { get; init; }

    /// <summary>Whether the new CA is the user's own, so that its key is not in the cluster.</summary>
    public bool IsUserSupplied { get; init; }

    /// <summary>The client agents whose Pods were read.</summary>
    public IReadOnlyList<AgentTrust> Agents { get; init; } = [];

    /// <summary>The copies in the Secrets of New-ConsulToken.</summary>
    public IReadOnlyList<ApplicationCA> Applications { get; init; } = [];

    /// <summary>Whether the user vouches that the programs with these copies read them again by themselves.</summary>
    public bool ApplicationsReread { get; init; }

    /// <summary>
    /// The Pods of consul-k8s, with the new CA as the one that they need. Null after that CA has begun to issue
    /// certificates.
    /// </summary>
    public MeshView? Mesh { get; init; }
}

/// <summary>
/// Decides the next step of a CA rotation. All servers trust both CAs before any of them gets a certificate from the
/// new one, and until none has a certificate from the previous one. So they can always connect to each other.
/// </summary>
internal static class CAPlanner
{
    /// <param name="isStarted">Whether this run has started a rotation or found an unfinished one.</param>
    /// <param name="trustOnly">Whether to stop when all servers trust both CAs.</param>
    public static Decision<CARotationStep> Decide(CAObservation observation, bool isStarted, bool trustOnly)
    {
        CARotation? rotation = observation.Rotation;
        if (rotation is null && isStarted)
        {
            return new();
        }

        // Once the new CA issues certificates, the rotation must be completed.
        bool hasPromotionStarted = rotation is { NewCAIsIssuer: true } or { IsPromoting: true };
        if (!hasPromotionStarted && CheckSharedCA(observation) is { } sharedCARefusal)
        {
            return sharedCARefusal;
        }

        // Without a leader, as after the CA has expired, the rotation is what brings Consul back.
        if (observation is { Applications: [{ ReadProblem: { } problem }], Set.Consul.HasLeader: true })
        {
            return new(WaitReason: problem);
        }

        // When the rotation has passed this point, the user has run the command with -TrustOnly.
        if (!trustOnly && rotation is not ({ IsNextTrusted: true } or { NewCAIsIssuer: true }))
        {
            if (CheckClients(observation) is { } refusal)
            {
                return refusal;
            }

            if (observation is { CatalogNodes: null, IsExpired: false })
            {
                return new(WaitReason: $"'{observation.Set.Workload.Name}' has no leader, so its clients are unknown");
            }
        }

        if (!trustOnly)
        {
            PlanRefusal? clientRefusal = ClientAgents.CheckPrepared(observation)
                ?? MeshClients.CheckPrepared(observation);
            if (clientRefusal is not null)
            {
                return clientRefusal;
            }
        }

        return rotation is null ? StartRotation(observation) : ContinueRotation(observation, rotation, trustOnly);
    }

    private static Decision<CARotationStep> StartRotation(CAObservation observation)
    {
        ServerTrust? unreachableServer = observation.Servers.FirstOrDefault(static server => server.TrustedCAs is null);
        if (unreachableServer is not null)
        {
            return new(WaitReason: $"{unreachableServer.Server} does not respond");
        }

        return CARotationStep.Save;
    }

    private static Decision<CARotationStep> ContinueRotation(
        CAObservation observation,
        CARotation rotation,
        bool trustOnly
    )
    {
        if (rotation.IsPromoting)
        {
            return CARotationStep.Promote;
        }

        if (!rotation.IsNextTrusted)
        {
            return CARotationStep.Trust;
        }

        if (observation.Applications.Any(static copy => copy is { CanWrite: true, IsCurrent: false }))
        {
            return CARotationStep.Share;
        }

        if (!rotation.NewCAIsIssuer)
        {
            if (!trustOnly && !observation.IsExpired && CheckApplications(observation) is { } decision)
            {
                return decision;
            }

            CARotationStep? nextStep = trustOnly ? null : CARotationStep.Promote;
            return ReloadServers(observation, [rotation.Previous, rotation.Next], nextStep);
        }

        if (trustOnly)
        {
            return new();
        }

        bool isPreviousCertificateInUse = observation.Servers.Any(static server =>
            server is { TrustedCAs: not null, HasNextCertificate: false }
        );
        if (!rotation.IsReissued || isPreviousCertificateInUse)
        {
            return CARotationStep.Reissue;
        }

        return rotation.IsPreviousTrusted
            ? ReloadServers(observation, expectedCAs: null, CARotationStep.Drop)
            : ReloadServers(observation, [rotation.Next], CARotationStep.Complete);
    }

    // Null if the applications can verify a certificate from the new CA.
    private static Decision<CARotationStep>? CheckApplications(CAObservation observation)
    {
        if (observation is { ApplicationsReread: false, Applications: [{ ReadProblem: { } problem }] })
        {
            return new Decision<CARotationStep>(WaitReason: $"the Secrets of applications are unknown: {problem}");
        }

        if (!observation.ApplicationsReread && ApplicationCA.CheckPrepared(observation) is { } refusal)
        {
            return refusal;
        }

        DateTimeOffset now = observation.Set.ObservedAt;
        if (observation.Applications.FirstOrDefault(copy => copy.IsBeingDelivered(now)) is { } lateCopy)
        {
            string reason = $"Kubernetes is giving the new CA to the Pods that use {lateCopy.Secret.Path}";
            return new Decision<CARotationStep>(WaitReason: reason);
        }

        return null;
    }

    /// <param name="expectedCAs">The subjects that each server must trust. Null if it only has to respond.</param>
    private static Decision<CARotationStep> ReloadServers(
        CAObservation observation,
        string[]? expectedCAs,
        CARotationStep? nextStep
    )
    {
        LoadedFiles[] servers =
        [
            .. observation.Servers.Select(server => GetFileState(server, observation.Rotation!, expectedCAs)),
        ];
        return ReloadPlanner.Decide(
            observation.Set,
            servers,
            "its previous CA certificates",
            CARotationStep.Reload,
            nextStep
        );
    }

    private static LoadedFiles GetFileState(ServerTrust server, CARotation rotation, string[]? expectedCAs)
    {
        if (server.TrustedCAs is not { } trustedCAs)
        {
            return new LoadedFiles(server.Server, IsCurrent: null, LastReload: null, AreUpdated: expectedCAs is null);
        }

        if (expectedCAs is null)
        {
            return new LoadedFiles(server.Server, IsCurrent: true, LastReload: null, AreUpdated: true);
        }

        bool areUpdated = HasExpectedCount(rotation.Previous) && HasExpectedCount(rotation.Next);
        return new LoadedFiles(server.Server, IsCurrent: areUpdated && server.IsLoaded, LastReload: null, areUpdated);

        // Two CAs can have the same subject, for example if a company renews its own.
        bool HasExpectedCount(string subject) =>
            trustedCAs.Count(name => name == subject) == expectedCAs.Count(name => name == subject);
    }

    // Other servers would need the new CA before the rotation, and new certificates before its end. Open connections
    // hide the damage until a restart.
    private static PlanRefusal? CheckSharedCA(CAObservation observation)
    {
        PetSetObservation set = observation.Set;
        string[] otherServers =
        [
            .. OtherServers
                .FindInDatacenter(set)
                .Concat(OtherServers.FindInOtherDatacenters(set))
                .Select(static member => member.Name),
        ];
        if (otherServers.Length == 0 || observation.IsExpired)
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.CAIsShared,
            $"'{set.Workload.Name}' shares its CA with servers of other sets or datacenters, "
                + $"which a rotation would disconnect: {Phrases.List(otherServers)}.",
            "Rotate the CA for all servers together. "
                + "The steps are in docs/runbooks/federation.md in the module folder. "
                + "If a server will never return, remove it with 'consul force-leave -prune', and retry. "
                + Advice.Run(
                    "To replace only the certificate of these servers",
                    $"Update-ConsulServerCertificate {set.Workload.Name}"
                )
        );
    }

    private static PlanRefusal? CheckClients(CAObservation observation)
    {
        string set = observation.Set.Workload.Name;
        if (
            ConsulPreconditions.Check(observation.Set) is
            { ErrorId: ErrorId.ConsulResultsFiltered or ErrorId.PetSetIsSuspended } refusal
        )
        {
            return refusal;
        }

        IEnumerable<string> applications =
            from copy in observation.Applications
            where !observation.IsExpired && copy.ReadProblem is null && (copy.IsUsed || !copy.CanWrite)
            select $"the users of {copy.Secret.Path}";
        string[] clients = [.. applications, .. GetClientNames(observation)];
        if (clients.Length == 0)
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.CAHasClients,
            $"The rotation could disconnect these clients of '{set}': {Phrases.List(clients)}.",
            "Let the servers trust both CAs first. Then add the new CA certificate to the clients, "
                + "and run the command again without -TrustOnly. "
                + Advice.Run("To start", $"Update-ConsulCA {set} -TrustOnly")
        );
    }

    // The catalog contains client agents, and the nodes of Consul's service mesh. The Deployments of HashiCorp's Helm
    // chart are not in it. They read the CA certificate when they start, and the injector passes it to new sidecars.
    private static IEnumerable<string> GetClientNames(CAObservation observation)
    {
        ObservedMember[] servers = [.. observation.Set.Consul?.Members.Where(static member => member.IsServer) ?? []];
        IEnumerable<string> nodes = (observation.CatalogNodes ?? []).Except(
            servers.Select(static server => server.Name),
            StringComparer.OrdinalIgnoreCase
        );
        if (observation.Mesh is { Pods: [_, ..] pods })
        {
            return
            [
                .. MeshFaults.GetWorkloadNames(pods),
                .. nodes.Where(static node => !node.EndsWith(VirtualNode.Suffix, StringComparison.Ordinal)),
            ];
        }

        return observation.Set.Workload.Credentials.IsCAFromChart
            ? nodes.Prepend("the Deployments of the Helm release")
            : nodes;
    }
}
