using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Storage;

/// <summary>
/// Runs a script on the volumes of servers that do not run. Each volume gets its own Pod, because volumes can be on
/// different nodes.
/// </summary>
/// <param name="template">The Pod template of the servers, whose image and node rules apply.</param>
internal sealed class ClaimPods(ClusterConnection cluster, string namespaceName, JsonElement template)
{
    public bool IsReadOnly { get; init; }

    /// <param name="claims">
    /// The names of PersistentVolumeClaims. Unbound ones are skipped, and the volume of a ready server is never
    /// written.
    /// </param>
    /// <param name="task">The end of the names of the Pods.</param>
    /// <param name="script">It finds the volume in <c>$0</c>.</param>
    public async Task<(string Claim, ShortPodResult Result)[]> RunAsync(
        IReadOnlyCollection<string> claims,
        string task,
        string script,
        CancellationToken cancellationToken
    )
    {
        if (claims.Count == 0)
        {
            return [];
        }

        IReadOnlyList<JsonElement> present = await cluster.Api.ListAsync(
            KubernetesResource.Claims,
            namespaceName,
            null,
            null,
            cancellationToken
        );
        IReadOnlyList<JsonElement> pods = await cluster.Api.ListAsync(
            KubernetesResource.Pods,
            namespaceName,
            null,
            null,
            cancellationToken
        );
        ObservedPod[] users = [.. pods.Select(WorkloadReader.Pod).Where(pod => pod.Claims.Any(claims.Contains))];
        return await Task.WhenAll(
            from claim in present
            where claims.Contains(claim.Name()) && claim.Text("status", "phase") == "Bound"
            let user = users.FirstOrDefault(pod => pod.Claims.Contains(claim.Name()))
            where IsReadOnly || user is not { Ready: true }
            select RunAsync(claim, task, script, user?.Node, cancellationToken)
        );
    }

    // A volume that a Pod uses can usually be mounted only on the node of that Pod.
    private async Task<(string, ShortPodResult)> RunAsync(
        JsonElement claim,
        string task,
        string script,
        string? node,
        CancellationToken cancellationToken
    )
    {
        string name = claim.Name();
        JsonObject mount = HelperPod.Mount("data", PetSetVolumes.DataFolder);
        if (IsReadOnly)
        {
            mount["readOnly"] = true;
        }

        JsonObject pod = HelperPod.ForCommand(
            $"{name}-{task}",
            namespaceName,
            HelperPod.Owner(KubernetesResource.Claims, claim),
            template,
            ConsulContainer.Find(template.GetProperty("spec")),
            ["sh", "-c", script, PetSetVolumes.DataFolder],
            (HelperPod.ClaimVolume("data", name), mount)
        );
        if (node is not null)
        {
            pod["spec"]!["nodeName"] = node;
        }

        try
        {
            return (
                name,
                await new ShortPod(cluster with { OnWaiting = cluster.OnDetail }).RunAsync(
                    Sidecars.Refuse(pod),
                    cancellationToken
                )
            );
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.KubernetesForbidden or ErrorId.KubernetesInvalid)
        {
            return (name, new ShortPodResult(null, exception.Message));
        }
    }
}
