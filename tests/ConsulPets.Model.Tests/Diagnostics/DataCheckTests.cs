using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>consul-0 leads. The missing write has the index 20.</summary>
public class DataCheckTests
{
    private static readonly DataItem Intention = new("service-intentions", "db");

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Equal_servers_pass(int servers) =>
        Assert.Equal(CheckResult.Passed, Run(Survey(servers), Given.Healthy(servers)).Result);

    [Theory]
    [InlineData(19, "Restart-ConsulPet consul-2 ")]
    [InlineData(20, "Reset-ConsulPet consul-2 ")]
    public void Server_is_reset_only_if_its_snapshot_has_the_difference(int snapshot, string fix)
    {
        ConsulPetSetCheck check = Run(Survey(3, snapshot, "consul-2"));
        Assert.Equal((CheckResult.Failed, "consul-2"), (check.Result, check.Target.Single()));
        Assert.StartsWith(
            "consul-2 lacks the current version of service-intentions 'db'.",
            check.Detail,
            StringComparison.Ordinal
        );
        Assert.StartsWith(fix, check.Fix, StringComparison.Ordinal);
    }

    [Fact]
    public void Leader_is_cured_first_because_the_others_copy_its_data()
    {
        PetSetObservation set = Given
            .Healthy(5)
            .Peer("consul-0", static peer => peer with { IsLeader = false })
            .Peer("consul-3", static peer => peer with { IsLeader = true });
        Assert.StartsWith(
            "Reset-ConsulPet consul-3 ",
            Run(Survey(5, 20, "consul-1", "consul-3"), set).Fix,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(3, 19, "Restart-ConsulPet consul-2, consul-0, consul-1 ")]
    [InlineData(3, 20, "Restart-ConsulPet consul-2 ")]
    [InlineData(4, 20, null)]
    public void Nothing_is_deleted_unless_a_majority_has_all_data(int servers, int snapshot, string? fix)
    {
        ConsulPetSetCheck check = Run(Survey(servers, snapshot, "consul-0", "consul-1"), Given.Healthy(servers));
        Assert.Contains("No majority", check.Detail, StringComparison.Ordinal);
        Assert.Equal((CheckResult.Failed, fix), (check.Result, check.Fix?[..fix!.Length]));
    }

    [Fact]
    public void Majority_with_an_older_version_is_named()
    {
        DataComparison data = Survey(3, 0, "consul-0", "consul-1").Comparison;
        ConsulPetSetCheck check = Run(
            new()
            {
                Comparison = data with { Gaps = [.. data.Gaps.Select(static gap => gap with { Actual = new(10, 2) })] },
            }
        );
        Assert.Equal(["consul-0", "consul-1"], check.Target);
    }

    [Fact]
    public void Three_different_servers_have_no_majority()
    {
        DataSurvey survey = Survey(3, 20, "consul-1");
        DataGap other = new("consul-2", new(DataItem.Key, "a"), null, new(5, 1));
        ConsulPetSetCheck check = Run(
            survey with
            {
                Comparison = survey.Comparison with { Gaps = [.. survey.Comparison.Gaps, other] },
            }
        );
        Assert.Contains("No majority holds the same data.", check.Detail, StringComparison.Ordinal);
        Assert.Null(check.Fix);
    }

    [Fact]
    public void Server_without_a_volume_does_not_restart_without_a_majority()
    {
        PetSetObservation set = Given.Healthy().Pod("consul-1", static pod => pod with { KeepsData = false });
        Assert.StartsWith(
            "Restart-ConsulPet consul-2, consul-0 ",
            Run(Survey(3, 0, "consul-0", "consul-1"), set).Fix,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Difference_counts_but_nothing_is_deleted_if_the_comparison_ended_early()
    {
        ConsulPetSetCheck check = Run(
            Survey(3, 20, "consul-2") with
            {
                Failure = new(ErrorId.PodUnreachable, "No answer.", "Retry."),
            }
        );
        Assert.Equal((CheckResult.Failed, null), (check.Result, check.Fix));
    }

    [Fact]
    public void Other_virtual_addresses_alone_are_a_warning()
    {
        DataGap gap = new("consul-2", new(DataItem.VirtualAddress, "node/web"), new(20, 2, 2), new(20, 1, 1));
        Assert.Equal(
            CheckResult.Warning,
            Run(Survey(3) with { Comparison = Survey(3).Comparison with { Gaps = [gap] } }).Result
        );
    }

    [Fact]
    public void Check_that_cannot_run_says_why_and_fails_a_gate()
    {
        ConsulPetSetCheck denied = Run(
            Survey(3) with
            {
                Failure = new(ErrorId.ConsulPermissionDenied, "Denied.", "Use -Token."),
            }
        );
        ConsulPetSetCheck silent = Run(Survey(2), Given.Healthy().Unhealthy("consul-2"));
        Assert.Equal(
            (CheckResult.Unknown, "Not all data was compared. Denied. Use -Token."),
            (denied.Result, denied.Detail)
        );
        Assert.StartsWith("The data of consul-2 was not compared", silent.Detail, StringComparison.Ordinal);
        Assert.False(PetSetChecks.IsSuccess([denied]) || PetSetChecks.IsSuccess([silent]));
    }

    [Theory]
    [InlineData(ErrorId.PodUnreachable, CheckResult.Unknown, "not compared. Problem. Retry.")]
    [InlineData(ErrorId.ServerLacksMemory, CheckResult.Skipped, "to spare memory")]
    [InlineData(ErrorId.ConsulPermissionDenied, CheckResult.Skipped, "a permission is missing")]
    internal void Plain_comparison_is_unknown_unless_it_was_left_out(ErrorId error, CheckResult result, string text)
    {
        var input = CheckInput.Healthy();
        DataSurvey survey = Survey(3) with { Failure = new(error, "Problem.", "Retry.") };

        ConsulPetSetCheck check = PetSetChecks
            .Run(input.Observation, input.Evidence.With(SetEvidence.Entries, survey))
            .Single(static check => check.Name == DataCheck.Name);

        Assert.Equal(result, check.Result);
        Assert.Contains(text, check.Detail, StringComparison.Ordinal);
    }

    internal static DataSurvey Survey(int servers, int snapshot = 0, params string[] lacking)
    {
        string[] names = [.. Enumerable.Range(0, servers).Select(static server => $"consul-{server}")];
        return new()
        {
            Comparison = new()
            {
                ComparedServers = names,
                Gaps = [.. lacking.Select(static server => new DataGap(server, Intention, null, new(20, 1)))],
            },
            SnapshotIndexes = names.ToDictionary(static name => name, _ => (long)snapshot),
        };
    }

    private static ConsulPetSetCheck Run(DataSurvey survey, PetSetObservation? set = null)
    {
        var input = CheckInput.Of(set ?? Given.Healthy());
        return PetSetChecks
            .Run(input.Observation, input.Evidence.WithDeep().With(SetEvidence.Data, survey))
            .Single(static check => check.Name == DataCheck.Name);
    }
}
