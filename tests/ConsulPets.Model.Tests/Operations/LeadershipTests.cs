using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class LeadershipTests
{
    // The first servers still have another tag than the template's 1.21.4.
    internal static OperationDecision Next(
        PetSetObservation set,
        int pending,
        string tag = "1.20.6",
        OperationKind kind = OperationKind.Update,
        bool canTransfer = true,
        string? canary = null
    )
    {
        ObservedPod[] old =
        [
            .. set.Pods.Take(pending).Select(pod => pod with { Revision = "old", Image = $"hashicorp/consul:{tag}" }),
        ];
        OperationObservation observation = Given.Observation(
            set with
            {
                Pods = [.. old, .. set.Pods.Skip(pending)],
                Workload = set.Workload with { Partition = pending },
            }
        );
        OperationState state = Given.State(kind, observation.Shape) with
        {
            TemplateHash = observation.TemplateHash,
            InitialPods = [.. old.Select(static pod => pod.Uid)],
        };
        return OperationPlanner.Decide(
            Given.Request(kind) with
            {
                TemplateHash = observation.TemplateHash,
                StopAfter = canary,
            },
            observation with
            {
                State = state,
                CanTransferLeadership = canTransfer,
            }
        );
    }

    internal static string Text(OperationDecision decision) =>
        decision.Step is { } step ? $"{step.Action} {step.Target}" : decision.Message;

    [Theory]
    [InlineData(OperationKind.Update, "1.20.6", 2, 0, "replace consul-1")]
    [InlineData(OperationKind.Update, "1.20.6", 2, 1, "transfer leadership to consul-0")]
    [InlineData(OperationKind.Update, "1.20.6", 2, 2, "transfer leadership to consul-0")]
    [InlineData(OperationKind.Update, "1.20.6", 1, 2, "replace consul-0")]
    [InlineData(OperationKind.Update, "1.21.4", 2, 1, "transfer leadership to consul-2")]
    [InlineData(OperationKind.Update, "1.21.4", 2, 2, "replace consul-1")]
    [InlineData(OperationKind.Update, "1.21", 2, 0, "transfer leadership to consul-2")]
    [InlineData(OperationKind.Undo, "1.22.0", 2, 0, "transfer leadership to consul-2")]
    [InlineData(OperationKind.Undo, "1.22.0", 2, 2, "replace consul-1")]
    [InlineData(OperationKind.Undo, "latest", 2, 0, "transfer leadership to consul-2")]
    [InlineData(OperationKind.Undo, "1.20.6", 2, 2, "transfer leadership to consul-0")]
    internal void Older_version_leads_while_images_differ(
        OperationKind kind,
        string tag,
        int pending,
        int leader,
        string step
    ) => Assert.Equal(step, Text(Next(Given.Healthy().LedBy($"consul-{leader}"), pending, tag, kind)));

    // The template has 1.21.4. Only consul-2 has the whole change.
    [Theory]
    [InlineData("1.21.4", "consul-1")]
    [InlineData("1.22.0", "consul-2")]
    public void Oldest_version_leads_if_the_remaining_servers_differ(string tag, string leader)
    {
        OperationView view = GivenRollout
            .FirstUpdated.Pod("consul-0", static pod => pod with { Image = "hashicorp/consul:1.20.6" })
            .Pod("consul-1", pod => pod with { Image = $"hashicorp/consul:{tag}" })
            .LedBy(leader)
            .View()
            .Observed(static observation => observation with { CanTransferLeadership = true });

        Blocker? blocker = Leadership.CheckOlderVersionLeads(view, view.Pod("consul-1"));

        Assert.Equal("consul-0", Assert.IsType<Blocker.WrongLeader>(blocker).Successor.Name);
    }

    [Fact]
    public void Leadership_returns_in_a_DaemonSet() =>
        Assert.Equal(
            "transfer leadership to cattle-b",
            Text(Next(Given.HealthyDaemonSet("cattle-a", "cattle-b", "cattle-c").LedBy("cattle-c"), 2))
        );

    [Fact]
    public void Canary_does_not_lead_when_the_update_stops() =>
        Assert.Equal(
            "transfer leadership to consul-0",
            Text(Next(Given.Healthy().LedBy("consul-2"), 2, canary: "consul-2"))
        );

    [Fact]
    public void Update_continues_if_leadership_cannot_return() =>
        Assert.Equal("replace consul-1", Text(Next(Given.Healthy().LedBy("consul-2"), 2, canTransfer: false)));

    [Theory]
    [InlineData("1.21.0", "1.21.0-ubi", "1.21.4", true)]
    [InlineData("1.21", "1.21-ubi", "1.21.4", false)]
    [InlineData("1.21.4", "1.21.4", "1.21.5", false)]
    public void Version_stays_only_if_the_full_tags_and_the_builds_agree(
        string tag,
        string newTag,
        string build,
        bool stays
    )
    {
        PetSetObservation set = Given
            .Healthy()
            .Workload(workload => workload with { Image = $"hashicorp/consul:{newTag}" })
            .Member("consul-2", member => member.Tagged("build", $"{build}:abcdef"));
        set = set with { Pods = [.. set.Pods.Select(pod => pod with { Image = $"hashicorp/consul:{tag}" })] };

        Assert.Equal(stays, Leadership.KeepsVersion(set.View()));
    }

    [Fact]
    public void Reported_version_decides_if_the_images_have_the_same_name()
    {
        PetSetObservation set = Given
            .Healthy()
            .LedBy("consul-1")
            .Member("consul-2", static member => member.Tagged("build", "1.22.0:abc"));
        Assert.Equal("transfer leadership to consul-0", Text(Next(set, 2, "1.21.4")));
    }
}
