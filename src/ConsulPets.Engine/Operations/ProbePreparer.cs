using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Operations;

/// <summary>Creates the probe that waits for the vote, for an existing set.</summary>
internal sealed partial class ProbePreparer(ClusterConnection cluster, ObservedWorkload workload)
{
    /// <summary>
    /// Returns the YAML patch that makes the Pods of another tool wait for their vote. Null if they have a probe that
    /// does.
    /// </summary>
    public async Task<string?> PatchAsync(CancellationToken cancellationToken)
    {
        JsonElement pod = (await cluster.GetAsync(workload, cancellationToken)).PodSpec();
        JsonElement container = ConsulContainer.Find(pod);
        ApiPorts ports = await ApiPorts.ReadAsync(cluster, workload.Namespace, pod, cancellationToken);
        if (workload.IsReadyWhenVoting && !ReadinessProbe.IsCutOff(container, ports))
        {
            return null;
        }

        await CheckStartAsync(cancellationToken);
        return ManifestWriter.Write(ReadinessProbe.Patch(workload, container.Text("name"), ports.Port));
    }

    /// <summary>
    /// Returns whether the probe can read the vote. Consul does not report whether it has a recovery token, so the
    /// mounted files decide.
    /// </summary>
    public async Task<ProbeAccess> AccessAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        // The module gives its own sets the token together with their ACLs.
        if (ExpectedObjects.IsFromParameters(workload))
        {
            return ProbeAccess.Allowed;
        }

        ProbeAccess? access = await cluster.TryAsync<ProbeAccess?>("cannot check the token of the probe", async () =>
            await cluster.Agent(set).DeniesByDefaultAsync(cancellationToken) && !await HasTokenAsync(cancellationToken)
                ? ProbeAccess.Denied
                : ProbeAccess.Allowed
        );
        return access ?? ProbeAccess.Unknown;
    }

    public async Task<JsonObject> ProbeAsync(JsonElement live, CancellationToken cancellationToken)
    {
        await CheckStartAsync(cancellationToken);
        ConsulPort port = (
            await ApiPorts.ReadAsync(cluster, workload.Namespace, live.PodSpec(), cancellationToken)
        ).Port;
        if (!ExpectedObjects.IsFromParameters(workload))
        {
            return ReadinessProbe.For(port);
        }

        PetSetObjects objects = await new PetSetObjectReader(cluster).ReadAsync(
            workload,
            withSecrets: false,
            cancellationToken
        );
        PetSetSpecification own = ExpectedObjects.SpecificationOf(workload, objects);
        return ReadinessProbe.For(
            own with
            {
                ReadyWhenVoting = true,
                Security = own.Security with { Tls = port.Scheme == Uri.UriSchemeHttps },
            }
        );
    }

    private async Task<bool> HasTokenAsync(CancellationToken cancellationToken)
    {
        JsonElement pod = (await cluster.GetAsync(workload, cancellationToken)).PodSpec();
        IEnumerable<JsonElement> sources =
            from mount in ConsulContainer.Find(pod).Items("volumeMounts")
            where ReadinessProbe.SearchesForToken(mount.Text("mountPath"))
            from volume in pod.Items("volumes")
            where volume.Text("name") == mount.Text("name")
            from source in volume.Items("projected", "sources").Prepend(volume)
            select source;
        foreach (JsonElement source in sources)
        {
            if (
                (await FilesAsync(source, cancellationToken)).Any(static file =>
                    file.Key.EndsWith(".json", StringComparison.Ordinal) && Token().IsMatch(file.Value)
                )
            )
            {
                return true;
            }
        }

        return false;
    }

    private async Task<Dictionary<string, string>> FilesAsync(JsonElement source, CancellationToken cancellationToken)
    {
        if (source.TextOrNull("configMap", "name") is { } map)
        {
            return (
                await cluster.Api.FindAsync(KubernetesResource.ConfigMaps, workload.Namespace, map, cancellationToken)
                ?? default
            ).Map("data");
        }

        string? name = source.TextOrNull("secret", "secretName") ?? source.TextOrNull("secret", "name");
        JsonElement secret = name is null
            ? default
            : await new ServerSecret(cluster.Api, workload.Namespace, name).FindAsync(cancellationToken) ?? default;
        return secret
            .Map("data")
            .Keys.ToDictionary(static file => file, file => SecretData.Entry(secret, file) ?? string.Empty);
    }

    [GeneratedRegex("""agent_(master|recovery)" *: *"[^"]""", RegexOptions.CultureInvariant)]
    private static partial Regex Token();

    // After the loss of all Pods, no server is ready until a majority runs and is connected.
    private async Task CheckStartAsync(CancellationToken cancellationToken)
    {
        JsonElement? service = workload.ServiceName is { } name
            ? await cluster.Api.FindInListAsync(
                KubernetesResource.Services,
                workload.Namespace,
                name,
                cancellationToken
            )
            : null;
        (string Problem, string Action)? obstacle =
            workload.StartsInOrder
                ? (
                    "Kubernetes starts its Pods only one after another",
                    "Create the StatefulSet again with 'podManagementPolicy: Parallel'."
                )
            : service?.Is("spec", "publishNotReadyAddresses") == false
                ? (
                    $"its Service '{workload.ServiceName}' lists only ready Pods",
                    "Set 'publishNotReadyAddresses: true' in that Service, then retry."
                )
            : null;
        if (obstacle is var (problem, action))
        {
            throw new ConsulPetsException(
                ErrorId.ProbeNotSupported,
                $"With this probe, '{workload.Name}' could not start after the loss of all Pods, because {problem}.",
                action,
                workload.FullName
            );
        }
    }
}
