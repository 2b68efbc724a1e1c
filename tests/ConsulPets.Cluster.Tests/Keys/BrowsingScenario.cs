using System.Management.Automation;
using System.Net;
using System.Text;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

public sealed class BrowsingScenario
{
    private static readonly string[] OddNames = ["app//empty", "app/../dots", "app/100%", "app/a*b", "app/ä ö", "app/"];

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Keys_come_in_batches_and_ACLs_hide_nothing_silently(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "keys");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");

        // Each version of Consul refuses other names.
        string[] oddNames = [.. OddNames.Where(name => TryPut(ns, [name]))];
        string[] names = [.. Enumerable.Range(0, 640).Select(static number => $"app/many/{number}")];
        Assert.All(names.Append("apple").Chunk(64), batch => Assert.True(TryPut(ns, batch)));
        Assert.True(oddNames.Length > 2);

        ShellResult all = shell.Ok("Get-ConsulKey app/*, app/many/1 @kube");
        Assert.Equal(names.Concat(oddNames).Order(StringComparer.Ordinal), all.Output.Select(GetKey));
        Assert.All(all.Output, static key => Assert.Equal(GetKey(key), key.Text("Value")));
        Assert.Empty(all.Warnings);
        Assert.Equal(
            ["app/many/163", "app/many/63"],
            shell.Ok("Get-ConsulKey */63, */163 @kube").Output.Select(GetKey).Order()
        );
        Assert.Equal("app/a*b", GetKey(shell.One("Get-ConsulKey 'app/a`*b' @kube")));
        Assert.Equal("KeyNotFound", shell.Run("Get-ConsulKey app @kube").ErrorId);
        string line = $"Get-ConsulKey -KubeConfig '{ns.KubeConfig}' app/m";
        Wait.Until(() => shell.Complete(line) is ["app/many/"], "the folder is not completed");

        string token = ns.CreateAclToken(
            "apple",
            """
            key "apple" { policy = "read" }
            node_prefix "" { policy = "read" }
            service "consul" { policy = "read" }
            service "web-proxy" { policy = "read" }
            service_prefix "gone" { policy = "read" }
            """
        );
        shell.Set("token", new NetworkCredential(string.Empty, token).SecurePassword);
        ShellResult visible = shell.Run("Get-ConsulKey @kube -Token $token");
        Assert.Equal(["apple"], visible.Output.Select(GetKey));
        Assert.Equal("ConsulResultsFiltered", visible.ErrorId);
        Assert.Equal("ConsulPermissionDenied", shell.Run("Get-ConsulKey app/many/1 @kube -Token $token").ErrorId);

        ns.Api.PutConsul(
            "consul-0",
            "catalog/register",
            """{"Node":"n","Address":"192.0.2.1","Service":{"Service":"web"}}"""
        );
        Assert.Matches(
            "^ACLs .*hide .*services",
            Assert.Single(shell.Ok("Get-ConsulService @kube -Token $token").Warnings)
        );
        ShellResult named = shell.Run("Get-ConsulService web, consul @kube -Token $token");
        Assert.Equal("consul", Assert.Single(named.Output).Text("Name"));
        Assert.Single(named.Errors);

        // The token reads the sidecar, but not its instance.
        ns.Api.PutConsul(
            "consul-0",
            "catalog/register",
            """
            {"Node":"n","Address":"192.0.2.1","Service":{"Service":"web-proxy","Kind":"connect-proxy","Port":81,
              "Proxy":{"DestinationServiceName":"web","DestinationServiceID":"web"}}}
            """
        );
        Assert.Equal("Passing", shell.Ok("Get-ConsulService w* @kube -Token $token").Output.Single().Text("Status"));

        // The token could read this instance, so it is not hidden.
        ns.Api.PutConsul(
            "consul-0",
            "catalog/register",
            """
            {"Node":"n","Address":"192.0.2.1","Service":{"Service":"gone-proxy","Kind":"connect-proxy","Port":82,
              "Proxy":{"DestinationServiceName":"gone","DestinationServiceID":"gone"}}}
            """
        );
        Assert.All(["g*", "gone"], name =>
            Assert.Equal("Critical", shell.Ok($"Get-ConsulService {name} @kube -Token $token").Output[0].Text("Status"))
        );
    }

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Sidecars_and_nodes_count_toward_their_service(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "services");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        foreach (int number in Enumerable.Range(1, 12))
        {
            Register(number, """ "Service":{"ID":"w","Service":"web","Port":80,"Tags":["v1"]} """);
        }

        Register(1, """ "Check":{"Name":"disk","Status":"warning"} """);
        Register(
            2,
            """
            "Service":{"ID":"p","Service":"web-sidecar-proxy","Kind":"connect-proxy","Port":81,
              "Proxy":{"DestinationServiceName":"web","DestinationServiceID":"w"}},
            "Check":{"Name":"listener","ServiceID":"p","Status":"critical","Output":"refused"}
            """
        );

        Assert.Equal(["web Critical 10 1 1 v1"], Describe("w*"));
        Assert.Equal(Describe("w*"), Describe("web"));
        Assert.Equal(["web-sidecar-proxy Critical 0 0 1 "], Describe("web-sidecar-proxy"));
        PSObject instance = shell.One("Get-ConsulService -Instance @kube | Where-Object Status -eq Critical");
        Assert.Equal(("node-2", "listener: refused"), (instance.Text("Node"), instance.Text("Output")));
        Assert.Matches("Did you mean 'web'", $"{shell.Run("Get-ConsulService wbe @kube").Errors.Single()}");
        shell.One("Get-ConsulService web -Instance @kube | Test-ConsulService | Where-Object Name -eq Health");

        // Only a proxy that names an instance needs one.
        RegisterProxy("gone", instanceId: "gone1");
        RegisterProxy("plain", instanceId: string.Empty);
        Assert.Equal(["gone Critical 0 0 1 ", "plain Passing 1 0 0 "], Describe("g*, p*"));
        Assert.Equal(Describe("g*, p*"), Describe("gone, plain"));

        // The result is Unknown with Consul 1.8, whose mesh is off by default, so that it reports no routes.
        const string Faults = "Where-Object Name -eq Registration | Where-Object Result -in Failed, Unknown";
        Assert.Equal("gone", shell.One($"Test-ConsulService * @kube | {Faults}").Text("Service"));

        void RegisterProxy(string service, string instanceId) =>
            Register(
                3,
                $$"""
                "Service":{"Service":"{{service}}-sidecar-proxy","Kind":"connect-proxy","Port":21000,
                  "Proxy":{"DestinationServiceName":"{{service}}","DestinationServiceID":"{{instanceId}}"} }
                """
            );

        void Register(int node, string content) =>
            ns.Api.PutConsul(
                "consul-0",
                "catalog/register",
                $$"""{"Node":"node-{{node}}","Address":"192.0.2.{{node}}",{{content}}}"""
            );

        IEnumerable<string> Describe(string name) =>
            from service in shell.Ok($"Get-ConsulService {name} @kube").Output
            select string.Join(
                ' ',
                ((string[])["Name", "Status", "Passing", "Warning", "Critical", "Tags"]).Select(service.Text)
            );
    }

    private static string GetKey(PSObject key) => key.Text("Key");

    private static bool TryPut(TestNamespace ns, string[] names)
    {
        var operations = names.Select(static name => new
        {
            KV = new
            {
                Verb = "set",
                Key = name,
                Value = Encoding.UTF8.GetBytes(name),
            },
        });
        string body = JsonSerializer.Serialize(operations);
        return ns.Api.TrySendToConsul(HttpMethod.Put, "consul-0", "txn", Wait.Timeout, body) is not null;
    }
}
