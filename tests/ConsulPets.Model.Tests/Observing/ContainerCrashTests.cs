namespace ConsulPets.Model.Tests.Observing;

/// <summary>Times are in seconds.</summary>
public sealed class ContainerCrashTests
{
    private const int Day = 86_400;

    [Theory]
    [InlineData(2, 150, 320, 60)]
    [InlineData(2, 150, 320, 590)]
    [InlineData(3, 20, Day, 300)]
    [InlineData(9, 20, 1500, 10)]
    [InlineData(4, 7200, Day, 7200)]
    public void Container_that_exits_again_is_not_healthy_in_between(int exits, int run, int podAge, int uptime) =>
        Assert.True(Find(Restarted(exits, run, podAge, uptime))?.IsRepeated);

    [Theory]
    [InlineData(1, 150, 150, 60)]
    [InlineData(3, 60, 220, 60)]
    [InlineData(7, 150, 160, 60)]
    [InlineData(20, 10, 3600, 35)]
    public void First_exit_and_retries_at_the_start_are_not_judged_yet(int exits, int run, int podAge, int uptime) =>
        Assert.False(Find(Restarted(exits, run, podAge, uptime))?.IsRepeated);

    [Theory]
    [InlineData(3, 60, 220, 121)]
    [InlineData(9, 60, 1500, 601)]
    [InlineData(2, 150, 320, 601)]
    [InlineData(5, Day, 9 * Day, 5)]
    public void Long_run_before_or_after_an_exit_shows_health(int exits, int run, int podAge, int uptime) =>
        Assert.Null(Find(Restarted(exits, run, podAge, uptime)));

    [Fact]
    public void Retries_that_have_not_ended_well_after_two_minutes_are_a_fault()
    {
        ObservedContainer container = Restarted(4, 5, podAge: 130, uptime: 1) with { Ready = false };

        Assert.True(Find(container)?.IsRepeated);
    }

    [Fact]
    public void Reboot_of_the_node_does_not_count()
    {
        ObservedContainer container = Restarted(5, 600, Day, 10);

        Assert.Null(Find(container with { End = container.End! with { Code = 255, Reason = "Unknown" } }));
        Assert.Null(Find(container with { PodStarted = Given.Now }));
    }

    [Theory]
    [InlineData(3, null)]
    [InlineData(4, true)]
    public void Exits_without_an_error_count_only_if_there_are_many(int exits, bool? isRepeated)
    {
        ObservedContainer container = Restarted(exits, 600, Day, 10);

        Assert.Equal(isRepeated, Find(container with { End = container.End! with { Code = 0 } })?.IsRepeated);
    }

    [Fact]
    public void Exit_without_an_error_after_hours_does_not_count()
    {
        ObservedContainer container = Restarted(4, 7200, Day, 10);

        Assert.Null(Find(container with { End = container.End! with { Code = 0 } }));
    }

    [Fact]
    public void Init_container_that_has_finished_after_retries_does_not_count() =>
        Assert.Null(Find(Restarted(9, 5, 900, 0) with { RunningSince = null }));

    private static ContainerCrash? Find(ObservedContainer container) => ContainerCrash.Find([container], Given.Now);

    /// <param name="run">How long the run that has ended lasted.</param>
    /// <param name="podAge">The age of the Pod when that run ended.</param>
    private static ObservedContainer Restarted(int exits, int run, int podAge, int uptime)
    {
        DateTimeOffset exit = Given.Now.AddSeconds(-uptime);
        var end = new ContainerTermination(1, "Error", exit, TimeSpan.FromSeconds(run));
        return new("main", Ready: true, exit, exits, null, end) { PodStarted = exit.AddSeconds(-podAge) };
    }
}
