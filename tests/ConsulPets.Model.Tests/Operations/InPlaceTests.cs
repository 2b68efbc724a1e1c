using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class InPlaceTests
{
    private static readonly string[] Names = ["consul-0", "consul-1", "consul-2"];
    private static readonly OperationRequest Update = Given.Request(OperationKind.Update) with
    {
        TemplateHash = "template-2",
        InPlace = true,
    };

    [Fact]
    public void First_server_leads_until_the_others_have_the_new_image()
    {
        PetSetObservation set = Given
            .Healthy()
            .Consul(static consul =>
                consul with
                {
                    Peers = [.. Names.Select(static name => Given.Peer(name, leader: name == "consul-1"))],
                }
            );
        Assert.Equal(
            [
                "pause the rollout of consul",
                "write the Pod template of consul",
                "turn CleanupDeadServers off for consul",
                "change the image inside consul-2",
                "transfer leadership to consul-0",
                "change the image inside consul-1",
                "transfer leadership to consul-1",
                "change the image inside consul-0",
                "turn CleanupDeadServers on for consul",
            ],
            OperationPreview
                .CreatePlan(Update, Observation(set))
                .Steps.Select(static step => $"{step.Action} {step.Target}")
        );
    }

    [Theory]
    [InlineData(3, 1, "it cannot transfer leadership")]
    [InlineData(2, 2, "the other servers keep quorum only if this server leaves Raft")]
    [InlineData(1, 0, "")]
    public void Plan_says_why_a_server_gets_a_new_Pod(int size, int replaced, string reason)
    {
        ConsulPetStep[] steps =
        [
            .. OperationPreview
                .CreatePlan(Update, Observation(Given.Healthy(size)) with { CanTransferLeadership = false })
                .Steps.Where(static step => step.Action == "replace"),
        ];
        Assert.Equal(replaced, steps.Length);
        Assert.All(steps, step =>
            Assert.EndsWith($"in a new Pod because {reason}", step.Reason, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData(3, false, "with a restart inside the Pod", true)]
    [InlineData(3, true, "with a new Pod", true)]
    [InlineData(1, false, "with a restart inside the Pod", false)]
    public void Plan_says_if_the_method_depends_on_the_mesh(int size, bool isChanging, string method, bool depends)
    {
        string notes = DescribeMethodsWithMesh(size, isChanging);

        Assert.Contains(method, notes, StringComparison.Ordinal);
        Assert.Equal(depends, notes.Contains("the method can differ", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(1, false)]
    public void Plan_names_other_servers_only_if_there_are_any(int size, bool hasOthers) =>
        Assert.Equal(hasOthers, DescribeMethodsWithMesh(size).Contains("other servers", StringComparison.Ordinal));

    private static string DescribeMethodsWithMesh(int size, bool isChanging = false)
    {
        OperationObservation observation = Observation(Given.Healthy(size)) with
        {
            DataComparison = new()
            {
                ComparedServers = Names,
                HasMeshData = true,
                MeshIsChanging = isChanging,
            },
            LeavesOnTerminate = isChanging ? true : null,
        };
        return string.Join('\n', OperationPreview.CreatePlan(Update, observation).UpdateMethods);
    }

    [Theory]
    [InlineData("first", "old", true, false)]
    [InlineData("second", "old", true, false)]
    [InlineData("second", "new", false, false)]
    [InlineData("second", "new", true, true)]
    public void Server_is_back_when_a_new_container_with_the_new_image_follows_the_leader(
        string container,
        string image,
        bool follows,
        bool isBack
    )
    {
        PetSetObservation set = Given
            .Healthy()
            .Pod("consul-2", pod =>
                pod with
                {
                    ContainerId = container,
                    StartedImage = image,
                    LastInPlaceRestart = new("run", Given.Now.AddSeconds(-3), "first", "old", 0),
                }
            );
        var view = new OperationView(Update, Observation(set) with { CaughtUpServers = follows ? Names : [] });
        Assert.Equal(
            isBack ? null : PreconditionKind.InPlace,
            OperationPreconditions.Check(view, ServerChange.Continue)?.ToDecision(view).Precondition
        );
    }

    [Theory]
    [InlineData("leader", 50, 3, true)]
    [InlineData("leader", 49, 3, false)]
    [InlineData("leader", 50, 2, false)]
    [InlineData(null, 50, 3, false)]
    public void Server_follows_if_it_knows_the_leader_the_log_and_all_voters(
        string? leader,
        long index,
        int alive,
        bool follows
    )
    {
        PetSetObservation set = Given.Healthy().Consul(static consul => consul with { LeaderAddress = "leader" }) with
        {
            Servers =
            [
                GivenServers.Survivor("consul-0", 50, 2, Names),
                GivenServers.Survivor("consul-2", index, 2, Names[..alive]) with
                {
                    Leader = leader,
                },
            ],
        };
        Assert.Equal(follows, InPlaceRestartPrecondition.FindCaughtUpServers(set, set).Contains("consul-2"));
        Assert.Empty(
            InPlaceRestartPrecondition.FindCaughtUpServers(
                set,
                set.Pod("consul-2", static pod => pod with { ContainerId = "crashed again" })
            )
        );
    }

    [Fact]
    public void Node_that_cannot_run_the_image_outweighs_the_others()
    {
        (ImageCheck full, ImageCheck good, ImageCheck wrong) = (
            new(null, "no room", IsConclusive: false),
            new("1.22.0"),
            new(null, "exec format error")
        );
        Assert.Equal(wrong, ImageRules.GetWorstResult([full, good, wrong]));
        Assert.Equal(good, ImageRules.GetWorstResult([full, good]));
    }

    [Fact]
    public void Run_that_ends_early_restores_Autopilot_and_lowers_the_partition()
    {
        OperationObservation observation = AfterFirstServer();
        Assert.Equal(
            OperationStepKind.ResumeCleanup,
            OperationPlanner.FindCancellationStep(Update, observation with { Autopilot = new(2, TimeSpan.Zero) })?.Kind
        );
        Assert.Equal(2, OperationPlanner.FindCancellationStep(Update, observation)?.State?.WrittenShape.Partition);

        observation = observation with { CountedAsUpdated = 0 };
        OperationState returned = OperationPlanner.FindCancellationStep(Update, observation)!.State!;
        Assert.False(returned.OriginalSettings.CleanupDeadServers);
        Assert.Null(OperationPlanner.FindCancellationStep(Update, observation with { State = returned }));
    }

    [Fact]
    public void Image_whose_probe_fails_reaches_one_server_and_is_rolled_back()
    {
        OperationObservation observation = AfterFirstServer();
        var view = new OperationView(Update, observation);
        Blocker? blocker = OperationPreconditions.Check(view, ServerChange.Replace, observation.Set.Pods[1]);
        Assert.Equal(PreconditionKind.Pods, Assert.IsType<Blocker.Waiting>(blocker).Precondition);
        observation = observation with
        {
            Set = observation.Set.Workload(static set => set with { UpdateRevision = "new" }),
            State = observation.State! with { Kind = OperationKind.Undo },
        };
        Assert.Equal(
            OperationStepKind.PauseCleanup,
            OperationPlanner.Decide(Update with { Kind = OperationKind.Undo }, observation).Step?.Kind
        );
    }

    [Fact]
    public void Restart_in_place_after_a_minute_is_not_taken_for_refused_data()
    {
        ObservedPod pod = Given.Pod("consul-0") with
        {
            Ready = false,
            Restarts = 1,
            LastExit = new(1, TimeSpan.FromSeconds(65)),
        };
        Assert.True(StoppedVolumes.IsRefusingOldData(pod));
        Assert.False(
            StoppedVolumes.IsRefusingOldData(pod with { LastInPlaceRestart = new("run", Given.Now, "first", null, 0) })
        );
    }

    private static OperationObservation AfterFirstServer()
    {
        PetSetObservation set = Given
            .Healthy()
            .Workload(static set => set with { Partition = 3, UpdateRevision = "newer" })
            .Pod("consul-2", static pod =>
                pod with
                {
                    Revision = "newer",
                    Ready = false,
                    LastInPlaceRestart = new("run", Given.Now, "first", null, 0),
                }
            );
        OperationObservation observation = Observation(set) with
        {
            TemplateHash = "template-2",
            CaughtUpServers = Names,
        };
        return observation with
        {
            State = InitialState.Create(new OperationView(Update, observation), observation.Shape) with
            {
                OriginalSettings = new(CleanupDeadServers: true),
            },
        };
    }

    private static OperationObservation Observation(PetSetObservation set) =>
        Given.Observation(set) with
        {
            Autopilot = new AutopilotSettings(2, TimeSpan.FromSeconds(10)) { CleanupDeadServers = true },
            Updates = set.Pods.ToDictionary(
                static pod => pod.Uid,
                static _ => new ServerUpdate([UpdateMethods.GetRequirement(new(SetupKey.Image, "a", "b"), null)])
            ),
        };
}
