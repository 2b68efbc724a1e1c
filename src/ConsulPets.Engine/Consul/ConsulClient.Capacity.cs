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
    public async Task<ObservedLoad?> LoadAsync(string pod, bool isLeader, CancellationToken cancellationToken)
    {
        string[] paths = isLeader ? ["v1/agent/metrics", "v1/agent/self"] : ["v1/agent/metrics"];
        JsonElement[] answers = await Task.WhenAll(paths.Select(path => GetAsync(path, "agent:read", cancellationToken)));
        JsonElement[] metrics = [.. answers[0].Items("Gauges"), .. answers[0].Items("Counters"), .. answers[0].Items("Samples")];
        if ((Metric("runtime.alloc_bytes"), Metric("runtime.sys_bytes")) is not ({ } heap, { } reserved))
        {
            return null;
        }

        // Without writes, the counter is missing. Consul 2.0.3 has no Raft metrics at all (hashicorp/consul#23813).
        double? writes = Metric("raft.apply", "Sum")
            ?? (metrics.Any(static one => one.Text("Name").Contains(".raft.leader.", StringComparison.Ordinal)) ? 0 : null);
        LeaderLog? log =
            isLeader && writes is { } count
                ? new LeaderLog(
                    count / MetricsSeconds,
                    answers[1].Number("DebugConfig", "RaftTrailingLogs") is > 0 and long trailing ? trailing : DefaultTrailingLogs,
                    Index("last_log_index"),
                    Index("last_snapshot_index"),
                    (Metric("raft.leader.oldestLogAge") ?? 0) / 1000
                )
                : null;
        return new ObservedLoad(pod, (long)heap, (long)reserved, log);

        // A name starts with a prefix that the user can change, and that of a gauge can contain the host name.
        double? Metric(string name, string field = "Value") =>
            Array.Find(metrics, one => one.Text("Name").EndsWith($".{name}", StringComparison.Ordinal)).Find(field) is { ValueKind: JsonValueKind.Number } value
                ? value.GetDouble()
                : null;

        long Index(string name) => long.TryParse(answers[1].Text("Stats", "raft", name), CultureInfo.InvariantCulture, out long index) ? index : 0;
    }

    /// <summary>Returns the active CA of the service mesh; null if the mesh is off or has none.</summary>
    public async Task<ObservedMeshCA?> MeshCAAsync(CancellationToken cancellationToken)
    {
        // If the mesh is off, the request for the roots writes an error to the server's log.
        if ((await TryGetAsync("v1/agent/self", "agent:read", cancellationToken))?.Find("DebugConfig", "ConnectEnabled") is { ValueKind: JsonValueKind.False })
        {
            return null;
        }

        JsonElement active = (await GetAsync("v1/connect/ca/roots", "none", cancellationToken)).Items("Roots").FirstOrDefault(static root => root.Is("Active"));
        return Parse(active.Text("RootCert")) is { } root
            ? new ObservedMeshCA(root, [.. active.Texts("IntermediateCerts").Select(Parse).OfType<MeshCertificate>()])
            : null;

        static MeshCertificate? Parse(string pem)
        {
            try
            {
                using var certificate = X509Certificate2.CreateFromPem(pem);
                return new MeshCertificate(certificate.GetPublicKeyString(), certificate.NotBefore, certificate.NotAfter);
            }
            catch (CryptographicException)
            {
                return null;
            }
        }
    }
}
