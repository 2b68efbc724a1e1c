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
    private const int ManyReads = 50;
    private const int ManyWrites = 5;

    /// <summary>
    /// Returns whether it is worth two seconds to measure how a server is throttled now. A start and each probe reach a
    /// small limit for a moment.
    /// </summary>
    /// <param name="sinceStart">Null if the server was too slow to report it.</param>
    public static bool CanBeThrottled(Clues clues, ObservedPod pod, ObservedThrottling? sinceStart) =>
        clues.IsOld(pod.RunningSince)
        && (
            sinceStart is null or { Share: >= 0.4 }
            || (sinceStart.Throttled > 0 && (!pod.Ready || clues.IsUnhealthy(pod)))
        );

    public static Cause? Cpu(Clues clues) => Cpu(clues.Set, clues.Evidence.Throttling, clues.Evidence.Limits);

    public static Cause? Cpu(PetSetObservation set, IReadOnlyList<ObservedThrottling> now, ObservedLimits limits)
    {
        ObservedThrottling[] throttled = [.. now.Where(static server => server is { Periods: >= 15, Share: >= 0.75 })];
        if (throttled.Length == 0 || limits.CpuLimit is not { } limit)
        {
            return null;
        }

        // A request that equals the limit follows it. Otherwise, the Pods would get another class, which needs new
        // Pods.
        JsonNode resources = limits.Resources!.DeepClone();
        string before = $"{resources["limits"]!["cpu"]}";
        string[] parts = $"{resources["requests"]?["cpu"]}" == before ? ["requests", "limits"] : ["limits"];
        Array.ForEach(parts, part => resources[part]!["cpu"] = Invariant($"{Math.Ceiling(2 * limit)}"));

        string[] servers = [.. throttled.Select(static server => server.Pod)];
        string share = Invariant($"{throttled.Min(static throttling => throttling.Share) * 100:0}%");
        string detail =
            $"{Phrases.List(servers)} {(servers.Length == 1 ? "reaches" : "reach")} the CPU limit of {before} "
            + $"in {share} of the time, ";
        return new Cause(
            CauseKind.CpuThrottled,
            ServingCheck.Name,
            $"{detail}so requests are slow, and heartbeats and probes can fail.",
            servers
        )
        {
            Remedy =
                "Raise the "
                + $"limit{(set.Workload.Release is null ? null : ", also in the Helm value 'server.resources'")}, "
                + "or reduce the load.",
            Fix = UnfinishedOperation.Describe(set.Workload) is null
                ? new Suggestion.Change($" -Resources {resources} -UnhealthyFirst")
                : null,
        };
    }

    /// <summary>
    /// Returns the setting that limits the connections of one client to a port, and its value. Null if there is none.
    /// </summary>
    public static (string Setting, int Value)? ConnectionLimit(PetSetObservation set, ObservedClient client)
    {
        ObservedServer? server = set.Servers.FirstOrDefault(one => one.Pod == client.Server);
        bool isApi = client.Port == server?.Number("HTTPPort") || client.Port == server?.Number("HTTPSPort");
        (string setting, int? value) = isApi
            ? ("http_max_conns_per_client", server!.Number("HTTPMaxConnsPerClient"))
            : (
                "rpc_max_conns_per_client",
                client.Port == server?.Number("ServerPort") ? server.Number("RPCMaxConnsPerClient") : null
            );
        return value is > 0 and int limit ? (setting, limit) : null;
    }

    public static CheckVerdict? Connections(PetSetObservation set, ObservedServing serving)
    {
        IReadOnlyList<ObservedClient> clients = serving.LimitedClients;
        if (clients is not [var client, ..] || ConnectionLimit(set, client) is not (string setting, int limit))
        {
            return null;
        }

        string who = serving.Pods.TryGetValue(client.Address, out string? pod)
            ? $"The Pod '{pod}'"
            : $"The client {client.Address}";
        return CheckVerdict.Warning(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{who} holds {limit} connections to {client.Server}, which is the limit, "
                    + $"so Consul refuses its further requests. "
            ) + $"Unless the client leaks connections, raise {Setting(set, $"limits.{setting}")}.",
            set.Workload is { IsOurs: true, Tool: null } && UnfinishedOperation.Describe(set.Workload) is null
                ? new Suggestion.Change(
                    $" -ServerConfig {new JsonObject { ["limits"] = new JsonObject { [setting] = 2 * limit } }}"
                )
                : null,
            [.. clients.Select(static one => one.Server).Distinct()]
        );
    }

    /// <summary>Finds rate limits that the ordinary reads do not show.</summary>
    public static CheckVerdict? Rates(PetSetObservation set, IReadOnlyList<ObservedLoad> loads)
    {
        string[] closed =
        [
            .. set
                .Servers.Where(static server => IsEnforcing(server) && server.Number("RequestLimitsWriteRate") == 0)
                .Select(static server => server.Pod),
        ];
        if (closed.Length > 0)
        {
            return CheckVerdict.Failed(
                $"Consul refuses each write on {Phrases.List(closed)}, because its rate limit is 0. {RateCure(set)}",
                null,
                closed
            );
        }

        ObservedLoad[] refusing =
        [
            .. loads.Where(static load => load.RefusedWrites >= ManyWrites || load.RefusedReads >= ManyReads),
        ];
        string[] servers = [.. refusing.Select(static load => load.Pod)];
        (long reads, long writes) = (
            refusing.Sum(static load => load.RefusedReads),
            refusing.Sum(static load => load.RefusedWrites)
        );
        string refused = writes >= ManyWrites ? Invariant($"{writes} writes") : Invariant($"{reads} requests");
        return servers.Length == 0
            ? null
            : CheckVerdict.Warning(
                $"A rate limit has refused {refused} on {Phrases.List(servers)} in ten seconds. {RateCure(set)}",
                null,
                servers
            );
    }

    /// <summary>Returns which rate limit to raise, as a sentence.</summary>
    public static string RateCure(PetSetObservation set) =>
        $"Raise or remove {Setting(set, set.Servers.Any(IsEnforcing) ? "limits.request_limits" : "limits.rpc_rate")}.";

    private static string Setting(PetSetObservation set, string name) =>
        set.Workload switch
        {
            { Release: not null } when name == "limits.request_limits" =>
                "the Helm value 'server.limits.requestLimits'",
            { Release: not null } => $"'{name}' in the Helm value 'server.extraConfig'",
            { IsOurs: true, Tool: null } => $"'{name}' with Update-ConsulPetSet -ServerConfig",
            _ => $"the setting '{name}'",
        };

    // The modes are disabled, permissive, and enforcing (hashicorp/consul, agent/consul/rate/handler.go).
    private static bool IsEnforcing(ObservedServer server) =>
        server.Settings.GetValueOrDefault("RequestLimitsMode") is "2" or "enforcing";
}
