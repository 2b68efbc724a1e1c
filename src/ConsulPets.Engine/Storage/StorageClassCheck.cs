namespace ConsulPets.Engine.Storage;

internal static class StorageClassCheck
{
    /// <exception cref="ConsulPetsException">StorageClassNotFound.</exception>
    public static async Task RunAsync(
        ClusterConnection cluster,
        string name,
        string set,
        CancellationToken cancellationToken
    )
    {
        try
        {
            if (await cluster.Api.FindAsync(KubernetesResource.StorageClasses, null, name, cancellationToken) is null)
            {
                throw new ConsulPetsException(
                    ErrorId.StorageClassNotFound,
                    $"The cluster has no StorageClass '{name}', so it cannot create the volumes of '{set}'.",
                    Advice.Run(
                        "Specify an existing StorageClass, or omit -StorageClass. To list them",
                        $"kubectl get storageclass"
                    ),
                    name
                );
            }
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesForbidden)
        {
            cluster.OnDetail?.Invoke($"cannot check the StorageClass '{name}': {exception.Message}");
        }
    }
}
