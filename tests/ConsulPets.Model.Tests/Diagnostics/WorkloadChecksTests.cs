using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public class WorkloadChecksTests
{
    private const string Hostname = "kubernetes.io/hostname";
    private const string Wait = "Wait-ConsulPetSet consul -For Stable";

    internal static readonly Dictionary<
        string,
        (Func<CheckInput, CheckInput> Make, string Check, string Result, string Detail, string? Fix)
    > Problems = new()
    {
        ["unschedulable Pod"] = (
            static a =>
                a.WithObservation(static l =>
                    l.Pod("consul-1", static p => Waiting(p, "Unschedulable", "0/3 nodes are available"))
                ),
            "Pods",
            CheckResult.Failed,
            "consul-1 is not ready: Unschedulable: 0/3 nodes",
            "Get-ConsulPet consul-1 -PetSet consul | Format-List Name, Status, Message"
        ),
        ["crash loop on the only revision"] = (
            static a =>
                a.WithObservation(static l =>
                    l.Pod("consul-1", static p => Waiting(p, "CrashLoopBackOff", "code 1") with { Restarts = 7 })
                ),
            "Pods",
            CheckResult.Failed,
            "CrashLoopBackOff",
            "Get-ConsulPetLog consul -Pet consul-1 -Previous -Tail 50"
        ),
        ["server that refuses old data, while it runs again"] = (
            static a => a.WithObservation(static l => l.Pod("consul-1", RefusesData)),
            "Pods",
            CheckResult.Failed,
            "Do not delete the data",
            "Restart-ConsulPet consul-1 -PetSet consul -Wait"
        ),
        ["servers that refuse old data, without a leader"] = (
            static a =>
                a.WithObservation(static l =>
                    l.NoConsul() with
                    {
                        Pods = [.. l.Pods.Select(static p => Waiting(RefusesData(p), "CrashLoopBackOff", "code 1"))],
                    }
                ),
            "Pods",
            CheckResult.Failed,
            "consul-0, consul-1, consul-2 cannot start, because the data is older than 'server_rejoin_age_max'",
            "Restart-ConsulPet consul-0, consul-1, consul-2 -PetSet consul -Wait"
        ),
        ["crash loop after an update"] = (
            static a =>
                Old(a, "consul-0", "consul-1")
                    .WithObservation(static l =>
                        l.Pod("consul-2", static p => Waiting(p, "CrashLoopBackOff", "code 1") with { Restarts = 7 })
                    ),
            "Pods",
            CheckResult.Failed,
            "CrashLoopBackOff",
            "Undo-ConsulPetSet consul"
        ),
        ["running Pod that is not ready"] = (
            static a => a.WithObservation(static l => l.Pod("consul-1", static p => p with { Ready = false })),
            "Pods",
            CheckResult.Failed,
            "consul-1 runs, but is not ready",
            "Get-ConsulPetLog consul -Pet consul-1 -Tail 50"
        ),
        ["starting Pod"] = (
            static a =>
                a.WithObservation(static l =>
                    l.Pod("consul-1", static p =>
                        p with
                        {
                            Ready = false,
                            Running = false,
                            Phase = "ContainerCreating",
                            Created = Given.Now.AddSeconds(-5),
                        }
                    )
                ),
            "Pods",
            CheckResult.Warning,
            "Not ready yet: consul-1 (ContainerCreating)",
            Wait
        ),
        ["stopping Pod"] = (
            static a =>
                a.WithObservation(static l =>
                    l.Pod("consul-1", static p => p with { Ready = false, Deleting = true, Phase = "Terminating" })
                ),
            "Pods",
            CheckResult.Warning,
            "consul-1 (Terminating)",
            Wait
        ),
        ["missing Pod"] = (
            static a => a.WithObservation(static l => l.WithoutPod("consul-1")),
            "Pods",
            CheckResult.Failed,
            "Missing: consul-1",
            "kubectl describe statefulset/consul"
        ),
        ["rejected Pod"] = (
            static a =>
                a.WithObservation(static l => l.WithoutPod("consul-1"))
                    .WithSurroundings(static s =>
                        s with
                        {
                            Evidence = new()
                            {
                                Warnings = [new("consul", "FailedCreate", "failed quota: must specify limits.cpu")],
                            },
                        }
                    ),
            "Pods",
            CheckResult.Failed,
            "Missing: consul-1. Kubernetes rejects the Pod: failed quota: must specify limits.cpu.",
            "kubectl describe statefulset/consul"
        ),
        ["Pod on a failed node"] = (
            static a => a.Nodes(static n => n.Name == "worker-2" ? n with { Ready = false } : n),
            "Pods",
            CheckResult.Failed,
            "consul-1 runs on the node worker-2, which is not ready",
            "kubectl describe node worker-2"
        ),
        ["Pod with many restarts"] = (
            static a => a.WithObservation(static l => l.Pod("consul-1", static p => p with { Restarts = 4 })),
            "Pods",
            CheckResult.Warning,
            "consul-1 restarted 4 times",
            "Get-ConsulPetLog consul -Pet consul-1 -Previous -Tail 50"
        ),
        ["Pod without its image"] = (
            static a => a.WithObservation(static l => l.Pod("consul-2", static p => Pulling(p, "consul:none"))),
            "Pods",
            CheckResult.Warning,
            "Not ready yet: consul-2 (ImagePullBackOff)",
            null
        ),
        ["update to a missing image"] = (
            static a =>
                Old(
                    a.WithObservation(static l =>
                        l.Workload(static w => w with { Image = "consul:none" })
                            .Pod("consul-2", static p => Pulling(p, "consul:none"))
                    ),
                    "consul-0",
                    "consul-1"
                ),
            "Image",
            CheckResult.Failed,
            "consul-2 cannot get the image consul:none (ImagePullBackOff)",
            "Undo-ConsulPetSet consul"
        ),
        ["new set with a missing image"] = (
            static a =>
                a.WithObservation(static l =>
                    l.NoConsul()
                        .Workload(static w => w with { Image = "consul:none", Created = Given.Now.AddHours(-1) })
                        .Pod("consul-0", static p => Pulling(p, "consul:none"))
                        .Pod("consul-1", static p => Pulling(p, "consul:none"))
                        .Pod("consul-2", static p => Pulling(p, "consul:none"))
                ),
            "Image",
            CheckResult.Failed,
            "consul-0, consul-1, consul-2 cannot get the image consul:none (ImagePullBackOff)",
            $"Update-ConsulPetSet consul -Image {ConsulRelease.Image} -UnhealthyFirst"
        ),
        ["Pod with a missing image that the template no longer has"] = (
            static a => a.WithObservation(static l => l.Pod("consul-2", static p => Pulling(p, "consul:none"))),
            "Image",
            CheckResult.Failed,
            "consul:none",
            "Restart-ConsulPet consul-2 -PetSet consul"
        ),
        ["missing image of an init container"] = (
            static a =>
                a.WithObservation(static l =>
                    l.Pod("consul-2", static p =>
                        Waiting(p, "PodInitializing", null) with
                        {
                            Waiting = [new("setup", "tool:1", "ErrImageNeverPull", "")],
                        }
                    )
                ),
            "Image",
            CheckResult.Failed,
            "tool:1 (ErrImageNeverPull)",
            "Get-ConsulPet consul-2 -PetSet consul | Format-List Name, Status, Message"
        ),
        ["rollout paused by a partition"] = (
            static a =>
                Old(
                    a.WithObservation(static l => l.Workload(static w => w with { Partition = 2 })),
                    "consul-0",
                    "consul-1"
                ),
            "Update",
            CheckResult.Warning,
            "paused by partition 2. Still on the previous revision: consul-0, consul-1",
            "Update-ConsulPetSet consul"
        ),
        ["rollout paused by a partition, first ordinal 1"] = (
            static a =>
                Old(
                    a.WithObservation(static l => l.Workload(static w => w with { Partition = 2, FirstOrdinal = 1 })),
                    "consul-1",
                    "consul-2"
                ),
            "Update",
            CheckResult.Warning,
            "paused by partition 2. Still on the previous revision: consul-1, consul-2",
            "Update-ConsulPetSet consul"
        ),
        ["leftover partition"] = (
            static a => a.WithObservation(static l => l.Workload(static w => w with { Partition = 3 })),
            "Update",
            CheckResult.Warning,
            "partition: 3",
            "Update-ConsulPetSet consul"
        ),
        ["rollout paused by OnDelete"] = (
            static a => Old(a.Strategy("OnDelete", "old"), "consul-0", "consul-1"),
            "Update",
            CheckResult.Warning,
            "the update strategy is OnDelete. Still on the previous revision: consul-0, consul-1",
            "Update-ConsulPetSet consul"
        ),
        ["rollout paused by OnDelete before the leader"] = (
            static a => Old(a.Strategy("OnDelete", "old"), "consul-0"),
            "Update",
            CheckResult.Warning,
            "previous revision: consul-0",
            "Update-ConsulPetSet consul"
        ),
        ["rollout in progress"] = (
            static a =>
                Old(a.Strategy("RollingUpdate", "old"), "consul-0")
                    .WithObservation(static l =>
                        l.Pod("consul-1", static p => p with { Created = Given.Now.AddSeconds(-9) })
                    ),
            "Update",
            CheckResult.Warning,
            "Still on the previous revision: consul-0. The Pod consul-1 was created 9 seconds ago.",
            "Wait-ConsulPetSet consul -For Updated"
        ),
        ["blocked rollout"] = (
            static a =>
                Old(a, "consul-0", "consul-1")
                    .WithObservation(static l => l.Pod("consul-2", static p => Pulling(p, "hashicorp/consul:1.21.4"))),
            "Update",
            CheckResult.Warning,
            "consul-2 blocks the rollout: ImagePullBackOff",
            null
        ),
        ["unfinished rollout"] = (
            static a => a.Strategy("RollingUpdate", "old"),
            "Update",
            CheckResult.Warning,
            "has not finished",
            "kubectl rollout status statefulset/consul"
        ),
        ["change that Kubernetes has not processed"] = (
            static a => a.WithObservation(static l => l.Workload(static w => w with { ControllerIsCurrent = false })),
            "Update",
            CheckResult.Warning,
            "has not processed",
            "Wait-ConsulPetSet consul -For Updated"
        ),
        ["different versions in a paused rollout"] = (
            static a =>
                Old(
                    a.WithObservation(static l =>
                        l.Workload(static w => w with { Partition = 2 })
                            .Member("consul-0", static m => m.Tagged("build", "1.20.0"))
                    ),
                    "consul-0"
                ),
            "Versions",
            CheckResult.Warning,
            "1.20.0 on consul-0",
            null
        ),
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
            "Some servers share a node",
            "kubectl get nodes --show-labels"
        ),
        ["too few nodes without a rule"] = (
            static a => a.WithSpreading().Nodes(static n => n.Name == "worker-3" ? null : n),
            "Nodes",
            CheckResult.Warning,
            "2 nodes for 3 servers. Some servers share a node.",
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
            "a drain waits",
            null
        ),
        ["no budget on Kubernetes 1.20"] = (
            static a => a.Budgets().WithSurroundings(static s => s with { BudgetsAreBeta = true }),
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
                a.WithSurroundings(static s => s with { Budgets = new(CannotList("poddisruptionbudgets.policy")) }),
            "Budget",
            CheckResult.Skipped,
            "poddisruptionbudgets.policy",
            null
        ),
        ["bootstrap_expect too high"] = (
            static a => a.Bootstrap([3, 5], null),
            "BootstrapExpect",
            CheckResult.Warning,
            "bootstrap_expect is 5 for 3 servers. If all volumes are lost, the servers cannot elect a leader.",
            "Resize-ConsulPetSet consul -Replicas 3"
        ),
        ["set that another tool has scaled down"] = (
            static _ =>
                CheckInput
                    .Of(Given.Healthy(1).Plus(Given.Claim("data-consul-1", 1)).Plus(Given.Claim("data-consul-2", 2)))
                    .Bootstrap([3], null),
            "BootstrapExpect",
            CheckResult.Warning,
            "Another tool has scaled the set down from 3, and the volumes remain.",
            "Resize-ConsulPetSet consul -Replicas 3"
        ),
        ["bootstrap_expect too low"] = (
            static a => a.Bootstrap([2], null),
            "BootstrapExpect",
            CheckResult.Warning,
            "2 servers without data can start a second cluster",
            "Resize-ConsulPetSet consul -Replicas 3"
        ),
        ["bootstrap_expect in the command line of a set that waits for restarts"] = (
            static a => a.Bootstrap([3], 1).Strategy("OnDelete"),
            "BootstrapExpect",
            CheckResult.Warning,
            "can start a second cluster. Correct the manifest",
            null
        ),
        ["bootstrap_expect too low in the command line"] = (
            static a => a.Bootstrap([3], 1),
            "BootstrapExpect",
            CheckResult.Warning,
            "1 server without data can start a second cluster",
            """kubectl patch statefulset/consul --type=merge --patch '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}'"""
        ),
        ["unused volume"] = (
            static a => a.WithObservation(static l => l.Plus(Given.Claim("data-consul-4", 4))),
            "Volumes",
            CheckResult.Warning,
            "Not used by any server: data-consul-4",
            "Find-StalePet consul | Where-Object Kind -eq Volume"
        ),
        ["unbound claim"] = (
            static a =>
                a.WithObservation(static l =>
                    l with
                    {
                        Claims = [.. l.Claims.Select(static c => c.Ordinal == 1 ? c with { Phase = "Pending" } : c)],
                    }
                ),
            "Volumes",
            CheckResult.Failed,
            "data-consul-1 is Pending",
            "kubectl describe pvc data-consul-1"
        ),
        ["claim marked for deletion"] = (
            static a =>
                a.WithObservation(static l =>
                    l with
                    {
                        Claims = [.. l.Claims.Select(static c => c.Ordinal == 1 ? c with { Deleting = true } : c)],
                    }
                ),
            "Volumes",
            CheckResult.Warning,
            "Marked for deletion: data-consul-1",
            "Reset-ConsulPet consul-1 -PetSet consul"
        ),
        ["no volumes"] = (
            static a => a.WithObservation(static l => WithoutClaims(l, keepsData: false)),
            "Volumes",
            CheckResult.Warning,
            "all data is lost if all Pods are replaced at once. Save a snapshot.",
            "Save-ConsulSnapshot consul"
        ),
        ["folders of the nodes"] = (
            static a => a.WithObservation(static l => WithoutClaims(l, keepsData: true)),
            "Volumes",
            CheckResult.Warning,
            "when its Pod moves to another node",
            "Save-ConsulSnapshot consul"
        ),
        ["claims without a template"] = (
            static a =>
                a.WithObservation(static l =>
                    l.Workload(static w => w with { ClaimTemplates = [] }) with
                    {
                        Claims = [.. l.Claims.Select(static c => c with { Ordinal = null })],
                    }
                ),
            "Volumes",
            CheckResult.Passed,
            "3 volumes for 3 servers.",
            null
        ),
        ["certificates that expire soon"] = (
            static a => a.Tls(29, 3000),
            "Certificates",
            CheckResult.Warning,
            "The certificate of consul-0, consul-1, consul-2 expires on 2026-12-21.",
            "Update-ConsulServerCertificate consul"
        ),
        ["CA that has expired"] = (
            static a => a.Tls(31, -1),
            "CA",
            CheckResult.Failed,
            "The CA certificate expired on 2026-11-21.",
            "Update-ConsulCA consul"
        ),
        ["CA certificate that a reader cannot read"] = (
            static a =>
                a.Tls(31, 31).WithSurroundings(static s => s with { CACertificates = new(CheckInput.Forbidden) }),
            "CA",
            CheckResult.Skipped,
            "Cannot read the certificates.",
            null
        ),
        ["unreadable claims"] = (
            static a =>
                a.WithObservation(static l =>
                    l with
                    {
                        Claims = [],
                        ClaimsRefusal = CannotList("persistentvolumeclaims"),
                    }
                ),
            "Volumes",
            CheckResult.Skipped,
            "persistentvolumeclaims",
            null
        ),
    };

    public static TheoryData<string> ProblemNames => [.. Problems.Keys];

    [Theory]
    [MemberData(nameof(ProblemNames))]
    public void Each_problem_is_reported_with_the_command_that_fixes_it(string problem)
    {
        (Func<CheckInput, CheckInput> make, string name, string result, string detail, string? fix) = Problems[problem];
        ConsulPetSetCheck check = make(CheckInput.Healthy())[name];
        Assert.True(check.Result == result, $"{check}");
        Assert.Contains(detail, check.Detail, StringComparison.Ordinal);
        Assert.Equal(fix, check.Fix);
    }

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
            .WithSurroundings(s =>
                s with
                {
                    Placement = s.Placement with
                    {
                        Tolerations = [new ObservedToleration(key, @operator, value, effect)],
                    },
                }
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
            .WithSurroundings(s =>
                s with
                {
                    Placement = s.Placement with
                    {
                        NodeAffinity =
                        [
                            new LabelSelector(
                                new Dictionary<string, string>(),
                                [new LabelRequirement("zone", @operator, values.Split(','))]
                            ),
                        ],
                    },
                }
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

    [Fact]
    public void Suggested_commands_include_namespace_context_and_kubeconfig()
    {
        CheckInput around = CheckInput
            .Healthy()
            .WithObservation(static observation =>
                observation with
                {
                    Workload = observation.Workload with
                    {
                        Scope = new CommandScope("consul", "prod", "/home/me/my config"),
                    },
                }
            );
        Assert.Equal(
            "kubectl create poddisruptionbudget consul --max-unavailable=1 --selector=app=consul --namespace "
                + "consul --context prod --kubeconfig '/home/me/my config'",
            around.Budgets()["Budget"].Fix
        );
        Assert.Equal(
            "Set-ConsulAutopilot consul -MinQuorum 2 -Namespace consul -Context prod -KubeConfig '/home/me/my config'",
            around.MinQuorum(0)["MinQuorum"].Fix
        );
        Assert.Equal(
            "Find-StalePet consul -Namespace consul -Context prod -KubeConfig '/home/me/my config' | "
                + "Where-Object Kind -eq Volume",
            around
                .WithObservation(static observation => observation.Plus(Given.Claim("data-consul-4", 4)))["Volumes"]
                .Fix
        );

        Assert.Equal(
            "Get-ConsulMember vm-1 -PetSet consul -Namespace consul -Context prod -KubeConfig '/home/me/my "
                + "config' | Format-List",
            around
                .WithObservation(static observation =>
                    observation.Plus(Given.Member("vm-1", ConsulMemberStatus.Failed, address: "10.1.1.7"))
                )["Members"]
                .Fix
        );
        Assert.Equal(
            "kubectl describe node worker-3 --context prod --kubeconfig '/home/me/my config'",
            around.Nodes(static n => n.Name == "worker-3" ? n with { Cordoned = true } : n)["Nodes"].Fix
        );
    }

    [Fact]
    public void Check_names_its_pet_set_and_cluster()
    {
        ConsulPetSetCheck check = CheckInput
            .Healthy()
            .WithObservation(static observation => observation with { KubeConfig = "/k" })["Leader"];
        Assert.Equal(
            ("consul", "default", "kind", "/k"),
            (check.PetSet, check.Namespace, check.Context, check.KubeConfig)
        );
        Assert.Equal(("consul", "default"), (new PetSetReference(check).Name, new PetSetReference(check).Namespace));
        Assert.Equal(
            ["consul-2"],
            CheckInput
                .Healthy()
                .WithObservation(static observation => observation.Is("consul-2", ConsulMemberStatus.Failed))["Members"]
                .Target
        );
    }

    [Fact]
    public void Failed_update_has_one_suggested_command()
    {
        IEnumerable<ConsulPetSetCheck> checks = Old(
                CheckInput.Healthy().Strategy("RollingUpdate", "old"),
                "consul-0",
                "consul-1"
            )
            .WithObservation(static observation =>
                observation
                    .Workload(static set => set with { Image = "consul:none", Partition = 2 })
                    .Pod("consul-2", static pod => Pulling(pod, "consul:none"))
                    .Is("consul-2", ConsulMemberStatus.Failed)
                    .Unhealthy("consul-2")
            )
            .Run();
        Assert.Equal(
            [("Image", "Undo-ConsulPetSet consul")],
            checks.Where(static check => check.Fix is not null).Select(static check => (check.Name, check.Fix!))
        );
    }

    private static ObservedPod Waiting(ObservedPod pod, string phase, string? detail) =>
        pod with
        {
            Ready = false,
            Running = false,
            Phase = phase,
            PhaseDetail = detail,
        };

    private static ObservedPod RefusesData(ObservedPod pod) =>
        pod with
        {
            Ready = false,
            Restarts = 2,
            LastExit = new ContainerExit(1, TimeSpan.FromSeconds(61)),
        };

    private static ObservedPod Pulling(ObservedPod pod, string image) =>
        Waiting(pod, "ImagePullBackOff", "Back-off pulling image") with
        {
            Image = image,
            Waiting = [new("consul", image, "ImagePullBackOff", "Back-off pulling image")],
        };

    private static CheckInput Old(CheckInput around, params string[] names) =>
        around.WithObservation(observation => observation.Outdated(names));

    private static ObservedFailure CannotList(string resource) =>
        new(
            ErrorId.KubernetesForbidden,
            "may not",
            $"Ask for the right: verb 'list' on '{resource}' in namespace 'default'"
        );

    private static PetSetObservation WithoutClaims(PetSetObservation set, bool keepsData) =>
        set.Workload(static workload => workload with { ClaimTemplates = [] }) with
        {
            Claims = [],
            Pods = [.. set.Pods.Select(pod => pod with { Claims = [], DataClaim = null, KeepsData = keepsData })],
        };
}
