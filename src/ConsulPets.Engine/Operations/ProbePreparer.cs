using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Operations;

/// <summary>Creates the readiness probe that passes only when a server is a voter, for an existing set.</summary>
internal sealed partial class ProbePreparer(ClusterConnection cluster, ObservedWorkload workload)
{
    /// <summary>
    /// Returns the YAML patch that adds the probe to a set that another tool manages. Null if the set has a working
    /// probe of this kind.
    /// </summary>
    public async Task<string?> CreatePatchAsync(CancellationToken cancellationToken)
    {
        JsonElement podSpec = (await cluster.GetAsync(workload, cancellationToken)).PodSpec();
        JsonElement container = ConsulContainer.Find(podSpec);
        ApiPorts ports = await ApiPorts.ReadAsync(cluster, workload.Namespace, podSpec, cancellationToken);
        if (workload.IsReadyWhenVoting && !ReadinessProbe.UsesOnlyDisabledPort(container, ports))
        {
            return null;
        }

        await EnsureColdStartWorksAsync(cancellationToken);
        return ManifestWriter.Write(ReadinessProbe.CreatePatch(workload, container.Text("name"), ports.Port));
    }

    /// <summary>
    /// Returns whether the probe is allowed to read which servers are voters. Consul does not report whether it has a
    /// recovery token, so the mounted files decide.
    /// </summary>
    public async Task<ProbeAccess> CheckAccessAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        // The module gives its own sets the token together with their ACLs.
        if (ExpectedObjects.IsFromParameters(workload))
        {
            return ProbeAccess.Allowed;
        }

        ProbeAccess? access = await cluster.TryAsync<ProbeAccess?>("cannot check the token of the probe", async () =>
        {
            bool needsToken = await cluster.Agent(set).DeniesByDefaultAsync(cancellationToken);
            if (!needsToken)
            {
                return ProbeAccess.Allowed;
            }

            bool hasToken = await HasRecoveryTokenAsync(cancellationToken);
            return hasToken ? ProbeAccess.Allowed : ProbeAccess.Denied;
        });
        return access ?? ProbeAccess.Unknown;
    }

    public async Task<JsonObject> CreateProbeAsync(JsonElement workloadJson, CancellationToken cancellationToken)
    {
        await EnsureColdStartWorksAsync(cancellationToken);
        ApiPorts ports = await ApiPorts.ReadAsync(
            cluster,
            workload.Namespace,
            workloadJson.PodSpec(),
            cancellationToken
        );
        ConsulPort port = ports.Port;
        if (!ExpectedObjects.IsFromParameters(workload))
        {
            return ReadinessProbe.Create(port);
        }

        PetSetObjects objects = await new PetSetObjectReader(cluster).ReadAsync(
            workload,
            withSecrets: false,
            cancellationToken
        );
        PetSetSpecification specification = ExpectedObjects.ReadSpecification(workload, objects);
        return ReadinessProbe.Create(
            specification with
            {
                ReadyWhenVoting = true,
                Security = specification.Security with { Tls = port.Scheme == Uri.UriSchemeHttps },
            }
        );
    }

    private async Task<bool> HasRecoveryTokenAsync(CancellationToken cancellationToken)
    {
        JsonElement podSpec = (await cluster.GetAsync(workload, cancellationToken)).PodSpec();
        IEnumerable<JsonElement> sources =
            from mount in ConsulContainer.Find(podSpec).Items("volumeMounts")
            where ReadinessProbe.SearchesForToken(mount.Text("mountPath"))
            from volume in podSpec.Items("volumes")
            where volume.Text("name") == mount.Text("name")
            from source in volume.Items("projected", "sources").Prepend(volume)
            select source;
        foreach (JsonElement source in sources)
        {
            Dictionary<string, string> files = await ReadFilesAsync(source, cancellationToken);
            bool hasToken = files.Any(static file =>
                file.Key.EndsWith(".json", StringComparison.Ordinal) && Token().IsMatch(file.Value)
            );
            if (hasToken)
            {
                return true;
            }
        }

        return false;
    }

    private async Task<Dictionary<string, string>> ReadFilesAsync(
        JsonElement source,
        CancellationToken cancellationToken
    )
    {
        if (source.TextOrNull("configMap", "name") is { } configMapName)
        {
            JsonElement? configMap = await cluster.Api.FindAsync(
                KubernetesResource.ConfigMaps,
                workload.Namespace,
                configMapName,
                cancellationToken
            );
            return configMap.GetValueOrDefault().Map("data");
        }

        string? name = source.TextOrNull("secret", "secretName") ?? source.TextOrNull("secret", "name");
        if (name is null)
        {
            return [];
        }

        JsonElement secret = await new ServerSecret(cluster.Api, workload.Namespace, name).FindAsync(cancellationToken)
            ?? default;
        return secret
            .Map("data")
            .Keys.ToDictionary(static file => file, file => SecretData.FindEntry(secret, file) ?? string.Empty);
    }

    [GeneratedRegex("""agent_(master|recovery)" *: *"[^"]""", RegexOptions.CultureInvariant)]
    private static partial Regex Token();

    // After the loss of all Pods, no server is ready until a majority runs and is connected.
    private async Task EnsureColdStartWorksAsync(CancellationToken cancellationToken)
    {
        JsonElement? service = workload.ServiceName is { } name
            ? await cluster.Api.FindInListAsync(
                KubernetesResource.Services,
                workload.Namespace,
                name,
                cancellationToken
            )
            : null;
        if (workload.StartsInOrder)
        {
            throw CreateNotSupportedError(
                "Kubernetes starts its Pods only one after another",
                "Create the StatefulSet again with 'podManagementPolicy: Parallel'."
            );
        }

        if (service is not null && !service.Value.Is("spec", "publishNotReadyAddresses"))
        {
            throw CreateNotSupportedError(
                $"its Service '{workload.ServiceName}' lists only ready Pods",
                "Set 'publishNotReadyAddresses: true' in that Service, then retry."
            );
        }
    }

    private ConsulPetsException CreateNotSupportedError(string problem, string action) =>
        new(
            ErrorId.ProbeNotSupported,
            $"With this probe, '{workload.Name}' could not start after the loss of all Pods, because {problem}.",
            action,
            workload.FullName
        );
}
