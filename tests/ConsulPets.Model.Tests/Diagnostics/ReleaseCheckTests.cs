using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class ReleaseCheckTests
{
    private static readonly ReleaseObject Settled = new("Service", "consul", [], IsSettled: true);

    [Theory]
    [InlineData("deployed", false, CheckResult.Passed)]
    [InlineData("failed", false, CheckResult.Warning)]
    [InlineData("failed", true, CheckResult.Failed)]
    [InlineData("uninstalling", false, CheckResult.Skipped)]
    [InlineData("a new word", false, CheckResult.Warning)]
    [InlineData("pending-upgrade", true, CheckResult.Skipped)]
    public void Only_a_deployed_revision_passes(string status, bool isDeep, CheckResult expected) =>
        Assert.Equal(expected, ReleaseCheck.Evaluate(Release(status), Given.Now, isDeep).Result);

    [Theory]
    [InlineData("failed to delete resource: it is forbidden", "resource-policy=keep", false)]
    [InlineData("cannot patch the Service", null, false)]
    [InlineData("context deadline exceeded", null, true)]
    public void Failure_is_quoted_with_a_cure_that_applies(string reason, string? cure, bool followsOtherWarnings)
    {
        CheckVerdict verdict = Evaluate(Release("failed", reason: reason));

        Assert.Matches($"{reason}.*{cure}", verdict.Detail);
        Assert.Equal(cure is null, verdict.LacksCause);
        Assert.Equal(followsOtherWarnings, verdict.IsMinor);
    }

    [Theory]
    [InlineData("context deadline exceeded", CheckResult.Warning)]
    [InlineData("failed calling webhook: context deadline exceeded", CheckResult.Failed)]
    [InlineData("pre-upgrade hooks failed: timed out waiting for the condition", CheckResult.Failed)]
    public void Revision_whose_only_fault_is_a_long_wait_fails_no_deep_gate(string reason, CheckResult result)
    {
        ObservedRelease release = Release("failed", reason: reason);
        Assert.Equal(result, ReleaseCheck.Evaluate(release, Given.Now, isDeep: true).Result);
    }

    [Fact]
    public void Healthy_verdict_names_the_release_that_the_account_cannot_read()
    {
        CheckInput input = CheckInput
            .Healthy()
            .WithEvidence(static read => read.With(SetEvidence.Release, new("consul", new(CheckInput.Forbidden))));

        var set = new ConsulPets.Reports.ReportedSet("consul", input.Run(), State: null);

        Assert.Matches("is healthy: .* No permission to check .*Release", set.Verdict);
    }

    [Fact]
    public void Pending_revision_is_stuck_only_if_Helm_has_nothing_to_wait_for()
    {
        ObservedRelease release = Release("pending-upgrade", minutes: 20);
        ReleaseObject unready = Settled with { IsSettled = false };
        ReleaseObject justReady = Settled with { LastWrite = Given.Now.AddSeconds(-5) };

        Assert.Contains(
            "Secret 'helm.v2'",
            Evaluate(release with { Objects = [Settled] }).Detail,
            StringComparison.Ordinal
        );
        Assert.Equal(CheckResult.Skipped, Evaluate(release with { Objects = [Settled, unready] }).Result);
        Assert.Equal(CheckResult.Skipped, Evaluate(release with { Objects = [justReady] }).Result);
        Assert.Equal(CheckResult.Warning, Evaluate(Release("pending-upgrade", minutes: 60)).Result);
    }

    [Theory]
    [InlineData(1, CheckResult.Skipped)]
    [InlineData(2, CheckResult.Warning)]
    public void Hook_that_keeps_failing_is_a_finding_while_Helm_waits(int minutes, CheckResult expected)
    {
        var first = new PodState("demo", "a", "1", "main") { HasEnded = true, HasStarted = true };
        first = first with { Created = Given.Now.AddMinutes(-minutes) };
        PodState last = first with { Name = "b", Created = Given.Now, Since = Given.Now };
        var job = new ObservedComponent(new("Job", "demo", "init"), string.Empty, [first, last])
        {
            Explanation = new(last, [], []),
        };

        CheckVerdict verdict = Evaluate(Release("pending-install", minutes) with { Job = job });

        Assert.Equal(expected, verdict.Result);
        Assert.EndsWith(
            "Job demo/init has not completed. The Pod b has failed.",
            verdict.Detail,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Unreadable_Secret_is_named()
    {
        var denial = new ObservedFailure(ErrorId.KubernetesForbidden, "Forbidden.", string.Empty);

        CheckVerdict verdict = Evaluate(new ObservedRelease("consul", new(denial)));

        Assert.Matches("^Skipped Not checked: .* cannot read", $"{verdict.Result} {verdict.Detail}");
    }

    private static ObservedRelease Release(string status, int minutes = 1, string reason = "It broke") =>
        new(
            "consul",
            new(
                new ReleaseRevision(2, status, Given.Now.AddMinutes(-minutes), "helm.v2")
                {
                    Reason = reason,
                    IsOnlyConsul = true,
                }
            )
        );

    private static CheckVerdict Evaluate(ObservedRelease release)
    {
        CheckVerdict verdict = ReleaseCheck.Evaluate(release, Given.Now);
        Finding.AssertShort(verdict.Detail);
        return verdict;
    }
}
