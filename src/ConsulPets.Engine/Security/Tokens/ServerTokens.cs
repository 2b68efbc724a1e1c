using System.Text;
using System.Text.Json;

namespace ConsulPets.Engine.Security;

/// <summary>A token that was given to a server through Consul's API. It overrides the server's settings.</summary>
/// <param name="Setting">What the server uses it for, such as <c>agent</c>.</param>
internal sealed record PersistedToken(ObservedPod Server, string Setting, string Secret);

/// <summary>Finds the tokens that the servers of a set, and the other parts of its chart, use.</summary>
internal sealed class ServerTokens(ClusterConnection cluster, PetSetObservation set)
{
    private const string ChartSuffix = "-acl-token";

    // A follower usually needs only a moment, which is not worth a line in a log.
    private const int SilentAttempts = 5;

    private readonly ObservedWorkload workload = set.Workload;

    /// <summary>Returns the entry with the management token, and those that the chart's Job has written.</summary>
    public async Task<SourceEntry[]> ReadTokenSecretsAsync(CancellationToken cancellationToken)
    {
        var entries = new List<SourceEntry>();
        if (workload.Credentials.Token is { } reference)
        {
            var secret = new ServerSecret(cluster.Api, workload.Namespace, reference.Name);
            Add(await secret.FindAsync(cancellationToken) ?? default, reference.Key);
        }

        if (workload.IsFromChart)
        {
            string prefix = workload.Name[..(workload.Name.LastIndexOf('-') + 1)];
            IReadOnlyList<JsonElement> secrets = await cluster.Api.ListAsync(
                KubernetesResource.Secrets,
                workload.Namespace,
                "managed-by=consul-k8s",
                null,
                cancellationToken
            );
            foreach (JsonElement secret in secrets)
            {
                string name = secret.Name();
                if (
                    name.StartsWith(prefix, StringComparison.Ordinal)
                    && name.EndsWith(ChartSuffix, StringComparison.Ordinal)
                )
                {
                    Add(secret, SecretNames.TokenEntry);
                }
            }
        }

        return [.. entries.DistinctBy(static entry => entry.Name)];

        void Add(JsonElement secret, string key)
        {
            if (SecretData.FindEntry(secret, key) is { } token)
            {
                entries.Add(new(KubernetesResource.Secrets.Kind, secret.Name(), key, Encoding.UTF8.GetBytes(token)));
            }
        }
    }

    /// <summary>Returns the Pod template with its Secrets and ConfigMaps.</summary>
    /// <exception cref="ConsulPetsException">KubernetesForbidden, because a token can be in any of them.</exception>
    public async Task<TemplateSources> ReadSettingsAsync(CancellationToken cancellationToken)
    {
        JsonElement json = await cluster.GetAsync(workload, cancellationToken);
        TemplateSources sources = await TemplateSources.ReadAsync(cluster, json, cancellationToken);
        return sources.UnreadFiles.Count == 0
            ? sources
            : throw new ConsulPetsException(
                ErrorId.KubernetesForbidden,
                $"Cannot find out which tokens the servers use, because {Phrases.List(sources.UnreadFiles)} "
                    + "cannot be read.",
                $"Get permission to read the Secrets and ConfigMaps of namespace '{workload.Namespace}', and retry.",
                workload.FullName
            );
    }

    /// <summary>Reads the file in which each running server keeps such tokens.</summary>
    public async Task<PersistedToken[]> ReadPersistedAsync(CancellationToken cancellationToken)
    {
        PersistedToken[][] tokens = await Task.WhenAll(GetRunningServers().Select(ReadAsync));
        return [.. tokens.SelectMany(static serverTokens => serverTokens)];

        async Task<PersistedToken[]> ReadAsync(ObservedPod pod)
        {
            string[] command = ["sh", "-c", "cat \"$0\" 2>/dev/null || echo {}", $"{pod.DataFolder}/acl-tokens.json"];
            string text = await cluster.CreatePodCommand(workload, pod).ReadAsync(command, cancellationToken);
            Dictionary<string, string> settings = JsonSerializer.Deserialize<JsonElement>(text).Map();
            return [.. settings.Select(setting => new PersistedToken(pod, setting.Key, setting.Value))];
        }
    }

    /// <summary>Returns the servers that can be asked. One on a lost node would never answer.</summary>
    public ObservedPod[] GetRunningServers() =>
        [
            .. set
                .Pods.Where(static pod => pod is { Running: true, Ready: true, Deleting: false })
                .Union(ReadOrder.GetHealthyPods(set)),
        ];

    /// <summary>Sends a request with a new token to each healthy server, until all accept it.</summary>
    public Task WaitUntilKnownAsync(string secret, CancellationToken cancellationToken)
    {
        ObservedPod[] servers = [.. ReadOrder.GetHealthyPods(set).DefaultIfEmpty(ReadOrder.GetRespondingPod(set))];
        return WaitForEachAsync(
            servers,
            async pod =>
            {
                JsonElement token = await cluster
                    .Agent(workload, pod)
                    .WithToken(secret)
                    .FindOwnTokenAsync(cancellationToken);
                return token.ValueKind == JsonValueKind.Object;
            },
            "does not accept the new token",
            UnknownToken.MaxReplicationDelay,
            cancellationToken
        );
    }

    /// <param name="problem">What a server does as long as the condition is false.</param>
    /// <exception cref="ConsulPetsException">WaitTimedOut.</exception>
    public Task WaitForEachAsync(
        ObservedPod[] servers,
        Func<ObservedPod, Task<bool>> condition,
        string problem,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        int attempts = 0;
        var waiter = new ClusterWaiter(cluster.Clock, timeout)
        {
            PollInterval = () => TimeSpan.FromMilliseconds(Math.Min(50 * attempts, 1000)),
        };
        return waiter.WaitAsync(
            async () =>
            {
                int index = Array.IndexOf(await Task.WhenAll(servers.Select(condition)), false);
                string? reason = index < 0 ? null : $"{servers[index].Name} {problem}";
                if (++attempts > SilentAttempts && reason is not null)
                {
                    cluster.OnWaiting?.Invoke(reason);
                }

                return reason;
            },
            reason => new ConsulPetsException(
                ErrorId.WaitTimedOut,
                FormattableString.Invariant($"{reason} after {timeout.TotalSeconds:0} seconds."),
                new Advice("If you run the command again, it continues. ") + Advice.CollectFacts(workload.Name),
                workload.FullName
            ),
            cancellationToken
        );
    }
}
