using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// One item of every kind that users keep in Consul. Servers can vote although they hold different data, so each one is
/// asked for its own copy.
/// </summary>
public sealed class UserData
{
    /// <summary>The node of the services. No agent runs on it.</summary>
    public const string Node = "user-data";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    // The path that returns each item, and a part of the response.
    private readonly List<(string Path, string Text)> items = [];
    private readonly string name = $"d{Guid.NewGuid():n}"[..9];
    private readonly TestNamespace ns;

    /// <summary>Writes the data through a server of one of the sets.</summary>
    public UserData(TestNamespace ns, params string[] sets)
    {
        this.ns = ns;
        string server = ListRunningServers(ns, sets)[0];
        Write($"kv/user/{name}", "kept", $"kv/user/{name}", Convert.ToBase64String("kept"u8));
        Register($$"""{"Service":"{{name}}","Port":8080}""", name);
        Register(
            $$"""{"Kind":"connect-proxy","Service":"{{name}}-proxy","Port":20000,"Proxy":{"DestinationServiceName":"{{name}}"} }""",
            $"{name}-proxy"
        );
        WriteConfigEntry("service-defaults", """ "Protocol":"http" """, "http");
        WriteConfigEntry("service-resolver", """ "ConnectTimeout":"7s" """, "7s");
        WriteConfigEntry("service-router", """ "Routes":[{"Match":{"HTTP":{"PathPrefix":"/kept"}}}] """, "/kept");
        JsonElement settings = ns.Api.GetConsul(server, "agent/self");
        if (Version.Parse(settings.At("Config.Version").GetString()!.Split('-', '+')[0]) >= new Version(1, 9))
        {
            WriteConfigEntry("service-intentions", """ "Sources":[{"Name":"web","Action":"deny"}] """, "deny");
        }
        else
        {
            Create("connect/intentions", $$"""{"SourceName":"web","DestinationName":"{{name}}","Action":"deny"}""");
        }

        Create("query", $$"""{"Name":"{{name}}","Service":{"Service":"{{name}}"} }""");
        if (settings.At("DebugConfig.ACLsEnabled").GetBoolean())
        {
            string policy = ns.Api.PutConsul(
                server,
                "acl/policy",
                $$"""{"Name":"{{name}}","Rules":"key_prefix \"user/\" { policy = \"read\" }"}"""
            );
            string token = ns.Api.PutConsul(server, "acl/token", $$"""{"Policies":[{"Name":"{{name}}"}]}""");
            items.Add(($"acl/policy/{ReadField(policy, "ID")}", name));
            items.Add(($"acl/token/{ReadField(token, "AccessorID")}", name));
        }

        void Write(string path, string body, string item, string text)
        {
            ns.Api.PutConsul(server, path, body);
            items.Add((item, text));
        }

        void Register(string service, string serviceName) =>
            Write(
                "catalog/register",
                $$"""{"Node":"{{Node}}","Address":"127.0.0.1","Service":{{service}} }""",
                $"catalog/service/{serviceName}",
                serviceName
            );

        void WriteConfigEntry(string kind, string fields, string text) =>
            Write("config", $$"""{"Kind":"{{kind}}","Name":"{{name}}",{{fields}}}""", $"config/{kind}/{name}", text);

        void Create(string path, string body) =>
            items.Add(($"{path}/{ReadField(ns.Api.PostConsul(server, path, body), "ID")}", name));

        static string ReadField(string response, string field) =>
            JsonDocument.Parse(response).RootElement.At(field).ToString();
    }

    /// <summary>
    /// Returns the running servers of sets, after each of them has applied all writes so far. The default is the set
    /// "consul".
    /// </summary>
    public static string[] CurrentServers(TestNamespace ns, params string[] sets)
    {
        string[] servers = ListRunningServers(ns, sets);
        string marker = $"{Guid.NewGuid():n}"[..8];
        ns.Api.PutKey(servers[0], "user/mark", $"\"{marker}\"");
        foreach (string server in servers)
        {
            Wait.Until(
                () =>
                    ns.Api.TrySendToConsul(HttpMethod.Get, server, "kv/user/mark?stale&raw", RequestTimeout)
                        ?.GetString() == marker,
                $"{server} does not receive writes"
            );
        }

        return servers;
    }

    /// <summary>Asserts that each running server of the sets has all items.</summary>
    public void AssertOnEveryServer(params string[] sets) => AssertOnEveryServer(ns, sets);

    /// <summary>The same for sets in another namespace.</summary>
    public void AssertOnEveryServer(TestNamespace targetNamespace, params string[] sets)
    {
        string[] missingItems =
        [
            .. FindMissingItems(targetNamespace, sets).Select(static item => $"{item.Server} lacks {item.Path}"),
        ];
        Assert.True(missingItems.Length == 0, string.Join('\n', missingItems));
    }

    /// <summary>Returns the items that running servers of the sets lack.</summary>
    public IEnumerable<(string Server, string Path)> FindMissingItems(
        TestNamespace targetNamespace,
        params string[] sets
    )
    {
        return from server in CurrentServers(targetNamespace, sets)
            from item in items
            where !HasItem(server, item.Path, item.Text)
            select (server, item.Path);

        bool HasItem(string server, string path, string text)
        {
            JsonElement? response = targetNamespace.Api.FindConsul(server, $"{path}?stale");
            return response is not null && response.Value.GetRawText().Contains(text, StringComparison.Ordinal);
        }
    }

    // Only the Pods of a workload's controller have a revision.
    private static string[] ListRunningServers(TestNamespace ns, string[] sets) =>
        [
            .. from pod in ns.Api.List("pods")
            let server = ClusterApi.NameOf(pod)
            where sets.DefaultIfEmpty("consul").Any(set => server[..Math.Max(server.LastIndexOf('-'), 0)] == set)
            where
                pod.At("metadata").TryGetProperty("labels", out JsonElement labels)
                && labels.TryGetProperty("controller-revision-hash", out _)
            where
                !pod.At("metadata").TryGetProperty("deletionTimestamp", out _)
                && pod.At("status.phase").GetString() == "Running"
            select server,
        ];
}
