using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using static ConsulPets.Model.Tests.Diagnostics.GivenProblem;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>The checks of nodes, spreading, and disruption budgets.</summary>
public class PlacementChecksTests
{
    private const string Hostname = "kubernetes.io/hostname";
    private static readonly ProblemTable Problems = new()
    {
        ["too few nodes for a required rule"] = (
            static a =>
                a.WithSpreading(new SpreadingRule(SpreadingForm.Required, Hostname))
                    .Nodes(static n => n.Name == "worker-3" ? null : n),
            "Nodes",
            CheckResult.Failed,
            "2 nodes for 3 servers. The anti-affinity rule requires a separate node for each server.",
            "kubectl get nodes --show-labels"
        ),
        ["too few nodes, one cordoned"] = (
            static a =>
                a.WithSpreading(new SpreadingRule(SpreadingForm.Required, Hostname))
                    .Nodes(static n => n.Name == "worker-3" ? n with { Cordoned = true } : n),
            "Nodes",
            CheckResult.Failed,
            "Not ready or cordoned: worker-3",
            "kubectl describe node worker-3"
        ),
        ["too few nodes, one not ready"] = (
            static a =>
                a.WithSpreading(new SpreadingRule(SpreadingForm.Required, Hostname))
                    .Nodes(static n => n.Name == "worker-3" ? n with { Ready = false } : n),
            "Nodes",
            CheckResult.Failed,
            "Not ready or cordoned: worker-3",
            null
        ),
        ["tainted node"] = (
            static a =>
                a.WithSpreading(new SpreadingRule(SpreadingForm.Required, Hostname))
                    .Nodes(static n =>
                        n.Name == "worker-3" ? n with { Taints = [new("dedicated", "db", "NoSchedule")] } : n
                    ),
            "Nodes",
            CheckResult.Failed,
            "2 nodes for 3 servers",
            "kubectl get nodes --show-labels"
        ),
        ["too few zones"] = (
            static a => a.WithSpreading(new SpreadingRule(SpreadingForm.Required, "zone")),
            "Nodes",
            CheckResult.Failed,
            "1 value of zone for 3 servers",
            "kubectl get nodes --show-labels"
        ),
        ["too few nodes for an even spread"] = (
            static a =>
                a.WithSpreading(new SpreadingRule(SpreadingForm.Even, Hostname))
                    .Nodes(static n => n.Name == "worker-3" ? null : n),
            "Nodes",
            CheckResult.Warning,
            "Some servers must share a node",
            "kubectl get nodes --show-labels"
        ),
        ["too few nodes without a rule"] = (
            static a => a.WithSpreading().Nodes(static n => n.Name == "worker-3" ? null : n),
            "Nodes",
            CheckResult.Warning,
            "2 nodes for 3 servers. Some servers must share a node, or stay Pending.",
            "kubectl get nodes --show-labels"
        ),
        ["unreadable nodes and an unscheduled Pod"] = (
            static a =>
                a.NoNodes()
                    .WithObservation(static l =>
                        l.Pod("consul-2", static p => Waiting(p, "Unschedulable", "") with { Node = null })
                    ),
            "Nodes",
            CheckResult.Skipped,
            "verb 'list' on 'nodes' in the cluster",
            null
        ),
        ["unreadable nodes and a Pod with older rules"] = (
            static a => Old(a.NoNodes(), "consul-2"),
            "Nodes",
            CheckResult.Skipped,
            "verb 'list' on 'nodes' in the cluster",
            null
        ),
        ["protection that is not enforced"] = (
            static a =>
                a.WithObservation(static l =>
                    l.Workload(static w =>
                        w with
                        {
                            Protection = new(ProtectionStage.Off, ProtectionStage.Accepted, ProtectionStage.Off),
                        }
                    )
                ),
            "Protection",
            CheckResult.Warning,
            "do not enforce TLS",
            "Protect-ConsulPetSet consul -Tls -Enforce -WhatIf"
        ),
        ["two servers on one node"] = (
            static a => a.WithObservation(static l => l.Pod("consul-2", static p => p with { Node = "worker-1" })),
            "Spread",
            CheckResult.Warning,
            "consul-0, consul-2 run on the same node worker-1, and would fail together. worker-3 has no server.",
            "Restart-ConsulPet consul-2 -PetSet consul -Wait"
        ),
        ["all servers on one node"] = (
            static a =>
                a.NoNodes()
                    .WithObservation(static l =>
                        l with
                        {
                            Pods = [.. l.Pods.Select(static p => p with { Node = "worker-1" })],
                        }
                    ),
            "Spread",
            CheckResult.Warning,
            "run on the same node worker-1",
            "Update-ConsulPetSet consul -TopologySpread Node -Force -WhatIf"
        ),
        ["no budget"] = (
            static a => a.Budgets(),
            "Budget",
            CheckResult.Warning,
            "no disruption budget",
            "kubectl create poddisruptionbudget consul --max-unavailable=1 --selector=app=consul"
        ),
        ["the chart's budget for one server"] = (
            static _ => CheckInput.Healthy(1).Budgets(CheckInput.Budget("consul", maxUnavailable: "0")),
            "Budget",
            CheckResult.Passed,
            "no eviction, which is right",
            null
        ),
        ["no budget on Kubernetes 1.20"] = (
            static a => a.Budgets().WithEvidence(static s => s.With(SetEvidence.Budgets, new([], AreBeta: true))),
            "Budget",
            CheckResult.Warning,
            "no disruption budget",
            """'{"apiVersion":"policy/v1beta1","kind":"PodDisruptionBudget","metadata":{"name":"consul"},"spec":{"maxUnavailable":1,"selector":{"matchLabels":{"app":"consul"}}}}' | kubectl create --filename=-"""
        ),
        ["budget of other Pods"] = (
            static a => a.Budgets(CheckInput.Budget("web", maxUnavailable: "1", app: "web")),
            "Budget",
            CheckResult.Warning,
            "no disruption budget",
            "kubectl create poddisruptionbudget consul --max-unavailable=1 --selector=app=consul"
        ),
        ["a budget for the whole namespace"] = (
            static a =>
                a.Budgets(
                    CheckInput.Budget("consul", maxUnavailable: "1"),
                    CheckInput.Budget("all", maxUnavailable: "1") with
                    {
                        Selector = new LabelSelector(new Dictionary<string, string>(), []),
                    }
                ),
            "Budget",
            CheckResult.Failed,
            "consul, all select the same Pods",
            "kubectl delete poddisruptionbudget consul"
        ),
        ["two budgets"] = (
            static a =>
                a.Budgets(
                    CheckInput.Budget("all", maxUnavailable: "1"),
                    CheckInput.Budget("consul", maxUnavailable: "1")
                ),
            "Budget",
            CheckResult.Failed,
            "all, consul select the same Pods, so Kubernetes rejects every eviction. Other Pods lose",
            "kubectl delete poddisruptionbudget all"
        ),
        ["budget with too large maxUnavailable"] = (
            static a => a.Budgets(CheckInput.Budget("consul", maxUnavailable: "50%")),
            "Budget",
            CheckResult.Warning,
            "allows 2 evictions at a time, but Consul tolerates the loss of only 1",
            "kubectl patch poddisruptionbudget consul --type=merge --patch "
                + "'{\"spec\":{\"maxUnavailable\":1,\"minAvailable\":null}}'"
        ),
        ["budget with too small minAvailable"] = (
            static a => a.Budgets(CheckInput.Budget("consul", minAvailable: "1")),
            "Budget",
            CheckResult.Warning,
            "allows 2 evictions",
            "kubectl patch poddisruptionbudget consul --type=merge --patch "
                + "'{\"spec\":{\"maxUnavailable\":1,\"minAvailable\":null}}'"
        ),
        ["budget without evictions"] = (
            static a => a.Budgets(CheckInput.Budget("consul", minAvailable: "100%")),
            "Budget",
            CheckResult.Warning,
            "a drain never ends",
            "kubectl patch poddisruptionbudget consul --type=merge --patch "
                + "'{\"spec\":{\"maxUnavailable\":1,\"minAvailable\":null}}'"
        ),
        ["unreadable budgets"] = (
            static a =>
                a.WithEvidence(static s =>
                    s.WithResult(SetEvidence.Budgets, new(CannotList("poddisruptionbudgets.policy")))
                ),
            "Budget",
            CheckResult.Skipped,
            "poddisruptionbudgets.policy",
            null
        ),
    };

    public static TheoryData<string> ProblemNames => [.. Problems.Keys];

    [Theory]
    [MemberData(nameof(ProblemNames))]
    public void Each_problem_is_reported_with_the_command_that_fixes_it(string problem) =>
        Problems.AssertReported(problem);

    [Fact]
    public void Unreadable_nodes_pass_if_each_server_has_its_own() =>
        Assert.Equal(CheckResult.Passed, CheckInput.Healthy().NoNodes()["Nodes"].Result);

    [Theory]
    [InlineData("1", null)]
    [InlineData("33%", null)]
    [InlineData(null, "2")]
    [InlineData(null, "60%")]
    public void Budget_that_allows_one_eviction_of_three_passes(string? maxUnavailable, string? minAvailable) =>
        Assert.Equal(
            CheckResult.Passed,
            CheckInput.Healthy().Budgets(CheckInput.Budget("any", maxUnavailable, minAvailable))["Budget"].Result
        );

    [Theory]
    [InlineData("", "Exists", "", "", true)]
    [InlineData("dedicated", "Equal", "db", "NoSchedule", true)]
    [InlineData("dedicated", "Equal", "db", "", true)]
    [InlineData("dedicated", "Exists", "", "NoSchedule", true)]
    [InlineData("dedicated", "Equal", "web", "", false)]
    [InlineData("other", "Exists", "", "", false)]
    [InlineData("dedicated", "Exists", "", "NoExecute", false)]
    public void Taint_excludes_a_node_unless_the_Pod_tolerates_it(
        string key,
        string @operator,
        string value,
        string effect,
        bool isOpen
    )
    {
        CheckInput around = CheckInput
            .Healthy()
            .WithSpreading(new SpreadingRule(SpreadingForm.Required, Hostname))
            .Nodes(static node => node with { Taints = [new("dedicated", "db", "NoSchedule")] })
            .WithEvidence(s =>
                s.With(
                    SetEvidence.Placement,
                    s.Find(SetEvidence.Placement)! with
                    {
                        Tolerations = [new ObservedToleration(key, @operator, value, effect)],
                    }
                )
            );
        Assert.Equal(isOpen ? CheckResult.Passed : CheckResult.Failed, around["Nodes"].Result);
    }

    [Theory]
    [InlineData("In", "b,a", true)]
    [InlineData("In", "b", false)]
    [InlineData("NotIn", "b", true)]
    [InlineData("NotIn", "a", false)]
    [InlineData("Exists", "", true)]
    [InlineData("DoesNotExist", "", false)]
    [InlineData("Gt", "1", false)]
    public void Node_is_suitable_if_one_term_of_the_node_affinity_matches(string @operator, string values, bool fits)
    {
        CheckInput around = CheckInput
            .Healthy()
            .WithSpreading(new SpreadingRule(SpreadingForm.Required, Hostname))
            .WithEvidence(s =>
                s.With(
                    SetEvidence.Placement,
                    s.Find(SetEvidence.Placement)! with
                    {
                        NodeAffinity =
                        [
                            new LabelSelector(
                                new Dictionary<string, string>(),
                                [new LabelRequirement("zone", @operator, values.Split(','))]
                            ),
                        ],
                    }
                )
            );
        Assert.Equal(fits ? CheckResult.Passed : CheckResult.Failed, around["Nodes"].Result);
    }

    [Theory]
    [InlineData("5", "3", true)]
    [InlineData("3", "3", false)]
    [InlineData("x", "3", false)]
    public void Gt_compares_numbers(string value, string bound, bool fits) =>
        Assert.Equal(
            fits,
            new LabelRequirement("n", "Gt", [bound]).Matches(new Dictionary<string, string> { ["n"] = value })
        );
}
