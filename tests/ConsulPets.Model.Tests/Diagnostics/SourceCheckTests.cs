using ConsulPets.Diagnostics;
using ConsulPets.Manifests;

namespace ConsulPets.Model.Tests.Diagnostics;

public class SourceCheckTests
{
    private const string Check = "Source";

    [Theory]
    [InlineData(null, false, false, CheckResult.Passed, null)]
    [InlineData("server.replicas=5", false, false, CheckResult.Warning, null)]
    [InlineData("server.replicas=5", true, true, CheckResult.Warning, null)]
    [InlineData(null, true, true, CheckResult.Warning, "Update-ConsulPetSet consul")]
    public void Source_never_fails_a_healthy_set(
        string? value,
        bool isRead,
        bool holdsFields,
        CheckResult result,
        string? fix
    )
    {
        ConsulPetSetCheck check = CheckInput
            .Healthy()
            .WithEvidence(around =>
                around.WithResult(
                    SetEvidence.Source,
                    new(new SourceDifferences("Helm", value is null ? [] : [value], isRead, holdsFields))
                )
            )[Check];
        Assert.Equal((result, fix), (check.Result, check.Fix));
    }

    [Fact]
    public void Suspended_release_is_resumed_before_it_is_changed()
    {
        var differences = new SourceDifferences("Helm", ["server.replicas=0"], IsRead: true, OwnsFields: false);
        ObservedWorkload workload = Observing.Given.Healthy().Workload with { Release = "consul" };

        Assert.All([differences.FindWarning(workload), differences.FindAdvice(workload)], static text =>
            Assert.Matches("^(?!.*Update-ConsulRelease).*Resume-ConsulPetSet", text)
        );
    }

    [Fact]
    public void Command_for_Helm_comes_after_success_and_keeps_the_chart()
    {
        var differences = new SourceDifferences("Helm", ["server.replicas=3"], IsRead: true, OwnsFields: false)
        {
            IsOfChart = true,
            ChartVersion = "2.0.3",
        };

        string? warning = differences.FindWarning(Observing.Given.Healthy().Workload with { Release = "consul" });

        Assert.Matches(
            "has succeeded.*Update-ConsulRelease consul .*-Version 2.0.3 -Set @{ 'server.replicas' = 3 }$",
            warning
        );
    }
}
