using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Storage;

/// <summary>
/// A Pod that mounts the volume of a server whose container cannot start, and moves a <c>peers.json</c> away that
/// Consul cannot read. It runs on the server's node, because most volumes can only be mounted there.
/// </summary>
internal sealed class VolumePod(ClusterConnection cluster, ObservedWorkload workload, ObservedPod server)
{
    // Succeeds again if an interrupted run has already moved the file.
    private const string Script =
        "cd \"$0/raft\" && if [ -e peers.json ]; then mv peers.json peers.damaged; fi && [ -e peers.damaged ]";

    private string Name => $"{server.Name}-repair";

    /// <returns>False if the server has no such file, so that it cannot start for another reason.</returns>
    public async Task<bool> MovePeersFileAsync(CancellationToken cancellationToken)
    {
        JsonElement pod = await cluster.Api.FindInListAsync(
            KubernetesResource.Pods,
            workload.Namespace,
            server.Name,
            cancellationToken
        ) ?? default;
        JsonElement container = pod.Items("spec", "containers")
            .FirstOrDefault(container => container.Text("name") == server.Container);
        JsonElement mount = DataFolder.FindMount(container, server.DataFolder) ?? default;
        JsonElement volume = pod.Items("spec", "volumes")
            .FirstOrDefault(volume => volume.Text("name") == mount.Text("name"));
        if (volume.ValueKind == JsonValueKind.Undefined)
        {
            throw new ConsulPetsException(
                ErrorId.PetWasReplaced,
                $"The Pod '{server.Name}' was replaced, or has no volume for its data.",
                "Run the command again.",
                server.Name
            );
        }

        JsonObject helperPod = HelperPod.BuildForCommand(
            Name,
            workload.Namespace,
            HelperPod.CreateOwnerReference(KubernetesResource.Pods, pod),
            pod,
            container,
            ["sh", "-c", Script, server.DataFolder],
            (JsonObject.Create(volume)!, JsonObject.Create(mount)!)
        );
        helperPod["spec"]!["nodeName"] = pod.Text("spec", "nodeName");
        TemporaryPodResult result = await new TemporaryPod(cluster with { OnWaiting = null }).RunAsync(
            Sidecars.DisableInjection(helperPod),
            cancellationToken
        );
        if (result.ExitCode is { } exitCode)
        {
            return exitCode == 0;
        }
        throw new ConsulPetsException(
            ErrorId.PodCommandFailed,
            $"The Pod '{Name}', which checks the volume of {server.Name}, failed: {result.Output.TrimEnd('.')}.",
            Advice.Run("To check the volume", $"kubectl describe pod {server.Name}").Format(workload.Scope),
            server.Name
        );
    }
}
