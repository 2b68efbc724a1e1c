using System.Net;

namespace ConsulPets.Engine.Operations;

/// <summary>Finds the clients that can lose access when a set requires its security features.</summary>
internal sealed class PlainClientReader(ClusterConnection cluster, PetSetObservation set)
{
    private const int MostNames = 50;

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
        List<string> lines = [Line("Client agents (their certificates and tokens are not visible)", agents)];
        if (stages.Gossip == ProtectionStage.Accepted)
        {
            await AddAsync("Agents without a gossip key", () =>
                cluster.Agent(set).MembersWithoutKeyAsync(cancellationToken)
            );
        }

        if (stages.Pending.Contains(SecurityFeature.Tls))
        {
            await AddAsync("Recent connections to port 8500 (including the connection of this command)", async () =>
                (
                    await Task.WhenAll(
                        set.Pods.Where(static pod => pod.Running).Select(pod => CallersAsync(pod, cancellationToken))
                    )
                ).SelectMany(static all => all)
            );
        }

        if (stages.Acl == ProtectionStage.Accepted)
        {
            await AddAsync("Accessor IDs of other management tokens", async () =>
                (await cluster.Agent(set).ManagementAccessorsAsync(cancellationToken)).Except([
                    await cluster.Agent(set).OwnAccessorAsync(cancellationToken),
                ])
            );
        }

        return [.. lines, "Clients without a token, and clients that rarely connect, can be missing from this list."];

        async Task AddAsync(string title, Func<Task<IEnumerable<string>>> read) =>
            lines.Add(Line(title, await cluster.TryAsync(title, read)));
    }

    /// <summary>Returns the addresses that are or just were connected to the plain HTTP port of a Pod.</summary>
    /// <param name="table">The content of /proc/net/tcp and /proc/net/tcp6.</param>
    internal static IEnumerable<string> Callers(string table, string? podIP)
    {
        const string HttpPort = "2134";
        const string Listening = "0A";
        foreach (string line in table.Split('\n'))
        {
            if (
                line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries)
                    is [_, var local, HttpPort, var remote, _, not Listening, ..]
                && Address(local) == podIP
            )
            {
                yield return Address(remote);
            }
        }

        // Linux prints words of four bytes in the processor's order.
        static string Address(string hex)
        {
            var address = new IPAddress(Convert.FromHexString(hex).Chunk(4).SelectMany(Enumerable.Reverse).ToArray());
            return (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
        }
    }

    private async Task<IEnumerable<string>> CallersAsync(ObservedPod pod, CancellationToken cancellationToken)
    {
        string output = await cluster
            .CommandIn(set.Workload, pod)
            .ReadAsync(["/bin/sh", "-c", "cat /proc/net/tcp*"], cancellationToken);
        return Callers(output, pod.PodIP);
    }

    private static string Line(string title, IEnumerable<string>? names) =>
        names?.Distinct().Order(StringComparer.Ordinal).ToArray() switch
        {
            null => $"{title}: unknown (-Verbose shows why)",
            [] => $"{title}: none",
            { Length: > MostNames } all => FormattableString.Invariant(
                $"{title}: {string.Join(", ", all[..MostNames])}, and {all.Length - MostNames} more"
            ),
            var all => $"{title}: {string.Join(", ", all)}",
        };
}
