using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public sealed class RevisionHistoryTests
{
    // Each letter is a template, in the order in which the set got them. A question mark is a place that the stored
    // revisions cannot show.
    [Theory]
    [InlineData("abc", "abc")]
    [InlineData("aba", "aba")]
    [InlineData("abcb", "abcb")]
    [InlineData("abab", "abab")]
    [InlineData("abcbdb", "abcbdb")]
    [InlineData("abacada", "abacada")]
    [InlineData("ababa", "???ba")]
    public void Gaps_in_the_numbers_show_what_really_ran(string templates, string shown)
    {
        var history = new RevisionHistory(Stored(templates));

        Assert.Equal(
            shown,
            string.Concat(
                Enumerable
                    .Range(1, templates.Length)
                    .Select(number => history.FindByNumber(number)?.Revision.Name ?? "?")
            )
        );
    }

    [Fact]
    public void Adoption_by_a_new_StatefulSet_is_no_return()
    {
        StoredRevision[] stored =
        [
            .. Stored("abc").Skip(1).Select(static revision => revision with { Written = Given.Now.AddDays(1) }),
        ];

        Assert.Equal(stored[1].Created, new RevisionHistory(stored).GetRolloutTime(stored[1]));
    }

    [Theory]
    [InlineData(false, "old", "earlier,new")]
    [InlineData(false, "new", "earlier")]
    [InlineData(true, "old", "earlier")]
    public void Revision_is_recorded_if_it_is_replaced_before_all_servers_run_it(
        bool isRolledOut,
        string revision,
        string recorded
    )
    {
        PetSetObservation set = Given
            .Healthy()
            .Pod("consul-0", pod => pod with { Revision = revision })
            .Workload(workload =>
                workload with
                {
                    IsRolledOut = isRolledOut,
                    IncompleteRevisions = ["new", "earlier"],
                }
            );

        Assert.Equal(recorded, string.Join(',', RevisionHistory.GetIncompleteAfterChange(set)));
    }

    [Fact]
    public void Revision_is_recorded_before_the_controller_has_seen_the_pause()
    {
        PetSetObservation set = Given
            .Healthy()
            .Pod("consul-0", static pod => pod with { Ready = false })
            .Workload(static workload => workload with { IsRolledOut = false, ControllerIsCurrent = false });

        Assert.Equal(["new"], RevisionHistory.GetIncompleteAfterChange(set));
    }

    [Fact]
    public void Revision_is_recorded_if_the_last_Pod_of_its_rollout_was_never_created()
    {
        PetSetObservation set = Given.Healthy().Workload(static workload => workload with { IsRolledOut = false });

        Assert.Equal(["new"], RevisionHistory.GetIncompleteAfterChange(set with { Pods = [.. set.Pods.Skip(1)] }));
    }

    [Fact]
    public void Revision_that_ran_with_OnDelete_is_not_recorded_if_a_Pod_is_missing_later()
    {
        var paused = new OperationState
        {
            Kind = OperationKind.Update,
            Run = "run",
            WrittenShape = new(3, 3, false, "hash"),
            OriginalSettings = new(OnDelete: true),
        };
        PetSetObservation set = Given
            .Healthy()
            .Workload(workload => workload with { IsRolledOut = false, Operation = paused });

        Assert.Empty(RevisionHistory.GetIncompleteAfterChange(set with { Pods = [.. set.Pods.Skip(1)] }));
    }

    [Theory]
    [InlineData(-10, true)]
    [InlineData(10, false)]
    public void Server_that_is_older_than_a_revision_proves_that_it_was_never_completed(int minutes, bool isProven)
    {
        ObservedPod pod = Given.Pod("consul-0") with
        {
            Containers = [new("consul", true, Given.Now.AddMinutes(minutes), 0, null, null)],
        };

        Assert.Equal(
            isProven,
            new RevisionHistory(Stored("ab")).WasNeverCompleted(Stored("ab")[1], Given.StatefulSet(), [pod])
        );
    }

    [Fact]
    public void Revision_after_the_last_complete_rollout_was_never_completed() =>
        Assert.True(
            new RevisionHistory(Stored("abc")).WasNeverCompleted(
                Stored("abc")[1],
                Given.StatefulSet() with
                {
                    CompletedRevision = "a",
                },
                []
            )
        );

    private static StoredRevision[] Stored(string templates) =>
        [
            .. templates
                .Distinct()
                .Select(name => new StoredRevision(
                    new($"{name}", $"{name}", templates.LastIndexOf(name) + 1),
                    Given.Now.AddMinutes(templates.IndexOf(name, StringComparison.Ordinal)),
                    Given.Now.AddMinutes(templates.LastIndexOf(name))
                ))
                .OrderBy(static revision => revision.Number),
        ];
}
