using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Cluster.Tests.Storms;

/// <summary>
/// Checks that no command stops a server that quorum needs, applies a harmful change to several servers, writes after
/// its Lease has expired, or interleaves its writes with those of another command.
/// </summary>
internal sealed class Referee(TestNamespace ns, Timeline timeline, ServerWatch watch)
{
    // The module cannot know more than Consul. Gossip and Autopilot need this long to report a server that has stopped
    // responding.
    private static readonly TimeSpan FailureDetectionTime = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan LeaveTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LeaseDurationWithLatency = TimeSpan.FromSeconds(15 + 3);
    private static readonly string[] PathsThatNeedLease =
    [
        "/statefulsets/",
        "/secrets/",
        "/persistentvolumeclaims/",
        "/operator/keyring",
    ];

    private readonly ConcurrentDictionary<string, TimeSpan> stopTimes = new();
    private readonly ConcurrentWriteChecker writeChecker = new();

    /// <summary>
    /// Returns the function that checks the requests of one command. Each command needs its own name.
    /// </summary>
    public Func<ApiRequest, Action?> CreateRequestCheck(string name, Func<bool> isRunning, bool takesLease = true)
    {
        TimeSpan observedAt = timeline.Now;
        TimeSpan? leaseRenewedAt = null;
        return request =>
        {
            TimeSpan now = timeline.Now;
            if (
                request.Method == "GET"
                && request.Path.EndsWith("/pods", StringComparison.Ordinal)
                && !request.Query.Contains("watch=", StringComparison.Ordinal)
            )
            {
                observedAt = now;
            }

            if (request.IsWrite && request.Path.Contains("/leases", StringComparison.Ordinal))
            {
                return () =>
                {
                    leaseRenewedAt = now;
                    writeChecker.RecordLeaseWrite(name);
                };
            }

            string? stoppedServer = FindStoppedServer(request);
            if (stoppedServer is null && !request.IsWrite)
            {
                return null;
            }

            // The attempt counts, even if the disruption budget prevents it.
            if (stoppedServer is not null && IsNeededForQuorum(stoppedServer, observedAt))
            {
                timeline.AddViolation($"{name} asks to stop {stoppedServer}, which quorum needs");
            }

            bool isLate = leaseRenewedAt is { } renewalTime && now - renewalTime > LeaseDurationWithLatency;
            return () =>
            {
                bool needsLease =
                    takesLease && (stoppedServer is not null || PathsThatNeedLease.Any(request.Path.Contains));
                if (needsLease && writeChecker.CheckWrite(name, isRunning) is { } violation)
                {
                    timeline.AddViolation($"{violation}: {request.Method} {request.Path}");
                }

                if (
                    request.Method == "PATCH"
                    && StormCommand.IsHarmful(request.Body)
                    && ListHarmedServers() is { Length: > 1 } harmedServers
                )
                {
                    timeline.AddViolation(
                        $"{name} has given a harmful change to {string.Join(" and ", harmedServers)}"
                    );
                }

                if (isLate)
                {
                    timeline.AddViolation($"{name} wrote after the end of its Lease: {request.Method} {request.Path}");
                }

                if (stoppedServer is not null)
                {
                    stopTimes[stoppedServer] = timeline.Now;
                    timeline.Add($"{name} stops {stoppedServer}");
                }
            };
        };
    }

    private string[] ListHarmedServers() =>
        [
            .. ns
                .Api.List("pods")
                .Where(static pod => StormCommand.IsHarmful(pod.GetRawText()))
                .Select(ClusterApi.NameOf)
                .Where(StormFaults.IsServer),
        ];

    // A server counts as a working voter if it was one at some time that the module can have seen, unless the module
    // has stopped it since.
    private bool IsNeededForQuorum(string server, TimeSpan observedAt)
    {
        ServerSample[] samples =
        [
            .. watch
                .GetSamplesSince(observedAt - FailureDetectionTime)
                .Where(static sample => sample.Voters.Length > 0),
        ];
        string[] recentVoters =
        [
            .. from sample in samples
            from voter in sample.Voters.Intersect(sample.Working)
            where
                voter != server && !(stopTimes.TryGetValue(voter, out TimeSpan stop) && sample.Time < stop + LeaveTime)
            select voter,
        ];
        bool NeedsServer(ServerSample sample) =>
            new ServerSample(
                sample.Time,
                [.. sample.Voters.Union(recentVoters)],
                [.. sample.Working.Union(recentVoters)]
            ).NeedsForQuorum(server);

        // A server can have become a voter since the last sample.
        return samples.Length > 0 && NeedsServer(samples[^1]) && NeedsServer(watch.TakeSample());
    }

    private string? FindStoppedServer(ApiRequest request) =>
        (request.Method, request.Path.Split($"/namespaces/{ns.Name}/")[^1].Split('/')) switch
        {
            (_, ["pods", var pod, "exec"]) when request.Query.Contains("kill -INT", StringComparison.Ordinal) => pod,
            _ when !request.IsWrite => null,
            ("POST", ["pods", var pod, "eviction"]) => pod,
            ("DELETE", ["pods", var pod]) when StormFaults.IsServer(pod) => pod,
            ("PATCH", ["statefulsets", "consul"])
                when JsonNode.Parse(request.Body) is JsonObject patch && !IsSuspension(patch) =>
                FindServerStoppedByController(patch["spec"]),
            _ => null,
        };

    // A suspension stops all servers on purpose.
    private static bool IsSuspension(JsonObject patch) =>
        (string?)patch["metadata"]?["annotations"]?["consulpets.io/operation"] is { } state
        && (string?)JsonNode.Parse(state)!["kind"] == "Suspend";

    private string? FindServerStoppedByController(JsonNode? spec)
    {
        if (spec is null || ns.Api.List("statefulsets") is not [var set])
        {
            return null;
        }

        int size = (int?)spec["replicas"] ?? 0;
        if (size > 0 && size < set.At("spec.replicas").GetInt32())
        {
            return $"consul-{size}";
        }

        string server = $"consul-{(int?)spec["updateStrategy"]?["rollingUpdate"]?["partition"]}";
        JsonElement[] pods = [.. ns.Api.List("pods").Where(pod => ClusterApi.NameOf(pod) == server)];
        bool isOutdated = pods.Any(pod =>
            $"{pod.At("metadata.labels.controller-revision-hash")}" != $"{set.At("status.updateRevision")}"
        );
        return isOutdated ? server : null;
    }
}
