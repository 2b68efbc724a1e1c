namespace ConsulPets.Model.Tests.Observing;

public class ConsulSettingDifferencesTests
{
    private static readonly ConfiguredAutopilot Silent = new(null, null, null, null, null);

    [Theory]
    [InlineData("hashicorp/consul:1.21.4", 0)]
    [InlineData("registry:5000/consul:1.21.4@sha256:aa", 0)]
    [InlineData("hashicorp/consul-enterprise:1.21.4-ent", 0)]
    [InlineData("hashicorp/consul:1.21.5", 3)]
    [InlineData("hashicorp/consul:1.21", 0)]
    [InlineData("hashicorp/consul:latest", 0)]
    [InlineData("consul", 0)]
    public void Servers_with_another_version_than_the_image_are_reported(string image, int others) =>
        Assert.Equal(
            others,
            ConsulSettingDifferences
                .CompareVersions(Given.Healthy().Workload(workload => workload with { Image = image }))
                .Count()
        );

    [Fact]
    public void Default_settings_are_not_a_difference() =>
        Assert.Empty(ConsulSettingDifferences.CompareAutopilot(Given.Healthy(), Given.Autopilot, Silent));

    [Theory]
    [InlineData(3, 2, null)]
    [InlineData(5, 2, "MinQuorum: 2 -> 3")]
    [InlineData(1, 2, "MinQuorum: 2 -> 1")]
    public void MinQuorum_must_match_the_current_size(int replicas, int live, string? difference) =>
        Assert.Equal(
            difference is null ? [] : [difference],
            Told(replicas, Given.Autopilot with { MinQuorum = live }, Silent with { MinQuorum = 2 })
        );

    [Fact]
    public void Changed_settings_are_reported_with_the_configured_value_or_the_default() =>
        Assert.Equal(
            ["CleanupDeadServers: False -> True", "LastContactThreshold: 1s -> 500ms"],
            Told(
                3,
                Given.Autopilot with
                {
                    CleanupDeadServers = false,
                    LastContactThreshold = TimeSpan.FromSeconds(1),
                },
                Silent with
                {
                    LastContactThreshold = TimeSpan.FromMilliseconds(500),
                }
            )
        );

    private static IEnumerable<string> Told(int replicas, AutopilotConfiguration live, ConfiguredAutopilot written) =>
        ConsulSettingDifferences
            .CompareAutopilot(Given.Healthy(replicas), live, written)
            .Select(static found => $"{found.Path["autopilot.".Length..]}: {found.Live} -> {found.Desired}");
}
