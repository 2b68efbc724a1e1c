using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// What the kernel reports inside a Consul container about its CPU and its connections. Consul has no metric for
/// either.
/// </summary>
internal sealed partial record ContainerUsage(ObservedPod Pod, string Output)
{
    /// <summary>Prints the counters of the control group, in version 1 or 2.</summary>
    public const string CpuScript = "cat /sys/fs/cgroup/cpu.stat /sys/fs/cgroup/cpu/cpu.stat 2>/dev/null";

    /// <summary>
    /// Prints the number of established connections from each address to each local port, if there are several.
    /// </summary>
    public const string ConnectionScript =
        "cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | "
        + """awk '$4 == "01" { split($3, a, ":"); n[$2 " " a[1]]++ } """
        + "END { for (k in n) if (n[k] > 1) print k, n[k] }'";

    /// <summary>Each reading of the CPU counters. They count from the start of the container.</summary>
    public IReadOnlyList<ObservedThrottling> Counters =>
        [
            .. CpuLines()
                .Matches(Output)
                .Select(match => new ObservedThrottling(
                    Pod.Name,
                    ParseNumber(match, "periods"),
                    ParseNumber(match, "throttled")
                )),
        ];

    /// <summary>On the host's network, the kernel also lists the connections of other addresses.</summary>
    public IEnumerable<ObservedClient> Clients =>
        from match in ConnectionLine().Matches(Output)
        let localAddress = ParseAddress(match.Groups["local"].Value)
        where Pod.HasAddress($"{localAddress}") || localAddress.Equals(IPAddress.Loopback)
        let port = int.Parse(match.Groups["port"].Value, NumberStyles.HexNumber, CultureInfo.InvariantCulture)
        select new ObservedClient(
            Pod.Name,
            port,
            $"{ParseAddress(match.Groups["remote"].Value)}",
            (int)ParseNumber(match, "count")
        );

    private static long ParseNumber(Match match, string name) =>
        long.Parse(match.Groups[name].Value, CultureInfo.InvariantCulture);

    // The kernel prints each group of four bytes in reverse order.
    private static IPAddress ParseAddress(string hex)
    {
        var address = new IPAddress([.. Convert.FromHexString(hex).Chunk(4).SelectMany(Enumerable.Reverse)]);
        return address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
    }

    [GeneratedRegex(
        @"nr_periods (?<periods>[0-9]{1,18})\s+nr_throttled (?<throttled>[0-9]{1,18})",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex CpuLines();

    [GeneratedRegex(
        "^(?<local>[0-9A-F]{8}|[0-9A-F]{32}):(?<port>[0-9A-F]{4}) "
            + "(?<remote>[0-9A-F]{8}|[0-9A-F]{32}) (?<count>[0-9]{1,9})$",
        RegexOptions.CultureInvariant | RegexOptions.Multiline
    )]
    private static partial Regex ConnectionLine();
}
