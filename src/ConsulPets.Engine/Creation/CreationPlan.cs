using ConsulPets.Creation;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Security;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Creation;

/// <param name="AdoptVolumes">Whether to use the volumes of an earlier set with this name.</param>
/// <param name="CA">The user's own CA; null to create one.</param>
internal sealed record CreationOptions(bool AdoptVolumes, bool PurgeVolumes, bool Force, SuppliedCA? CA = null)
{
    public SharedSecrets SharedSecrets { get; init; } = new();

    /// <summary>Whether the plan is only shown. Then no Pod reads the volumes.</summary>
    public bool IsPreview { get; init; }
}

internal sealed record CreationRequest(
    PetSetSpecification Specification,
    SpecifiedSettings Parameters,
    PreparedManifest? Manifest,
    CreationOptions Options,
    string? PolicyVersion,
    ExistingSet? ExistingSet
)
{
    public bool ChangesKind
    {
        get
        {
            PetSetKind? kind = Manifest?.Specification.Kind ?? Parameters.Kind;
            return kind is not null && ExistingSet is not null && kind != ExistingSet.Workload.Kind;
        }
    }
}

/// <param name="RunningSet">
/// The set, if it exists and has data. Then <paramref name="Objects"/> contains only what it lacks.
/// </param>
/// <param name="IsChanged">Whether the set exists with other values, but has no data yet.</param>
/// <param name="TakesOver">Whether to replace the values that another command has written since then.</param>
/// <param name="DeletingClaims">The PersistentVolumeClaims of an earlier set that are being deleted.</param>
/// <param name="LeftoverSecrets">
/// The Secrets of an earlier set or an interrupted run. They are kept unless the volumes are purged.
/// </param>
internal sealed record CreationPlan(
    PetSetSpecification Specification,
    ObservedWorkload? RunningSet,
    IReadOnlyList<ManifestObject> Objects,
    bool IsChanged,
    bool TakesOver,
    IReadOnlyList<string> LeftoverClaims,
    IReadOnlyList<string> DeletingClaims,
    IReadOnlyList<string> LeftoverSecrets,
    IReadOnlyList<ConsulPetStep> Steps
)
{
    /// <inheritdoc cref="ConsulPets.Operations.RolloutFinding.Risks"/>
    public IReadOnlyList<string> Risks { get; init; } = [];

    /// <inheritdoc cref="ConsulPets.Operations.RolloutFinding.Notes"/>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>Why Kubernetes would reject the Pods, and what helps. Null if no rejection is known.</summary>
    public string? Rejection { get; init; }

    /// <summary>The change of the Pod template of a <see cref="RunningSet"/> set that has no Pods.</summary>
    public PodCorrection? Correction { get; init; }
}
