namespace ConsulPets.Engine.Tests.Observing;

public class BootstrapSettingsTests
{
    [Theory]
    [InlineData(
        "{\"bootstrap_expect\": 3, \"autopilot\": {\"min_quorum\": 2}}",
        3,
        "{\"bootstrap_expect\": 5, \"autopilot\": {\"min_quorum\": 3}}"
    )]
    [InlineData(
        "# bootstrap_expect = 7 elsewhere\nbootstrap_expect = 3",
        3,
        "# bootstrap_expect = 7 elsewhere\nbootstrap_expect = 5"
    )]
    [InlineData("no_bootstrap_expect = 3", null, "no_bootstrap_expect = 3")]
    public void The_size_is_changed_in_place_except_in_comments(string text, int? servers, string changed)
    {
        Assert.Equal(servers, BootstrapSettings.Read(text));
        Assert.Equal(changed, BootstrapSettings.Change(text, 5));
    }
}
