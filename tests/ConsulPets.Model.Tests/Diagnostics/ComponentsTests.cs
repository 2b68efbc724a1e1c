using ConsulPets.Diagnostics;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class ComponentsTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(119, true, "Passed")]
    [InlineData(120, false, "Warning")]
    [InlineData(120, true, "Failed")]
    public void Component_is_down_after_two_minutes(int seconds, bool isDeep, string expected) =>
        Assert.Equal(expected, Evaluate(Injector(Pod(isReady: false, seconds)), isDeep).Result);

    [Fact]
    public void Partial_outage_rollout_scale_to_zero_and_old_Job_are_notes()
    {
        ObservedComponent[] components =
        [
            Injector(Pod(isReady: true), Pod(isReady: false)),
            Injector(Pod(isReady: false) with { IsDeleting = true }, Pod(isReady: false, seconds: 5)),
            Injector() with
            {
                Replicas = 1,
            },
            Injector() with
            {
                Replicas = 0,
            },
            new(new("Job", "demo", "init"), "init", [Pod(isReady: false) with { HasEnded = true }]),
        ];

        Assert.All(components, static component =>
            Assert.True(Evaluate(component, isDeep: true) is { Result: "Passed", IsNotable: true })
        );
    }

    [Fact]
    public void Rejected_Pods_are_quoted()
    {
        CheckVerdict verdict = Evaluate(
            Injector() with
            {
                Replicas = 1,
                CreationFailure = new(Injector().Id, "exceeded quota", Now.AddHours(-1)),
            },
            isDeep: false
        );

        Assert.Matches("^Warning .*exceeded quota", $"{verdict.Result} {verdict.Detail}");
    }

    [Theory]
    [InlineData(null, false, "Passed")]
    [InlineData(null, true, "Failed")]
    [InlineData("connection refused", false, "Warning")]
    public void Dry_run_decides_about_an_injector_without_replicas(string? error, bool isDeep, string expected) =>
        Assert.Equal(expected, Evaluate(Injector() with { Replicas = 0 }, isDeep, new("demo", false, error)).Result);

    [Theory]
    [InlineData(5, "Passed")]
    [InlineData(600, "Failed")]
    public void Failed_dry_run_counts_after_the_start_of_the_injector(int seconds, string expected) =>
        Assert.Equal(
            expected,
            Evaluate(Injector(Pod(isReady: true, seconds)), isDeep: true, new("demo", false, "x509")).Result
        );

    [Fact]
    public void Missing_permission_is_skipped()
    {
        var components = new ObservedComponents([Injector(Pod(isReady: true))])
        {
            ListFailure = new(ErrorId.KubernetesForbidden, "Forbidden.", string.Empty),
        };

        Assert.Equal("Skipped", ComponentsCheck.Evaluate(components, Now, isDeep: true).Result);
    }

    [Fact]
    public void Excerpt_omits_the_help_of_a_program() =>
        Assert.Equal("\"unknown flag: -x\".", Excerpt(["unknown flag: -x", "Usage: tool", "-quiet hides each error"]));

    [Fact]
    public void Excerpt_groups_the_symptom_and_keeps_the_rare_line()
    {
        string[] symptoms = [.. Enumerable.Range(10, 20).Select(static number => $"request {number} failed")];

        Assert.Equal(
            "\"request 29 failed\" (40 times). \"invalid key\".",
            Excerpt(["started", .. symptoms, "invalid key", .. symptoms])
        );
    }

    [Fact]
    public void Excerpt_is_short_and_has_the_reason_but_no_secret()
    {
        const string Token = "3f2b8c1e-9d4a-4b7e-8a61-5c0d2e7f9a13";
        string excerpt = Excerpt([$"error /v1/kv?token={Token} {new string('x', 900)} refused"]);

        Assert.DoesNotContain(Token, excerpt, StringComparison.Ordinal);
        Assert.Matches("^.{1,300} refused\"\\.$", excerpt);
    }

    [Fact]
    public void Full_Event_is_preferred_to_its_short_repetitions()
    {
        ObservedWarning[] events =
        [
            new("a", "Failed", "Error: ErrImagePull"),
            new("a", "Failed", "Failed to pull image: not found"),
        ];
        var explanation = new PodExplanation(Pod(isReady: false), new(events), new(ObservedFailure.NotApplicable));

        Assert.Contains("not found", explanation.AppendTo("It waits."), StringComparison.Ordinal);
    }

    private static string Excerpt(string[] lines) =>
        LogExcerpt.Describe(LogTail.Parse(lines.Select(static line => (Now, line))), Now);

    private static PodState Pod(bool isReady, int seconds = 600) =>
        new("demo", "a", "uid", "main") { IsReady = isReady, Since = Now.AddSeconds(-seconds) };

    private static ObservedComponent Injector(params PodState[] pods) =>
        new(new("Deployment", "demo", "injector"), ObservedComponent.Injector, pods);

    private static CheckVerdict Evaluate(ObservedComponent component, bool isDeep, InjectionResult? injection = null)
    {
        var components = new ObservedComponents([component])
        {
            Injection = injection is null ? new(ObservedFailure.NotApplicable) : new(injection),
        };
        return ComponentsCheck.Evaluate(components, Now, isDeep);
    }
}
