using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Cluster.Tests;

/// <summary>What a released version of the module stored in a cluster. See tests/released.</summary>
public sealed class StoredSituation
{
    private readonly JsonNode situation;

    public StoredSituation(string version, string name) =>
        situation = JsonNode.Parse(File.ReadAllText(Releases.PathOf(version, $"{name}.json")))!;

    /// <summary>The previous release, the last two in the tier "all", or all releases in the weekly matrix.</summary>
    public static TheoryData<string> Versions
    {
        get
        {
            if (Tier.IsMatrix)
            {
                return [.. Releases.All];
            }

            return Tier.IsAll ? [.. Releases.All.TakeLast(2)] : [Releases.Previous];
        }
    }

    /// <summary>The command that was killed. Null if there was none.</summary>
    public string? Command => (string?)situation["command"];

    /// <summary>The servers that the killed command had replaced or removed.</summary>
    public IReadOnlyList<string> ReplacedServers =>
        [.. situation["replaced"]!.AsArray().Select(static server => (string)server!)];

    /// <summary>
    /// Creates the objects, and waits until the servers are healthy. Then it replaces the same servers as the killed
    /// command, and writes what that command had written. The IDs of the recorded servers are replaced with those of
    /// the new ones.
    /// </summary>
    public void Load(TestNamespace ns)
    {
        foreach (JsonNode? item in situation["before"]!.AsArray())
        {
            ns.Api.Apply(ToJsonWithClusterImage(ns, item!), "consulpets");
        }

        string[] servers = [.. situation["servers"]!.AsObject().Select(static server => server.Key)];

        // The Pods of a DaemonSet get other names.
        Wait.Until(
            () => ns.Api.Names("pods").Count(server => IsVoter(ns, server)) == servers.Length,
            () => $"not all of these servers vote: {string.Join(", ", servers)}"
        );
        if (situation["after"] is not JsonArray changedObjects)
        {
            return;
        }

        Dictionary<string, string> uids = ns.Api.PodUids();
        string changes = changedObjects.ToJsonString();
        foreach ((string server, JsonNode? recordedServer) in situation["servers"]!.AsObject())
        {
            changes = changes
                .Replace((string)recordedServer!["uid"]!, uids[server], StringComparison.Ordinal)
                .Replace((string)recordedServer["nodeId"]!, ReadNodeId(ns, server), StringComparison.Ordinal);
            if ((string?)recordedServer["claim"] is { Length: > 0 } claim)
            {
                string uid = ns.Api.Get("persistentvolumeclaims", $"data-{server}").At("metadata.uid").GetString()!;
                changes = changes.Replace(claim, uid, StringComparison.Ordinal);
            }
        }

        // A suspend has stopped the servers one at a time, so that the first one can lead alone.
        for (
            int size = servers.Length - 1;
            size > 0 && Command!.StartsWith("Suspend-", StringComparison.Ordinal);
            size--
        )
        {
            ns.Api.Patch("statefulsets", "consul", JsonSerializer.Serialize(new { spec = new { replicas = size } }));
            Wait.Until(
                () => ns.Api.Names("pods").Length == size && IsVoter(ns, "consul-0"),
                "the server does not leave"
            );
        }

        foreach (JsonNode? item in JsonNode.Parse(changes)!.AsArray())
        {
            (string resource, string name) = (
                $"{item!["kind"]}s".ToLowerInvariant(),
                (string)item["metadata"]!["name"]!
            );
            if (ns.Api.Names(resource).Contains(name))
            {
                // A strategic merge confuses the TCP and UDP ports with the same number. No command changes them.
                item["spec"]?["template"]?["spec"]?["containers"]?[0]?.AsObject().Remove("ports");
                ns.Api.Patch(resource, name, item.ToJsonString());
            }
            else
            {
                ns.Api.Apply(item.ToJsonString(), "consulpets");
            }
        }

        foreach (
            string server in ReplacedServers.Where(server => ns.Api.PodUids().GetValueOrDefault(server) == uids[server])
        )
        {
            ns.Api.Delete("pods", server);
        }

        Wait.Until(
            () =>
            {
                Dictionary<string, string> currentUids = ns.Api.PodUids();
                return ReplacedServers.All(server => currentUids.GetValueOrDefault(server) != uids[server]);
            },
            () => $"not all of these servers are replaced: {string.Join(", ", ReplacedServers)}"
        );
    }

    // The sandbox runs any image, but real nodes have only the tested one. A recorded operation notices this change of
    // its template.
    private static string ToJsonWithClusterImage(TestNamespace ns, JsonNode recordedObject) =>
        ns.Cluster.Kind == ClusterKind.Real
            ? recordedObject
                .ToJsonString()
                .Replace("hashicorp/consul:1.8.7", ns.Cluster.ConsulImage, StringComparison.Ordinal)
            : recordedObject.ToJsonString();

    private static string ReadNodeId(TestNamespace ns, string server) =>
        ns.Api.GetConsul(server, "agent/self").At("Config.NodeID").GetString()!;

    private static bool IsVoter(TestNamespace ns, string server)
    {
        try
        {
            string id = ReadNodeId(ns, server);
            return ns
                .Api.GetConsul(server, "operator/raft/configuration")
                .GetProperty("Servers")
                .EnumerateArray()
                .Any(peer => peer.GetProperty("ID").GetString() == id && peer.GetProperty("Voter").GetBoolean());
        }
        catch (Exception exception) when (exception is InvalidOperationException or HttpRequestException)
        {
            return false;
        }
    }
}
