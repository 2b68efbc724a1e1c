using System.Text.Json.Nodes;
using ConsulPets.Creation;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Security;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Creation;

/// <summary>Plans the creation of a set that has no data yet.</summary>
internal sealed class NewSetPlanner(ClusterConnection cluster)
{
    /// <summary>The refusal applies if Kubernetes rejects the changed values.</summary>
    public async Task<CreationPlan> PlanAsync(
        CreationRequest request,
        IReadOnlyList<ManifestObject> objects,
        PlanRefusal? refusal,
        CancellationToken cancellationToken
    )
    {
        var (specification, parameters, manifest, options, policyVersion, existingSet) = request;
        bool hasAssignedUser =
            manifest is null && await UserRange.IsAssignedAsync(cluster, specification.Namespace, cancellationToken);
        specification = specification with { HasAssignedUser = hasAssignedUser };
        IReadOnlyList<string> claimTemplates = manifest?.ClaimTemplates ?? [PetSetVolumes.DataVolume];
        bool hasAclChoice = manifest is not null || parameters.ChoosesProtections || parameters.Acl is not null;
        bool hasOwnAcls = NewServerConfiguration.EnablesAcls(specification.ServerConfigJson);
        var volumes = new LeftoverVolumes(cluster, specification)
        {
            InheritsAcls = !hasAclChoice && !hasOwnAcls,
            InheritsNoProtection = existingSet is null && parameters.InheritsNoProtection,
        };
        IReadOnlyList<string> leftoverClaims = [];
        IReadOnlyList<string> deletingClaims = [];
        if (existingSet is null || options.AdoptVolumes)
        {
            (leftoverClaims, deletingClaims) = await volumes.FindAsync(claimTemplates, options, cancellationToken);
        }
        IReadOnlyList<string> risks = [];
        if (options.AdoptVolumes && leftoverClaims.Count > 0)
        {
            // A creation that continues has its image already.
            string? specifiedImage =
                manifest is null && existingSet is null ? parameters.Template.Image : specification.Image;
            Func<string, IReadOnlyList<ManifestObject>> buildObjects = image =>
                manifest is null ? PetSetManifest.Build(specification with { Image = image }, policyVersion) : objects;
            (string chosenImage, risks) = await volumes.ChooseImageAsync(
                claimTemplates,
                leftoverClaims,
                specifiedImage,
                buildObjects,
                options,
                cancellationToken
            );
            specification = specification with { Image = chosenImage };
        }

        objects = manifest is null
            ? PetSetManifest.Build(specification, policyVersion)
            : await new CreationResolver(cluster).ResolveObjectsAsync(manifest, policyVersion, cancellationToken);
        bool deletesData = options.PurgeVolumes && leftoverClaims.Count > 0;
        IReadOnlyList<string> secrets = await FindLeftoverSecretsAsync(
            specification,
            options,
            deletesData,
            manifest is null ? await CheckJoinedSetAsync(specification, cancellationToken) : null,
            cancellationToken
        );
        if (deletesData && manifest is null && !specification.Security.HasAnyFeature)
        {
            // A later -AdoptVolumes would take these Secrets for the protections of the new volumes.
            PetSetSpecification earlierSet = specification with { Security = PetSetSecurity.All };
            secrets = await cluster.TryAsync("cannot read the Secrets of the earlier set", () =>
                new PetSetSecrets(cluster.Api).FindAsync(earlierSet, null, replacesSecrets: true, cancellationToken)
            ) ?? [];
        }

        bool takesOver;
        try
        {
            takesOver = await new CreationDryRun(cluster).RunWithTakeoverAsync(
                objects,
                specification.Namespace,
                options,
                cancellationToken
            );
        }
        catch (ConsulPetsException exception)
            when (refusal is not null && exception.ErrorId == ErrorId.KubernetesInvalid)
        {
            // Kubernetes cannot change the volumes.
            throw refusal.ToException($"{specification.Namespace}/{specification.Name}");
        }

        IReadOnlyList<ConsulPetStep> steps = CreationOutline.DescribeSteps(
            specification,
            objects,
            leftoverClaims,
            options.PurgeVolumes,
            deletingClaims,
            secrets
        );
        string? joinNote = NewServerConfiguration.FindJoinNote(specification);
        var admission = new AdmissionDryRun(cluster, specification, existingSet?.Workload, manifest is not null);
        string? rejection = await admission.CheckAsync(objects[^1].Json, objects, cancellationToken);
        return new CreationPlan(
            specification,
            null,
            objects,
            IsChanged: refusal is not null,
            takesOver,
            leftoverClaims,
            deletingClaims,
            secrets,
            steps
        )
        {
            Risks = risks,
            Notes = joinNote is null ? [] : [joinNote],
            Rejection = rejection,
        };
    }

    // Returns the name of the set that the servers join, or null if it is unknown.
    private async Task<string?> CheckJoinedSetAsync(
        PetSetSpecification specification,
        CancellationToken cancellationToken
    )
    {
        if (await new JoinedSetReader(cluster, specification).FindAsync(cancellationToken) is not { } joinedSet)
        {
            return null;
        }

        JsonObject configuration = ServerConfigText.Parse(NewServerConfiguration.Build(specification));
        ServerSetup settings = TemplateSetup.Flatten([configuration]);
        joinedSet
            .Check(specification.Name, PeerSettings.Parse(settings, specification.Security.GossipEncryption))
            ?.Throw($"{specification.Namespace}/{specification.Name}");
        return joinedSet.FullName;
    }

    private async Task<IReadOnlyList<string>> FindLeftoverSecretsAsync(
        PetSetSpecification specification,
        CreationOptions options,
        bool deletesData,
        string? joinedSet,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<string> secrets = await new PetSetSecrets(cluster.Api).FindAsync(
            specification,
            options.CA ?? options.SharedSecrets.CA,
            deletesData,
            cancellationToken
        );
        await options.SharedSecrets.CheckAsync(
            cluster.Api,
            specification,
            deletesData ? [] : secrets,
            options.CA is not null,
            joinedSet,
            cancellationToken
        );
        return secrets;
    }
}
