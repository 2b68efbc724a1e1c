using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Cluster.Tests.Storms;

/// <summary>
/// Checks that no command stops a server that quorum needs, spreads harm, writes after its Lease, or takes turns with
/// another command.
/// </summary>
internal sealed class Referee(TestNamespace ns, Timeline timeline, ServerWatch watch)
{
    // The module cannot know more than Consul. Gossip and Autopilot need this long to report a server that has stopped
    // responding.
    private static readonly TimeSpan Unnoticed = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Leaving = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LeaseAndTravel = TimeSpan.FromSeconds(15 + 3);
    private static readonly string[] Guarded =
    [
        "/statefulsets/",
        "/secrets/",
        "/persistentvolumeclaims/",
        "/operator/keyring",
    ];

    private readonly ConcurrentDictionary<string, TimeSpan> stops = new();
    private readonly Turns turns = new();

    /// <summary>Returns the judge for the relay of one command. Each command needs its own name.</summary>
    public Func<ApiRequest, Action?> Follow(string name, Func<bool> isRunning, bool takesLease = true)
    {
        TimeSpan looked = timeline.Now;
        TimeSpan? renewed = null;
        return request =>
        {
            TimeSpan now = timeline.Now;
            if (
                request.Method == "GET"
                && request.Path.EndsWith("/pods", StringComparison.Ordinal)
                && !request.Query.Contains("watch=", StringComparison.Ordinal)
            )
            {
                looked = now;
            }

            if (request.IsWrite && request.Path.Contains("/leases", StringComparison.Ordinal))
            {
                return () =>
                {
                    renewed = now;
                    turns.WroteLease(name);
                };
            }

            string? stopped = StoppedBy(request);
            if (stopped is null && !request.IsWrite)
            {
                return null;
            }

            // The attempt counts, even if the disruption budget prevents it.
            if (stopped is not null && IsNeeded(stopped, looked))
            {
                timeline.AddViolation($"{name} asks to stop {stopped}, which quorum needs");
            }

            bool isLate = now - renewed > LeaseAndTravel;
            return () =>
            {
                bool isGuarded = takesLease && (stopped is not null || Guarded.Any(request.Path.Contains));
                if (isGuarded && turns.Judge(name, isRunning) is { } violation)
                {
                    timeline.AddViolation($"{violation}: {request.Method} {request.Path}");
                }

                if (
                    request.Method == "PATCH"
                    && StormCommand.IsHarmful(request.Body)
                    && HarmedServers() is { Length: > 1 } harmed
                )
                {
                    timeline.AddViolation($"{name} has given a harmful change to {string.Join(" and ", harmed)}");
                }

                if (isLate)
                {
                    timeline.AddViolation($"{name} wrote after the end of its Lease: {request.Method} {request.Path}");
                }

                if (stopped is not null)
                {
                    stops[stopped] = timeline.Now;
                    timeline.Add($"{name} stops {stopped}");
                }
            };
        };
    }

    private string[] HarmedServers() =>
        [
            .. ns
                .Api.List("pods")
                .Where(static pod => StormCommand.IsHarmful(pod.GetRawText()))
                .Select(ClusterApi.NameOf)
                .Where(StormFaults.IsServer),
        ];

    // A server counts as a working voter if it was one at some time that the module can have seen, unless the module
    // has stopped it since.
    private bool IsNeeded(string server, TimeSpan looked)
    {
        ServerSample[] samples = [.. watch.Since(looked - Unnoticed).Where(static sample => sample.Voters.Length > 0)];
        string[] unnoticed =
        [
            .. from sample in samples
            from voter in sample.Voters.Intersect(sample.Working)
            where voter != server && !(stops.TryGetValue(voter, out TimeSpan stop) && sample.Time < stop + Leaving)
            select voter,
        ];
        bool Needs(ServerSample sample) =>
            new ServerSample(
                sample.Time,
                [.. sample.Voters.Union(unnoticed)],
                [.. sample.Working.Union(unnoticed)]
            ).Needs(server);

        // A server can have become a voter since the last sample.
        return samples.Length > 0 && Needs(samples[^1]) && Needs(watch.Ask());
    }

    private string? StoppedBy(ApiRequest request) =>
        (request.Method, request.Path.Split($"/namespaces/{ns.Name}/")[^1].Split('/')) switch
        {
            (_, ["pods", var pod, "exec"]) when request.Query.Contains("kill -INT", StringComparison.Ordinal) => pod,
            _ when !request.IsWrite => null,
            ("POST", ["pods", var pod, "eviction"]) => pod,
            ("DELETE", ["pods", var pod]) when StormFaults.IsServer(pod) => pod,
            ("PATCH", ["statefulsets", "consul"])
                when JsonNode.Parse(request.Body) is JsonObject patch && !Suspends(patch) => StoppedByController(
                patch["spec"]
            ),
            _ => null,
        };

    // A suspension stops all servers on purpose.
    private static bool Suspends(JsonObject patch) =>
        (string?)patch["metadata"]?["annotations"]?["consulpets.io/operation"] is { } state
        && (string?)JsonNode.Parse(state)!["kind"] == "Suspend";

    private string? StoppedByController(JsonNode? spec)
    {
        if (spec is null || ns.Api.List("statefulsets") is not [var set])
        {
            return null;
        }

        if ((int?)spec["replicas"] is > 0 and var size && size < set.At("spec.replicas").GetInt32())
        {
            return $"consul-{size}";
        }

        string server = $"consul-{(int?)spec["updateStrategy"]?["rollingUpdate"]?["partition"]}";
        JsonElement[] pods = [.. ns.Api.List("pods").Where(pod => ClusterApi.NameOf(pod) == server)];
        return pods.Any(pod =>
            $"{pod.At("metadata.labels.controller-revision-hash")}" != $"{set.At("status.updateRevision")}"
        )
            ? server
            : null;
    }
}
