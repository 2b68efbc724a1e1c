using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Storage;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Records on the claims of a set which image has written their data, because the claims outlive the set.
/// </summary>
internal sealed class VolumeImages(ClusterConnection cluster, string namespaceName, string setName)
{
    private const string Annotation = "consulpets.io/image";

    private readonly PetSetClaims claims = new(cluster, namespaceName, setName);

    /// <summary>Records an image. If that fails, a later adoption relies on the data.</summary>
    public Task RecordAsync(IReadOnlyList<string> claimTemplates, string image, CancellationToken cancellationToken) =>
        cluster.TryAsync("cannot record the image on the volumes", async () =>
        {
            IReadOnlyList<JsonElement> existingClaims =
                claimTemplates.Count == 0 ? [] : await claims.ListAsync(claimTemplates, cancellationToken);
            IEnumerable<JsonElement> outdatedClaims = existingClaims.Where(claim => FindRecordedImage(claim) != image);
            return await Task.WhenAll(
                outdatedClaims.Select(claim => WriteAsync(claim.Name(), image, cancellationToken))
            );
        });

    /// <summary>Records the image that the servers of a set run, or ran before it was suspended.</summary>
    public async Task RecordAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        string? image = await cluster.TryAsync("cannot read the image of the servers", async () =>
        {
            IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
            return StoppedData.FindNewestImage(pods)
                ?? await FindImageBeforeSuspensionAsync(workload, cancellationToken);
        });
        if (image is not null)
        {
            await RecordAsync(workload.ClaimTemplates, image, cancellationToken);
        }
    }

    /// <summary>
    /// Returns the image of the Pods that still use the claims, or else the recorded one. Null if neither exists.
    /// </summary>
    public async Task<(string? Image, bool IsRunning)> FindAsync(
        IReadOnlyList<string> claimTemplates,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> existingClaims = await claims.ListAsync(claimTemplates, cancellationToken);
        IReadOnlyList<JsonElement> orphanedPods = await claims.ListOrphanedPodsAsync(
            [.. existingClaims.Select(KubernetesJson.Name)],
            cancellationToken
        );
        string? runningImage = StoppedData.FindNewestImage(orphanedPods.Select(WorkloadReader.ParsePod));
        if (runningImage is not null)
        {
            return (runningImage, IsRunning: true);
        }

        string? newestImage = existingClaims
            .Select(FindRecordedImage)
            .OfType<string>()
            .MaxBy(static image => ImageReference.Parse(image).Version);
        return (newestImage, IsRunning: false);
    }

    /// <summary>
    /// Returns the image that a suspended set ran. Null if another tool has stopped it, or if the revision is gone.
    /// </summary>
    public async Task<string?> FindImageBeforeSuspensionAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        if (workload.Operation is not { Kind: OperationKind.Suspend } state)
        {
            return null;
        }

        IReadOnlyList<JsonElement> revisions = await new ServerConfigMaps(cluster.Api).ReadRevisionsAsync(
            workload,
            cancellationToken
        );
        return revisions
            .Select(static revision => revision.GetProperty("data"))
            .Where(data => ComputeTemplateHash(data.Template()) == state.WrittenShape.TemplateHash)
            .Select(static data => ConsulContainer.Find(data.PodSpec()).Text("image"))
            .FirstOrDefault();
    }

    private static string? FindRecordedImage(JsonElement claim) =>
        claim.TextOrNull("metadata", "annotations", Annotation);

    // A revision stores the template as a patch.
    private static string ComputeTemplateHash(JsonElement storedTemplate)
    {
        JsonObject template = JsonObject.Create(storedTemplate)!;
        template.Remove("$patch");
        return OperationAnnotation.ComputeHash(JsonSerializer.SerializeToElement(template));
    }

    private Task<bool> WriteAsync(string claim, string image, CancellationToken cancellationToken)
    {
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [Annotation] = image } },
        };
        return cluster.Api.TryMergeAsync(KubernetesResource.Claims, namespaceName, claim, patch, cancellationToken);
    }
}
