using ConsulPets.Model.Tests.Observing;
using ConsulPets.Snapshots;

namespace ConsulPets.Model.Tests.Snapshots;

public class RestoreOutcomeTests
{
    private static readonly RestoreRequest Request = new(
        "old.snap",
        new(),
        "previous.snap",
        Force: false,
        SkipTest: true
    );
    private static readonly RestoreState State = new()
    {
        Run = Request.Run,
        File = "old.snap",
        Snapshot = "1",
        Previous = "previous.snap",
    };

    [Theory]
    [InlineData(null, false, "was not replaced.")]
    [InlineData(RestoreStep.Save, false, "was not replaced.")]
    [InlineData(RestoreStep.Record, false, "was not replaced. To clean up")]
    [InlineData(RestoreStep.Restore, false, "may have been replaced")]
    [InlineData(RestoreStep.Restore, true, "was replaced")]
    [InlineData(RestoreStep.Compare, false, "was replaced")]
    [InlineData(RestoreStep.Cancel, true, "was not replaced")]
    internal void Stopped_restore_knows_whether_the_data_was_replaced(
        RestoreStep? last,
        bool isConfirmed,
        string expected
    ) =>
        Assert.StartsWith(
            $"The data {expected}",
            new RestoreProgress { LastStep = last, IsConfirmed = isConfirmed }.Outcome,
            StringComparison.Ordinal
        );

    [Fact]
    public void Unknown_token_ends_a_confirmed_restore_within_seconds()
    {
        PetSetObservation set = Given.Healthy() with
        {
            Consul = null,
            ConsulFailure = new(ErrorId.TokenNotYetValid, "Consul does not know the token.", "Wait."),
        };
        var observation = new RestoreObservation { Set = set, State = State };
        var progress = new RestoreProgress
        {
            KnownState = State,
            ExecutedSteps = [RestoreStep.Restore],
            IsConfirmed = true,
        };
        progress = progress.WithDecision(observation, RestorePlanner.Decide(Request, progress, observation));

        PlanRefusal refusal = RestorePlanner
            .Decide(
                Request,
                progress,
                observation with
                {
                    Set = set with { ObservedAt = set.ObservedAt.AddSeconds(3) },
                }
            )
            .Refusal!;

        Assert.Equal(ErrorId.TokenNotRestored, refusal.ErrorId);
        Assert.StartsWith("The data of 'consul' is restored", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1.8.7", "only in 7 steps: 1.10.12")]
    [InlineData("1.21.4", "a supported upgrade")]
    [InlineData("1.22.7", "^$")]
    public void Restore_into_a_newer_version_follows_the_table_of_upgrades(string saved, string expected)
    {
        PetSetObservation set = Given.Healthy();
        set = set with
        {
            Consul = set.Consul! with
            {
                Members =
                [
                    .. set.Consul.Members.Select(static member =>
                        member with
                        {
                            Tags = new Dictionary<string, string>(member.Tags) { ["build"] = "1.22.7" },
                        }
                    ),
                ],
            },
        };
        Assert.Matches(
            expected,
            RestoreRules.DescribeVersionGap(new() { ConsulVersion = Version.Parse(saved) }, set) ?? string.Empty
        );
    }
}
