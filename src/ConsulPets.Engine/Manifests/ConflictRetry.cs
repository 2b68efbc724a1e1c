namespace ConsulPets.Engine.Manifests;

/// <summary>Repeats a write after a conflict. A controller causes one whenever it writes the object's status.</summary>
internal static class ConflictRetry
{
    private const int MaxAttempts = 5;

    /// <param name="tryWrite">Reads the object, and writes it if necessary. Returns false after a conflict.</param>
    /// <exception cref="ConsulPetsException">KubernetesConflict, and others.</exception>
    public static async Task RunAsync(KubernetesResource resource, string name, Func<Task<bool>> tryWrite)
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            if (await tryWrite())
            {
                return;
            }
        }

        throw new ConsulPetsException(
            ErrorId.KubernetesConflict,
            $"Cannot update {resource.Kind} '{name}', because another client keeps changing it.",
            "Run the command again.",
            name
        );
    }
}
