namespace ConsulPets.Operations;

/// <summary>
/// The rules that -Force skips. "What -Force overrides" in docs/about_ConsulPets.md lists them.
/// Nothing skips the preconditions for quorum, an expired certificate in a Secret, or the snapshot before an upgrade.
/// </summary>
internal sealed record Waivers
{
    public static Waivers None { get; } = new();

    /// <summary>
    /// For an automatic rollback. The servers have run with the previous template.
    /// </summary>
    public static Waivers ForAutomaticRollback { get; } = new() { GitOps = true, Preflight = true };

    /// <summary>Whether an interrupted operation continues after another client has changed the set.</summary>
    public bool ForeignChanges { get; init; }

    /// <summary>Whether the set changes although a GitOps controller would revert the change.</summary>
    public bool GitOps { get; init; }

    /// <summary>
    /// Whether servers stop although no Pod has tried the image and the configuration files, their license has ended,
    /// or a new topology spread needs more nodes. A new image that rejects the files is still refused.
    /// </summary>
    public bool Preflight { get; init; }

    /// <summary>
    /// Whether servers can get an older version, an unsupported newer one, or one that may not read their data.
    /// </summary>
    public bool VersionRules { get; init; }

    /// <summary>
    /// Whether servers stop although only a new Pod can bring them a valid certificate: their reload has failed, or no
    /// known Secret has one.
    /// </summary>
    public bool CertificateReload { get; init; }

    /// <summary>
    /// Whether the operation continues although a server lacks data that a restart does not bring back.
    /// </summary>
    public bool DifferentData { get; init; }

    /// <summary>
    /// Whether servers get a change that harms them, such as a memory limit below their use, a limit that refuses all
    /// reads, or a new Pod for an only server without a volume.
    /// </summary>
    public bool HarmfulChanges { get; init; }

    /// <summary>
    /// Allows an even number of servers. For named servers, ignores the PodDisruptionBudget and restarts a server that
    /// is not a voter yet.
    /// </summary>
    public bool Limits { get; init; }

    public static Waivers Create(OperationRequest request, bool force) =>
        !force
            ? None
            : new()
            {
                ForeignChanges = true,
                GitOps = true,
                Preflight = true,
                CertificateReload = true,
                DifferentData = true,
                HarmfulChanges = true,
                VersionRules = request.Kind is OperationKind.Update or OperationKind.Undo or OperationKind.Resume,
                Limits =
                    request.NamedServers is not null || request.Kind is OperationKind.Resize or OperationKind.Resume,
            };
}
