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
    public async Task<ObservedLoad?> LoadAsync(ObservedPod pod, bool isLeader, CancellationToken cancellationToken)
    {
        string[] paths = isLeader || pod.HasGuard ? ["v1/agent/metrics", "v1/agent/self"] : ["v1/agent/metrics"];
        JsonElement[] answers = await Task.WhenAll(
            paths.Select(path => GetAsync(path, "agent:read", cancellationToken))
        );
        JsonElement[] metrics =
        [
            .. answers[0].Items("Gauges"),
            .. answers[0].Items("Counters"),
            .. answers[0].Items("Samples"),
        ];
        if ((Metric("runtime.alloc_bytes"), Metric("runtime.sys_bytes")) is not ({ } heap, { } reserved))
        {
            return null;
        }

        // Without writes, the counter is missing. Consul 2.0.3 has no Raft metrics at all (hashicorp/consul#23813).
        double? writes = Metric("raft.apply", "Sum")
            ?? (
                metrics.Any(static one => one.Text("Name").Contains(".raft.leader.", StringComparison.Ordinal))
                    ? 0
                    : null
            );
        LeaderLog? log =
            isLeader && writes is { } count
                ? new LeaderLog(
                    count / MetricsSeconds,
                    answers[1].Number("DebugConfig", "RaftTrailingLogs") is > 0 and long trailing
                        ? trailing
                        : DefaultTrailingLogs,
                    Index("last_log_index"),
                    Index("last_snapshot_index"),
                    (Metric("raft.leader.oldestLogAge") ?? 0) / 1000
                )
                : null;
        return new ObservedLoad(pod.Name, (long)heap, (long)reserved, log)
        {
            RefusedReads = Refused("read") + (long)(Metric("client.rpc.exceeded", "Count") ?? 0),
            RefusedWrites = Refused("write"),
            Collections = (long)(Metric("runtime.total_gc_runs") ?? 0),
            Writes = WritesIn([.. answers[0].Items("Samples")]),
            Counts = new(
                Count("nodes"),
                Count("service_instances"),
                Count("config_entries"),
                Count("kv_entries"),
                Count("peerings")
            ),
            HasMeshData = metrics.Any(static one =>
                one.Number("Value") > 0 && CountsMeshData(one.Text("Name"), one.Text("Labels", "kind"))
            ),
            Start = StartOf(answers.ElementAtOrDefault(1)),
        };

        static bool CountsMeshData(string name, string kind) =>
            name.EndsWith(".state.connect_instances", StringComparison.Ordinal)
            || (
                name.EndsWith(".state.config_entries", StringComparison.Ordinal)
                && kind.StartsWith("service-", StringComparison.Ordinal)
            );

        // There is one gauge for each kind or namespace, and some versions report each gauge under two names.
        long? Count(string items) =>
            metrics
                .Where(one => one.Text("Name").EndsWith($".state.{items}", StringComparison.Ordinal))
                .GroupBy(static one => one.Text("Name"))
                .Max(static gauges => gauges.Sum(static one => one.Number("Value")));

        long Refused(string operation) =>
            metrics
                .Where(static one => one.Text("Name").Contains(".rpc.rate_limit", StringComparison.Ordinal))
                .Where(one => one.Text("Labels", "mode") == "enforcing" && one.Text("Labels", "op") == operation)
                .Sum(static one => one.Number("Count") ?? 0);

        // A name starts with a prefix that the user can change, and that of a gauge can contain the host name.
        double? Metric(string name, string field = "Value") =>
            Array.Find(metrics, one => one.Text("Name").EndsWith($".{name}", StringComparison.Ordinal)).Find(field)
                is { ValueKind: JsonValueKind.Number } value
                ? value.GetDouble()
                : null;

        long Index(string name) =>
            long.TryParse(answers[1].Text("Stats", "raft", name), CultureInfo.InvariantCulture, out long index)
                ? index
                : 0;
    }

    /// <summary>Returns the active CA of the service mesh; null if the mesh is off.</summary>
    public async Task<ObservedMeshCA?> MeshCAAsync(CancellationToken cancellationToken)
    {
        if (await IsMeshOffAsync(cancellationToken))
        {
            return null;
        }

        // A token without agent:read learns only here that the mesh is off.
        ConsulResponse response = await agent.SendAsync(HttpMethod.Get, "v1/connect/ca/roots", null, cancellationToken);
        if (
            response.Status == 404
            || (
                response.Status != 200
                && Text(response).Contains("Connect must be enabled", StringComparison.OrdinalIgnoreCase)
            )
        )
        {
            return null;
        }

        JsonElement active = Json(Checked(response, "none"))
            .Items("Roots")
            .FirstOrDefault(static root => root.Is("Active"));
        return new ObservedMeshCA(
            Parse(active.Text("RootCert")),
            [.. active.Texts("IntermediateCerts").Select(Parse).OfType<MeshCertificate>()]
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
    public async Task<ObservedVault?> VaultAsync(CancellationToken cancellationToken)
    {
        if (
            await IsMeshOffAsync(cancellationToken)
            || await TryGetAsync("v1/connect/ca/configuration", "operator:write", cancellationToken) is not { } answer
            || answer.Text("Provider") != "vault"
        )
        {
            return null;
        }

        JsonElement settings = Setting(answer, "Config");
        JsonElement login = Setting(settings, "AuthMethod");
        return new ObservedVault(
            Setting(settings, "Address").Text(),
            [
                .. ((string[])["CAFile", "CAPath", "CertFile", "KeyFile"])
                    .Select(name => Setting(settings, name).TextOrNull())
                    .OfType<string>(),
            ],
            Setting(login, "Type").Text(),
            [.. Fields(Setting(login, "Params")).Select(static field => field.Name)]
        );

        // Consul returns the names as they were written, for example AuthMethod or auth_method.
        static JsonElement Setting(JsonElement parent, string name) =>
            Fields(parent)
                .FirstOrDefault(field =>
                    name.Equals(
                        field.Name.Replace("_", string.Empty, StringComparison.Ordinal),
                        StringComparison.OrdinalIgnoreCase
                    )
                )
                .Value;

        static IEnumerable<JsonProperty> Fields(JsonElement item) =>
            item.ValueKind == JsonValueKind.Object ? item.EnumerateObject() : [];
    }

    private static ObservedWrites WritesIn(JsonElement[] samples)
    {
        // Some kinds are reported under two names. Raft's own metrics, and those of snapshots, are not a kind of entry.
        (string? kind, int count) = (
            from sample in samples
            let parts = sample.Text("Name").Split(".fsm.")
            where
                parts is [_, not "persist"]
                && !parts[0].EndsWith("raft", StringComparison.Ordinal)
                && !parts[0].EndsWith("thread", StringComparison.Ordinal)
            group sample.Count("Count") by (Prefix: parts[0], Kind: parts[1]) into same
            orderby same.Sum() descending
            select (same.Key.Kind, same.Sum())
        ).FirstOrDefault();
        return new()
        {
            Commit = Mean("commitTime"),
            Disk = Mean("leader.dispatchLog") ?? Mean("rpc.appendEntries.storeLogs"),
            TopKind = kind,
            TopPerSecond = count / MetricsSeconds,
        };

        double? Mean(string name)
        {
            JsonElement sample = Array.Find(samples, one =>
                one.Text("Name").EndsWith($".raft.{name}", StringComparison.Ordinal)
            );
            double? sum = sample.Find("Sum")?.GetDouble();
            return sample.Count("Count") > 1
                ? (sum - sample.Find("Max")?.GetDouble()) / (sample.Count("Count") - 1)
                : sum;
        }
    }

    // If the mesh is off, a request about its CA writes an error to the server's log.
    private async Task<bool> IsMeshOffAsync(CancellationToken cancellationToken) =>
        (await TryGetAsync("v1/agent/self", "agent:read", cancellationToken))?.Find("DebugConfig", "ConnectEnabled")
            is { ValueKind: JsonValueKind.False };
}
