using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Creation;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Storage;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Creation;

/// <summary>The volumes that an earlier set left under the name of a new one.</summary>
internal sealed class LeftoverVolumes(ClusterConnection cluster, PetSetSpecification specification)
{
    /// <summary>Whether the Secret of the earlier set, and not the user, decides if the servers get ACLs.</summary>
    public bool InheritsAcls { get; init; }

    /// <inheritdoc cref="SpecifiedSettings.InheritsNoProtection"/>
    public bool InheritsNoProtection { get; init; }

    /// <summary>Returns the names of the volumes, and of those that Kubernetes is deleting.</summary>
    /// <exception cref="ConsulPetsException">
    /// LeftoverVolumes if the user did not decide what happens to them, VolumesInUse, and others.
    /// </exception>
    public async Task<(IReadOnlyList<string> Leftovers, IReadOnlyList<string> Deleting)> FindAsync(
        IReadOnlyList<string> claimTemplates,
        CreationOptions options,
        CancellationToken cancellationToken
    )
    {
        if (specification.Ephemeral || specification.Kind == PetSetKind.DaemonSet)
        {
            return ([], []);
        }

        var volumes = new PetSetClaims(cluster, specification.Namespace, specification.Name);
        IReadOnlyList<JsonElement> claims = await volumes.ListAsync(claimTemplates, cancellationToken);
        string[] deletingClaims = [.. claims.Where(KubernetesJson.IsDeleting).Select(KubernetesJson.Name)];
        string[] leftoverClaims = [.. claims.Select(KubernetesJson.Name).Except(deletingClaims)];
        if (leftoverClaims.Length > 0 && !options.AdoptVolumes)
        {
            try
            {
                await volumes.CheckUnusedAsync(leftoverClaims, cancellationToken);
            }
            catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.VolumesInUse)
            {
                throw await new StatefulSetCopy(
                    cluster,
                    specification.Namespace,
                    specification.Name
                ).CreateNotFoundErrorAsync(exception, cancellationToken);
            }
        }
        else if (leftoverClaims.Length > 0 && !options.Force)
        {
            CheckSize(leftoverClaims, claimTemplates);
        }

        if (leftoverClaims.Length == 0 || options.AdoptVolumes || options.PurgeVolumes)
        {
            return (leftoverClaims, deletingClaims);
        }

        throw new ConsulPetsException(
            ErrorId.LeftoverVolumes,
            $"Volumes of an earlier set '{specification.Name}' exist: {string.Join(", ", leftoverClaims)}. "
                + "The new servers would start with their data.",
            "Use -AdoptVolumes to keep the data, or -PurgeVolumes to delete it.",
            $"{specification.Namespace}/{specification.Name}"
        );
    }

    /// <summary>
    /// Returns the image that starts on adopted volumes, and the risks if it is another one than before.
    /// </summary>
    /// <param name="specifiedImage">Null if the user specified no image.</param>
    /// <param name="buildObjects">Returns the objects of the new set with an image.</param>
    /// <exception cref="ConsulPetsException">LeftoverVolumes, ConsulDowngrade, UpgradeNotSupported.</exception>
    public async Task<(string Image, IReadOnlyList<string> Risks)> ChooseImageAsync(
        IReadOnlyList<string> claimTemplates,
        IReadOnlyList<string> claims,
        string? specifiedImage,
        Func<string, IReadOnlyList<ManifestObject>> buildObjects,
        CreationOptions options,
        CancellationToken cancellationToken
    )
    {
        var images = new VolumeImages(cluster, specification.Namespace, specification.Name);
        (string? recordedImage, bool isRunning) = await images.FindAsync(claimTemplates, cancellationToken);
        string candidateImage = specifiedImage ?? recordedImage ?? specification.Image;
        DataVersions? dataVersions = null;
        if (!isRunning && options.IsPreview)
        {
            cluster.OnPlanNote?.Invoke(
                "Without -WhatIf, a Pod first reads the version of Consul from the data. "
                    + "The image can then differ, or be refused."
            );
            recordedImage ??= candidateImage;
        }
        else if (!isRunning)
        {
            dataVersions = await new DataVersionReader(cluster).ReadAsync(
                specification.Namespace,
                CreateReaderTemplate(buildObjects(candidateImage)),
                claims,
                cancellationToken
            );
        }

        if (InheritsAcls && !isRunning && options.IsPreview)
        {
            cluster.OnPlanNote?.Invoke(
                "Without -WhatIf, the command first reads the volumes. It refuses these protections if the data "
                    + "disagrees about ACLs, and an open set also if the volumes are empty or cannot be read."
            );
        }
        else if (InheritsAcls && !isRunning)
        {
            // A switch such as -Tls says nothing about the earlier set.
            PetSetSecurity inherited = InheritsNoProtection ? default : specification.Security;
            DefaultProtections
                .CheckInheritedAcls(specification.Name, inherited, dataVersions?.HasAcls)
                ?.Throw($"{specification.Namespace}/{specification.Name}");
        }

        (string? image, RolloutFinding finding) = StoppedData.ChooseImageForVolumes(
            specification.Name,
            recordedImage,
            dataVersions,
            specifiedImage,
            options.Force
        );
        foreach (string note in finding.Notes)
        {
            cluster.OnPlanNote?.Invoke(note);
        }

        if (finding.Refusal is { } refusal)
        {
            throw refusal.ToException($"{specification.Namespace}/{specification.Name}");
        }

        return (image!, finding.Risks);
    }

    // A service account that the command creates does not exist yet.
    private static JsonElement CreateReaderTemplate(IReadOnlyList<ManifestObject> objects)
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
    private void CheckSize(IReadOnlyList<string> leftoverClaims, IReadOnlyList<string> claimTemplates)
    {
        int[] ordinals =
        [
            .. leftoverClaims
                .SelectMany(claim =>
                    claimTemplates.Select(template => PodNaming.ParseClaimOrdinal(claim, template, specification.Name))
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
