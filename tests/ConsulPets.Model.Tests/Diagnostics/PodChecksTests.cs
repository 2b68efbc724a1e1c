using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using static ConsulPets.Model.Tests.Diagnostics.GivenProblem;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>The checks of the Pods, their images, and their rollout.</summary>
public class PodChecksTests
{
    private static readonly ProblemTable Problems = new()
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
                    .WithEvidence(static s =>
                        s.With(
                            SetEvidence.CauseFacts,
                            new()
                            {
                                Warnings = [new("consul", "FailedCreate", "failed quota: must specify limits.cpu")],
                            }
                        )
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
            static a => a.WithObservation(static l => l.Pod("consul-1", static p => Crashing(p, restarts: 4))),
            "Pods",
            CheckResult.Warning,
            "keeps exiting (4 times",
            "Get-ConsulPetLog consul -Pet consul-1 -Previous -Tail 50"
        ),
        ["Pod that commands have restarted"] = (
            static a => a.WithObservation(static l => l.Pod("consul-1", static p => RestartedInPlace(p, crashes: 0))),
            "Pods",
            CheckResult.Passed,
            "3 of 3 Pods are ready",
            null
        ),
        ["Pod with many restarts after a command"] = (
            static a => a.WithObservation(static l => l.Pod("consul-1", static p => RestartedInPlace(p, crashes: 5))),
            "Pods",
            CheckResult.Warning,
            "keeps exiting (5 times",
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
    };

    public static TheoryData<string> ProblemNames => [.. Problems.Keys];

    [Theory]
    [MemberData(nameof(ProblemNames))]
    public void Each_problem_is_reported_with_the_command_that_fixes_it(string problem) =>
        Problems.AssertReported(problem);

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

    private static ObservedPod Crashing(ObservedPod pod, int restarts)
    {
        DateTimeOffset lastExit = Given.Now.AddMinutes(-1);
        var end = new ContainerTermination(1, "Error", lastExit, TimeSpan.FromMinutes(3));
        return pod with { Restarts = restarts, Containers = [new(pod.Container, true, lastExit, restarts, null, end)] };
    }

    private static ObservedPod RestartedInPlace(ObservedPod pod, int crashes) =>
        Crashing(pod, restarts: 4 + crashes) with
        {
            LastInPlaceRestart = new("run", Given.Now.AddHours(-1), "previous", null, Restarts: 3),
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
}
