using ConsulPets.Helm;

namespace ConsulPets.Model.Tests.Helm;

public sealed class HelmOptionsTests
{
    [Theory]
    [InlineData("--atomic")]
    [InlineData("--rollback-on-failure=true")]
    [InlineData("--force")]
    [InlineData("--force-replace")]
    [InlineData("--dry-run=client")]
    [InlineData("-nother")]
    [InlineData("--kube-context=prod")]
    public void Option_that_defeats_the_hold_or_the_checks_is_refused(string option) =>
        Assert.Equal(ErrorId.InvalidArgument, HelmOptions.Check(["--wait", option])?.ErrorId);

    [Theory]
    [InlineData("--force-conflicts")]
    [InlineData("--atomic=false")]
    [InlineData("--no-hooks")]
    [InlineData("--history-max=5")]
    public void Harmless_option_is_accepted(string option) => Assert.Null(HelmOptions.Check([option]));

    [Theory]
    [InlineData("--wait", true, "--reset-values")]
    [InlineData("--wait", false, "--reset-then-reuse-values")]
    [InlineData("--reuse-values", true, null)]
    public void Release_keeps_its_values_unless_a_file_replaces_them(string option, bool hasFile, string? expected) =>
        Assert.Equal(expected, HelmOptions.ChooseValuesOption([option], hasFile));
}
