using System.Management.Automation;
using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Operations;

/// <summary>
/// The base of tests for a set with a server configuration and revisions. Revision 1 has Consul 1.21.4 with ACLs.
/// </summary>
public abstract class RevisionsTest : FakeShellTest
{
    protected const string OldImage = "hashicorp/consul:1.21.4";
    protected const string New = "hashicorp/consul:1.22.7";
    protected const string Settings = """{"log_level":"info","acl":{"enabled":true,"default_policy":"deny"}}""";
    protected static readonly string[] AllServers = ["consul-0", "consul-1", "consul-2"];

    private int revisionCount;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Set.Change(static set =>
        {
            set["metadata"]!["labels"]!["app.kubernetes.io/managed-by"] = "consulpets";
            set["metadata"]!["annotations"] = new JsonObject();
            set["spec"]!["template"]!["spec"]!["containers"]![0]!["volumeMounts"] = JsonNode.Parse(
                """[{"name":"data","mountPath":"/consul/data"},{"name":"config","mountPath":"/consul/config"},{"name":"secrets","mountPath":"/consul/secrets"}]"""
            );
        });
        Set.PutSecret("consul-server-secrets", "secrets.json", "{}");
        AddRevision(OldImage, Settings, AllServers);
    }

    /// <summary>Gives the set a new template. A partition keeps it from the servers that are not named.</summary>
    protected void AddRevision(string image, string settings, params string[] servers)
    {
        string configMapName = $"consul-server-{revisionCount + 1:x8}";
        Put("configmaps", configMapName, new() { ["data"] = new JsonObject { ["server.json"] = settings } });
        Set.Change(set =>
        {
            JsonNode pod = set["spec"]!["template"]!["spec"]!;
            pod["containers"]![0]!["image"] = image;
            pod["volumes"] = JsonNode.Parse(
                $$$"""[{"name":"config","configMap":{"name":"{{{configMapName}}}"}},{"name":"secrets","secret":{"secretName":"consul-server-secrets"}}]"""
            );
        });
        string name = StoreRevision(partition: 3 - servers.Length);
        foreach (string server in servers)
        {
            Set.Cluster.Change("default", "pods", server, pod =>
            {
                pod["metadata"]!["labels"]!["controller-revision-hash"] = name;
                pod["spec"]!["containers"]![0]!["image"] = image;
            });
            int index = Set.Consul.Members.FindIndex(member => member.Name == server);
            Set.Consul.Change(consul =>
                consul.Members[index] = consul.Members[index] with { Build = image.Split(':')[1] }
            );
        }
    }

    /// <summary>Makes the template the newest revision, as the controller does, and returns its name.</summary>
    protected string StoreRevision(int partition)
    {
        string name = $"consul-r{++revisionCount}";
        Set.Change(set =>
        {
            set["spec"]!["updateStrategy"] = JsonNode.Parse(
                $$$"""{"type":"RollingUpdate","rollingUpdate":{"partition":{{{partition}}}}}"""
            );
            set["status"]!["updateRevision"] = name;
            set["status"]!["observedGeneration"] = 100;
        });
        JsonObject data = new()
        {
            ["spec"] = new JsonObject { ["template"] = Set.Workload["spec"]!["template"]!.DeepClone() },
        };
        Put("controllerrevisions", name, new() { ["revision"] = revisionCount, ["data"] = data });
        return name;
    }

    protected void AddGossipKey()
    {
        const string Key = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=";
        Set.PutSecret("consul-server-secrets", "secrets.json", new JsonObject { ["encrypt"] = Key }.ToJsonString());
        Set.Consul.GossipKeys[Set.Consul.PrimaryKey = Key] = 3;
    }

    protected void Annotate(string name, string value) =>
        Set.Change(set => set["metadata"]!["annotations"]![$"consulpets.io/{name}"] = value);

    /// <summary>Runs a command that must write nothing, and returns its error.</summary>
    protected ErrorRecord Refused(string command, string id)
    {
        ShellResult result = Shell.Run($"{command} @kube -WhatIf");
        Assert.Equal(id, result.ErrorId);
        Assert.Equal(id, Shell.Run($"{command} @kube -Confirm:$false").ErrorId);
        Assert.Empty(Server.Writes);
        return result.Errors[0];
    }

    /// <summary>Returns the question of a command, which the user declines.</summary>
    protected string Question(string command)
    {
        Shell.Host.Answer = 2;
        Shell.Ok($"{command} @kube");
        return Shell.Host.Questions[^1];
    }

    private void Put(string plural, string name, JsonObject item)
    {
        item["metadata"] = new JsonObject
        {
            ["name"] = name,
            ["namespace"] = "default",
            ["creationTimestamp"] = "2026-11-01T00:00:00Z",
            ["labels"] = Set.Workload["metadata"]!["labels"]!.DeepClone(),
            ["ownerReferences"] = new JsonArray(new JsonObject { ["uid"] = Set.Uid, ["controller"] = true }),
        };
        Set.Cluster.Put(plural, item);
    }
}
