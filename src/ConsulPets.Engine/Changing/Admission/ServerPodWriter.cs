using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <summary>A patch whose dry run has succeeded.</summary>
/// <param name="Pod">The Pod before the patch.</param>
/// <param name="Mutation">Null if admission adds nothing that stops a container.</param>
internal sealed record PodPreview(JsonElement Pod, PodMutation? Mutation);

/// <summary>
/// Patches the Pod of a server. A webhook can add a new image to any patch, and the kubelet then stops the container.
/// So each patch is tried in a dry run first, and its real result is checked too.
/// </summary>
internal sealed class ServerPodWriter(KubernetesApi api, ObservedWorkload workload, string podName)
{
    private string Target => $"{workload.Namespace}/{podName}";

    /// <returns>False if the Pod no longer exists.</returns>
    /// <exception cref="ConsulPetsException">AdmissionWouldRestart, AdmissionCausedRestart, and others.</exception>
    public async Task<bool> PatchAsync(JsonObject patch, CancellationToken cancellationToken)
    {
        PodPreview? preview = await CheckAsync(patch, cancellationToken);
        return preview is not null && await SendAsync(preview, patch, cancellationToken);
    }

    /// <inheritdoc cref="PatchAsync"/>
    public Task<bool> AnnotateAsync(string uid, JsonObject annotations, CancellationToken cancellationToken)
    {
        var metadata = new JsonObject { ["uid"] = uid, ["annotations"] = annotations };
        return PatchAsync(new JsonObject { ["metadata"] = metadata }, cancellationToken);
    }

    /// <summary>Returns the result of a dry run. Null if the Pod no longer exists.</summary>
    public async Task<PodPreview?> PreviewAsync(JsonObject patch, CancellationToken cancellationToken)
    {
        JsonElement?[] responses = await Task.WhenAll(
            api.FindInListAsync(KubernetesResource.Pods, workload.Namespace, podName, cancellationToken),
            api.PatchPodAsync(workload.Namespace, podName, patch, dryRun: true, cancellationToken)
        );
        return responses is [{ } pod, { } result] ? new PodPreview(pod, Mutations.FindInPod(pod, patch, result)) : null;
    }

    /// <summary>
    /// Does the first half of <see cref="PatchAsync"/>, for a caller that has to act just before the write.
    /// </summary>
    public async Task<PodPreview?> CheckAsync(JsonObject patch, CancellationToken cancellationToken)
    {
        PodPreview? preview = await PreviewAsync(patch, cancellationToken);
        preview?.Mutation?.ToRefusal().Throw(Target);
        return preview;
    }

    /// <summary>Does the second half of <see cref="PatchAsync"/>.</summary>
    public async Task<bool> SendAsync(PodPreview preview, JsonObject patch, CancellationToken cancellationToken)
    {
        JsonElement? response = await api.PatchPodAsync(
            workload.Namespace,
            podName,
            patch,
            dryRun: false,
            cancellationToken
        );
        if (response is not { } result)
        {
            return false;
        }

        Mutations.FindInPod(preview.Pod, patch, result)?.ToErrorAfterWrite(workload.Name).Throw(Target);
        return true;
    }
}
