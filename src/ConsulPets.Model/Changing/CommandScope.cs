namespace ConsulPets.Changing;

/// <summary>The cluster and the namespace that a suggested command must reach when a user pastes it.</summary>
/// <param name="Namespace">Null if it is the default namespace of the context.</param>
/// <param name="Context">Null if the user did not specify one.</param>
/// <param name="KubeConfig">Null if the user did not specify one.</param>
internal sealed record CommandScope(string? Namespace = null, string? Context = null, string? KubeConfig = null);
