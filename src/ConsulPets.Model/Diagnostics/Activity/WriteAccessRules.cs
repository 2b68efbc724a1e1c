using System.Net;
using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Decides whether the servers accept the writes of applications. Raft's metrics cannot show that, because the servers
/// also write for themselves.
/// </summary>
/// <param name="probes">The test writes of -Deep, by the name of each server. Empty without -Deep.</param>
internal sealed class WriteAccessRules(PetSetObservation set, IReadOnlyDictionary<string, WriteProbeResult> probes)
{
    private const string AllowListSetting = "'http_config.allow_write_http_from'";

    // Even a small transaction has more bytes.
    private const int MinUsefulValueSize = 128;

    /// <summary>Completes the verdict about the speed of writes with what the settings and test writes show.</summary>
    public CheckVerdict Apply(CheckVerdict speed)
    {
        CheckVerdict? refusal = CheckRateLimit()
            ?? CheckProbes()
            ?? CheckValueSize()
            ?? CheckAllowList()
            ?? CheckOtherEndpoints();
        if (refusal is not null)
        {
            return refusal;
        }

        int acceptedCount = probes.Values.Count(static probe => probe.Writes.Any(static write => write.IsCommitted));
        string?[] sentences = [DescribeProbes(acceptedCount), speed.Detail, DescribeAllowList()];
        CheckVerdict verdict = speed with { Detail = string.Join(' ', sentences.OfType<string>()) };
        CheckResult probeResult = acceptedCount > 0 ? CheckResult.Passed : CheckResult.Skipped;
        return probes.Count == 0 || speed.IsFinding ? verdict : verdict with { Result = probeResult };
    }

    private string? DescribeProbes(int acceptedCount)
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

    private CheckVerdict? CheckRateLimit()
    {
        string[] servers = LimitRules.FindServersWithZeroWriteRate(set);
        string problem = $"Applications cannot write on {Phrases.List(servers)}, because 'write_rate' is below 1.";
        return servers.Length == 0
            ? null
            : CheckVerdict.Failed($"{problem} {LimitRules.DescribeRateLimitRemedy(set)}", null, servers);
    }

    // A blocked endpoint or address says nothing about the applications behind client agents.
    private CheckVerdict? CheckProbes()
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

    private CheckVerdict? CheckOtherEndpoints()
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

    private CheckVerdict? CheckValueSize()
    {
        string[] servers = set
            .Servers.Where(static server => server.FindIntegerSetting("KVMaxValueSize") is < MinUsefulValueSize)
            .GetNames();
        string detail =
            $"Consul refuses even small values on {Phrases.List(servers)}. "
            + "Raise 'limits.kv_max_value_size', which is in bytes.";
        return servers.Length == 0 ? null : CheckVerdict.Warning(detail, null, servers);
    }

    private CheckVerdict? CheckAllowList()
    {
        string[] servers = set
            .Servers.Where(static server => GetAllowList(server) is [_, ..] networks && networks.All(IsLoopback))
            .GetNames();
        string detail =
            $"No application can write on {Phrases.List(servers)}, because {AllowListSetting} allows only "
            + "loopback addresses, and there are no client agents. "
            + "Add the network of the applications to that setting.";
        return servers.Length == 0 || set.HasClientAgents ? null : CheckVerdict.Warning(detail, null, servers);
    }

    private string? DescribeAllowList()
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
}
