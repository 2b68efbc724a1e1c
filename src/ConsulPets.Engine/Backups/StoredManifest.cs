using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Backups;

/// <summary>
/// The manifest of a set without its Secrets, which each run uploads beside its backup. It is in a ConfigMap, because
/// the Pods of the runs have no access to the API server. A set that has a secret in plain text gets a manifest only
/// if the upload is encrypted.
/// </summary>
internal sealed class StoredManifest(ClusterConnection cluster, ObservedWorkload workload)
{
    private const string FileName = "manifest.yaml";

    private readonly string name = GetName(workload.Name);

    public static string GetName(string setName) => $"{BackupManifest.GetName(setName)}-manifest";

    /// <summary>Creates or updates the ConfigMap. Kubernetes deletes it with the CronJob.</summary>
    /// <returns>Why there is no manifest, or null.</returns>
    public async Task<string?> StoreAsync(
        KubernetesResource resource,
        JsonElement cronJob,
        CancellationToken cancellationToken
    )
    {
        try
        {
            PetSetExport export = await ExportAsync(cancellationToken);
            if (export.DescribePlaintextSecret() is { } problem && !IsEncrypted(cronJob))
            {
                // The stored manifest can be from a time with an encrypted destination.
                await cluster.Api.DeleteAsync(
                    KubernetesResource.ConfigMaps,
                    workload.Namespace,
                    name,
                    uid: null,
                    cancellationToken
                );
                return $"{problem} Move it to a Secret, or encrypt the uploads.";
            }

            JsonObject configMap = BackupManifest.BuildObject(
                KubernetesResource.ConfigMaps,
                workload,
                "data",
                new JsonObject { [FileName] = Render(export) }
            );
            configMap["metadata"]!["name"] = name;
            configMap["metadata"]!["ownerReferences"] = new JsonArray(
                HelperPod.CreateOwnerReference(resource, cronJob)
            );
            await cluster.Api.ApplyAsync(
                KubernetesResource.ConfigMaps,
                configMap,
                force: true,
                dryRun: false,
                cancellationToken
            );
            return null;
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            return exception.Message;
        }
    }

    /// <summary>
    /// Updates the manifest after a change of the set, if there is one. A failure is only a verbose message, because
    /// the change has succeeded.
    /// </summary>
    public Task RefreshAsync(CancellationToken cancellationToken) =>
        cluster.RunOptionalAsync(UpdateIfChangedAsync, cancellationToken);

    private async Task UpdateIfChangedAsync(CancellationToken cancellationToken)
    {
        JsonElement? configMap = await cluster.Api.FindAsync(
            KubernetesResource.ConfigMaps,
            workload.Namespace,
            name,
            cancellationToken
        );
        if (configMap is null)
        {
            return;
        }

        // The manifest of a suspended or partly updated set is useless for rebuilding the set.
        ObservedWorkload currentWorkload = await cluster.Observer.ReadAgainAsync(workload, cancellationToken);
        if (currentWorkload is not { Replicas: > 0, HasOperation: false })
        {
            return;
        }

        PetSetExport export = await ExportAsync(cancellationToken);
        if (export.DescribePlaintextSecret() is not null)
        {
            (_, JsonElement cronJob) = await new BackupReader(cluster.Api).GetCronJobAsync(
                workload.Namespace,
                workload.Name,
                cancellationToken
            );
            if (!IsEncrypted(cronJob))
            {
                return;
            }
        }

        string text = Render(export);
        if (text != configMap.Value.Text("data", FileName))
        {
            var patch = new JsonObject { ["data"] = new JsonObject { [FileName] = text } };
            await cluster.Api.TryMergeAsync(
                KubernetesResource.ConfigMaps,
                workload.Namespace,
                name,
                patch,
                cancellationToken
            );
        }
    }

    /// <summary>
    /// Returns whether the set has changed without this module since the manifest was stored. False if that is unknown.
    /// </summary>
    public async Task<bool> IsOutdatedAsync(CancellationToken cancellationToken)
    {
        if (workload is not { Replicas: > 0, HasOperation: false })
        {
            return false;
        }

        return await cluster.ReadOptionalAsync(HasChangedAsync, cancellationToken);
    }

    private async Task<bool> HasChangedAsync(CancellationToken cancellationToken)
    {
        Task<JsonElement?> configMapTask = cluster.Api.FindAsync(
            KubernetesResource.ConfigMaps,
            workload.Namespace,
            name,
            cancellationToken
        );
        PetSetObjects objects = await new PetSetObjectReader(cluster).ReadAsync(
            workload,
            withSecrets: false,
            cancellationToken
        );

        // Only a Secret says whether gossip is encrypted, and the account need not be able to read it.
        string? storedText = (await configMapTask)?.Text("data", FileName);
        return storedText is not null
            && storedText != Render(CreateExport(workload, objects, encryptsGossip: true))
            && storedText != Render(CreateExport(workload, objects, encryptsGossip: false));
    }

    private async Task<PetSetExport> ExportAsync(CancellationToken cancellationToken)
    {
        ObservedWorkload currentWorkload = await cluster.Observer.ReadAgainAsync(workload, cancellationToken);
        PetSetObjects objects = await new PetSetObjectReader(cluster).ReadAsync(
            currentWorkload,
            withSecrets: false,
            cancellationToken
        );
        JsonElement? secret = HasGeneratedSecrets(currentWorkload, objects)
            ? await cluster.Api.FindAsync(
                KubernetesResource.Secrets,
                currentWorkload.Namespace,
                SecretNames.ServerSecrets(currentWorkload.Name),
                cancellationToken
            )
            : null;
        bool encryptsGossip = secret is null || SecretData.ParseConfiguration(secret.Value)["encrypt"] is not null;
        return CreateExport(currentWorkload, objects, encryptsGossip);
    }

    private static PetSetExport CreateExport(
        ObservedWorkload currentWorkload,
        PetSetObjects objects,
        bool encryptsGossip
    )
    {
        var export = PetSetExport.Create(objects, withSecrets: false);
        if (HasGeneratedSecrets(currentWorkload, objects))
        {
            export = export.WithNewSecrets(
                currentWorkload,
                new(encryptsGossip, currentWorkload.CAConfigMap is not null, currentWorkload.TokenSecret is not null)
            );
        }

        return export;
    }

    private static bool IsEncrypted(JsonElement cronJob) =>
        DestinationPod.FindDestination(cronJob) is { IsEncrypted: true };

    private static string Render(PetSetExport export) =>
        ExportedFile.CreateFiles([export], ManifestLayout.File)[0].Text;

    // A secondary datacenter needs the keys of its primary, so its manifest only names the Secrets.
    private static bool HasGeneratedSecrets(ObservedWorkload currentWorkload, PetSetObjects objects) =>
        ExpectedObjects.IsFromParameters(currentWorkload)
        && objects.Secrets.Contains(SecretNames.ServerSecrets(currentWorkload.Name))
        && NewServerConfiguration.FindOtherPrimary(ExpectedObjects.ReadSpecification(currentWorkload, objects)) is null;
}
