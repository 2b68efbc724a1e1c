using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Backups;

/// <summary>
/// The manifest of a set without secrets, which each run uploads beside its backup. It is in a ConfigMap, because the
/// Pods of the runs have no access to the API server.
/// </summary>
internal sealed class StoredManifest(ClusterConnection cluster, ObservedWorkload workload)
{
    private const string File = "manifest.yaml";

    private readonly string name = NameOf(workload.Name);

    public static string NameOf(string set) => $"{BackupManifest.NameOf(set)}-manifest";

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
            JsonObject map = BackupManifest.Object(
                KubernetesResource.ConfigMaps,
                workload,
                "data",
                new() { [File] = await TextAsync(cancellationToken) }
            );
            map["metadata"]!["name"] = name;
            map["metadata"]!["ownerReferences"] = new JsonArray(HelperPod.Owner(resource, cronJob));
            await cluster.Api.ApplyAsync(
                KubernetesResource.ConfigMaps,
                map,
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
    /// Updates the manifest after a change of the set, if there is one. A failure is only a detail, because the change
    /// has succeeded.
    /// </summary>
    public Task RefreshAsync(CancellationToken cancellationToken) =>
        cluster.ReadOptionalAsync<object?>(
            async timeoutToken =>
            {
                if (
                    await cluster.Api.FindAsync(KubernetesResource.ConfigMaps, workload.Namespace, name, timeoutToken)
                    is not { } stored
                )
                {
                    return null;
                }

                // Nobody wants to rebuild a suspended set, or half of an update.
                if (
                    await cluster.Observer.ReadAgainAsync(workload, timeoutToken)
                        is { Replicas: > 0, HasOperation: false }
                    && await TextAsync(timeoutToken) is var text
                    && text != stored.Text("data", File)
                )
                {
                    var patch = new JsonObject { ["data"] = new JsonObject { [File] = text } };
                    await cluster.Api.TryMergeAsync(
                        KubernetesResource.ConfigMaps,
                        workload.Namespace,
                        name,
                        patch,
                        timeoutToken
                    );
                }

                return null;
            },
            cancellationToken
        );

    /// <summary>
    /// Returns whether the set has changed without this module since the manifest was stored. False if that is unknown.
    /// </summary>
    public async Task<bool> IsOutdatedAsync(CancellationToken cancellationToken) =>
        workload is { Replicas: > 0, HasOperation: false }
        && await cluster.ReadOptionalAsync<object>(
            async timeoutToken =>
            {
                Task<JsonElement?> found = cluster.Api.FindAsync(
                    KubernetesResource.ConfigMaps,
                    workload.Namespace,
                    name,
                    timeoutToken
                );
                PetSetObjects objects = await new PetSetObjectReader(cluster).ReadAsync(
                    workload,
                    withSecrets: false,
                    timeoutToken
                );

                // Only a Secret says whether gossip is encrypted, and the account need not be able to read it.
                string? stored = (await found)?.Text("data", File);
                return stored is not null
                    && stored != Text(workload, objects, encrypts: true)
                    && stored != Text(workload, objects, encrypts: false);
            },
            cancellationToken
        )
            is true;

    private async Task<string> TextAsync(CancellationToken cancellationToken)
    {
        ObservedWorkload current = await cluster.Observer.ReadAgainAsync(workload, cancellationToken);
        PetSetObjects objects = await new PetSetObjectReader(cluster).ReadAsync(
            current,
            withSecrets: false,
            cancellationToken
        );
        JsonElement? secret = HasOwnSecrets(current, objects)
            ? await cluster.Api.FindAsync(
                KubernetesResource.Secrets,
                current.Namespace,
                SecretNames.ServerSecrets(current.Name),
                cancellationToken
            )
            : null;
        return Text(current, objects, secret is null || SecretData.Configuration(secret.Value)["encrypt"] is not null);
    }

    private static string Text(ObservedWorkload current, PetSetObjects objects, bool encrypts)
    {
        var export = PetSetExport.Of(objects, withSecrets: false);
        if (HasOwnSecrets(current, objects))
        {
            export = export.WithNewSecrets(
                current,
                new(encrypts, current.CAConfigMap is not null, current.TokenSecret is not null)
            );
        }

        return ExportedFile.Of([export], ManifestLayout.File)[0].Text;
    }

    // A secondary datacenter needs the keys of its primary, so its manifest only names the Secrets.
    private static bool HasOwnSecrets(ObservedWorkload current, PetSetObjects objects) =>
        ExpectedObjects.IsFromParameters(current)
        && objects.Secrets.Contains(SecretNames.ServerSecrets(current.Name))
        && NewServerConfiguration.OtherPrimary(ExpectedObjects.SpecificationOf(current, objects)) is null;
}
