using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class RollbackRevisionTests
{
    private const string Now = "template-now";

    private static readonly ObservedRevision[] Kept =
    [
        new("first", "first", 1),
        new("second", "second", 2),
        new("new", "new", 3),
    ];

    private static OperationState State(OperationKind kind, string template) =>
        new()
        {
            Kind = kind,
            Run = "run",
            WrittenShape = new WorkloadShape(3, 3, false, Now),
            TemplateHash = template,
        };

    // The set's latest revision is "new". The second value contains each Pod's revision, with "!" if the Pod is not
    // ready.
    public static TheoryData<string, string, string?, string?, long?, string?> Cases =>
        new()
        {
            { "all servers run the latest revision", "new new new", null, null, null, "second" },
            { "an update is running", "second second new!", "Update", Now, null, "second" },
            { "an update has replaced no server yet", "second second second", "Update", Now, null, "second" },
            { "a correction has failed too", "first first second!", "Update", Now, null, "first" },
            { "an update is half complete", "first new new", "Update", Now, null, "first" },
            {
                "an update has not written its template",
                "second second second",
                "Update",
                "template-other",
                null,
                null
            },
            { "an undo has written its template", "second new new", "Undo", Now, null, null },
            { "an undo has not written its template", "second second new!", "Undo", "template-other", null, "second" },
            { "a revision is specified", "new new new", null, null, 1, "first" },
            { "an undo with a specified revision has written its template", "new new new", "Undo", Now, 17, null },
            { "Kubernetes runs an update", "second second new!", null, null, null, "second" },
        };

    [Theory]
    [MemberData(nameof(Cases))]
    public void An_undo_returns_to_the_last_working_revision(
        string what,
        string pods,
        string? kind,
        string? template,
        long? number,
        string? chosen
    )
    {
        string[] revisions = pods.Split(' ');
        PetSetObservation observation = Given.Healthy();
        observation = observation with
        {
            Pods =
            [
                .. observation.Pods.Select(
                    (pod, n) => pod with { Revision = revisions[n].TrimEnd('!'), Ready = !revisions[n].EndsWith('!') }
                ),
            ],
        };
        (ObservedRevision? revision, PlanRefusal? refusal) = RollbackRevision.Choose(
            observation,
            kind is null ? null : State(Enum.Parse<OperationKind>(kind), template!),
            Now,
            Kept,
            number
        );
        Assert.Null(refusal);
        Assert.Equal((what, chosen), (what, revision?.Name));
    }

    [Fact]
    public void A_template_that_another_client_wrote_during_an_update_is_not_kept()
    {
        OperationState update = State(OperationKind.Update, "template-update") with
        {
            WrittenShape = new WorkloadShape(3, 3, false, "template-update"),
        };
        PetSetObservation observation = Given.Healthy();
        observation = observation with
        {
            Pods = [.. observation.Pods.Select(static pod => pod with { Revision = "first" })],
        };
        Assert.Equal("first", RollbackRevision.Choose(observation, update, Now, Kept, null).Revision?.Name);
    }

    [Fact]
    public void An_undo_without_a_matching_revision_is_refused()
    {
        (ObservedRevision? none, PlanRefusal? refusal) = RollbackRevision.Choose(
            Given.Healthy(),
            null,
            Now,
            [Kept[2]],
            null
        );
        Assert.Equal((null, ErrorId.RevisionNotFound), (none, refusal?.ErrorId));
        (none, refusal) = RollbackRevision.Choose(Given.Healthy(), null, Now, Kept, 9);
        Assert.Equal((null, ErrorId.RevisionNotFound), (none, refusal?.ErrorId));
        Assert.Contains("revisions: 1, 2, 3", refusal!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_latest_revision_of_a_DaemonSet_has_the_highest_number()
    {
        PetSetObservation observation = Given.HealthyDaemonSet("cattle-a", "cattle-b", "cattle-c");
        observation = observation with
        {
            Pods =
            [
                .. observation.Pods.Select(static (pod, n) => pod with { Revision = n == 0 ? "hash-3" : "hash-1" }),
            ],
        };
        ObservedRevision[] kept =
        [
            new("cattle-hash-1", "hash-1", 1),
            new("cattle-hash-2", "hash-2", 2),
            new("cattle-hash-3", "hash-3", 3),
        ];
        Assert.Equal("cattle-hash-1", RollbackRevision.Choose(observation, null, Now, kept, null).Revision?.Name);
        observation = observation with
        {
            Pods = [.. observation.Pods.Select(static pod => pod with { Revision = "hash-3" })],
        };
        Assert.Equal("cattle-hash-2", RollbackRevision.Choose(observation, null, Now, kept, null).Revision?.Name);
    }
}
