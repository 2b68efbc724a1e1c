using ConsulPets.Diagnostics;

namespace ConsulPets.Model.Tests.Diagnostics;

public class CheckEvidenceTests
{
    private static readonly EvidenceKey<string> Weather = new("the weather");
    private static readonly ObservedFailure Lost = new(ErrorId.ConnectionLost, "The line is dead.", "Retry.");

    [Fact]
    public void Check_that_throws_is_unknown_and_the_others_keep_their_results()
    {
        CheckInput healthy = CheckInput.Healthy();
        CheckInput broken = healthy.Budgets([null!]);

        IReadOnlyList<ConsulPetSetCheck> checks = PetSetChecks.Run(broken.Observation, broken.Evidence);

        Assert.Matches("^Budget: Unknown: .*error in ConsulPets.*NullReferenceException", $"{checks[0]}");
        Assert.Equal(
            healthy.Run().Where(static check => check.Name != "Budget").Select(static check => $"{check}"),
            checks.Skip(1).Select(static check => $"{check}")
        );
        Assert.False(PetSetChecks.IsSuccess(checks));
    }

    [Fact]
    public void Check_ends_with_the_reason_if_a_value_that_it_needs_was_not_read()
    {
        CheckVerdict verdict = Run(Lost, static subject => CheckVerdict.Passed(subject.Get(Weather)));

        Assert.Equal(CheckResult.Unknown, verdict.Result);
        Assert.Equal("Cannot read the weather. The line is dead.", verdict.Detail);
        Assert.Null(verdict.Defect);
    }

    [Fact]
    public void Check_is_skipped_if_only_a_permission_is_missing()
    {
        CheckVerdict verdict = Run(CheckInput.Forbidden, static subject => CheckVerdict.Passed(subject.Get(Weather)));

        Assert.Equal(CheckResult.Skipped, verdict.Result);
        Assert.StartsWith("Cannot read the weather. Ask for the right", verdict.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Check_that_ignores_a_failed_read_names_it_with_the_reason()
    {
        CheckVerdict verdict = Run(Lost, static subject =>
            CheckVerdict.Passed(subject.Read(Weather).IfRead() ?? "No rain.")
        );

        Assert.Equal("No rain. Not checked: the weather (The line is dead).", verdict.Detail);
    }

    [Fact]
    public void Failed_read_is_named_only_once()
    {
        CheckVerdict verdict = Run(Lost, static subject =>
            CheckVerdict.Passed("It is day.").NameUnread("whether it rains", subject.Read(Weather))
        );

        Assert.Equal("It is day. Not checked: whether it rains.", verdict.Detail);
    }

    [Fact]
    public void Failed_read_of_one_check_does_not_concern_another()
    {
        CheckInput input = CheckInput.Healthy().NoNodes();

        Assert.Contains("Not checked", input["Spread"].Detail, StringComparison.Ordinal);
        Assert.DoesNotContain("Not checked", input["Quorum"].Detail, StringComparison.Ordinal);
    }

    private static CheckVerdict Run(ObservedFailure failure, Func<CheckSubject, CheckVerdict> check)
    {
        CollectedEvidence evidence = CollectedEvidence.Empty.WithResult(Weather, new(failure));
        return new CheckSubject(CheckInput.Healthy().Observation, evidence).Run(check);
    }
}
