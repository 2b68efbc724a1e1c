namespace ConsulPets.Tests.Formatting;

/// <summary>What a terminal of 100 columns and 30 lines shows when Test-ConsulPetSet ends.</summary>
public sealed class CheckSummaryTests : FakeShellTest
{
    private const string Test = "Test-ConsulPetSet consul @kube";

    // Shell.Show adds Out-Default to the pipeline, whereas a prompt adds it around the whole line.
    private const string TypedTest = $"& {{ {Test} }}";

    [Fact]
    public void Screen_ends_with_the_verdict() =>
        Assert.Matches(@"\ndefault/consul passes(.+\n)+\s*\z", Shell.Show(TypedTest));

    [Fact]
    public void Fixes_of_three_findings_stay_visible()
    {
        Set.Cluster.Remove("default", "poddisruptionbudgets", "consul");
        Set.AddClaim(7);
        Set.Consul.SetMinQuorum(1);

        // The prompt takes the last line.
        IEnumerable<char[]> rows = Shell
            .Show(TypedTest)
            .Split('\n')
            .SelectMany(static line => line.PadRight(1).Chunk(100));
        string screen = string.Concat(rows.TakeLast(29).Select(static row => new string(row)));

        ShellResult fixes = Shell.Ok($"({Test})[0..2].Fix");
        Assert.All(fixes.Output, fix => Assert.Contains($"> {fix}", screen, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("6>$null", 0)]
    [InlineData("-InformationAction Ignore", 0)]
    [InlineData("6>&1", 1)]
    [InlineData("| ForEach-Object Name", 1)]
    [InlineData(">$null", 1)]
    public void Verdict_appears_once_unless_a_script_silences_it(string suffix, int count) =>
        Assert.Equal(
            count,
            Shell
                .Show($"& {{ {Test} {suffix} }}")
                .Split('\n')
                .Count(static line => line.StartsWith("default/consul ", StringComparison.Ordinal))
        );
}
