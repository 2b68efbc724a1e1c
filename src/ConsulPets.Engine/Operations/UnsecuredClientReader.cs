using System.Net;

namespace ConsulPets.Engine.Operations;

/// <summary>Finds the clients that can lose access when a set requires its security features.</summary>
internal sealed class UnsecuredClientReader(ClusterConnection cluster, PetSetObservation set)
{
    private const int MaxNames = 50;

    /// <summary>Returns a line for each kind of client. There are none if no feature is pending.</summary>
    public async Task<IReadOnlyList<string>> DescribeAsync(CancellationToken cancellationToken)
    {
        if (set.Workload.Protection is not { } stages)
        {
            return [];
        }

        IEnumerable<string>? agents = set
            .Consul?.Members.Where(static member => !member.IsServer && member.Status != ConsulMemberStatus.Left)
            .Select(static member => member.Name);
        List<string> lines = [FormatLine("Client agents (their certificates and tokens are not visible)", agents)];
        if (stages.Gossip == ProtectionStage.Accepted)
        {
            await AddLineAsync("Agents without a gossip key", () =>
                cluster.Agent(set).FindMembersWithoutKeyAsync(cancellationToken)
            );
        }

        if (stages.PendingFeatures.Contains(SecurityFeature.Tls))
        {
            await AddLineAsync("Recent connections to port 8500 (including the connection of this command)", () =>
                ReadAllClientAddressesAsync(cancellationToken)
            );
        }

        if (stages.Acl == ProtectionStage.Accepted)
        {
            await AddLineAsync("Accessor IDs of other management tokens", () =>
                ReadOtherManagementAccessorsAsync(cancellationToken)
            );
        }

        return [.. lines, "Clients without a token, and clients that rarely connect, can be missing from this list."];

        async Task AddLineAsync(string title, Func<Task<IEnumerable<string>>> read)
        {
            IEnumerable<string>? names = await cluster.TryAsync(title, read);
            lines.Add(FormatLine(title, names));
        }
    }

    /// <summary>Returns the addresses that are or just were connected to the plain HTTP port of a Pod.</summary>
    /// <param name="table">The content of /proc/net/tcp and /proc/net/tcp6.</param>
    internal static IEnumerable<string> ParseClientAddresses(string table, string? podIP)
    {
        // The table has ports and states in hexadecimal. 0x2134 is 8500.
        const string HttpPort = "2134";
        const string Listening = "0A";
        foreach (string line in table.Split('\n'))
        {
            string[] fields = line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries);
            if (fields is not [_, var localAddress, var localPort, var remoteAddress, _, var state, ..])
            {
                continue;
            }

            if (localPort == HttpPort && state != Listening && ParseAddress(localAddress) == podIP)
            {
                yield return ParseAddress(remoteAddress);
            }
        }

        // Linux prints words of four bytes in the processor's order.
        static string ParseAddress(string hex)
        {
            byte[] bytes = [.. Convert.FromHexString(hex).Chunk(4).SelectMany(Enumerable.Reverse)];
            var address = new IPAddress(bytes);
            return (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
        }
    }

    private async Task<IEnumerable<string>> ReadClientAddressesAsync(
        ObservedPod pod,
        CancellationToken cancellationToken
    )
    {
        string output = await cluster
            .CreatePodCommand(set.Workload, pod)
            .ReadAsync(["/bin/sh", "-c", "cat /proc/net/tcp*"], cancellationToken);
        return ParseClientAddresses(output, pod.PodIP);
    }

    private async Task<IEnumerable<string>> ReadAllClientAddressesAsync(CancellationToken cancellationToken)
    {
        IEnumerable<ObservedPod> runningPods = set.Pods.Where(static pod => pod.Running);
        IEnumerable<string>[] addressesPerPod = await Task.WhenAll(
            runningPods.Select(pod => ReadClientAddressesAsync(pod, cancellationToken))
        );
        return addressesPerPod.SelectMany(static addresses => addresses);
    }

    private async Task<IEnumerable<string>> ReadOtherManagementAccessorsAsync(CancellationToken cancellationToken)
    {
        IEnumerable<string> accessors = await cluster.Agent(set).ReadManagementAccessorsAsync(cancellationToken);
        string ownAccessor = await cluster.Agent(set).ReadCurrentAccessorAsync(cancellationToken);
        return accessors.Except([ownAccessor]);
    }

    private static string FormatLine(string title, IEnumerable<string>? names)
    {
        if (names is null)
        {
            return $"{title}: unknown (-Verbose shows why)";
        }

        string[] sortedNames = [.. names.Distinct().Order(StringComparer.Ordinal)];
        if (sortedNames.Length == 0)
        {
            return $"{title}: none";
        }

        string list = string.Join(", ", sortedNames.Take(MaxNames));
        int omittedCount = sortedNames.Length - MaxNames;
        return omittedCount > 0
            ? FormattableString.Invariant($"{title}: {list}, and {omittedCount} more")
            : $"{title}: {list}";
    }
}
