using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace ConsulPets.Engine.Consul;

/// <content>Requests that show whether a limit is near.</content>
internal sealed partial class ConsulClient
{
    private const double MetricsSeconds = 10;
    private const long DefaultTrailingLogs = 10240;

    /// <summary>Returns the metrics of the last ten seconds; null if the agent has none yet.</summary>
    public async Task<ObservedLoad?> ReadLoadAsync(ObservedPod pod, bool isLeader, CancellationToken cancellationToken)
    {
        string[] paths = isLeader || pod.HasStartGuard ? ["v1/agent/metrics", "v1/agent/self"] : ["v1/agent/metrics"];
        JsonElement[] responses = await Task.WhenAll(
            paths.Select(path => GetAsync(path, "agent:read", cancellationToken))
        );
        JsonElement[] metrics =
        [
            .. responses[0].Items("Gauges"),
            .. responses[0].Items("Counters"),
            .. responses[0].Items("Samples"),
        ];
        if (
            FindMetric("runtime.alloc_bytes") is not { } heapBytes
            || FindMetric("runtime.sys_bytes") is not { } reservedBytes
        )
        {
            return null;
        }

        LeaderLog? log = isLeader ? FindLeaderLog() : null;
        return new ObservedLoad(pod.Name, (long)heapBytes, (long)reservedBytes, log)
        {
            RefusedReads = CountRefused("read") + (long)(FindMetric("client.rpc.exceeded", "Count") ?? 0),
            RefusedWrites = CountRefused("write"),
            Collections = (long)(FindMetric("runtime.total_gc_runs") ?? 0),
            Writes = ParseWrites([.. responses[0].Items("Samples")]),
            Counts = new(
                CountItems("nodes"),
                CountItems("service_instances"),
                CountItems("config_entries"),
                CountItems("kv_entries"),
                CountItems("peerings")
            ),
            HasMeshData = metrics.Any(static metric =>
                metric.Number("Value") is > 0 && CountsMeshData(metric.Text("Name"), metric.Text("Labels", "kind"))
            ),
            Start = ParseServerStart(responses.ElementAtOrDefault(1)),
        };

        LeaderLog? FindLeaderLog()
        {
            // Without writes, the counter is missing. Consul 2.0.3 has no Raft metrics at all (hashicorp/consul#23813).
            double? writes = FindMetric("raft.apply", "Sum");
            bool hasLeaderMetrics = metrics.Any(static metric =>
                metric.Text("Name").Contains(".raft.leader.", StringComparison.Ordinal)
            );
            if (writes is null && !hasLeaderMetrics)
            {
                return null;
            }

            double writesPerSecond = (writes ?? 0) / MetricsSeconds;
            long trailingLogs = responses[1].Number("DebugConfig", "RaftTrailingLogs") ?? 0;
            double oldestLogSeconds = (FindMetric("raft.leader.oldestLogAge") ?? 0) / 1000;
            return new LeaderLog(
                writesPerSecond,
                trailingLogs > 0 ? trailingLogs : DefaultTrailingLogs,
                ReadRaftIndex("last_log_index"),
                ReadRaftIndex("last_snapshot_index"),
                oldestLogSeconds
            );
        }

        static bool CountsMeshData(string name, string kind) =>
            name.EndsWith(".state.connect_instances", StringComparison.Ordinal)
            || (
                name.EndsWith(".state.config_entries", StringComparison.Ordinal)
                && kind.StartsWith("service-", StringComparison.Ordinal)
            );

        // There is one gauge for each kind or namespace, and some versions report each gauge under two names.
        long? CountItems(string items) =>
            metrics
                .Where(metric => metric.Text("Name").EndsWith($".state.{items}", StringComparison.Ordinal))
                .GroupBy(static metric => metric.Text("Name"))
                .Max(static gauges => gauges.Sum(static metric => metric.Number("Value")));

        long CountRefused(string operation) =>
            metrics
                .Where(static metric => metric.Text("Name").Contains(".rpc.rate_limit", StringComparison.Ordinal))
                .Where(metric =>
                    metric.Text("Labels", "mode") == "enforcing" && metric.Text("Labels", "op") == operation
                )
                .Sum(static metric => metric.Number("Count") ?? 0);

        // A name starts with a prefix that the user can change, and that of a gauge can contain the host name.
        double? FindMetric(string name, string field = "Value")
        {
            JsonElement match = Array.Find(metrics, metric =>
                metric.Text("Name").EndsWith($".{name}", StringComparison.Ordinal)
            );
            return match.Find(field) is { ValueKind: JsonValueKind.Number } value ? value.GetDouble() : null;
        }

        long ReadRaftIndex(string name) =>
            long.TryParse(responses[1].Text("Stats", "raft", name), CultureInfo.InvariantCulture, out long index)
                ? index
                : 0;
    }

    /// <summary>Returns the active CA of the service mesh; null if the mesh is off.</summary>
    public async Task<ObservedMeshCA?> FindMeshCAAsync(CancellationToken cancellationToken)
    {
        if (await IsMeshOffAsync(cancellationToken))
        {
            return null;
        }

        // A token without agent:read learns only here that the mesh is off.
        ConsulResponse response = await agent.SendAsync(HttpMethod.Get, "v1/connect/ca/roots", null, cancellationToken);
        if (ReportsMeshOff(response))
        {
            return null;
        }

        JsonElement activeRoot = ParseJson(EnsureSuccess(response, "none"))
            .Items("Roots")
            .FirstOrDefault(static root => root.Is("Active"));
        return new ObservedMeshCA(
            Parse(activeRoot.Text("RootCert")),
            [.. activeRoot.Texts("IntermediateCerts").Select(Parse).OfType<MeshCertificate>()]
        );

        static MeshCertificate? Parse(string pem)
        {
            try
            {
                using var certificate = X509Certificate2.CreateFromPem(pem);
                return new MeshCertificate(
                    certificate.GetPublicKeyString(),
                    certificate.NotBefore,
                    certificate.NotAfter
                );
            }
            catch (CryptographicException)
            {
                return null;
            }
        }
    }

    /// <summary>
    /// Returns the Vault that is the CA of the service mesh. Null if the mesh has another CA, or if the token cannot
    /// read the settings.
    /// </summary>
    public async Task<ObservedVault?> FindVaultAsync(CancellationToken cancellationToken)
    {
        if (await IsMeshOffAsync(cancellationToken))
        {
            return null;
        }

        JsonElement configuration = await TryGetAsync(
            "v1/connect/ca/configuration",
            "operator:write",
            cancellationToken
        ) ?? default;
        if (configuration.Text("Provider") != "vault")
        {
            return null;
        }

        JsonElement settings = GetSetting(configuration, "Config");
        JsonElement login = GetSetting(settings, "AuthMethod");
        string[] fileSettings = ["CAFile", "CAPath", "CertFile", "KeyFile"];
        IEnumerable<string> files = fileSettings
            .Select(name => GetSetting(settings, name).TextOrNull())
            .OfType<string>();
        IEnumerable<string> loginParameters = GetFields(GetSetting(login, "Params")).Select(static field => field.Name);
        return new ObservedVault(
            GetSetting(settings, "Address").Text(),
            [.. files],
            GetSetting(login, "Type").Text(),
            [.. loginParameters]
        );

        // Consul returns the names as they were written, for example AuthMethod or auth_method.
        static JsonElement GetSetting(JsonElement parent, string name) =>
            GetFields(parent)
                .FirstOrDefault(field =>
                    name.Equals(
                        field.Name.Replace("_", string.Empty, StringComparison.Ordinal),
                        StringComparison.OrdinalIgnoreCase
                    )
                )
                .Value;

        static IEnumerable<JsonProperty> GetFields(JsonElement item) =>
            item.ValueKind == JsonValueKind.Object ? item.EnumerateObject() : [];
    }

    private static ObservedWrites ParseWrites(JsonElement[] samples)
    {
        // Some kinds are reported under two prefixes, which must not be added up.
        var writeCounts = new Dictionary<(string Prefix, string Kind), int>();
        foreach (JsonElement sample in samples)
        {
            if (sample.Text("Name").Split(".fsm.") is not [string prefix, string kind])
            {
                continue;
            }

            // Raft's own metrics, and those of snapshots, are not a kind of entry.
            bool isRaftMetric =
                prefix.EndsWith("raft", StringComparison.Ordinal)
                || prefix.EndsWith("thread", StringComparison.Ordinal);
            if (!isRaftMetric && kind != "persist")
            {
                writeCounts[(prefix, kind)] = writeCounts.GetValueOrDefault((prefix, kind)) + sample.Count("Count");
            }
        }

        ((_, string? topKind), int topCount) = writeCounts
            .OrderByDescending(static pair => pair.Value)
            .FirstOrDefault();
        return new ObservedWrites
        {
            CommitMilliseconds = MeanWithoutMaximum("commitTime"),
            DiskMilliseconds = MeanWithoutMaximum("leader.dispatchLog")
                ?? MeanWithoutMaximum("rpc.appendEntries.storeLogs"),
            TopKind = topKind,
            TopPerSecond = topCount / MetricsSeconds,
        };

        double? MeanWithoutMaximum(string name)
        {
            JsonElement sample = Array.Find(samples, metric =>
                metric.Text("Name").EndsWith($".raft.{name}", StringComparison.Ordinal)
            );
            double? sum = sample.Find("Sum")?.GetDouble();
            int sampleCount = sample.Count("Count");
            if (sampleCount <= 1)
            {
                return sum;
            }

            double? maximum = sample.Find("Max")?.GetDouble();
            return (sum - maximum) / (sampleCount - 1);
        }
    }

    // If the mesh is off, a request about its CA writes an error to the server's log.
    private async Task<bool> IsMeshOffAsync(CancellationToken cancellationToken)
    {
        if (Server?.Settings.GetValueOrDefault("ConnectEnabled") is { } isEnabled)
        {
            return isEnabled == "false";
        }

        JsonElement? self = await TryGetAsync("v1/agent/self", "agent:read", cancellationToken);
        return self?.Find("DebugConfig", "ConnectEnabled") is { ValueKind: JsonValueKind.False };
    }
}
