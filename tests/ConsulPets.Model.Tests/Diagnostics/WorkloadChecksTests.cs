using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using static ConsulPets.Model.Tests.Diagnostics.GivenProblem;

namespace ConsulPets.Model.Tests.Diagnostics;

public class WorkloadChecksTests
{
    private static readonly ProblemTable Problems = new()
    {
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
                a.Tls(31, 31)
                    .WithEvidence(static s => s.WithResult(SetEvidence.CACertificates, new(CheckInput.Forbidden))),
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
    public void Each_problem_is_reported_with_the_command_that_fixes_it(string problem) =>
        Problems.AssertReported(problem);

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

    [Theory]
    [InlineData("consul", "A 'helm upgrade' without that value ends the pause.*Update-ConsulRelease")]
    [InlineData(null, "only if Helm keeps that value.$")]
    public void Pause_is_not_promised_for_the_next_change(string? release, string expected)
    {
        PetSetObservation set = Given
            .Healthy()
            .Workload(workload =>
                workload with
                {
                    DeploymentTool = "Helm",
                    Release = release,
                    Partition = 99,
                    IsRolledOut = true,
                }
            );

        ConsulPetSetCheck check = CheckInput.Of(set)["Update"];

        Assert.Equal(CheckResult.Passed, check.Result);
        Assert.Matches(expected, check.Detail);
    }

    private static PetSetObservation WithoutClaims(PetSetObservation set, bool keepsData) =>
        set.Workload(static workload => workload with { ClaimTemplates = [] }) with
        {
            Claims = [],
            Pods = [.. set.Pods.Select(pod => pod with { Claims = [], DataClaim = null, KeepsData = keepsData })],
        };
}
