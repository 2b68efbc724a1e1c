using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Operations;

/// <summary>All servers are in the first of three zones.</summary>
public sealed class SpreadPlanTests : RevisionsTest
{
    private const string Zone = "topology.kubernetes.io/zone";
    private const string Resize = "Resize-ConsulPetSet consul -Replicas";

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        AddGossipKey();
        foreach (string name in (string[])["worker-1", "worker-2", "worker-3"])
        {
            Set.Cluster.Change(string.Empty, "nodes", name, node => node["metadata"]!["labels"]![Zone] = name);
        }
    }

    [Fact]
    public void Unread_volumes_stop_a_restart_but_not_a_new_spread()
    {
        Server.On("GET", ".*/persistentvolumes/.*", static call => call.StatusAsync(403, "Forbidden", "forbidden"));
        foreach (string server in AllServers)
        {
            Set.Cluster.Change("default", "persistentvolumeclaims", $"data-{server}", claim =>
                claim["spec"]!["volumeName"] = server
            );
        }

        Assert.Matches("cannot read.*volumes", Question("Update-ConsulPetSet consul -TopologySpread Zone"));

        SetSpread(CreateConstraint(Zone, 1, 3));
        Refused("Restart-ConsulPetSet consul", "PodRejected");
    }

    [Fact]
    public void Resize_says_that_three_zones_are_too_few()
    {
        SetSpread(CreateConstraint(Zone, 2, 5));
        Assert.DoesNotMatch("Pending", Question($"{Resize} 5"));
        Assert.Matches("need 5 values.*Pending.*first run: .*maxSkew = 3; minDomains = 9", Question($"{Resize} 9"));
    }

    [Fact]
    public void Suggested_command_keeps_custom_constraints()
    {
        JsonObject otherPods = CreateConstraint("row", 1, 3);
        otherPods["labelSelector"] = JsonNode.Parse(
            """{"matchExpressions":[{"key":"example.com/app","operator":"In","values":["vault"]}]}"""
        );
        JsonObject rack = CreateConstraint("rack", 4, 2);
        SetSpread(CreateConstraint(Zone, 1, 3), rack, otherPods);

        string command = Question($"{Resize} 5").Split("run: ")[1].Split('\n')[0];

        Assert.Matches("zone' }, .*'rack'; maxSkew = 4; minDomains = 2.*'row'.*'vault'", command);
        Shell.Ok($"{command} -Force -WhatIf");
    }

    [Fact]
    public void Constraint_with_a_custom_selector_gets_no_command()
    {
        JsonObject constraint = CreateConstraint(Zone, 1, 3);
        constraint["labelSelector"]!["matchLabels"]!.AsObject().Remove("app.kubernetes.io/instance");
        SetSpread(constraint);
        Assert.Matches("adapt 'maxSkew'", Question($"{Resize} 5"));
    }

    private JsonObject CreateConstraint(string key, int maxSkew, int minDomains) =>
        new()
        {
            ["topologyKey"] = key,
            ["maxSkew"] = maxSkew,
            ["minDomains"] = minDomains,
            ["whenUnsatisfiable"] = "DoNotSchedule",
            ["nodeTaintsPolicy"] = "Honor",
            ["labelSelector"] = Set.Workload["spec"]!["selector"]!.DeepClone(),
        };

    private void SetSpread(params JsonNode[] constraints)
    {
        Set.Change(set => set["spec"]!["template"]!["spec"]!["topologySpreadConstraints"] = new JsonArray(constraints));
        AddRevision(OldImage, Settings, AllServers);
    }
}
