using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Security;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Operations;

/// <summary>Creates the probe that passes only when a server is a voter, for an existing set.</summary>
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
        if (HasWorkingProbe(container, ports))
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

            JsonElement podSpec = (await cluster.GetAsync(workload, cancellationToken)).PodSpec();
            List<KeyValuePair<string, string>> files = await ReadMountedFilesAsync(
                podSpec,
                ReadinessProbe.SearchesForToken,
                cancellationToken
            );
            bool hasToken = files.Any(static file =>
                file.Key.EndsWith(".json", StringComparison.Ordinal) && Token().IsMatch(file.Value)
            );
            return hasToken ? ProbeAccess.Allowed : ProbeAccess.Denied;
        });
        return access ?? ProbeAccess.Unknown;
    }

    /// <summary>
    /// Returns whether the servers can get a <see cref="ChartRecoveryToken"/>. It would replace a token that the user
    /// has set where the probe cannot read it.
    /// </summary>
    /// <exception cref="ConsulPetsException">SecretNotManaged.</exception>
    public async Task<bool> CanAddTokenAsync(CancellationToken cancellationToken)
    {
        JsonElement podSpec = (await cluster.GetAsync(workload, cancellationToken)).PodSpec();
        JsonElement container = ConsulContainer.Find(podSpec);
        if (!workload.IsPlainChartRelease || !ChartRecoveryToken.CanBeLoadedBy(container))
        {
            return false;
        }

        List<KeyValuePair<string, string>> files = await ReadMountedFilesAsync(
            podSpec,
            CanHoldSettings,
            cancellationToken
        );
        if (files.Select(static file => file.Value).Append(container.CommandLine()).Any(TokenSetting().IsMatch))
        {
            return false;
        }

        // This refuses a Secret of that name which an earlier run has not created.
        string secret = SecretNames.Recovery(workload.Name);
        await new PetSetSecrets(cluster.Api).FindAsync(workload.Namespace, secret, cancellationToken);
        return true;

        static bool CanHoldSettings(string folder) =>
            ReadinessProbe.SearchesForToken(folder) || folder == "/consul/tmp/extra-config";
    }

    /// <summary>Gives a template the probe, unless it has a working one.</summary>
    public async Task AddToAsync(
        JsonObject template,
        JsonElement workloadJson,
        bool addsToken,
        CancellationToken cancellationToken
    )
    {
        JsonObject container = PodTemplateEditor.GetParentObject(template, PodSetting.Image);
        if (workload.DeploymentTool is null)
        {
            if (!workload.IsReadyWhenVoting)
            {
                container["readinessProbe"] = await CreateProbeAsync(workloadJson, cancellationToken);
            }

            return;
        }

        JsonElement podSpec = workloadJson.PodSpec();
        ApiPorts ports = await ApiPorts.ReadAsync(cluster, workload.Namespace, podSpec, cancellationToken);
        if (addsToken)
        {
            ChartRecoveryToken.AddTo(template, workload.Name);
        }
        else if (HasWorkingProbe(ConsulContainer.Find(podSpec), ports))
        {
            return;
        }

        await EnsureColdStartWorksAsync(cancellationToken);
        container["startupProbe"] = ReadinessProbe.CreateStartupProbe(ports.Port, ChartRecoveryToken.IsIn(template));
    }

    private bool HasWorkingProbe(JsonElement container, ApiPorts ports) =>
        workload.IsReadyWhenVoting && !ReadinessProbe.UsesOnlyDisabledPort(container, ports);

    private async Task<JsonObject> CreateProbeAsync(JsonElement workloadJson, CancellationToken cancellationToken)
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

    private async Task<List<KeyValuePair<string, string>>> ReadMountedFilesAsync(
        JsonElement podSpec,
        Func<string, bool> includesPath,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<JsonElement> sources =
            from mount in ConsulContainer.Find(podSpec).Items("volumeMounts")
            where includesPath(mount.Text("mountPath"))
            from volume in podSpec.Items("volumes")
            where volume.Text("name") == mount.Text("name")
            from source in volume.Items("projected", "sources").Prepend(volume)
            select source;
        List<KeyValuePair<string, string>> files = [];
        foreach (JsonElement source in sources)
        {
            files.AddRange(await ReadFilesAsync(source, cancellationToken));
        }

        return files;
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

    [GeneratedRegex("agent_(master|recovery)", RegexOptions.CultureInvariant)]
    private static partial Regex TokenSetting();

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
