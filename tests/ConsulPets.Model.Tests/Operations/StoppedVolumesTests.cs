using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class StoppedVolumesTests
{
    private static OperationObservation Observe(OperationKind kind, int now, int target, double? hours)
    {
        PetSetObservation set = Given.Healthy(Math.Max(now, 1)) with
        {
            Claims =
            [
                .. Enumerable
                    .Range(0, 6)
                    .Select(static ordinal =>
                        Given.Claim($"data-consul-{ordinal}", ordinal) with
                        {
                            Uid = $"claim-{ordinal}",
                        }
                    ),
                Given.Claim("data-consul-3b", 3) with
                {
                    Uid = "pending",
                    Phase = "Pending",
                },
            ],
        };
        set =
            now > 0
                ? set
                : set.Workload(static workload => workload with { Replicas = 0 }) with
                {
                    Pods = [],
                    Consul = null,
                };
        var observation = Given.Observation(set);
        return observation with
        {
            State = Given.State(kind, observation.Shape, now, target, "earlier") with
            {
                LeavesOnTerminate = true,
                StoppedAt = hours is { } age ? set.ObservedAt.AddHours(-age) : null,
            },
        };
    }

    /// <summary>A state from an earlier version does not contain the time.</summary>
    [Theory]
    [InlineData(OperationKind.Resume, 0, 3, 192.0, "data-consul-0, data-consul-1, data-consul-2")]
    [InlineData(OperationKind.Resume, 0, 3, 5.0, "data-consul-0, data-consul-1, data-consul-2")]
    [InlineData(OperationKind.Resume, 0, 3, null, "data-consul-0, data-consul-1, data-consul-2")]
    [InlineData(OperationKind.Resume, 0, 3, 3.0, null)]
    [InlineData(OperationKind.Resize, 3, 5, null, "data-consul-3, data-consul-4")]
    internal void Consul_is_made_to_accept_old_volumes_once_before_its_servers_start(
        OperationKind kind,
        int now,
        int target,
        double? hours,
        string? claims
    )
    {
        var request = Given.Request(kind) with { Replicas = target };
        OperationObservation observation = Observe(kind, now, target, hours);
        OperationStep step = OperationPlanner.Decide(request, observation).Step!;
        if (claims is not null)
        {
            Assert.Equal((OperationStepKind.AcceptVolumes, claims), (step.Kind, step.Target));
            Assert.Equal(observation.Shape, step.State!.WrittenShape);
            step = OperationPlanner.Decide(request, observation with { State = step.State }).Step!;
        }

        Assert.Equal((OperationStepKind.SetReplicas, now + 1), (step.Kind, step.Number));
    }

    /// <summary>Consul crashes on old data if somebody starts its server with kubectl.</summary>
    [Theory]
    [InlineData(OperationKind.Resize)]
    [InlineData(OperationKind.Restart)]
    internal void Consul_is_made_to_accept_the_volume_of_a_crashing_server(OperationKind kind)
    {
        PetSetObservation set = Given
            .Healthy()
            .Pod("consul-1", static pod =>
                pod with
                {
                    Running = false,
                    Ready = false,
                    Restarts = 1,
                    Phase = "CrashLoopBackOff",
                    PhaseDetail = "back-off",
                    DataClaim = "data-consul-1",
                }
            );
        var observation = new OperationObservation { Set = set, TemplateHash = "template-1" };
        observation = observation with
        {
            State = Given.State(kind, observation.Shape, from: 3, to: 3) with
            {
                NamedServers = kind == OperationKind.Restart ? ["consul-1"] : null,
                InitialPods = [set.Pods[1].Uid],
            },
        };
        var request = Given.Request(kind) with { Replicas = 3, NamedServers = observation.State!.NamedServers };
        OperationStep step = OperationPlanner.Decide(request, observation).Step!;
        Assert.Equal((OperationStepKind.AcceptVolumes, "data-consul-1"), (step.Kind, step.Target));
        Assert.NotEqual(
            OperationStepKind.AcceptVolumes,
            OperationPlanner.Decide(request, observation with { State = step.State }).Step?.Kind
        );
    }

    /// <summary>The log of such a server advises to delete the data.</summary>
    [Theory]
    [InlineData(1, 60, "hashicorp/consul:1.22.0", true)]
    [InlineData(1, 74, "acme/discovery:7", true)]
    [InlineData(1, 5, "hashicorp/consul:1.22.0", false)]
    [InlineData(1, 300, "hashicorp/consul:1.22.0", false)]
    [InlineData(137, 60, "hashicorp/consul:1.22.0", false)]
    [InlineData(1, 60, "hashicorp/consul:1.15.2", false)]
    public void A_server_that_refuses_its_data_exits_after_a_minute(
        int code,
        int seconds,
        string image,
        bool refuses
    ) => Assert.Equal(refuses, StoppedVolumes.IsRefusingOldData(Refusing(image, code, seconds)));

    /// <summary>It runs for a minute at a time, and then looks like a server that others can depend on.</summary>
    [Fact]
    public void Servers_that_refuse_their_data_restart_without_a_leader()
    {
        PetSetObservation set = Given.Healthy().NoConsul();
        set = set with
        {
            Pods =
            [
                .. set.Pods.Select(pod =>
                    Refusing(pod.Image, 1, 60) with
                    {
                        Name = pod.Name,
                        Uid = pod.Uid,
                        DataClaim = pod.DataClaim,
                    }
                ),
            ],
        };
        var request = Given.Request(OperationKind.Restart) with { NamedServers = ["consul-0", "consul-1", "consul-2"] };
        var observation = new OperationObservation { Set = set, TemplateHash = "template-1" };
        var steps = new List<OperationStep>();
        while (steps.Count < 3)
        {
            OperationStep step = OperationPlanner.Decide(request, observation).Step!;
            steps.Add(step);
            observation = observation with { State = step.State ?? observation.State };
        }

        Assert.Equal(
            [OperationStepKind.AnnotateOperation, OperationStepKind.AcceptVolumes, OperationStepKind.DeletePod],
            steps.Select(static step => step.Kind)
        );

        // Without ready Pods, a disruption budget forbids to evict a container that runs.
        Assert.True(steps[^1].IgnoresDisruptionBudget);
    }

    private static ObservedPod Refusing(string image, int code, int seconds) =>
        Given.Pod("consul-1") with
        {
            Image = image,
            Ready = false,
            Restarts = 1,
            LastExit = new ContainerExit(code, TimeSpan.FromSeconds(seconds)),
        };

    [Fact]
    public void A_suspend_records_when_the_servers_stopped_and_a_resume_keeps_it()
    {
        OperationObservation observation = Observe(OperationKind.Suspend, 3, 0, 200) with { State = null };
        OperationState suspended = OperationPlanner
            .Decide(Given.Request(OperationKind.Suspend), observation)
            .Step!.State!;
        Assert.Equal(observation.Set.ObservedAt, suspended.StoppedAt);

        OperationObservation stopped = Observe(OperationKind.Suspend, 0, 0, 200);
        stopped = stopped with { State = stopped.State! with { FromReplicas = 3 } };
        OperationState resumed = OperationPlanner.Decide(Given.Request(OperationKind.Resume), stopped).Step!.State!;
        Assert.Equal(stopped.State!.StoppedAt, resumed.StoppedAt);
    }

    [Fact]
    public void First_server_that_refuses_its_data_casts_doubt_on_the_recorded_time()
    {
        OperationObservation observation = Observe(OperationKind.Resume, 2, 3, 1);
        observation = observation with
        {
            Set = observation.Set.Pod("consul-1", static _ => Refusing("hashicorp/consul:1.22.0", 1, 60)),
        };
        OperationStep step = OperationPlanner.Decide(Given.Request(OperationKind.Resume), observation).Step!;
        Assert.Equal(
            (OperationStepKind.AcceptVolumes, "data-consul-1", null),
            (step.Kind, step.Target, step.State!.StoppedAt)
        );
    }
}
