using System.Net;
using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Decides whether the servers accept the writes of applications. Raft's metrics cannot show that, because the servers
/// also write for themselves.
/// </summary>
internal static class WriteAccessRules
{
    private const string AllowListSetting = "'http_config.allow_write_http_from'";

    // Even a small transaction has more bytes.
    private const int MinUsefulValueSize = 128;

    /// <summary>
    /// Completes the verdict about the speed of writes with what the settings and the test writes show.
    /// </summary>
    /// <param name="probes">The test writes of -Deep, by the name of each server. Empty without -Deep.</param>
    public static CheckVerdict Apply(
        CheckVerdict speed,
        PetSetObservation set,
        IReadOnlyDictionary<string, WriteProbeResult> probes
    )
    {
        CheckVerdict? refusal = CheckRateLimit(set)
            ?? CheckProbes(set, probes)
            ?? CheckValueSize(set)
            ?? CheckAllowList(set)
            ?? CheckOtherEndpoints(set, probes);
        if (refusal is not null)
        {
            return refusal;
        }

        int acceptedCount = probes.Values.Count(static probe => probe.Writes.Any(static write => write.IsCommitted));
        string?[] sentences = [DescribeProbes(probes, acceptedCount), speed.Detail, DescribeAllowList(set)];
        CheckVerdict verdict = speed with { Detail = string.Join(' ', sentences.OfType<string>()) };
        if (probes.Count == 0 || speed.Result is not (CheckResult.Passed or CheckResult.Skipped))
        {
            return verdict;
        }

        return verdict with
        {
            Result = acceptedCount > 0 ? CheckResult.Passed : CheckResult.Skipped,
        };
    }

    private static string? DescribeProbes(IReadOnlyDictionary<string, WriteProbeResult> probes, int acceptedCount)
    {
        if (probes.Count == 0)
        {
            return null;
        }

        if (acceptedCount > 0)
        {
            return $"{Phrases.Count(acceptedCount, "server")} accepted a test write.";
        }

        string message = probes.Values.First().Writes[0].Message;
        string reason = message.Length > 0 ? message : "the ACLs or a rate limit deny it";
        return $"Cannot confirm writes with a test write: {reason}.";
    }

    private static CheckVerdict? CheckRateLimit(PetSetObservation set)
    {
        string[] servers = LimitRules.FindServersWithZeroWriteRate(set);
        if (servers.Length == 0)
        {
            return null;
        }

        return CheckVerdict.Failed(
            $"Applications cannot write on {Phrases.List(servers)}, because 'write_rate' is below 1. "
                + $"{LimitRules.DescribeRateLimitRemedy(set)}",
            null,
            servers
        );
    }

    // A blocked endpoint or address says nothing about the applications behind client agents.
    private static CheckVerdict? CheckProbes(
        PetSetObservation set,
        IReadOnlyDictionary<string, WriteProbeResult> probes
    )
    {
        foreach ((string server, WriteProbeResult probe) in probes)
        {
            ProbedWrite write = probe.Writes[0];
            bool isRefused = write is { Result: WriteResult.Refused, IsBlocked: false } && !set.HasClientAgents;
            if (isRefused || write.CanRecover)
            {
                return CheckVerdict.Failed(
                    $"A test write fails on {server}: {write.Message}.",
                    isRefused ? null : Suggestion.ShowWarnings(set.Workload.Name),
                    server
                );
            }
        }

        return null;
    }

    private static CheckVerdict? CheckOtherEndpoints(
        PetSetObservation set,
        IReadOnlyDictionary<string, WriteProbeResult> probes
    )
    {
        foreach ((string server, WriteProbeResult probe) in probes.Where(static probe => probe.Value.Lockout is null))
        {
            ProbedWrite[] refusals =
            [
                .. probe.Writes.Where(write =>
                    write.Result == WriteResult.Failed || (write.Result == WriteResult.Refused && !set.HasClientAgents)
                ),
            ];
            if (refusals is [var refusal, ..])
            {
                string endpoints = string.Join(", ", refusals.Select(static write => write.Endpoint));
                string detail = $"Writes to {endpoints} fail on {server}: {refusal.Message}.";
                return refusal.Result == WriteResult.Refused
                    ? CheckVerdict.Warning($"{detail} Unless you intend this, correct the setting.", null, server)
                    : CheckVerdict.Warning(detail, Suggestion.ShowWarnings(set.Workload.Name), server);
            }
        }

        return null;
    }

    private static CheckVerdict? CheckValueSize(PetSetObservation set)
    {
        string[] servers = FindServers(set, static server =>
            server.FindIntegerSetting("KVMaxValueSize") is < MinUsefulValueSize
        );
        if (servers.Length == 0)
        {
            return null;
        }

        return CheckVerdict.Warning(
            $"Consul refuses even small values on {Phrases.List(servers)}. "
                + "Raise 'limits.kv_max_value_size', which is in bytes.",
            null,
            servers
        );
    }

    private static CheckVerdict? CheckAllowList(PetSetObservation set)
    {
        string[] servers = FindServers(set, static server =>
            GetAllowList(server) is [_, ..] networks && networks.All(IsLoopback)
        );
        if (servers.Length == 0 || set.HasClientAgents)
        {
            return null;
        }

        return CheckVerdict.Warning(
            $"No application can write on {Phrases.List(servers)}, because {AllowListSetting} allows only "
                + "loopback addresses, and there are no client agents. "
                + "Add the network of the applications to that setting.",
            null,
            servers
        );
    }

    private static string? DescribeAllowList(PetSetObservation set)
    {
        string[] networks = [.. set.Servers.SelectMany(GetAllowList).Distinct()];
        return networks.Length == 0
            ? null
            : $"With {AllowListSetting}, the servers refuse HTTP writes from outside {Phrases.List(networks)}.";
    }

    private static string[] GetAllowList(ObservedServer server) =>
        AllowedWriters.ParseNetworks(server.Settings.GetValueOrDefault("AllowWriteHTTPFrom", string.Empty));

    private static bool IsLoopback(string network) =>
        IPAddress.TryParse(network.Split('/')[0], out IPAddress? address) && IPAddress.IsLoopback(address);

    private static string[] FindServers(PetSetObservation set, Func<ObservedServer, bool> condition) =>
        [.. set.Servers.Where(condition).Select(static server => server.Pod)];
}
