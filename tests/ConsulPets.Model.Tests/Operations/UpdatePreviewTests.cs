using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class UpdatePreviewTests : PreviewTest
{
    [Fact]
    public void An_update_plan_pauses_writes_and_replaces_in_the_order_of_Kubernetes()
    {
        ConsulPetPlan plan = OperationPreview.CreatePlan(Update, Observe(), "image a -> b, resources");
        Assert.Equal(
            [
                "pause the rollout of consul",
                "write the Pod template of consul",
                "replace consul-2",
                "replace consul-1",
                "transfer leadership to consul-1",
                "replace consul-0",
            ],
            plan.Steps.Select(static step => $"{step.Action} {step.Target}")
        );
        Assert.Equal("image a -> b, resources", plan.Steps[1].Reason);
        Assert.Equal([1, 1, 0, 0, 1, 0], plan.Steps.Select(static step => step.ToleranceAfter));
    }

    [Fact]
    public void An_update_plan_omits_completed_steps()
    {
        OperationObservation observation = Observe(
            Given
                .Healthy()
                .Workload(static workload => workload with { Partition = 2 })
                .Outdated("consul-0", "consul-1")
        ) with
        {
            TemplateHash = "template-2",
        };
        observation = observation with
        {
            State = Unfinished(OperationKind.Update, observation) with { TemplateHash = "template-2" },
        };
        Assert.Equal(
            ["replace consul-1", "transfer leadership to consul-1", "replace consul-0"],
            Plan(Update, observation)
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_plan_of_a_running_update_includes_the_server_in_progress(bool isStopping)
    {
        OperationObservation observation = Observe(
            Given
                .Healthy()
                .Workload(static workload => workload with { Partition = 1, UpdateRevision = "newer" })
                .Pod("consul-2", static pod => pod with { Revision = "newer" })
                .Pod("consul-1", pod => pod with { Deleting = isStopping })
        );
        observation = observation with
        {
            State = Unfinished(OperationKind.Update, observation) with { TemplateHash = "template-1" },
        };
        OperationRequest operation = Update with { TemplateHash = "template-1" };
        Assert.Equal(
            ["consul-1", "consul-0"],
            OperationPreview
                .CreatePlan(operation, observation)
                .Steps.Select(static step => step.Server)
                .OfType<string>()
        );
    }

    // A server with a bad image is a voter again after it is replaced.
    [Fact]
    public void A_stuck_server_is_replaced_first_and_then_counts_as_a_voter()
    {
        PetSetObservation set = Given
            .Healthy()
            .Unhealthy("consul-1")
            .Pod("consul-1", static pod =>
                pod with
                {
                    Ready = false,
                    Running = false,
                    Phase = "ErrImagePull",
                    PhaseDetail = "no such image",
                }
            );
        ConsulPetStep[] steps =
        [
            .. OperationPreview.CreatePlan(Update, Observe(set)).Steps.Where(static step => step.Action == "replace"),
        ];
        Assert.Equal(["consul-1", "consul-2", "consul-0"], steps.Select(static step => step.Target));
        Assert.Equal("it is not healthy", steps[0].Reason);
        Assert.Equal(
            [(0, 0), (1, 0), (1, 0)],
            steps.Select(static step => (step.ToleranceBefore!.Value, step.ToleranceAfter!.Value))
        );
    }

    [Fact]
    public void An_undo_plan_replaces_only_servers_with_another_revision()
    {
        PetSetObservation set = Given
            .Healthy()
            .Unhealthy("consul-2")
            .Pod("consul-2", static pod => pod with { Ready = false, Running = false, PhaseDetail = "no such image" })
            .Outdated("consul-0", "consul-1");
        Assert.Equal(
            [
                "pause the rollout of consul",
                "write the Pod template of consul",
                "replace consul-2",
                "complete the rollout of consul",
            ],
            Plan(Update with { Kind = OperationKind.Undo, UnhealthyFirst = true }, Observe(set), "old")
        );
    }

    [Theory]
    [InlineData(false, "complete the rollout of cattle")]
    [InlineData(true, null)]
    public void An_update_plan_of_a_DaemonSet_restores_its_strategy(bool onDelete, string? last)
    {
        string[] plan = Plan(
            Update,
            Observe(Given.HealthyDaemonSet("cattle-a", "cattle-b", "cattle-c")) with
            {
                OnDelete = onDelete,
            }
        );
        Assert.Equal(
            ["pause the rollout of cattle", "write the Pod template of cattle", "replace cattle-b", "replace cattle-c"],
            plan[..4]
        );
        Assert.Equal("replace cattle-a", plan[5]);
        Assert.Equal(last, plan.ElementAtOrDefault(6));
    }
}
