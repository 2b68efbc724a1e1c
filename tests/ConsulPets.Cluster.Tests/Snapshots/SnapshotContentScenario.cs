using System.Management.Automation;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

public sealed class SnapshotContentScenario
{
    private const string Value = "not-for-the-screen";

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.Quick)]
    public void Each_kind_is_measured_and_compared_and_deleted_keys_return(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "content");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Acl -Replicas 1 {ShortTimers}");
        Array.ForEach(["app/same", "app/changed", "app/gone", "app/gone*"], key => Put($"kv/{key}", Value));
        Array.ForEach(["same", "changed"], service => Register(service, 80));
        Put("config", """{"Kind":"service-defaults","Name":"web","Protocol":"tcp"}""");
        string policy = Put("acl/policy", """{"Name":"app","Rules":""}""").At("ID").GetString()!;
        shell.Set("old", shell.One($"Save-ConsulSnapshot consul '{ns.Folder}' @kube"));
        shell.None("$old | Compare-ConsulSnapshot | Where-Object Name -ne consul");

        Put("kv/app/same", Value);
        Put("kv/app/changed", $"{Value}2");
        shell.Ok("Invoke-ConsulApi 'kv/app/gone?recurse' consul @kube -Method Delete");
        Array.ForEach([.. Enumerable.Range(0, 30)], number =>
            Put($"kv/vault/sys/expire/{number}", new string('x', 1000))
        );
        Put("kv/vault/core/lock", Value);
        Register("same", 80);
        Register("changed", 81);
        Put("config", """{"Kind":"service-defaults","Name":"web","Protocol":"http"}""");
        ns.Api.PostConsul(
            "consul-0",
            "connect/intentions",
            """{"SourceName":"web","DestinationName":"db","Action":"allow"}"""
        );
        Put($"acl/policy/{policy}", """{"Name":"app","Rules":"operator = \"read\""}""");
        Put("acl/role", """{"Name":"reader"}""");
        JsonElement token = Put("acl/token", """{"Description":"shop"}""");

        const string Compare = "$old | Compare-ConsulSnapshot | Where-Object { $_.Name -notmatch '^(vault|consul$)' }";
        Assert.Equal(
            [
                "Changed ConfigEntry service-defaults/web",
                "Added Intention web -> db",
                "Changed Key app/changed",
                "Removed Key app/gone",
                "Removed Key app/gone*",
                "Changed Policy app",
                "Added Role reader",
                "Changed Service changed",
                $"Added Token {token.At("AccessorID")}",
            ],
            shell
                .Ok(Compare)
                .Output.Select(static item => $"{item.Text("Change")} {item.Text("Kind")} {item.Text("Name")}")
        );
        Assert.DoesNotMatch(
            $"{Value}|{token.At("SecretID")}",
            shell.Show($"{Compare} | ForEach-Object {{ $_.PSObject.Properties.Value }}")
        );

        IReadOnlyList<PSObject> groups = shell.Ok("Measure-ConsulSnapshot -PetSet consul @kube -Since $old").Output;
        Assert.Equal(
            ("Key", "vault/sys/expire/", "30"),
            (groups[0].Text("Kind"), groups[0].Text("Name"), groups[0].Text("CountGrowth"))
        );
        Assert.Subset(
            groups.Select(static group => $"{group.Text("Kind")} {group.Text("Name")}").ToHashSet(),
            new HashSet<string>
            {
                "Service changed",
                "Check changed",
                "Check (nodes)",
                "Node ",
                "Token (no auth method)",
                "ConfigEntry service-defaults",
            }
        );
        Assert.Matches(
            @"kB +\d+% #+ +30 Key +vault/sys/expire/",
            shell.Show("Get-ConsulPetSet @kube | Measure-ConsulSnapshot")
        );

        Assert.Contains(
            "Skipped 6 items",
            shell.Show($"{Compare} | Restore-ConsulSnapshot -PreviousPath '{ns.Folder}'"),
            StringComparison.Ordinal
        );
        shell.None($"{Compare} | Where-Object Kind -eq Key");

        JsonElement Put(string path, string body) =>
            JsonSerializer.Deserialize<JsonElement>(ns.Api.PutConsul("consul-0", path, body));

        void Register(string service, int port) =>
            Put(
                "catalog/register",
                $$"""
                { "Node": "vm", "Address": "10.0.0.9", "Check": { "Name": "{{service}}", "ServiceID": "{{service}}" },
                  "Service": { "Service": "{{service}}", "Port": {{port}}, "Meta": { "a": "1", "b": "2", "c": "3", "d": "4" } } }
                """
            );
    }
}
