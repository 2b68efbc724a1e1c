using ConsulPets.Mesh;

namespace ConsulPets.Diagnostics;

/// <summary>What only -Deep reads. <c>PetSetChecker</c> fills each property.</summary>
internal sealed record ObservedDeep
{
    public DataSurvey Data { get; init; } = new();

    public Fact<ObservedApplications> Applications { get; init; } = new(null, null);

    public ObservedDiscovery Discovery { get; init; } = new();

    public MeshFaults? Mesh { get; init; }
}
