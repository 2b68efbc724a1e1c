using System.Globalization;
using System.Text.Json.Nodes;
using static System.FormattableString;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Finds the limits that keep a server from serving: for its CPU, for the connections of a client, and for the rate of
/// requests.
/// </summary>
internal static class LimitRules
{
    // The checks send reads themselves, and a limit can be meant to slow down a few requests.
    private const int MinRefusedReads = 50;
    private const int MinRefusedWrites = 5;

    // A start and each probe reach a small CPU limit for a moment, so a server must be throttled most of the time.
    private const double MinThrottledShare = 0.75;

    /// <summary>
    /// Returns whether it is worth two seconds to measure how a server is throttled now. A start and each probe reach a
    /// small limit for a moment.
    /// </summary>
    /// <param name="sinceStart">Null if the server was too slow to report it.</param>
    public static bool CanBeThrottled(Clues clues, ObservedPod pod, ObservedThrottling? sinceStart)
    {
        if (!clues.IsAtLeastAMinuteAgo(pod.RunningSince))
        {
            return false;
        }

        if (sinceStart is null || sinceStart.Share >= 0.4)
        {
            return true;
        }

        return sinceStart.Throttled > 0 && (!pod.Ready || clues.IsUnhealthy(pod));
    }

    public static Cause? FindCpuThrottling(Clues clues) =>
        FindCpuThrottling(clues.Set, clues.Evidence.Throttling, clues.Evidence.Limits);

    public static Cause? FindCpuThrottling(CheckSubject check) =>
        FindCpuThrottling(check.Observation, check.Get(SetEvidence.Serving).Throttling, check.Get(SetEvidence.Limits));

    private static Cause? FindCpuThrottling(
        PetSetObservation set,
        IReadOnlyList<ObservedThrottling> measurements,
        ObservedLimits limits
    )
    {
        ObservedThrottling[] throttledServers =
        [
            .. measurements.Where(static server => server is { Periods: >= 15, Share: >= MinThrottledShare }),
        ];
        if (throttledServers.Length == 0 || limits.CpuLimit is not { } limit)
        {
            return null;
        }

        // A request that equals the limit follows it. Otherwise, the Pods would get another QoS class, which needs new
        // Pods.
        JsonNode resources = limits.Resources!.DeepClone();
        string currentLimit = $"{resources["limits"]!["cpu"]}";
        string cpuRequest = $"{resources["requests"]?["cpu"]}";
        string newLimit = Invariant($"{Math.Ceiling(2 * limit)}");
        if (cpuRequest == currentLimit)
        {
            resources["requests"]!["cpu"] = newLimit;
        }

        resources["limits"]!["cpu"] = newLimit;

        string[] servers = [.. throttledServers.Select(static server => server.Pod)];
        double percent = throttledServers.Min(static throttling => throttling.Share) * 100;
        string share = Invariant($"{percent:0}%");
        string detail =
            $"{Phrases.ListWithVerb(servers, "reaches", "reach")} the CPU limit of {currentLimit} "
            + $"in {share} of the time, so requests are slow, and heartbeats and probes can fail.";
        string? helmNote = set.Workload.Release is null ? null : ", also in the Helm value 'server.resources'";
        return new Cause(CauseKind.CpuThrottled, ServingCheck.Name, detail, servers)
        {
            Remedy = $"Raise the limit{helmNote}, or reduce the load.",
            Fix = UnfinishedOperation.Describe(set.Workload) is null
                ? new Suggestion.Change($" -Resources {resources} -UnhealthyFirst")
                : null,
        };
    }

    /// <summary>
    /// Returns the setting that limits the connections of one client to a port, and its value. Null if there is none.
    /// </summary>
    public static (string Setting, int Value)? FindConnectionLimit(PetSetObservation set, ObservedClient client)
    {
        ObservedServer? server = set.Servers.FirstOrDefault(server => server.Pod == client.Server);
        if (Listens("HTTPPort") || Listens("HTTPSPort"))
        {
            return FindLimit("http_max_conns_per_client", "HTTPMaxConnsPerClient");
        }

        return Listens("ServerPort") ? FindLimit("rpc_max_conns_per_client", "RPCMaxConnsPerClient") : null;

        bool Listens(string portSetting) => client.Port == server?.FindIntegerSetting(portSetting);

        (string, int)? FindLimit(string setting, string reportedName) =>
            server!.FindIntegerSetting(reportedName) is > 0 and int limit ? (setting, limit) : null;
    }

    public static CheckVerdict? CheckConnections(PetSetObservation set, ObservedServing serving)
    {
        IReadOnlyList<ObservedClient> clients = serving.LimitedClients;
        if (clients is not [var client, ..] || FindConnectionLimit(set, client) is not (string setting, int limit))
        {
            return null;
        }

        string clientName = serving.Pods.TryGetValue(client.Address, out string? pod)
            ? $"The Pod '{pod}'"
            : $"The client {client.Address}";
        string detail =
            $"{clientName} holds {limit} connections to {client.Server}, which is the limit, "
            + "so Consul refuses its further requests. "
            + $"Unless the client leaks connections, raise {DescribeSetting(set, $"limits.{setting}")}.";

        Suggestion? fix = null;
        bool isChangedByModule = set.Workload is { IsCreatedByModule: true, DeploymentTool: null };
        if (isChangedByModule && UnfinishedOperation.Describe(set.Workload) is null)
        {
            var config = new JsonObject { ["limits"] = new JsonObject { [setting] = 2 * limit } };
            fix = new Suggestion.Change($" -ServerConfig {config}");
        }

        string[] servers = [.. clients.Select(static client => client.Server).Distinct()];
        return CheckVerdict.Warning(detail, fix, servers);
    }

    /// <summary>Finds rate limits that the ordinary reads do not show.</summary>
    public static CheckVerdict? CheckRateLimits(PetSetObservation set, IReadOnlyList<ObservedLoad> loads)
    {
        string[] readOnlyServers = FindServersWithZeroWriteRate(set);
        if (readOnlyServers.Length > 0)
        {
            return CheckVerdict.Failed(
                $"Consul refuses each write on {Phrases.List(readOnlyServers)}, because its rate limit is below 1. "
                    + $"{DescribeRateLimitRemedy(set)}",
                null,
                readOnlyServers
            );
        }

        ObservedLoad[] refusingServers =
        [
            .. loads.Where(static load =>
                load.RefusedWrites >= MinRefusedWrites || load.RefusedReads >= MinRefusedReads
            ),
        ];
        string[] servers = refusingServers.GetNames();
        if (servers.Length == 0)
        {
            return null;
        }

        long reads = refusingServers.Sum(static load => load.RefusedReads);
        long writes = refusingServers.Sum(static load => load.RefusedWrites);
        string refusedRequests =
            writes >= MinRefusedWrites ? Invariant($"{writes} writes") : Invariant($"{reads} requests");
        return CheckVerdict.Warning(
            $"A rate limit has refused {refusedRequests} on {Phrases.List(servers)} in ten seconds. "
                + $"{DescribeRateLimitRemedy(set)}",
            null,
            servers
        );
    }

    /// <summary>Returns the servers whose rate limit lets no write through. Consul rounds the rate down.</summary>
    public static string[] FindServersWithZeroWriteRate(PetSetObservation set)
    {
        return set.Servers.Where(IsEnforcing).Where(HasZeroRate).GetNames();

        static bool HasZeroRate(ObservedServer server)
        {
            string? setting = server.Settings.GetValueOrDefault("RequestLimitsWriteRate");
            return double.TryParse(setting, CultureInfo.InvariantCulture, out double rate) && rate is >= 0 and < 1;
        }
    }

    /// <summary>Returns which rate limit to raise, as a sentence.</summary>
    public static string DescribeRateLimitRemedy(PetSetObservation set)
    {
        string setting = set.Servers.Any(IsEnforcing) ? "limits.request_limits" : "limits.rpc_rate";
        return $"Raise or remove {DescribeSetting(set, setting)}.";
    }

    private static string DescribeSetting(PetSetObservation set, string name) =>
        set.Workload switch
        {
            { Release: not null } when name == "limits.request_limits" =>
                "the Helm value 'server.limits.requestLimits'",
            { Release: not null } => $"'{name}' in the Helm value 'server.extraConfig'",
            { IsCreatedByModule: true, DeploymentTool: null } => $"'{name}' with Update-ConsulPetSet -ServerConfig",
            _ => $"the setting '{name}'",
        };

    // The modes are disabled, permissive, and enforcing (hashicorp/consul, agent/consul/rate/handler.go).
    private static bool IsEnforcing(ObservedServer server) =>
        server.Settings.GetValueOrDefault("RequestLimitsMode") is "2" or "enforcing";
}
