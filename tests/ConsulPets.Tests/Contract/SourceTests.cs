using System.Text.RegularExpressions;

namespace ConsulPets.Tests.Contract;

/// <summary>Rules that the formatter does not check.</summary>
public sealed partial class SourceTests
{
    private const int Columns = 120;

    [Fact]
    public void Source_lines_fit_120_columns() => Assert.Empty(Lines("src", static line => line.Length > Columns));

    // An exception in such code ends the process, which is the user's shell. A task keeps its exception for the code
    // that awaits it.
    [Theory]
    [InlineData("src/ConsulPets")]
    [InlineData("src/ConsulPets.Engine")]
    public void Module_runs_background_work_only_in_tasks(string folder) =>
        Assert.Empty(Lines(folder, UnguardedCallback().IsMatch));

    // Advice.Run and CommandScope put the values in quotes and add the location.
    [Fact]
    public void No_suggested_command_is_written_as_plain_text() => Assert.Empty(Lines("src", PlainCommand().IsMatch));

    [Fact]
    public void Observing_only_reads() => Assert.Empty(Lines("src/ConsulPets.Engine/Observing", Write().IsMatch));

    /// <summary>Tests cannot stop a timer that does not use a clock, so it would expire on a slow machine.</summary>
    [Fact]
    public void Timeouts_of_the_Engine_use_a_clock() =>
        Assert.Contains(
            "Deadline.cs",
            Assert.Single(Lines("src/ConsulPets.Engine", RealTimeout().IsMatch)),
            StringComparison.Ordinal
        );

    private static IEnumerable<string> Lines(string folder, Func<string, bool> isWrong) =>
        Directory
            .EnumerateFiles(Repository.PathOf(folder), "*.cs", SearchOption.AllDirectories)
            .Where(static file =>
                !file.Contains(
                    $"{Path.DirectorySeparatorChar}obj{Path.DirectorySeparatorChar}",
                    StringComparison.Ordinal
                )
            )
            .SelectMany(file => File.ReadLines(file).Where(isWrong).Select(line => $"{file}: {line}"));

    [GeneratedRegex(
        @"async void|CreateTimer\(|new (Timer|Thread|Progress<.*>)\(|QueueUserWorkItem|\.(Unsafe)?Register\(|^\s*~\w+\(",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex UnguardedCallback();

    [GeneratedRegex(@"\.CancelAfter\(|new CancellationTokenSource\([^,]+\);", RegexOptions.CultureInvariant)]
    private static partial Regex RealTimeout();

    [GeneratedRegex(@"^(?!\s*//).*run: (kubectl |\w+-(Consul|StalePet))", RegexOptions.CultureInvariant)]
    private static partial Regex PlainCommand();

    [GeneratedRegex(
        @"\.(Try)?(Create|Replace|Merge|Patch\w*|Apply|Delete|Evict|Annotate)Async\(",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex Write();
}
