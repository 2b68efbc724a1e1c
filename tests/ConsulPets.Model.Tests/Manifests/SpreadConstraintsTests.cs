using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Model.Tests.Manifests;

public sealed class SpreadConstraintsTests
{
    [Fact]
    public void Even_spread_over_nodes_stays_while_the_zones_get_new_defaults()
    {
        var rule = new SpreadingRule(SpreadingForm.Even, PlacementRules.HostnameLabel) { MinDomains = 3, MaxSkew = 1 };
        var change = new TemplateChange();
        JsonArray constraints = SpreadConstraints.Parse(new JsonArray("Node", "Zone"));
        change = change with { Values = change.Values.Add(PodSetting.TopologySpread, constraints) };

        change = SpreadConstraints.KeepNodeSpread(change, new ObservedPlacement { Rules = [rule] });
        change = SpreadConstraints.AddDefaults(change, new JsonObject(), replicas: 5);

        JsonArray result = change.Values[PodSetting.TopologySpread].AsArray();
        Assert.Equal(["1 3", "2 5"], result.Select(static item => $"{item!["maxSkew"]} {item["minDomains"]}"));
    }
}
