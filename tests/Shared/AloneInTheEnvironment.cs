using ConsulPets.Fakes;

namespace ConsulPets;

/// <summary>
/// Every command reads the environment, so no other test runs beside those that change it. xunit looks for this
/// definition in each assembly.
/// </summary>
[CollectionDefinition(EnvironmentVariables.Collection, DisableParallelization = true)]
public sealed class AloneInTheEnvironment;
