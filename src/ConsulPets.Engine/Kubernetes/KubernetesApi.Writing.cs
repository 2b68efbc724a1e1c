using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Kubernetes;

/// <content>Writes that fail if the object has changed since it was read.</content>
internal sealed partial class KubernetesApi
{
    private const string StrategicMergePatch = "application/strategic-merge-patch+json";

    /// <returns>False if the object exists already.</returns>
    public async Task<bool> TryCreateAsync(
        KubernetesResource resource,
        JsonObject manifest,
        CancellationToken cancellationToken
    )
    {
        (string? namespaceName, string name) = GetNamespaceAndName(manifest);
        var call = new KubernetesCall("create", resource, namespaceName, name);
        return await TryWriteAsync(
            HttpMethod.Post,
            resource.Path(namespaceName),
            manifest,
            "application/json",
            call,
            cancellationToken
        )
            is not null;
    }

    /// <summary>Sends an object as a dry run, which runs admission and stores nothing.</summary>
    /// <returns>The object as it would be stored. Null if it exists already.</returns>
    public async Task<JsonElement?> DryRunCreateAsync(
        KubernetesResource resource,
        JsonObject manifest,
        CancellationToken cancellationToken
    )
    {
        (string? namespaceName, string name) = GetNamespaceAndName(manifest);
        using var content = new StringContent(manifest.ToJsonString(), Encoding.UTF8, "application/json");
        string query = BuildQuery(("fieldManager", FieldManager), ("dryRun", "All"));
        using HttpResponseMessage response = await SendAsync(
            HttpMethod.Post,
            resource.Path(namespaceName) + query,
            content,
            cancellationToken
        );
        return response.StatusCode == HttpStatusCode.Conflict
            ? null
            : await ReadAsync(new KubernetesCall("create", resource, namespaceName, name), response, cancellationToken);
    }

    /// <summary>Replaces an object.</summary>
    /// <returns>False if the object no longer has the <c>resourceVersion</c> of the manifest.</returns>
    public async Task<bool> TryReplaceAsync(
        KubernetesResource resource,
        JsonObject manifest,
        CancellationToken cancellationToken
    )
    {
        (string? namespaceName, string name) = GetNamespaceAndName(manifest);
        var call = new KubernetesCall("update", resource, namespaceName, name);
        return await TryWriteAsync(
            HttpMethod.Put,
            resource.Path(namespaceName, name),
            manifest,
            "application/json",
            call,
            cancellationToken
        )
            is not null;
    }

    /// <summary>Sends a merge patch (RFC 7386).</summary>
    /// <returns>False if the object no longer has the <c>resourceVersion</c> of the patch.</returns>
    public async Task<bool> TryMergeAsync(
        KubernetesResource resource,
        string namespaceName,
        string name,
        JsonObject patch,
        CancellationToken cancellationToken
    ) => await MergeAsync(resource, namespaceName, name, patch, dryRun: false, cancellationToken) is not null;

    /// <returns>
    /// The patched object. Null if it is gone, or no longer has the <c>resourceVersion</c> of the patch.
    /// </returns>
    public Task<JsonElement?> MergeAsync(
        KubernetesResource resource,
        string namespaceName,
        string name,
        JsonObject patch,
        bool dryRun,
        CancellationToken cancellationToken
    )
    {
        var call = new KubernetesCall("patch", resource, namespaceName, name);
        return TryWriteAsync(
            HttpMethod.Patch,
            resource.Path(namespaceName, name),
            patch,
            "application/merge-patch+json",
            call,
            cancellationToken,
            dryRun
        );
    }

    /// <summary>Sends a strategic merge patch, which finds containers by their names.</summary>
    /// <returns>The patched Pod. Null if it no longer exists.</returns>
    public Task<JsonElement?> PatchPodAsync(
        string namespaceName,
        string name,
        JsonObject patch,
        bool dryRun,
        CancellationToken cancellationToken
    ) =>
        TryWriteAsync(
            HttpMethod.Patch,
            KubernetesResource.Pods.Path(namespaceName, name),
            patch,
            StrategicMergePatch,
            new KubernetesCall("patch", KubernetesResource.Pods, namespaceName, name),
            cancellationToken,
            dryRun
        );

    /// <summary>
    /// Changes the resources of a running Pod, with a strategic merge patch. Admission can change nothing else here.
    /// </summary>
    /// <returns>The resized Pod. Null if it no longer exists, or if the cluster cannot resize Pods.</returns>
    public async Task<JsonElement?> TrySetPodResourcesAsync(
        string namespaceName,
        string name,
        JsonObject patch,
        string fieldManager,
        bool dryRun,
        CancellationToken cancellationToken
    )
    {
        string path = $"{KubernetesResource.Pods.Path(namespaceName, name)}/resize";
        string query = BuildQuery(("fieldManager", fieldManager), ("dryRun", dryRun ? "All" : null));
        using var content = new StringContent(patch.ToJsonString(), Encoding.UTF8, StrategicMergePatch);
        using HttpResponseMessage response = await SendAsync(
            HttpMethod.Patch,
            path + query,
            content,
            cancellationToken
        );
        if (response.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }

        var call = new KubernetesCall("patch", "pods/resize", namespaceName, name);
        return await ReadAsync(call, response, cancellationToken);
    }

    /// <summary>Sends a merge patch as a dry run, which runs admission and defaults and stores nothing.</summary>
    public async Task<JsonElement> DryRunMergeAsync(
        KubernetesResource resource,
        string? namespaceName,
        string name,
        JsonObject patch,
        CancellationToken cancellationToken
    )
    {
        using var content = new StringContent(patch.ToJsonString(), Encoding.UTF8, "application/merge-patch+json");
        using HttpResponseMessage response = await SendAsync(
            HttpMethod.Patch,
            resource.Path(namespaceName, name) + BuildQuery(("fieldManager", FieldManager), ("dryRun", "All")),
            content,
            cancellationToken
        );
        return await ReadAsync(new KubernetesCall("patch", resource, namespaceName, name), response, cancellationToken);
    }

    private static (string? Namespace, string Name) GetNamespaceAndName(JsonObject manifest) =>
        ((string?)manifest["metadata"]!["namespace"], manifest.Name());

    private async Task<JsonElement?> TryWriteAsync(
        HttpMethod method,
        string path,
        JsonObject body,
        string contentType,
        KubernetesCall call,
        CancellationToken cancellationToken,
        bool dryRun = false
    )
    {
        using var content = new StringContent(body.ToJsonString(), Encoding.UTF8, contentType);
        string query = BuildQuery(("fieldManager", FieldManager), ("dryRun", dryRun ? "All" : null));
        using HttpResponseMessage response = await SendAsync(method, path + query, content, cancellationToken);
        if (
            response.StatusCode == HttpStatusCode.Conflict
            || (response.StatusCode == HttpStatusCode.NotFound && method != HttpMethod.Post)
        )
        {
            return null;
        }

        return await ReadAsync(call, response, cancellationToken);
    }
}
