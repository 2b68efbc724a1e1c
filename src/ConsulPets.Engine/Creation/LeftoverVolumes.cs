using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Storage;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Creation;

/// <summary>The volumes that an earlier set left under the name of a new one.</summary>
internal sealed class LeftoverVolumes(ClusterConnection cluster, PetSetSpecification specification)
{
    /// <summary>Returns the names of the volumes, and of those that Kubernetes is deleting.</summary>
    /// <exception cref="ConsulPetsException">
    /// LeftoverVolumes if the user did not decide what happens to them, VolumesInUse, and others.
    /// </exception>
    public async Task<(IReadOnlyList<string> Leftovers, IReadOnlyList<string> Deleting)> FindAsync(
        IReadOnlyList<string> claimTemplates,
        CreationChoices choices,
        CancellationToken cancellationToken
    )
    {
        if (specification.Ephemeral || specification.Kind == PetSetKind.DaemonSet)
        {
            return ([], []);
        }

        var volumes = new PetSetClaims(cluster, specification.Namespace, specification.Name);
        IReadOnlyList<JsonElement> claims = await volumes.ListAsync(claimTemplates, cancellationToken);
        string[] deleting = [.. claims.Where(KubernetesJson.IsDeleting).Select(KubernetesJson.Name)];
        string[] leftovers = [.. claims.Select(KubernetesJson.Name).Except(deleting)];
        if (leftovers.Length > 0 && !choices.AdoptVolumes)
        {
            try
            {
                await volumes.CheckUnusedAsync(leftovers, cancellationToken);
            }
            catch (ConsulPetsException inUse) when (inUse.ErrorId == ErrorId.VolumesInUse)
            {
                throw await new StatefulSetCopy(cluster, specification.Namespace, specification.Name).MissingAsync(
                    inUse,
                    cancellationToken
                );
            }
        }
        else if (leftovers.Length > 0 && !choices.Force)
        {
            CheckSize(leftovers, claimTemplates);
        }

        return leftovers.Length == 0 || choices.AdoptVolumes || choices.PurgeVolumes
            ? (leftovers, deleting)
            : throw new ConsulPetsException(
                ErrorId.LeftoverVolumes,
                $"Volumes of an earlier set '{specification.Name}' exist: {string.Join(", ", leftovers)}. "
                    + "The new servers would start with their data.",
                "Use -AdoptVolumes to keep the data, or -PurgeVolumes to delete it.",
                $"{specification.Namespace}/{specification.Name}"
            );
    }

    /// <summary>
    /// Returns the image that starts on adopted volumes, and the risks if it is another one than before.
    /// </summary>
    /// <param name="specified">Null if the user specified no image.</param>
    /// <param name="objects">Returns the objects of the new set with an image.</param>
    /// <exception cref="ConsulPetsException">LeftoverVolumes, ConsulDowngrade, UpgradeNotSupported.</exception>
    public async Task<(string Image, IReadOnlyList<string> Risks)> ChooseImageAsync(
        IReadOnlyList<string> claimTemplates,
        IReadOnlyList<string> claims,
        string? specified,
        Func<string, IReadOnlyList<ManifestObject>> objects,
        CreationChoices choices,
        CancellationToken cancellationToken
    )
    {
        var images = new VolumeImages(cluster, specification.Namespace, specification.Name);
        (string? recorded, bool isRunning) = await images.FindAsync(claimTemplates, cancellationToken);
        string known = specified ?? recorded ?? specification.Image;
        DataVersions? data = null;
        if (!isRunning && choices.IsPreview)
        {
            cluster.OnRemark?.Invoke(
                "Without -WhatIf, a Pod first reads the version of Consul from the data. "
                    + "The image can then differ, or be refused."
            );
            recorded ??= known;
        }
        else if (!isRunning)
        {
            data = await new DataVersionReader(cluster).ReadAsync(
                specification.Namespace,
                ReaderTemplate(objects(known)),
                claims,
                cancellationToken
            );
        }

        (string? image, RolloutFinding finding) = StoppedData.Adoption(
            specification.Name,
            recorded,
            data,
            specified,
            choices.Force
        );
        foreach (string note in finding.Notes)
        {
            cluster.OnRemark?.Invoke(note);
        }

        return finding.Refusal is { } refusal
            ? throw refusal.ToException($"{specification.Namespace}/{specification.Name}")
            : (image!, finding.Risks);
    }

    // A service account that the command creates does not exist yet.
    private static JsonElement ReaderTemplate(IReadOnlyList<ManifestObject> objects)
    {
        JsonNode template = objects[^1].Json["spec"]!["template"]!.DeepClone();
        if (objects.Any(static item => item.Resource.Kind == "ServiceAccount"))
        {
            template["spec"]!.AsObject().Remove("serviceAccountName");
        }

        return JsonSerializer.SerializeToElement(template);
    }

    // Servers that stopped together can have different Raft configurations. With some of them missing, the others might
    // not elect a leader.
    private void CheckSize(IReadOnlyList<string> leftovers, IReadOnlyList<string> claimTemplates)
    {
        int[] ordinals =
        [
            .. leftovers
                .SelectMany(claim =>
                    claimTemplates.Select(template => PetName.ClaimOrdinal(claim, template, specification.Name))
                )
                .OfType<int>(),
        ];
        int servers = ordinals.Max() - ordinals.Min() + 1;
        if (servers > specification.Replicas)
        {
            throw new ConsulPetsException(
                ErrorId.LeftoverVolumes,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The earlier set '{specification.Name}' has volumes of {servers} servers. "
                        + $"With only {specification.Replicas}, elections might fail."
                ),
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Specify -Replicas {servers}. "
                        + $"If the other volumes are left over from an earlier resize, use -Force."
                ),
                $"{specification.Namespace}/{specification.Name}"
            );
        }
    }
}
