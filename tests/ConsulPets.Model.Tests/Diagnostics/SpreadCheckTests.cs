using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>What the checks say if all servers share the only node.</summary>
public sealed class SpreadCheckTests
{
    [Fact]
    public void Five_servers_ask_for_five_nodes() =>
        Assert.Matches("minDomains = 5.* -WhatIf$", PlaceOnOneNode(5)["Spread"].Fix);

    [Fact]
    public void Set_from_Helm_is_changed_in_its_values()
    {
        var labels = new Dictionary<string, string> { ["chart"] = "consul-helm" };
        CheckInput input = PlaceOnOneNode(3)
            .WithObservation(set =>
                set.Workload(workload =>
                    workload with
                    {
                        DeploymentTool = "the Helm release 'consul'",
                        TemplateLabels = labels,
                    }
                )
            );
        Assert.Contains("'server.topologySpreadConstraints'", input["Spread"].Detail, StringComparison.Ordinal);
        Assert.Null(input["Spread"].Fix);
    }

    [Fact]
    public void Set_with_an_unfinished_operation_gets_no_command() =>
        Assert.Null(PlaceOnOneNode(3).Unfinished(OperationKind.Restart, 3, 3)["Spread"].Fix);

    [Fact]
    public void Existing_constraint_is_not_replaced_and_its_limit_is_reported()
    {
        var rule = new SpreadingRule(SpreadingForm.Even, "zone")
        {
            IsSpreadConstraint = true,
            MinDomains = 3,
            MaxSkew = 1,
        };
        CheckInput input = PlaceOnOneNode(3).WithSpreading(rule);
        Assert.Null(input["Spread"].Fix);
        Assert.Contains("can keep a new Pod Pending", input["Nodes"].Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(5, 3, 1, "keeps even the new Pod")]
    [InlineData(3, 5, 2, "allows a majority")]
    public void Spread_for_another_size_passes_with_a_command(int replicas, int minDomains, int maxSkew, string risk)
    {
        var rule = new SpreadingRule(SpreadingForm.Even, "rack")
        {
            IsSpreadConstraint = true,
            MinDomains = minDomains,
            MaxSkew = maxSkew,
        };
        var selector = new LabelSelector(new Dictionary<string, string> { ["app"] = "consul" }, []);
        var placement = new ObservedPlacement
        {
            Rules = [rule],
            EnforcedSpreads = [new(rule, selector, HonorsAffinity: true, HonorsTaints: true)],
            Constraints = """[{"topologyKey":"rack","whenUnsatisfiable":"DoNotSchedule"}]""",
        };
        CheckInput input = CheckInput
            .Healthy(replicas)
            .WithObservation(static set => set.Workload(static workload => workload with { Selector = "app=consul" }))
            .WithEvidence(read => read.With(SetEvidence.Placement, placement));
        ConsulPetSetCheck check = input["Spread"];

        Assert.Equal(CheckResult.Passed, check.Result);
        Assert.Matches($"{risk}.*run: Update-ConsulPetSet consul -TopologySpread .*rack", check.Detail);
    }

    private static CheckInput PlaceOnOneNode(int replicas) =>
        CheckInput
            .Healthy(replicas)
            .Nodes(static node => node.Name == "worker-1" ? node : null)
            .WithObservation(static set =>
                set with
                {
                    Pods = [.. set.Pods.Select(static pod => pod with { Node = "worker-1" })],
                }
            );
}
