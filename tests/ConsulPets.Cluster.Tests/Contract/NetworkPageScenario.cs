using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>The ports and the policy of docs/network.md. The test cluster does not enforce a NetworkPolicy.</summary>
public sealed partial class NetworkPageScenario
{
    private const string Page = "docs/network.md";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true, NeedsConsul = "1.14")]
    public void Policy_selects_the_servers_and_the_table_has_their_ports(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "network");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Secure");
        var kubectl = new Kubectl(ns);

        kubectl.Run("apply -f -", Document.ReadBlock(Page, "policy"));

        JsonElement policy = JsonDocument.Parse(kubectl.Run("get networkpolicy consul -o json")).RootElement;
        IEnumerable<string> labels =
            from label in policy.At("spec.podSelector.matchLabels").EnumerateObject()
            select $"{label.Name}={label.Value}";
        Assert.Equal(
            ["pod/consul-0", "pod/consul-1", "pod/consul-2"],
            kubectl.Run($"get pods -o name --selector {string.Join(',', labels)}").Split('\n')
        );

        string[] openPorts = [.. ReadOpenPorts(ns, "tcp").Concat(ReadOpenPorts(ns, "udp")).Order()];
        IEnumerable<string> documentedPorts =
            from row in PortRow().Matches(File.ReadAllText(Repository.PathOf(Page)))
            from protocol in row.Groups["protocols"].Value.Split(" and ")
            select $"{row.Groups["port"]}/{protocol}";
        Assert.Equal(openPorts, documentedPorts.Order());

        IEnumerable<string> allowedPorts =
            from rule in policy.At("spec.ingress").EnumerateArray()
            where rule.TryGetProperty("ports", out _)
            from port in rule.At("ports").EnumerateArray()
            select $"{port.At("port")}/{port.At("protocol")}";
        Assert.Equal(["8501/TCP", "8600/TCP", "8600/UDP"], allowedPorts);
    }

    private static IEnumerable<string> ReadOpenPorts(TestNamespace ns, string protocol)
    {
        // The states of the kernel for a TCP socket that listens, and for a UDP socket without a peer.
        string openState = protocol == "tcp" ? "0A" : "07";
        string sockets = ns.Api.Run("consul-0", "sh", "-c", $"cat /proc/net/{protocol} /proc/net/{protocol}6; true");
        return from socket in SocketRow().Matches(sockets)
            where socket.Groups["state"].Value == openState
            let port = int.Parse(socket.Groups["port"].Value, NumberStyles.HexNumber, CultureInfo.InvariantCulture)
            select $"{port}/{protocol.ToUpperInvariant()}";
    }

    [GeneratedRegex(@"(?m)^\| (?<port>\d+)[^|]* \| (?<protocols>[^|]+) \|", RegexOptions.CultureInvariant)]
    private static partial Regex PortRow();

    [GeneratedRegex(@"\d+: \w+:(?<port>\w{4}) \w+:0000 (?<state>\w{2}) ", RegexOptions.CultureInvariant)]
    private static partial Regex SocketRow();
}
